package views

import (
	"strings"
	"testing"

	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/rollout"
	"github.com/slipway-cdk/slipway/pkg/rollout/spec"
)

func TestARetryIsAdvisedOnlyIfItMayWork(t *testing.T) {
	const advice = "`slipway rollout retry 1` runs the failed stage again"
	reverted := &diag.Diagnostic{Summary: "it can't be run again", Detail: "staging has been reverted"}
	for name, c := range map[string]struct {
		reason  string
		checked bool
		why     *diag.Diagnostic
		want    string
	}{
		"a failed deploy, without a check": {"run_failed", false, nil, advice},
		"a retry that would be refused":    {"run_failed", true, reverted, reverted.Detail},
		"a stale plan, without a check":    {"stale", false, nil, ""},
		"a stale plan that a retry renews": {"stale", true, nil, advice},
		"a reason that the error has":      {"stale", true, &diag.Diagnostic{Summary: "it would fail", Detail: "the error"}, ""},
	} {
		t.Run(name, func(t *testing.T) {
			r := NewRolloutDocument("1")
			r.Failure = &rollout.Data{Reason: spec.ReasonPrefix + c.reason, Error: "the error"}
			r.RetryChecked = c.checked
			r.CannotRetry = c.why

			var out strings.Builder
			(&Streams{Out: Stream{Writer: &out}, Err: Stream{Writer: &out}}).adviseOnRetry(r)

			if got := out.String(); !strings.Contains(got, c.want) || (got == "") != (c.want == "") {
				t.Errorf("the advice is %q, want %q", got, c.want)
			}
		})
	}
}
