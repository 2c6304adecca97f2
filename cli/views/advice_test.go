package views

import (
	"strings"
	"testing"

	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/rollout"
	"github.com/slipway-cdk/slipway/pkg/rollout/eventlog"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

func TestTheViewsCompleteOnlyTheCommandsThatHaveData(t *testing.T) {
	const foreign = "`slipway destroy Shop`" // as in a handler's error, or in one that release 0.12.0 has stored
	message := diag.Say("the handler has printed "+foreign+"; run ", diag.Slipway("state rm", "Shop", "my queue"))

	for name, show := range map[string]func(*Streams){
		"a notice": func(s *Streams) { s.Notice("%s", message) },
		"a diagnostic": func(s *Streams) {
			s.Diagnostics(diag.From(message.Err()))
		},
		"a warning of a run": func(s *Streams) {
			progress := s.Progress("deploy", nil, nil)
			progress.Events([]runlog.Event{{Type: runlog.Warned, Message: message.Plain, Advised: message.Advised}})
			progress.Finish()
		},
		"the failure of a rollout": func(s *Streams) {
			failure := rollout.Data{Error: message.Plain}
			r := &RolloutDocument{Events: []eventlog.Event{{Type: rollout.StepFailed, Data: failure, Advised: message.Advised}}}
			r.Failure = &failure
			_ = s.RolloutResult(r, false) // Only the JSON form returns an error.
		},
	} {
		t.Run(name, func(t *testing.T) {
			s, _, errs := buffers()
			s.Complete = func(c diag.Command) diag.Command { return c.Flags("--local") }
			show(s)

			if want := foreign + "; run `slipway state rm Shop 'my queue' --local`"; !strings.Contains(errs.String(), want) {
				t.Errorf("got %s, want it to contain %s", errs, want)
			}
		})
	}
}
