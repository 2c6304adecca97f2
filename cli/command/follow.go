package command

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/slipway-cdk/slipway/cli/internal/locate"
	"github.com/slipway-cdk/slipway/cli/views"
	"github.com/slipway-cdk/slipway/cli/views/timeleft"
	"github.com/slipway-cdk/slipway/pkg/app/assembly"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/diag/codes"
	"github.com/slipway-cdk/slipway/pkg/mode/plane"
	"github.com/slipway-cdk/slipway/pkg/mode/resume"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/plan/plancheck"
	"github.com/slipway-cdk/slipway/pkg/plan/planview"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/state/stackstate"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore/ahead"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// follow shows a run's progress until it has ended, and then reports its result.
func (c *change) follow(ctx context.Context, command *resume.Command, runID string, events *eventFile) error {
	var end ending
	problem := command.Follow(ctx, runID, func(runID string, plans []plan.StackView) (err error) {
		end, err = c.awaitEnd(ctx, command, runID, plans, events)
		return err
	})
	if end.progress == nil {
		return problem
	}
	if problem == nil {
		c.global.login.unfinished = diag.Text{}
		var reverted []*assembly.Stack
		if reverted, problem = command.RollBack(ctx, end.root); problem == nil && len(reverted) > 0 {
			c.Streams.Notice("The changes of %s from before the interruption were rolled back too.", subject(reverted))
		}
	}
	err := end.progress.report(context.WithoutCancel(ctx), end.root, end.outcomes, c.flags.JSON, c.waited)
	for _, problem := range []error{writeOutputs(c.Streams, end.outcomes, c.flags.cdkCompat.OutputsFile), problem, events.close()} {
		if problem != nil {
			c.Streams.Diagnostics(diag.From(problem))
			err = exitError{ExitFailed}
		}
	}
	if end.interrupted {
		return exitError{ExitInterrupted}
	}
	return err
}

// ending is what the command knows about a run that has ended.
type ending struct {
	root        runlog.Header
	outcomes    []views.Outcome
	progress    *progress
	interrupted bool
}

// awaitEnd shows a run's progress until it has ended. It returns both an ending and an error if the result could not be stored.
func (c *change) awaitEnd(ctx context.Context, command *resume.Command, runID string, plans []plan.StackView, events *eventFile) (ending, error) {
	plane := command.Plane
	stacks := command.Stacks
	going, _, _ := c.words()
	pr := newProgress(c.backend, going+" "+subject(stacks), expectation(plans), plans...)
	pr.warned.addPlanned(c.planWarnings)
	pr.planned = c.planWarnings
	pr.shown = c.shown
	pr.allowed = c.allowed(plans)
	pr.waitsShown = c.waitsShown
	follower := pr.follower
	if plane.Capabilities().Remembers {
		follower.Every = 0
	}
	if events.view != nil {
		follower.Renderers = append(follower.Renderers, events.view)
	}
	var begun begunDeploys
	follower.Renderers = append(follower.Renderers, &begun)
	early := newEarlyOutcomes(plane, stacks, follower)
	root, interrupted, err := pr.watchOrCancel(ctx, early, runID)
	c.global.login.unfinished = expiredCredentialsAdvice(stacks, begun.stacks, runID, c)
	ctx = context.WithoutCancel(ctx)
	if errors.Is(err, ErrInterrupted) {
		c.Streams.Notice("Interrupted: no longer waiting for run %s.", runID)
		if plane.Capabilities().Reports != nil {
			c.Streams.Notice("The control plane continues it. Follow it with %s.", diag.Slipway("runs watch", runID))
		} else {
			c.Streams.Notice("AWS finishes the operations in progress. The next %s of the stack recovers this run and continues.", c.command)
		}
	}
	if err != nil {
		return ending{}, err
	}
	var unstored error
	if plane.Capabilities().Remembers {
		// The result that was just shown came from this process's memory, and may not have been stored yet. Wait until it has been stored.
		var stored runlog.Header
		if stored, unstored = plane.Wait(ctx, runID); unstored == nil {
			root = stored // It also has the errors that followed the result.
		}
	}
	outcomes, err := completeOutcomes(ctx, plane, stacks, root, follower.Runs(), early.result())
	if err != nil {
		return ending{}, cmp.Or(unstored, err)
	}
	return ending{root: root, outcomes: outcomes, progress: pr, interrupted: interrupted}, unstored
}

// progress shows one run's progress on standard error, and then its result.
type progress struct {
	*backend
	// follower reads the run's events.
	follower *views.Follower
	view     views.ProgressView
	// warned has the warnings that were already shown while following the run.
	warned shownWarnings
	// planned has the warnings that came with the plan.
	planned diag.Diagnostics
	// shown has the warnings that the printed plan has made needless, unless the run fails.
	shown planview.Shown
	// waitsShown are the reasons of the waits that were printed before the plan.
	waitsShown []string
	// allowed are the changes that --allow-change has allowed. The result lists them.
	allowed []plancheck.AllowedChange
}

