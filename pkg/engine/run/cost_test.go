package run_test

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/slipway-cdk/slipway/internal/testsupport/golden"
	"github.com/slipway-cdk/slipway/pkg/engine/step"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore/ahead"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// TestWhatRunsCostAControlPlane holds what is paid and waited for to testdata/cost.txt: steps of executions, calls of stores, and how many of
// those wait for each other when the steps take turns. A change that adds to it should be meant to.
func TestWhatRunsCostAControlPlane(t *testing.T) {
	var got strings.Builder
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		w.engine.Objects = ahead.Store{Store: w.engine.Objects}
		w.engine.States.Objects = w.engine.Objects
		w.faults.onCall = func(int) { time.Sleep(time.Millisecond) }
		nested := func(version string, bad int) app {
			return app{command: runlog.CommandDeploy, stacks: []appStack{w.levels(version, bad)}}
		}
		slow := only(after())
		slow.options = allowingLossOf("App/Gone")
		w.cloud.script("create New", script{takes: 10 * time.Minute})
		for _, c := range []struct {
			name string
			app  app
		}{
			{"a first deploy", only(before())}, {"no change", only(before())}, {"a slow change", slow}, {"a destroy", destroyed(only(nil))},
			{"nested stacks", nested("1", 0)}, {"a failure around them", nested("2", 1)}, {"a change of them", nested("2", 0)},
			{"three stacks", chain()},
		} {
			clear(w.machines)
			w.faults.names = nil
			began := time.Now()
			h := w.finish(w.submitApp(c.app))
			fmt.Fprintf(&got, "%s: %s, %d round trips in a row\n", c.name, h.Result, time.Since(began).Milliseconds())
			time.Sleep(time.Second) // for what was asked ahead and not needed
			fmt.Fprintf(&got, "  calls: %v\n%s", w.faults.byVerb(), stepsOfAll(w))
		}
	})
	golden.Check(t, "testdata/cost.txt", got.String())
}

func (f *faults) byVerb() map[string]int {
	f.mu.Lock()
	defer f.mu.Unlock()
	n := map[string]int{}
	for _, name := range f.names {
		n[strings.Fields(name)[0]]++
	}
	return n
}

// stepsOfAll has a line for each execution: waves as items/slice, and the seconds of waits.
func stepsOfAll(w *world) string {
	var lines []string
	for _, m := range w.machines {
		line := "  " + cmp.Or(w.header(m.runID).Stack.Name, "deployment") + ":"
		for _, s := range m.steps {
			switch s.Kind {
			case step.Wave:
				line += fmt.Sprintf(" %d/%d", len(s.Items), s.Slice)
			case step.Wait:
				line += fmt.Sprintf(" %ds", s.Seconds)
			}
		}
		lines = append(lines, line+"\n")
	}
	slices.Sort(lines)
	return strings.Join(lines, "")
}
