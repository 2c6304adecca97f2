package run_test

import (
	"testing"

	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/engine/stackgroup"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// withDeadCreate returns a deploy that prunes App, whose last run has died after it had created B. The state lacks B.
func withDeadCreate(w *world) (prune app, dead *machine) {
	other := appStack{name: "Other", template: one("T", topic(object{}))}
	w.succeeded(w.deployAll(other, taker(object{"A": showing("a")})))
	dead = w.submitDeploy(resources(object{"A": showing("a"), "B": showing("b")}))
	dead.until(dead.atItem("B"))
	dead.diesIn("B", runlog.OpSucceeded)
	dead.stop()
	w.engine = w.process("process-2")
	w.strays = true

	pruned := appStack{name: "App", part: stackgroup.Part{Pruned: true, Emptied: true}}
	return app{command: runlog.CommandDeploy, stacks: []appStack{other, pruned}}, dead
}

func planOfPrune(prune app, change func(*request.Request)) app {
	prune.command = runlog.CommandPlan
	prune.of = runlog.CommandDeploy
	prune.change = change
	return prune
}

func TestARolloutPlansItsPruneAfterTheRecoveryOfTheStack(t *testing.T) {
	w := newWorld(t)
	prune, _ := withDeadCreate(w)
	ofRollout := func(r *request.Request) { r.Audit = &runlog.Audit{Rollout: "v1"} }

	prune.planRun = w.succeeded(w.finish(w.submitApp(planOfPrune(prune, ofRollout)))).RunID

	w.succeeded(w.finish(w.submitApp(prune)), did(counts{Deleted: 2, Unchanged: 1}), lives(1))
}

func TestADeployWithoutAPlanRunRecoversItsPrunedStackBeforeItPlans(t *testing.T) {
	w := newWorld(t)
	prune, dead := withDeadCreate(w)

	m := w.submitApp(prune)
	m.until(func() bool { return w.header(m.runID).Status == runlog.StatusOpen })

	same(w, "the status of the dead run", runlog.StatusClosed, w.header(dead.runID).Status)
	w.succeeded(w.finish(m), lives(1))
}

func TestAReadOnlyPlanOfAPruneRecoversNothing(t *testing.T) {
	w := newWorld(t)
	prune, dead := withDeadCreate(w)

	w.succeeded(w.finish(w.submitApp(planOfPrune(prune, func(r *request.Request) { r.ReadOnly = true }))))

	same(w, "the status of the dead run", runlog.StatusOpen, w.header(dead.runID).Status)
}