func newProgress(b *backend, title string, expect views.Expectation, plans ...plan.StackView) *progress {
	forecast := timeleft.New(b.plane.Log(), plans)
	pr := &progress{backend: b, view: b.Streams.Progress(title, expect, forecast.Estimate), warned: shownWarnings{}}
	views.SetStacks(pr.view, plan.StackSet(plans))
	renderers := []views.Renderer{forecast, pr.view}
	if b.reports.wanted {
		renderers = append(renderers, &b.reports)
	}
	can := b.plane.Capabilities()
	pr.follower = &views.Follower{Log: b.plane.Log(), Clock: cmp.Or(can.Clock, b.Clock), Every: can.FollowEvery, Renderers: renderers, Activity: can.Activity}
	pr.follower.Repeats = pr.repeats
	return pr
}

// repeats reports whether an event is a wait or warning that the user has seen, also as a part of the plan. An event does not have all
// fields of its warning, so only the moves are recognized in the plan.
func (pr *progress) repeats(e runlog.Event) bool {
	if e.Type == runlog.Queued && slices.Contains(pr.waitsShown, e.Message) {
		return true
	}
	if e.Type == runlog.Warned && e.Code == codes.ResourcesMoved && pr.shown.Has(diag.Diagnostic{Severity: diag.Warning, Code: e.Code}) {
		return true
	}
	return pr.warned.repeatedEvent(e)
}

// report prints the result of a run, and returns an exitError unless the run succeeded. The stopwatch measures how long the user has
// waited. It is nil if another command started the run.
func (pr *progress) report(ctx context.Context, root runlog.Header, outcomes []views.Outcome, json bool, watch *stopwatch) error {
	waited := watch.elapsed()
	pr.reports.Run = root
	pr.reports.Stacks = outcomes
	pr.reports.Waited = waited
	pr.Streams.FailuresAmong(pr.view.Failures(), views.StacksOf(outcomes))
	adviseOnGuardrails(pr.Streams, pr.view.Failures())
	adviseOnMemory(pr.Streams, pr.view.Failures())
	pr.showEvidence(ctx, root, pr.view.Failures())
	reported := map[string]bool{}
	for _, e := range pr.view.Failures() {
		reported[e.RunID+" "+e.LogicalID] = true
	}
	unreported := pr.warned.unseen(root, unreportedFailures(root, outcomes, reported))
	pr.Streams.Diagnostics(slices.DeleteFunc(unreported, func(d diag.Diagnostic) bool { return root.Cancelled() && d.Summary == root.Failure.Summary }))
	partialDestroy := root.Command == runlog.CommandDestroy && root.Result == runlog.ResultPartial // Its warnings name what is left undone.
	if root.Result != runlog.ResultSucceeded && !partialDestroy {
		pr.shown = nil // The plan does not say which of its changes have happened.
	}
	pr.Streams.WarningsBeside(pr.shown, withoutRepeatedAdvice(root, pr.warned.others(root, outcomes)))
	warnings := warningsOf(pr.planned, root, outcomes)

	if json {
		doc := views.ResultDocument{
			Result: root.Result, Runs: []views.RunDocument{}, Cancelled: root.Cancelled(), WaitedMs: waited.Milliseconds(),
			Allowed: pr.allowed, Simulated: pr.Streams.Simulated,
		}
		doc.SynthesisMs = watch.synthesis().Milliseconds()
		doc.Diagnostics = warnings
		explained := false
		for _, o := range outcomes {
			d := views.NewRunDocument(o)
			explained = explained || (d.Error != nil && !isConsequence(o.Header.Failure))
			doc.Runs = append(doc.Runs, d)
		}
		if root.Result != runlog.ResultSucceeded && !explained {
			doc.Error = views.NewRunDocument(views.Outcome{Header: root}).Error
			doc.Diagnostics = append(onlyErrors(root.Diagnostics), warnings...)
		}
		if err := views.WriteJSON(pr.Streams.Out, doc); err != nil {
			return err
		}
	} else {
		took := waited
		if len(outcomes) == 1 && !pr.Streams.Quiet { // A stack's own line leaves the time of the synthesis to showSynthesis.
			took = max(waited-watch.synthesis(), 0)
		}
		if root.Result != runlog.ResultFailed {
			pr.Streams.Allowed(pr.allowed)
		}
		pr.Streams.ResultAfter(took, root, outcomes)
		showSynthesis(pr.Streams, watch, waited, root.Command)
	}
	pr.advise(root, outcomes)
	return exitAfter(root.Result, warnings)
}

