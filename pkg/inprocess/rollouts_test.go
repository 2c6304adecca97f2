package inprocess

import (
	"strings"
	"testing"

	"github.com/slipway-cdk/slipway/pkg/run"
)

type sleeper struct{ Holder }

func (sleeper) Name() string { return "sleeper" }

func TestAProcessThatCannotGetOnLeavesItsRollout(t *testing.T) {
	for why, turns := range map[string]int{"suspended": 1, "no action on a rollout": maxFailures} {
		p := &Plane{Engine: &run.Engine{}, Holder: sleeper{}, Fresh: func() bool { return turns > 1 }}
		if err := p.Start(); err != nil {
			t.Fatal(err)
		}
		for turn := range turns {
			if err := p.reason(nil); err != nil {
				t.Fatalf("it has left after %d turns: %v", turn, err)
			}
			_, _ = functions{p}.Invoke(t.Context(), rolloutFunction, []byte("{}"))
		}
		if err := p.reason(nil); err == nil || !strings.Contains(err.Error(), why) {
			t.Errorf("%s: %v", why, err)
		}
	}
}
