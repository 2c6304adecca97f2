package sdk

import (
	"bytes"
	"context"
	"slices"
	"testing"
	"time"

	"github.com/slipway-cdk/slipway/pkg/lib/clock/clocktest"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
)

// neverStable returns a type whose resources stay unusable, and whose property Policy is written after the create.
func neverStable(prolongs bool) Kind[int] {
	return Kind[int]{
		Type:   "AWS::Lambda::Function",
		Create: func(context.Context, *Call[int]) (string, error) { return "id", nil },
		Stable: func(_ context.Context, c *Call[int]) (Level, error) {
			if prolongs {
				c.Prolong()
			}
			return NotYet, nil
		},
		Facets: []Facet[int]{{Properties: []string{"Policy"}}},
	}
}

func TestThePauseBeforeAPollFollowsTheTimeThatHasPassed(t *testing.T) {
	for _, prolongs := range []bool{false, true} {
		m := machineOf(neverStable(prolongs))
		req := request(nil)
		first, err := m.Create(t.Context(), req)
		if err != nil || first.RetryAfter != 500*time.Millisecond {
			t.Fatalf("the create returned %+v, %v, want a poll in 0.5 s", first, err)
		}
		for _, want := range []time.Duration{2 * time.Second, 4 * time.Second, 5 * time.Second} {
			m.clock.(*clocktest.Fake).Advance(20 * time.Second)
			next, err := m.Poll(t.Context(), req, *first.Handle)
			if err != nil || next.RetryAfter != want {
				t.Fatalf("the poll returned %+v, %v, want the next one in %s", next, err, want)
			}
			if !prolongs && !bytes.Equal(next.Handle.Data, first.Handle.Data) {
				t.Errorf("the poll has changed the handle from %s to %s", first.Handle.Data, next.Handle.Data)
			}
		}
	}
}

func TestAnOperationOnlyReadsAfterItsLastWrite(t *testing.T) {
	for want, properties := range map[bool]map[string]any{true: nil, false: {"Policy": "p"}} {
		progress, err := machineOf(neverStable(false)).Create(t.Context(), request(properties))
		if err != nil || progress.OnlyReads != want {
			t.Errorf("the create of %v returned %+v, %v, want OnlyReads %t", properties, progress, err, want)
		}
	}
}

// Lambda accepts 15 creates and 100 GetFunction requests a second. A new function in a VPC is pending for more than a minute.
func TestThePollsOfManyFunctionsStayWithinTheRateLimit(t *testing.T) {
	type waiting struct {
		due    time.Duration
		handle *provider.Handle
	}
	m := machineOf(neverStable(false))
	functions := make([]waiting, 160)
	for i := range functions {
		functions[i].due = time.Duration(i) * time.Second / 15
	}
	polls := map[time.Duration]int{}
	for now := time.Duration(0); now < 30*time.Second; {
		slices.SortFunc(functions, func(a, b waiting) int { return int(a.due - b.due) })
		f := &functions[0]
		m.clock.(*clocktest.Fake).Advance(f.due - now)
		now = f.due
		var progress provider.Progress
		var err error
		if f.handle == nil {
			progress, err = m.Create(t.Context(), request(nil))
		} else {
			progress, err = m.Poll(t.Context(), request(nil), *f.handle)
		}
		if err != nil {
			t.Fatal(err)
		}
		*f = waiting{now + progress.RetryAfter, progress.Handle}
		polls[now.Truncate(time.Second)]++
	}
	// The limit is a token bucket that holds the requests of one second.
	tokens := 100
	for second := time.Duration(0); second < 30*time.Second; second += time.Second {
		tokens = min(tokens+100-polls[second], 100)
		if tokens < 0 {
			t.Fatalf("the polls exceed the limit after %s: %v", second, polls)
		}
	}
}
