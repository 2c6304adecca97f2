package views

import (
	"strings"
	"testing"

	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/diag/codes"
	"github.com/slipway-cdk/slipway/pkg/rollout"
	"github.com/slipway-cdk/slipway/pkg/rollout/eventlog"
	"github.com/slipway-cdk/slipway/pkg/rollout/spec"
	"github.com/slipway-cdk/slipway/pkg/store/standing"
)

func shownRollout(t *testing.T, actions standing.Actions, events ...eventlog.Event) string {
	t.Helper()
	r := NewRolloutDocument("9")
	r.Events = events
	r.Actions = actions
	r.Add(events...)

	var out strings.Builder
	s := &Streams{Out: Stream{Writer: &out}, Err: Stream{Writer: &out}}
	if err := s.Rollout(r, false); err != nil {
		t.Fatal(err)
	}
	return strings.Join(strings.Fields(out.String()), " ")
}

func TestAFailedStepPrintsItsErrorOnceAmongItsEvents(t *testing.T) {
	const message = "the long error"
	for name, c := range map[string]struct {
		reason, codeOfData string
		want               string
	}{
		"one stack has failed": {"run_failed", "", "service not begun / Api | service failed / Data: the long error | step failed"},
		"the step is refused":  {codes.Frozen, codes.NotBegun, "service not begun / Api | service not begun / Data | step refused : the long error"},
	} {
		t.Run(name, func(t *testing.T) {
			failed := func(event, service, code string) eventlog.Event {
				return eventlog.Event{Type: event, Code: code, Data: rollout.Data{Stage: "prod", Service: service, Reason: spec.ReasonPrefix + c.reason, Error: message}}
			}

			out := shownRollout(t, standing.Actions{},
				failed(rollout.ServiceFailed, "Api", codes.NotBegun), failed(rollout.ServiceFailed, "Data", c.codeOfData), failed(rollout.StepFailed, "", ""))

			lines := strings.Join(strings.Fields(strings.ReplaceAll(out, "prod", "")), " ")
			for want := range strings.SplitSeq(c.want, " | ") {
				if !strings.Contains(lines, want) {
					t.Errorf("the output lacks %q: %s", want, lines)
				}
			}
			if n := strings.Count(out, message); n != 2 {
				t.Errorf("the events and the result have the error %d times: %s", n, out)
			}
		})
	}
}

func TestTheAdviceForARequestObeysItsActions(t *testing.T) {
	asks := eventlog.Event{Type: rollout.ApprovalRequested, Data: rollout.Data{Reply: "a"}}
	frozen := diag.Diagnostics{{Code: codes.Frozen, Summary: "it is frozen", Detail: "The sale is on.", Next: "Wait."}}
	for name, c := range map[string]struct {
		actions standing.Actions
		want    string
	}{
		"it can be approved":  {standing.Actions{}, "Approve it with `slipway runs approve 9`, or stop it with `reject`."},
		"it is frozen":        {standing.OnlyReject(frozen), "It is frozen: The sale is on. Wait."},
		"another must decide": {standing.Neither(diag.Diagnostics{{Code: codes.NotAdmitted}}), "An approver can run `slipway runs approve 9`. The admission policy does not let you decide it."},
	} {
		t.Run(name, func(t *testing.T) {
			_, got, _ := strings.Cut(shownRollout(t, c.actions, asks), "approval requested ")

			if want := c.want + " Rollout 9: NEEDS APPROVAL."; got != want {
				t.Errorf("the output ends with %q, want %q", got, want)
			}
		})
	}
}
