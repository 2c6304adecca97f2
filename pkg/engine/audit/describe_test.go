package audit

import (
	"slices"
	"testing"

	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

func TestARequesterIsNamedAsPeopleKnowThem(t *testing.T) {
	for _, c := range []struct{ principal, arn, want, withID string }{
		{"AROAWEB:ann", "arn:aws:iam::111122223333:role/ci/web-deploy", "web-deploy/ann", "web-deploy/ann, AROAWEB:ann"},
		{"AROAWEB:ann", "arn:aws:sts::111122223333:assumed-role/web-deploy/ann", "web-deploy/ann", "web-deploy/ann, AROAWEB:ann"},
		{"AIDABOB", "arn:aws:iam::111122223333:user/staff/bob", "user/bob", "user/bob, AIDABOB"},
		{"AROAWEB:ann", "", "AROAWEB:ann", "AROAWEB:ann"},
	} {
		a := &runlog.Audit{Principal: c.principal, PrincipalARN: c.arn}
		if Requester(a) != c.want || RequesterWithID(a) != c.withID {
			t.Errorf("%s with the ARN %q reads %q and %q, want %q and %q", c.principal, c.arn, Requester(a), RequesterWithID(a), c.want, c.withID)
		}
		for by, want := range map[string]bool{c.want: true, c.principal: true, "ops/ann": false} {
			if got := (Filter{By: by}).Matches(runlog.Header{Audit: a}); got != want {
				t.Errorf("--by %s selects the run of %s: %t, want %t", by, c.withID, got, want)
			}
		}
	}
}

func TestAnOptionThatIsSetToItsDefaultIsListed(t *testing.T) {
	got := OptionNames(request.Options{Concurrency: plan.MapWidth, Stacks: request.StacksAtOnce, MoreSmallStacks: true})

	if want := []string{"concurrency", "stacks"}; !slices.Equal(got, want) {
		t.Errorf("the options are %q, want %q", got, want)
	}
}
