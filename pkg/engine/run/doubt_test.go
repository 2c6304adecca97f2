package run_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

func TestAStepWhoseResponseIsLostIsRepeatedUnderItsToken(t *testing.T) {
	for _, takes := range []time.Duration{0, time.Minute} {
		for _, step := range []string{"create A", "update A", "delete A"} {
			t.Run(fmt.Sprint(step, " in ", takes), func(t *testing.T) {
				w := newWorld(t)
				if !strings.HasPrefix(step, "create") {
					w.deploy(one("A", topic(object{"DisplayName": "before"})))
				}
				w.cloud.forget()
				w.cloud.script(step, script{takes: takes, silent: func(n int) bool { return n <= 3 || n == 5 || n == 6 }})
				var h runlog.Header
				if strings.HasPrefix(step, "delete") {
					h = w.destroy()
				} else {
					h = w.deploy(one("A", topic(object{"DisplayName": "after"})))
				}
				w.succeeded(h)
				calls := w.cloud.steps(step)
				if len(calls) != 4 || w.cloud.effects()[step] != 1 {
					t.Errorf("%d calls under %d tokens, want 4 under one", len(calls), w.cloud.effects()[step])
				}
				for _, c := range calls {
					equal(t, 1, c.attempt, "a repetition counts as attempt %d")
				}
			})
		}
	}
}

func TestAStepThatNeverGetsAResponseIsNotRestarted(t *testing.T) {
	w := newWorld(t)
	w.strays = true // nobody has heard what A is called
	w.cloud.script("create A", script{silent: func(int) bool { return true }})
	m := w.submitDeploy(one("A", topic(object{})), noRollback)
	w.failed(w.finish(m), because("", "may have had its effect"))
	if n := len(w.cloud.steps("create A")); n != 21 || w.cloud.effects()["create A"] != 1 {
		t.Errorf("%d calls under %d tokens, want 21 under one", n, w.cloud.effects()["create A"])
	}
	if op, err := w.log.Op(t.Context(), m.runID, "A"); err != nil || op.Error == nil || op.Error.Kind != provider.KindTimeout {
		t.Errorf("the operation's error is %+v (reading it: %v), want a timeout", op.Error, err)
	}
}
