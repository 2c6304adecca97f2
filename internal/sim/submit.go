package sim

import (
	"cmp"
	"context"
	"fmt"
	"testing/fstest"
	"time"

	"github.com/slipway-cdk/slipway/pkg/app/assembly"
	"github.com/slipway-cdk/slipway/pkg/controlplane/admission"
	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/engine/run"
	"github.com/slipway-cdk/slipway/pkg/engine/submit"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
	"github.com/slipway-cdk/slipway/pkg/store/runlog/carried"
)

// order is a command that a user runs.
type order struct {
	command, of runlog.Command
	stacks      []*stack
	options     request.Options
	// planRun is the ID of the run that created the plan which this command must follow.
	planRun string
	// shown is that plan, as it was shown to the user.
	shown *shownPlan
	// caller is the principal who submits the command to a control plane. It is the requester if it is empty.
	caller string
}

// newRunID returns the ID of the next run, and the timestamp in that ID. Timestamps are unique, so deploymentOf can use them to identify a
// deployment.
func (w *world) newRunID() (string, time.Time) {
	w.runs++
	at := start.Add(time.Duration(w.runs) * time.Millisecond)
	return state.DeploymentRunID(at, uint32(w.runs)), at
}

// submit requests a run as the CLI or a pipeline does, and returns the run ID. The CLI process may die while it submits the run. A
// pipeline's upload to S3 gets its real run ID only later, from the Lambda function that handles the upload. Only the timestamp of the
// returned ID, deploymentOf(id), then matches the real one.
func (w *world) submit(o order) string {
	id, at := w.newRunID()
	w.shown[deploymentOf(id)] = o.shown
	w.noteCommand(id)
	w.noteOrder(id, o)
	p := w.commandLine("command-" + number(w.runs))
	for _, s := range o.stacks {
		p.reads = append(p.reads, s.ref())
	}
	w.access.noteSubmission(id, p.reads)
	switch {
	case w.executionHost.local:
		w.submitInProcess(p, id, o)
	case w.choosesInbox(id, o):
		w.uploadToInbox(id, at, o)
	default:
		caller := cmp.Or(o.caller, requester)
		w.upload(p, caller, w.submissionOf(caller, id, o))
	}
	return id
}

// commandLine returns a simulated CLI process. Its calls are never delayed, because the user waits for the process.
func (w *world) commandLine(name string) *process {
	p := w.process(name)
	p.noFaults = w.s.faults.off
	p.noDelays = true
	return p
}

// run executes the callback in the process. It returns when the callback returns or the process dies, and reports whether the
// callback has succeeded.
func (p *process) run(do func() error) (succeeded bool) {
	done := make(chan struct{})
	go func() {
		defer close(done)
		defer p.ignorePanicIfDead()
		if err := do(); err != nil {
			p.s.note(p.name, "gives up", err.Error())
			return
		}
		succeeded = true
	}()
	<-done
	return succeeded
}

// submitInProcess stores a request and starts its execution, as --local and --direct do.
func (w *world) submitInProcess(p *process, id string, o order) {
	pl := w.executionHost
	p.machine = pl
	w.s.mu.Lock()
	pl.adopt(p)
	w.s.mu.Unlock()
	asm := must(assembly.ReadFS(fstest.MapFS(w.synthesize(o.stacks))))
	sub := run.Submission{Command: o.command, Of: o.of, Caller: "me@host", Options: o.options, PlanRun: o.planRun, Parameters: w.parameters(o)}
	p.run(func() error {
		ctx := context.Background()
		e := pl.engine(p)
		req, err := submit.Desk{Engine: e, Account: account, Region: region, Holder: pl.p.name, RunID: id}.Prepare(ctx, asm, asm.Stacks, sub)
		if err != nil {
			return err
		}
		h, err := e.Submit(ctx, req)
		if err != nil {
			return err
		}
		return stepFunctions{pl, p}.Start(ctx, h.Execution, fmt.Appendf(nil, `{"runId":%q}`, id))
	})
}

// cancel requests the cancellation of a command, given the result of submit.
func (w *world) cancel(runID string) {
	for _, h := range w.runsOf(deploymentOf(runID)) {
		runID = h.RunID
	}
	w.cancelRun(runID)
}

// cancelRun requests the cancellation of exactly the given run, and reports whether the command has succeeded.
func (w *world) cancelRun(runID string) bool {
	p := w.process("canceller of " + runID)
	p.noFaults = true
	if !w.executionHost.local {
		id, _ := w.newRunID()
		sub := admission.NewSubmission(id, runlog.CommandCancel)
		sub.Run = runID
		return w.upload(p, requester, sub)
	}
	return p.run(func() error { return w.separateEngine(p).Cancel(context.Background(), runID, "somebody") })
}

// separateEngine returns the engine of a command line that shares no cache with the process that executes the runs.
func (w *world) separateEngine(p *process) *run.Engine {
	other := &executionHost{w: w, p: p, local: true, logCache: &carried.Memory{}}
	return other.engine(p)
}

// runsOf returns the top-level runs whose IDs start with the given timestamp. The timestamp identifies one user command, so there should be
// at most one.
func (w *world) runsOf(deployment string) (roots []runlog.Header) {
	for _, h := range must(w.log.ListRuns(context.Background(), runlog.Filter{})) {
		if h.RunID == h.Root && deploymentOf(h.RunID) == deployment {
			roots = append(roots, h)
		}
	}
	return roots
}
