package run_test

import (
	"strings"
	"testing"

	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// guarded deploys the stack, protected or not, or destroys it with an app at hand that says so.
func guarded(w *world, command runlog.Command, protected bool, options request.Options) runlog.Header {
	w.Helper()
	a := app{command: command, options: options, stacks: []appStack{{name: "App", protected: protected}}}
	if command == runlog.CommandDeploy {
		a.stacks[0].template = before()
	}
	return w.finish(w.submitApp(a))
}

func TestOnlyADeployTurnsProtectionOff(t *testing.T) {
	w := newWorld(t)
	for _, on := range []bool{true, false, true} { // nothing else changes
		w.succeeded(guarded(w, runlog.CommandDeploy, on, request.Options{}))
		equal(t, on, w.record("App").TerminationProtection, "its protection is recorded as %v")
	}
	for _, app := range []bool{true, false} {
		w.failed(guarded(w, runlog.CommandDestroy, app, request.Options{}), says("protected"), lives(5))
	}
	w.succeeded(guarded(w, runlog.CommandDestroy, true, request.Options{RemoveProtection: true}), lives(0))
	guarded(w, runlog.CommandDeploy, false, request.Options{})
	w.succeeded(guarded(w, runlog.CommandDestroy, true, request.Options{}))
}

// TestWhereTerminationProtectionIsReadFrom: a record from before it was kept leaves it to the app, and what an old cdkd has dropped from the
// record still counts.
func TestWhereTerminationProtectionIsReadFrom(t *testing.T) {
	for _, c := range []struct {
		name              string
		version           int
		deployed, dropped bool
		forgotten         bool
		app, refused      bool
	}{
		{name: "kept by neither, protected app", forgotten: true, app: true, refused: true},
		{name: "kept by neither, open app", forgotten: true},
		{name: "dropped by an old cdkd", version: 8, deployed: true, dropped: true, refused: true},
		{name: "never there, touched by an old cdkd", version: 8, dropped: true, app: true},
		{name: "taken out by a new cdkd", version: 16, deployed: true, dropped: true, app: true},
	} {
		t.Run(c.name, func(t *testing.T) {
			w := newWorld(t)
			w.engine.StateFormat = c.version
			guarded(w, runlog.CommandDeploy, c.deployed, request.Options{})
			if c.forgotten {
				key := w.states.SidecarKey("App", region)
				w.putRaw(key, strings.Replace(w.objects.Bodies("")[key], `"terminationProtection": false`, `"other": 1`, 1))
			}
			if c.dropped {
				rec := w.record("App")
				rec.TerminationProtection = false
				rec.Outputs = map[string]any{"Theirs": "1"}
				w.rewrite(rec)
			}
			h := guarded(w, runlog.CommandDestroy, c.app, request.Options{})
			if c.refused {
				w.failed(h, says("protected"))
			} else {
				w.succeeded(h)
			}
		})
	}
}