// exitAfter is exitOf for a run with these diagnostics. A successful run gets the exit code of a partial one if it has left a lock behind,
// or if its outputs have not reached the caller.
func exitAfter(result runlog.Result, list diag.Diagnostics) error {
	unreported := slices.ContainsFunc(list, func(d diag.Diagnostic) bool { return d.Code == codes.ReportFailed })
	if result == runlog.ResultSucceeded && (unreported || len(stackstate.UnreleasedLocks(list)) > 0) {
		return exitError{ExitPartial}
	}
	return exitOf(result)
}

// unreportedFailures returns the errors that the user has not yet seen as a failed resource operation. Examples are a rejected plan and a
// failure of the deploy engine itself.
func unreportedFailures(root runlog.Header, outcomes []views.Outcome, reported map[string]bool) diag.Diagnostics {
	var list diag.Diagnostics
	names := views.StacksOf(outcomes)
	for _, o := range outcomes {
		h := o.Header
		if isConsequence(h.Failure) || (h.Failure != nil && reported[h.RunID+" "+h.Failure.LogicalID]) {
			h.Failure = nil
		}
		h.Diagnostics = onlyErrors(h.Diagnostics)
		list = append(list, inAccount(headerDiagnostics(h), names.Account(h.Stack))...)
	}
	if len(list) == 0 && len(reported) == 0 && root.Result != runlog.ResultSucceeded {
		list = headerDiagnostics(root)
		if !list.HasErrors() && root.Result != runlog.ResultPartial {
			list = append(list, diag.Diagnostic{Severity: diag.Error, Code: "run_failed", Summary: fmt.Sprintf("run %s ended as %s", root.RunID, root.Result)})
		}
	}
	return list
}

// isConsequence reports whether a stack's run has failed only because something else in its deployment has. f may be nil.
func isConsequence(f *runlog.Failure) bool { return f.NotBegun() || f.HasCode(codes.Stopped) }

func onlyErrors(list diag.Diagnostics) diag.Diagnostics {
	var errs diag.Diagnostics
	for _, d := range list {
		if d.Severity == diag.Error {
			errs = append(errs, d)
		}
	}
	return errs
}

// watch follows a run's events, and concurrently calls plane.Wait. The call to Wait is needed to detect that the run's process has died,
// because the run log does not show that.
func watch(ctx context.Context, plane plane.Plane, follower *views.Follower, runID string) (runlog.Header, error) {
	watching, stop := context.WithCancelCause(ctx)
	ended := make(chan struct{})
	closed := make(chan runlog.Header, 1)
	follower.Ended = closed
	go func() {
		defer close(ended)
		if h, err := plane.Wait(watching, runID); err != nil {
			stop(err)
		} else if h.Status == runlog.StatusClosed {
			closed <- h
		}
	}()
	header, err := follower.Follow(watching, runID)
	if err != nil && ctx.Err() == nil {
		if cause := context.Cause(watching); cause != nil {
			err = cause
		}
	}
	stop(nil)
	// Wait for the goroutine that calls plane.Wait, because that call must return before the caller closes the Plane.
	<-ended
	return header, err
}

// completeOutcomes reads the result of each stack's run, in stack order. The known map holds the results that the caller has already read,
// by run ID.
func completeOutcomes(ctx context.Context, plane plane.Plane, stacks []*assembly.Stack, root runlog.Header, runs []string, known map[string]views.Outcome) ([]views.Outcome, error) {
	runs = slices.DeleteFunc(slices.Clone(runs), func(id string) bool { return id == root.RunID && root.Kind != runlog.KindStack })
	list, err := readOutcomes(ctx, plane, stacks, runs, known)
	if err != nil {
		return nil, err
	}
	// The events may not mention every run: a run that never started has no events, and an event can be lost. Listing the runs takes three
	// sequential requests, so do it only if some runs may be missing.
	found := len(slices.DeleteFunc(slices.Clone(list), func(o views.Outcome) bool { return o.Header.Parent != root.RunID }))
	if root.Result != runlog.ResultSucceeded || len(stacks) == 0 || found < len(stacks) {
		listed, err := plane.Log().ListRuns(ctx, runlog.Filter{Root: root.RunID})
		if err != nil {
			return nil, fmt.Errorf("listing the runs of %s: %w", root.RunID, err)
		}
		var unnamed []string
		for _, h := range slices.Backward(listed) {
			if h.Kind == runlog.KindStack && !slices.Contains(runs, h.RunID) {
				unnamed = append(unnamed, h.RunID)
			}
		}
		more, err := readOutcomes(ctx, plane, stacks, unnamed, known)
		if err != nil {
			return nil, err
		}
		list = append(list, more...)
	}
	for i, o := range list {
		if o.Header.Parent != root.RunID && o.Header.RunID != root.RunID {
			list[i].Header.Unstable = nil // The run of the outermost stack has them, unless it has rolled them back.
			list[i].Header.Unfinished = nil
		}
	}
	slices.SortStableFunc(list, func(a, b views.Outcome) int {
		return position(stacks, a.Header.Stack) - position(stacks, b.Header.Stack)
	})
	return list, nil
}

