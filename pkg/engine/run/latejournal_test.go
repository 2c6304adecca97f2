package run_test

import (
	"testing"

	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

func TestARollbackSkipsAJournalThatADelayedWriteHasBroughtBack(t *testing.T) {
	withBucket := resources(object{"A": topic(object{}), "Logs": namedBucket("Delete")})
	for name, c := range map[string]struct {
		first   bool
		between func(w *world)
	}{
		"a deploy has completed the run":        {between: func(*world) {}},
		"a deploy has completed a first deploy": {first: true, between: func(*world) {}},
		"the run was rolled back":               {between: func(w *world) { w.succeeded(w.rollback()) }},
		"a first deploy was rolled back":        {first: true, between: func(w *world) { w.succeeded(w.rollback()) }},
		"the stack was destroyed in between":    {between: func(w *world) { w.succeeded(w.destroy()) }},
	} {
		// lateJournal returns a world in which the interrupted deploy's journal was written after a later deploy had succeeded.
		lateJournal := func(t *testing.T) *world {
			w := newWorld(t)
			if !c.first {
				w.succeeded(w.deploy(resources(object{"A": topic(object{})})))
			}
			w.cloud.script("create Logs", script{id: "logs"})
			m := w.submitDeploy(withBucket)
			m.until(m.atNext)
			m.stop()
			w.faults.meanwhile("put cdkd/App/eu-west-1/rollback-journal.json", func() {
				w.settle(w.process("process-2"), m.runID)
				c.between(w)
				w.cloud.script("create Logs", script{id: "logs"})
				w.succeeded(w.deploy(withBucket))
			})
			w.settle(w.engine, m.runID)
			if j := w.journal(); j == nil || j.Segments[0].RunID != m.runID {
				t.Fatalf("the journal is %+v, want that of the interrupted run", j)
			}
			w.cloud.forget()
			return w
		}
		t.Run(name, func(t *testing.T) {
			w := lateJournal(t)
			w.succeeded(w.rollback(), calls(), recorded("A", "Logs"))
			if j := w.journal(); j != nil {
				t.Errorf("the rollback has left the journal %+v", j.Segments)
			}
		})
		t.Run(name+", and two more deploys fail", func(t *testing.T) {
			w := lateJournal(t)
			failing := object{"A": topic(object{}), "Logs": namedBucket("Delete")}
			for _, id := range []string{"B", "C"} {
				failing[id] = topic(object{})
				failing["Bad"] = queue(object{"KmsMasterKeyId": ref(id)})
				w.failed(w.deploy(resources(failing), noRollback))
			}
			w.succeeded(w.rollback(), recorded("A", "Logs"), lives(2))
		})
	}
}

func TestARollbackOfANestedStackSkipsAJournalThatWasBroughtBack(t *testing.T) {
	w := newWorld(t)
	kid, nested := w.nesting(resources(object{"Inner": showing("inner")}), nil, nil)
	deploy := app{command: runlog.CommandDeploy, options: request.Options{NoRollback: true}, stacks: []appStack{{name: "App", nested: nested, template: resources(object{
		"Kid": kid, "Bad": with(showing("bad"), object{"DependsOn": "Kid"}),
	})}}}
	w.failed(w.finish(w.submitApp(deploy)))
	journal, _, err := w.states.LoadJournal(t.Context(), "App~Kid", region)
	if err != nil {
		t.Fatal(err)
	}
	w.cloud.script("create Bad", script{})
	w.succeeded(w.finish(w.submitApp(deploy)))
	must(w.states.ReplaceJournal(t.Context(), journal, ""))(w)
	w.cloud.forget()
	w.succeeded(w.finish(w.submit(order{stack: "App~Kid", command: runlog.CommandRollback})), calls())
}
