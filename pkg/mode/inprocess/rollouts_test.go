package inprocess

import (
	"strings"
	"testing"

	"github.com/slipway-cdk/slipway/pkg/engine/run"
)

type sleeper struct{ Holder }

func (sleeper) Name() string { return "sleeper" }

func TestAProcessThatCannotContinuePausesItsRollout(t *testing.T) {
	for why, turns := range map[string]int{"suspended": 1, "no action on a rollout": maxFailures} {
		p := &Plane{Engine: &run.Engine{}, Holder: sleeper{}, Fresh: func() bool { return turns > 1 }}
		if err := p.Start(); err != nil {
			t.Fatal(err)
		}
		for turn := range turns {
			if err := p.abandonCause(nil); err != nil {
				t.Fatalf("it has left after %d turns: %v", turn, err)
			}
			_, _ = functions{p}.Invoke(t.Context(), rolloutFunction, []byte("{}"))
		}
		if err := p.abandonCause(nil); err == nil || !strings.Contains(err.Error(), why) {
			t.Errorf("got error %v, want one with %q", err, why)
		}
	}
}
