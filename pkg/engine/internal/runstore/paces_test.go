package runstore

import (
	"testing"
	"time"

	"github.com/slipway-cdk/slipway/internal/testsupport/intercept"
	"github.com/slipway-cdk/slipway/internal/testsupport/memory"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore"
)

type byService = map[string]plan.Pace

var now = time.Date(2026, 11, 29, 21, 0, 0, 0, time.UTC)

func set(t *testing.T, s SharedPaces, to byService) bool {
	return s.Use(t.Context(), now, func(byService) byService { return to })
}

// seen returns the paces at a time, as a run that uses none of them sees them.
func seen(t *testing.T, s SharedPaces, at time.Time) (found byService) {
	s.Use(t.Context(), at, func(before byService) byService {
		found = before
		_, left := plan.Wave{}.Paced(before, nil, nil, at)
		return left
	})
	return found
}

func TestPacesAreRegionalUnlessTheirServiceIsGlobalAndExpireUnused(t *testing.T) {
	here := SharedPaces{Objects: &memory.Objects{}, Account: "1", Region: "eu-west-1"}
	there := SharedPaces{Objects: here.Objects, Account: "1", Region: "us-east-1"}
	slow := plan.Pace{PerSecond: 1, At: now}
	set(t, here, byService{"SNS": slow, "IAM": slow})
	if got := seen(t, there, now); len(got) != 1 || got["IAM"] != slow {
		t.Errorf("another region sees %v", got)
	}
	if got := seen(t, here, now.Add(4*time.Minute)); len(got) != 2 {
		t.Errorf("after four minutes the paces are %v", got)
	}
	if got := seen(t, here, now.Add(6*time.Minute)); len(got) != 0 {
		t.Errorf("after six minutes the paces are %v", got)
	}
	set(t, there, nil)
	if got := seen(t, here, now); len(got) != 1 || got["SNS"] != slow {
		t.Errorf("after IAM has recovered the paces are %v", got)
	}
}

func TestARunWritesOnlyChangesAndGivesUpAfterConflicts(t *testing.T) {
	writes := 0
	s := SharedPaces{Account: "1", Objects: intercept.Objects(func(c intercept.Call, do func(objectstore.Store) error) error {
		if c.Writes {
			writes++
			return objectstore.ErrPrecondition
		}
		return do(&memory.Objects{})
	})}
	if !set(t, s, nil) || writes != 0 {
		t.Errorf("without throttling there were %d writes", writes)
	}
	if !set(t, s, byService{"SNS": {PerSecond: 1, At: now}}) || writes != paceAttempts {
		t.Errorf("with conflicts there were %d writes", writes)
	}
}

func TestDamagedPacesAreReplacedAndNewerOnesAreLeftAlone(t *testing.T) {
	for body, replaced := range map[string]bool{`{"version":1,"paces":[`: true, `{"version":2}`: false} {
		s := SharedPaces{Objects: &memory.Objects{}, Account: "1"}
		if _, err := s.Objects.Put(t.Context(), PacesKey("1"), []byte(body), objectstore.Condition{}); err != nil {
			t.Fatal(err)
		}
		used := set(t, s, byService{"SNS": {PerSecond: 1, At: now}})
		obj, err := s.Objects.Get(t.Context(), PacesKey("1"))
		if err != nil || used != replaced || (string(obj.Body) != body) != replaced {
			t.Errorf("%s: used is %v, and the object is %s, %v", body, used, obj.Body, err)
		}
	}
}