// outcomeConcurrency is how many runs' outcomes are read concurrently.
const outcomeConcurrency = 64

// readOutcomes reads the outcome of each given run that belongs to a stack, in the given order. The known map has the outcomes that were
// already read, by run ID.
func readOutcomes(ctx context.Context, plane plane.Plane, stacks []*assembly.Stack, runs []string, known map[string]views.Outcome) ([]views.Outcome, error) {
	list := make([]views.Outcome, len(runs))
	var reads errgroup.Group
	reads.SetLimit(outcomeConcurrency)
	for i, id := range runs {
		if o, ok := known[id]; ok {
			list[i] = o
			continue
		}
		reads.Go(func() (err error) {
			list[i], err = readOutcome(ctx, plane, stacks, id)
			return err
		})
	}
	if err := reads.Wait(); err != nil {
		return nil, err
	}
	return slices.DeleteFunc(list, func(o views.Outcome) bool { return o.Header.Kind != runlog.KindStack }), nil
}

// readOutcome reads a run's header, and also the stack outputs if the run deployed a stack. If the command uses a control plane, the
// outputs need a separate request. To save time, both requests are sent at once, before it is known whether the run has outputs.
func readOutcome(ctx context.Context, plane plane.Plane, stacks []*assembly.Stack, runID string) (views.Outcome, error) {
	var reported map[string]any
	var report errgroup.Group
	reports := plane.Capabilities().Reports
	if reports != nil {
		report.Go(func() (err error) {
			reported, err = reports.Outputs(ctx, runID)
			return err
		})
	}
	h, err := plane.Log().Header(ctx, runID)
	reportErr := report.Wait()
	o := views.Outcome{Header: h}
	switch {
	case err != nil:
		return o, fmt.Errorf("reading the header of run %s: %w", runID, err)
	case h.Kind != runlog.KindStack || h.Command != runlog.CommandDeploy || h.Result == runlog.ResultFailed:
	case reports != nil:
		o.Outputs = reported
		err = reportErr
	default:
		o.Outputs, err = outputsOf(ctx, plane, h, templateOf(stacks, h.Stack))
	}
	return o, err
}

// outputsOf returns the outputs of a stack after its run.
func outputsOf(ctx context.Context, plane plane.Plane, h runlog.Header, template []byte) (map[string]any, error) {
	if reports := plane.Capabilities().Reports; reports != nil {
		return reports.Outputs(ctx, h.RunID)
	}
	ctx = new(ahead.Shared).In(ctx) // The state is read only once.
	if rec, etag, err := locate.StatesOf(plane).Of(h.State()).Load(ctx); err == nil && etag == h.StateETag {
		return stackOutputs(rec, template), nil
	}
	files, err := locate.StatesOf(plane).Find(ctx, h.Stack)
	if err != nil {
		return nil, err
	}
	rec, _, err := files.Load(ctx)
	if errors.Is(err, state.ErrNotFound) {
		return nil, nil // A stack may have no state if conditions exclude all its resources.
	}
	if err != nil {
		return nil, err
	}
	return stackOutputs(rec, template), nil
}

// position returns the index of ref in stacks, or len(stacks) if it is not there.
func position(stacks []*assembly.Stack, ref addrs.StackRef) int {
	if i := slices.IndexFunc(stacks, func(s *assembly.Stack) bool { return locate.IsStack(s, ref) && s.Account == ref.Account }); i >= 0 {
		return i
	}
	if i := slices.IndexFunc(stacks, func(s *assembly.Stack) bool { return locate.IsStack(s, ref) }); i >= 0 {
		return i
	}
	return len(stacks)
}

func templateOf(stacks []*assembly.Stack, ref addrs.StackRef) []byte {
	if i := position(stacks, ref); i < len(stacks) {
		return stacks[i].Template
	}
	return nil
}

func subject(stacks []*assembly.Stack) string {
	if len(stacks) == 1 {
		return stacks[0].DisplayName
	}
	return fmt.Sprintf("%d stacks", len(stacks))
}

// showSynthesis prints how much of the total time went to synthesis, and how much to the command itself.
func showSynthesis(streams *views.Streams, watch *stopwatch, total time.Duration, command runlog.Command) {
	synthesis := watch.synthesis()
	if synthesis <= 0 || streams.Quiet {
		return
	}
	var advice string
	if took := watch.slowValidation(); took > 0 {
		advice = " --no-validation skips the CDK's validator, which took " + views.Elapsed(took) + "."
	}
	streams.Notice("Synthesis took %s, and the %s %s.%s", views.Elapsed(synthesis), command, views.Elapsed(max(total-synthesis, 0)), advice)
}
