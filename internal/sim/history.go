package sim

import (
	"context"
	"encoding/json"
	"time"

	"github.com/slipway-cdk/slipway/internal/testsupport/memory"
	"github.com/slipway-cdk/slipway/pkg/engine/run"
	"github.com/slipway-cdk/slipway/pkg/lib/asl"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

func runOf(x asl.Execution) string {
	var of struct{ RunID string }
	_ = json.Unmarshal(x.Input, &of) // can't fail, because the simulation itself encoded this JSON
	return of.RunID
}

// direct is the main loop of a simulation. It runs the users' commands, then recovery, and then the final checks.
func (w *world) direct() {
	commands := 2 + w.rng.IntN(3)
	if w.manualRollback {
		commands = max(commands, 3) // run enough commands for a deploy, a failing deploy and a rollback
	}
	w.oldRelease = w.legacy
	if w.legacy {
		commands = max(commands, 3)
	}
	for i := range commands {
		w.command(i)
		if w.oldRelease {
			w.upgrade()
		}
	}
	w.converge()
}

// converge ends a simulation. It stops the faults, deploys the last version, and makes the final checks.
func (w *world) converge() {
	w.quiesce()
	w.recover()
	w.checkAfterRecovery("after recovery")
	w.next(phaseRecovered)
	w.renewLostSecrets()
	last := w.redeploy("the last version")
	w.quiesce()
	w.recover()
	w.checkAfterRecovery("after the redeploy")
	w.next(phaseRedeployed)
	w.quiesce()
	w.recover()
	w.checkAfterRecovery("after the last late call")
	w.checkConverged(last)
	if w.rng.IntN(3) == 0 {
		w.destroyAll()
		w.quiesce()
		w.checkAfterRecovery("after the end")
		w.checkDestroyed()
	}
	w.s.mu.Lock()
	w.finished = true
	w.s.mu.Unlock()
}

// next advances the simulation to the given phase, such as phaseRecovered. Calls that an injected fault has delayed until that phase can
// then proceed.
func (w *world) next(phase int) {
	w.s.mu.Lock()
	w.s.phase = phase
	w.s.mu.Unlock()
}

// quiesce waits until no other goroutine of the simulation can make progress.
func (w *world) quiesce() {
	p := w.process("director")
	w.s.park(&gate{p: p, method: "quiesce", idle: true})
	if w.violation != "" {
		w.s.park(&gate{p: p, method: "stop", idle: true, phase: 99})
	}
}

// pause sleeps for d in virtual time.
func (w *world) pause(d time.Duration) { _ = w.s.sleep(context.Background(), w.process("director"), d) }

// command runs a user's next command, sometimes concurrently with others.
func (w *world) command(i int) {
	w.commands++
	w.restartForChange()
	if i > 0 {
		for _, s := range w.stacks {
			if hashed(w.seed, "unchanged", s.id(), number(i))%8 > 0 {
				s.mutate(w.rng)
			}
		}
		w.mutateNested()
		w.rotateSecrets()
	}
	w.lagging = w.log
	if !w.writeBehind { // with --direct the run log is in the object store, whose listings are never stale
		w.lagging = w.log.(*memory.RunLog).Clone()
	}
	selected, separately := w.selectEnvironments()
	if i > 0 && len(selected) > 1 && w.rng.IntN(3) == 0 {
		selected = []*stack{selected[w.rng.IntN(len(selected))]}
	}
	o := order{command: runlog.CommandDeploy, stacks: selected}
	o.options.ForceStatefulRecreation = true
	o.options.AllowHandlerChange = true
	o.options.NoRollback = w.rng.IntN(5) < 2 || w.manualRollback
	if w.rng.IntN(5) == 0 {
		o.options.Concurrency = 1 + w.rng.IntN(4)
	}
	// Most commands have the default limit on stacks. The others give a number, or come from an earlier client.
	switch limit := hashed(w.seed, "stacks", number(i)) % 8; limit {
	case 0, 1, 2:
		o.options.Stacks = int(limit)
	default:
		o.options.MoreSmallStacks = true
	}
	if w.rng.IntN(4) == 0 && !w.manualRollback {
		selected[w.rng.IntN(len(selected))].breakResource(w.rng)
	}
	destroys := 8
	if w.legacy && i == 1 {
		// Make a destroy likelier (1 in 3) as the second command. The state is then still under the S3 keys that Slipway 0.2.0 used.
		destroys = 3
	}
	if i > 0 && w.rng.IntN(destroys) == 0 && !w.manualRollback {
		o.command = runlog.CommandDestroy
	}
	if i > 0 && w.rng.IntN(5) == 0 && !w.manualRollback || w.manualRollback && i > 1 && i%2 == 0 {
		o.command = runlog.CommandRollback
		o.options.RevertFailed = w.rng.IntN(2) == 0
		o.options.Force = w.rng.IntN(2) == 0
	}
	if w.rng.IntN(3) == 0 {
		o.options.WaitForLock = 1 + w.rng.IntN(600)
	}
	if w.manualRollback && i%2 == 1 {
		selected[w.rng.IntN(len(selected))].failAfterReplacing(w.rng)
	}
	if w.rng.IntN(3) == 0 && !separately && !w.oldRelease {
		w.showPlan(&o)
	}
	submit := w.submit
	if separately {
		submit = w.submitSeparately
	}
	id := submit(o)
	if w.rng.IntN(8) == 0 {
		w.pause(time.Duration(w.rng.IntN(20000)) * time.Millisecond)
		w.cancel(id)
	}
	others := max(0, w.rng.IntN(8)-5)
	if w.manualRollback {
		others = 0
	}
	for range others {
		// Other users deploy at the same time.
		w.pause(time.Duration(w.rng.IntN(5000)) * time.Millisecond)
		w.restartCLI()
		if separately {
			o.stacks = stacksIn(selected[w.rng.IntN(len(selected))].env, selected)
		}
		w.submit(o)
	}
	if w.rng.IntN(2) == 0 {
		w.pause(time.Duration(w.rng.IntN(120)) * time.Second)
	} else {
		w.quiesce()
	}
	if w.s.faults.rate[Stale] > 0 {
		w.sweep()
	}
}

// restartCLI starts a new simulated CLI process if the previous process has died. The new process recovers the interrupted runs.
func (w *world) restartCLI() { w.restart(false) }

// restartForChange is restartCLI for a person's command that changes the stacks. Their interrupted runs then end their waits.
func (w *world) restartForChange() { w.restart(true) }

func (w *world) restart(stop bool) {
	if !w.executionHost.local || !w.executionHost.p.isDead() {
		return
	}
	pl := w.newExecutionHost(true)
	pl.p.noFaults = w.s.faults.off
	if w.s.faults.rate[Skew] > 0 && !w.s.faults.off {
		pl.p.skew = w.skew(pl.p.name)
		w.s.met["clock skew"] = true
	}
	if stop {
		w.stopRuns(must(w.log.ListRuns(context.Background(), runlog.Filter{Open: true})))
	}
	w.recoverDead(pl)
}

// stopRuns ends the waits of the runs that a command is about to recover. The tests of package inprocess cover the real search.
func (w *world) stopRuns(dead []runlog.Header) {
	ctx := context.Background()
	p := w.process(w.executionHost.p.name + " stops")
	p.noFaults = true
	for _, h := range dead {
		p.run(func() error { return run.StopWaiting(ctx, w.separateEngine(p), h) })
	}
}

// recoverDead recovers the runs of dead processes, as --local does at startup.
func (w *world) recoverDead(pl *executionHost) {
	running, err := w.executions.List(context.Background(), asl.Query{Status: asl.StatusRunning})
	if err != nil {
		panic(err) // the in-memory store never fails
	}

	pl.whileAlive(func() {
		for _, x := range running {
			if h := w.hosts[x.Holder]; h == nil || !h.p.isDead() {
				continue
			}
			started, recovered := pl.recoverRun(runOf(x))
			if !started {
				continue
			}
			if !recovered {
				return
			}
			if _, err := pl.executor.Stop(context.Background(), x.ARN, "Slipway.ProcessEnded", "The process that ran this execution has ended."); err != nil {
				return
			}
		}
	})
}

// recoverRun executes the recovery state machine for a run.
func (pl *executionHost) recoverRun(runID string) (started, recovered bool) {
	x, err := pl.executor.Start(context.Background(), recoveryMachine, "", []byte(`{"runId":"`+runID+`"}`))
	if err != nil {
		return false, false
	}

	x, err = pl.executor.Wait(context.Background(), x.ARN)
	return true, err == nil && x.Status == asl.StatusSucceeded
}

// whileAlive calls do, and returns when that returns or the process dies.
func (pl *executionHost) whileAlive(do func()) {
	done := make(chan struct{})
	go func() {
		defer close(done)
		do()
	}()

	select {
	case <-done:
	case <-pl.p.died:
	}
}

// sweep runs the janitor once. The janitor is the scheduled job that recovers dead runs if the event for their failure was lost. It may
// read an outdated list of runs.
func (w *world) sweep() {
	pl := w.executionHost
	if pl.p.isDead() {
		return
	}
	before := w.s.faults.count[Stale]
	inv, result := w.startSweep(true)
	select {
	case <-result:
	case <-inv.died:
	}
	if w.s.faults.count[Stale] > before {
		w.s.met[StaleIndex] = true
	}
	w.quiesce()
}

// startSweep starts the janitor (the scheduled job that recovers dead runs) in the background. A caller that waits for it must pass
// prompt=true, so that the janitor's calls are not delayed.
func (w *world) startSweep(prompt bool) (*process, <-chan invokeResult) {
	payload := []byte(`{"action":"sweep"}`)
	inv := w.executionHost.invocation(janitor, payload)
	inv.noDelays = prompt
	return inv, w.executionHost.runHandler(context.Background(), inv, janitor, payload)
}

// stopFaults turns off fault injection.
func (w *world) stopFaults() {
	w.s.mu.Lock()
	w.s.faults.off = true
	for _, pl := range w.hosts {
		pl.p.noFaults = true
		if pl.writer != nil {
			pl.writer.noFaults = true
		}
	}
	w.s.mu.Unlock()
}

// recover turns off fault injection and waits until all runs have ended or been recovered.
func (w *world) recover() {
	w.stopFaults()
	w.restartCLI()
	w.quiesce()
	for range 3 {
		w.pause(10 * time.Minute)
		w.sweep()
	}
	w.removeGivenUp()
}

// redeploy deploys the latest version of every stack, and returns the run ID.
func (w *world) redeploy(string) string {
	for _, s := range w.all() {
		s.clearFailures()
	}
	o := order{command: runlog.CommandDeploy, stacks: w.stacks}
	o.options.ForceStatefulRecreation = true
	o.options.AllowHandlerChange = true
	if w.incident != nil {
		o.options.Wait = provider.WaitFull // Otherwise it may postpone deletes.
	}
	return w.submit(o)
}

// destroyAll destroys everything.
func (w *world) destroyAll() {
	w.submit(order{command: runlog.CommandDestroy, stacks: w.stacks})
}
