package durable

import (
	"cmp"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/slipway-cdk/slipway/pkg/engine/audit"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/parallel"
	"github.com/slipway-cdk/slipway/pkg/lib/texts"
	"github.com/slipway-cdk/slipway/pkg/plan/plancheck"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/rollout/eventlog"
	"github.com/slipway-cdk/slipway/pkg/rollout/spec"
	"github.com/slipway-cdk/slipway/pkg/rollout/versions"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/state/deployed"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// A rollout must not overwrite work that is newer than itself, and must not deploy anything but the plan that was approved. Three
// mechanisms ensure that.
//
//  1. Before each run, freshness.check compares the stack's current state with its state when the rollout started, and with its state when
//     the approved plan was computed. If the state has changed, whether the rollout may continue depends on who changed it.
//  2. The run's request includes the ETag of the state that was checked. After acquiring the stack's lock, the run fails if the state has
//     another ETag.
//  3. A rollout claims a stack in the stack's versions.Record. The claim stops an older rollout even if the newer rollout had nothing to
//     change, and so did not write the state. The older rollout submits its run and then reads the record again. The newer rollout writes
//     the record and then looks for earlier runs. So either the older run is cancelled, or the newer run waits for it.

// observed is the current state of a stack.
type observed struct {
	stateRevision
	// fingerprint identifies the deployed template and parameters. writer is the ID of the run that wrote the state, or "" if a tool other
	// than Slipway wrote it.
	fingerprint, writer string
	modified            time.Time
	record              *state.Record
	// generation has the details that Slipway stores with this version of the state, such as the run that saved it. It is nil if a tool
	// other than Slipway wrote the state.
	generation *state.Generation
}

func (o observed) summary() versions.State {
	return versions.State{ETag: o.ETag, Modified: o.modified, Content: o.Content, Fingerprint: o.fingerprint, Inputs: deployed.Inputs(o.generation)}
}

// observe reads the state of a stack. The error is a *spec.Failure if the state is unreadable.
func (e *Engine) observe(ctx context.Context, stack addrs.StackRef) (observed, error) {
	files, err := e.states().Find(ctx, stack)
	if err != nil {
		return observed{}, unreadable(err)
	}
	rec, etag, _, err := files.LoadLenient(ctx)
	if state.IsNotFound(err) {
		return observed{}, nil
	}
	if err != nil {
		return observed{}, unreadable(err)
	}
	sidecar, _, err := files.LoadSidecar(ctx)
	if err != nil && !state.IsNotFound(err) {
		return observed{}, unreadable(err)
	}
	digest, err := state.Digest(rec)
	if err != nil {
		return observed{}, err
	}
	g, err := e.generationOf(ctx, sidecar, digest, etag)
	if err != nil {
		return observed{}, err
	}

	now := observed{fingerprint: digest, modified: time.UnixMilli(rec.LastModified), record: rec}
	if g != nil {
		now.writer = g.RunID
		now.fingerprint = hash(g.TemplateDigest, g.Parameters, g.NoEcho)
		now.generation = g
	} else if current, err := files.ETag(ctx); err != nil {
		return observed{}, err
	} else if current != etag {
		// A run saved the state between the reads of the state and of its metadata file (the sidecar). The two don't match, so read both
		// again.
		return e.observe(ctx, stack)
	}
	// The hash includes the fingerprint, which covers the NoEcho parameters. The state's digest alone would miss a changed secret, because
	// the state stores each secret as "***".
	now.stateRevision = stateRevision{ETag: etag, Content: hash(digest, now.fingerprint)}
	return now, nil
}

// generationOf returns what a sidecar has about the state with the given digest and ETag, or nil if another tool has written that state.
//
// The sidecar also describes the state before its last save, because that save may not be complete. If the saving run has ended on another
// state, then another tool has since returned to the earlier content. That is a hotfix, and not the work of the run that once wrote the same.
func (e *Engine) generationOf(ctx context.Context, sidecar *state.Sidecar, digest, etag string) (*state.Generation, error) {
	g := sidecar.For(digest)
	if g == nil || g != sidecar.Previous || sidecar.Next.RunID == "" {
		return g, nil
	}

	last, err := e.header(ctx, sidecar.Next.RunID)
	if err != nil {
		return nil, err
	}
	if last.Status == runlog.StatusClosed && last.StateETag != etag {
		return nil, nil
	}
	return g, nil
}

func hash(values ...any) string {
	return fmt.Sprintf("%.16x", sha256.Sum256(fmt.Appendf(nil, "%q", values))) // the hash is deterministic, because fmt sorts map keys
}

// unlessFailure returns nil for a *spec.Failure, and any other error unchanged.
func unlessFailure(err error) error {
	if _, permanent := errors.AsType[*spec.Failure](err); permanent {
		return nil
	}
	return err
}

// baseline returns a digest of each stack's current state. The digests are stored when a rollout starts, so that it can detect later
// changes. Unreadable state is ignored here, because the checks before the first step report it.
func (e *Engine) baseline(ctx context.Context, targets []spec.Target) (map[string]string, error) {
	states, err := parallel.Map(targets, func(t spec.Target) (observed, error) {
		now, err := e.observe(ctx, t.Place)
		return now, unlessFailure(err)
	})
	if err != nil {
		return nil, err
	}

	contents := map[string]string{}
	for i, t := range targets {
		contents[t.Place.String()] = states[i].Content
	}
	return contents, nil
}

// freshness checks whether a rollout is stale, meaning that a stack has changed and the rollout must no longer overwrite it.
type freshness struct {
	*Engine
	order *spec.Order
	j     *replayLog
	// inReview is true if the failure is only shown to an approver. The rollout still waits, and so can't be retried yet.
	inReview bool
	// beforeRetry is true if the rollout has ended, and the failure is that which a retry would have.
	beforeRetry bool
}

func (t *turn) freshness() freshness { return freshness{Engine: t.Engine, order: t.order, j: t.j} }

// check returns the current state of a stack. It also returns a *spec.Failure if the rollout must not overwrite that state. The argument
// approved is the plan that was approved, and may be nil.
func (f freshness) check(ctx context.Context, stack addrs.StackRef, approved *stepPlan) (observed, error) {
	now, err := f.observe(ctx, stack)
	if err != nil {
		return now, err
	}
	record, _, err := f.recordOf(ctx, stack)
	if err != nil {
		return now, err
	}
	if err := f.superseded(ctx, record); err != nil {
		return now, err
	}
	sinceStart, err := f.changedSinceStart(ctx, stack, now)
	sincePlan := approved != nil && changedSincePlan(approved, stack, now)
	if err != nil || !sinceStart && !sincePlan {
		return now, err
	}
	by, err := f.writerOf(ctx, now, record)
	if err != nil {
		return now, err
	}
	if d := record.Discarding; sinceStart && d != nil && (d.ETag == now.ETag || !by.own && d.Modified.After(f.order.CreatedAt)) {
		before := now
		before.Content = d.Content
		switch missed, err := f.changedSinceStart(ctx, stack, before); {
		case err != nil:
			return now, err
		case missed:
			return now, f.stale(true, "%s was changed without a rollout after this rollout began", stack)
		}
	}
	switch {
	case by.own:
	case sinceStart && (by.rank == "" || by.rank > f.order.Rank()):
		return now, f.stale(true, "%s was %s after this rollout began", stack, by.change)
	case sincePlan:
		return now, f.stale(false, "%s was %s after the plan for the approval was made", stack, by.change)
	}
	return now, nil
}

func changedSincePlan(approved *stepPlan, stack addrs.StackRef, now observed) bool {
	was := plancheck.Approval{Stacks: []plancheck.Stack{{Ref: stack, Content: approved.States[stack.String()].Content}}}
	return plancheck.Beyond(was, []plancheck.Stack{{Ref: stack, Content: now.Content}}, plancheck.Rollout) != nil
}

// noteDiscarded is called when a revert is about to overwrite a stack. If the stack was last changed outside any rollout, for example by a
// manual deploy, noteDiscarded identifies that state in r.Discarding.
func (f freshness) noteDiscarded(ctx context.Context, r *versions.Record, now observed) error {
	if now.record == nil {
		return nil
	}
	by, err := f.writerOf(ctx, now, r)
	if err == nil && !by.own && by.rank == "" {
		r.Discarding = &versions.Discarding{ETag: now.ETag, Content: now.Content, Modified: now.modified}
	}
	return err
}

// superseded returns a *spec.Failure if a newer rollout has reserved the stack, so that this rollout may no longer change it.
func (f freshness) superseded(ctx context.Context, r *versions.Record) error {
	if r.Rank > f.order.Rank() {
		return f.staleOrSuperseded(ctx, r, f.stale(true, "the newer rollout %s has begun to change %s", r.Rollout, r.Stack))
	}
	return nil
}

// stale returns the failure for a rollout that is out of date because a stack has changed. Pass true for newer if the change was made after
// the rollout began. The message then suggests overwriting the change with --allow-stale.
func (f freshness) stale(newer bool, format string, args ...any) error {
	next := diag.Say(spec.StartNew)
	switch {
	case f.j.Revert.Open():
		return spec.Failf("stale", "the revert is stale: %s", diag.Sayf(format, args...))
	case f.order.Legacy:
	case f.inReview:
		next = diag.Say("Reject the request. ", diag.Slipway("runs show", f.order.ID), " then says how to go on.")
	case newer && f.beforeRetry:
		next = diag.Say("Start a new rollout, or overwrite that with ", diag.Slipway("rollout retry", f.order.ID).Flags("--allow-stale"), ".")
	case newer: // The message is stored, so the command is left to the views, which know whether it works now.
		next = diag.Say("Start a new rollout, or overwrite that in a retry with --allow-stale.")
	default:
		next = diag.Say("A retry asks for an approval of the new plan.")
	}
	return spec.Failf("stale", "the rollout is stale: %s. %s", diag.Sayf(format, args...), next)
}

// changedSinceStart reports whether a stack has changed since the rollout began. It normally compares the state with a digest that was
// stored at that time. Rollouts started by release 0.2.0 have no such digest, so for them it compares timestamps.
func (f freshness) changedSinceStart(ctx context.Context, stack addrs.StackRef, now observed) (bool, error) {
	// During a revert, compare with the state that the stack had when the revert was computed. Earlier changes don't count, because the
	// revert's approval request covers them.
	if f.j.Revert.Open() {
		for _, r := range f.j.Revert.Returns {
			if content, has := r.Baseline[stack.String()]; has {
				return content != now.Content, nil
			}
		}
	}
	switch {
	case !f.order.Legacy:
		return f.order.Start.Baseline[stack.String()] != now.Content, nil
	case now.record != nil:
		return now.modified.After(f.order.CreatedAt), nil
	}
	h, err := f.lastRun(ctx, stack)
	return h.Command == runlog.CommandDestroy && h.FinishedAt.After(f.order.CreatedAt) && !f.started(h.Root), err
}

// lastRun returns the header of the last run that has locked a stack, or an empty one.
func (e *Engine) lastRun(ctx context.Context, stack addrs.StackRef) (runlog.Header, error) {
	last, err := e.Runs.Log.Head(ctx, stack)
	if err != nil || last == "" {
		return runlog.Header{}, err
	}
	return e.header(ctx, last)
}

// header returns the summary of a run from the run log. The summary is empty if the run log doesn't have the run.
func (e *Engine) header(ctx context.Context, runID string) (runlog.Header, error) {
	h, err := e.Runs.Log.Header(ctx, runID)
	if errors.Is(err, runlog.ErrNotFound) {
		return runlog.Header{}, nil
	}
	return h, err
}

// started reports whether this rollout started the deployment with the given run ID.
func (f freshness) started(runID string) bool {
	return runID != "" && slices.ContainsFunc(f.j.Events, func(e eventlog.Event) bool { return e.Type == eventlog.RunStarted && e.Run == runID })
}

// writer describes who has last changed a stack.
type writer struct {
	// own is true if this rollout made the change.
	own bool
	// rank is set if another rollout made the change. It is that rollout's spec.Order.Rank, which orders rollouts by age.
	rank string
	// change says what happened to the stack. It completes the error message "the stack was …".
	change string
}

// deploymentOf returns the summary of the deployment (the top-level run over several stacks) that a run belongs to. The summary is empty if
// the run log doesn't have it.
func (e *Engine) deploymentOf(ctx context.Context, runID string) (runlog.Header, error) {
	h, err := e.header(ctx, runID)
	if err == nil && h.Root != "" && h.Root != h.RunID {
		return e.header(ctx, h.Root)
	}
	return h, err
}

// checkVersionUnchanged checks that the stacks deployed by earlier steps still have this rollout's version. Without this check, a step that runs tests
// or watches alarms could examine the wrong version. A newer version that has not touched the stacks, for example because it waits for an
// approval, does not count.
func (t *turn) checkVersionUnchanged(ctx context.Context, work []Work) error {
	if t.order.Legacy || t.summary.Step == nil {
		return nil
	}
	var deployed []spec.Target
	for _, w := range work {
		deployed = append(deployed, slices.DeleteFunc(slices.Clone(w.Targets), func(target spec.Target) bool {
			return !t.order.DeploysBefore(t.summary.Step.Position, target)
		})...)
	}
	return parallel.Each(deployed, func(target spec.Target) error { return t.freshness().checkStillAt(ctx, target.Place) })
}

// checkStillAt returns a *spec.Failure if a stack no longer has this rollout's version.
func (f freshness) checkStillAt(ctx context.Context, stack addrs.StackRef) error {
	s, err := f.observeRecord(ctx, stack)
	if err != nil {
		return err
	}
	if s.RunsVersion(f.order.Version(), f.order.Start.Baseline[stack.String()]) {
		return nil
	}

	stale := spec.Failf("stale", "the rollout is stale: something else has been deployed to %s, so this step would not test version %s. Start a new rollout.",
		stack, f.order.Version())
	return f.staleOrSuperseded(ctx, &s.Record, stale)
}

func (f freshness) writerOf(ctx context.Context, now observed, record *versions.Record) (writer, error) {
	switch {
	case now.record == nil && record.Destroyed:
		return writer{own: record.Rollout == f.order.ID, rank: record.Rank, change: "destroyed by rollout " + record.Rollout}, nil
	case now.record == nil:
		return writer{change: "destroyed"}, nil
	case now.writer == "":
		return writer{change: "changed by another tool"}, nil
	}

	// Another tool may have changed the state, and then returned to the content that the run has left.
	last, err := f.header(ctx, now.writer)
	if err != nil || (last.Status == runlog.StatusClosed && last.StateETag != "" && last.StateETag != now.ETag && !f.started(last.Root)) {
		return writer{change: "changed by another tool"}, err
	}

	h, err := f.deploymentOf(ctx, now.writer)
	by := writer{own: f.started(h.RunID), change: "changed by run " + cmp.Or(h.RunID, now.writer)}
	if err != nil || by.own || h.Audit == nil {
		return by, err
	}
	if h.Audit.Rollout == "" {
		by.change = texts.JoinNonEmpty(" of ", by.change, cmp.Or(audit.Requester(h.Audit), h.Audit.Name))
		return by, nil
	}
	by.change = "changed by rollout " + h.Audit.Rollout
	other, err := f.readOrder(ctx, h.Audit.Rollout)
	if other != nil {
		by.rank = other.Rank()
	}
	return by, err
}

// submitTime is how long to allow between reserving a stack for a run and submitting that run. If the run still does not exist after this
// time, the invocation that was going to submit it has certainly ended, and the run's ID is dropped from the stack's versions.Record.
const submitTime = 24 * time.Hour

// claim reserves a stack for a run that is about to change it, by writing this rollout and the run into the stack's versions.Record. It
// fails if a newer rollout has reserved the stack. The optional push callback adds the run's intended change to the same record. claim
// returns the IDs of other rollouts' runs that may still change the stack.
func (t *turn) claim(ctx context.Context, stack addrs.StackRef, runID string, command runlog.Command, push func(*versions.Record) error) ([]string, error) {
	var earlier []string
	// Run IDs sort by time, so any ID below this one was generated more than submitTime ago.
	abandoned := state.DeploymentRunID(t.now().Add(-submitTime), 0)
	err := t.updateRecord(ctx, stack, func(r *versions.Record) (err error) {
		if err := t.freshness().superseded(ctx, r); err != nil {
			return err
		}
		if t.freshness().supersedes() { // An older rollout may have claimed the stack since supersedeOlder.
			if _, err := t.checkOlder(ctx, r, nil); err != nil {
				return err
			}
		}
		earlier, err = t.runsWhere(ctx, r.Runs, func(id string, h runlog.Header) bool {
			return id != runID && h.Status != runlog.StatusClosed && (h.RunID != "" || id > abandoned)
		})
		r.Rollout = t.order.ID
		r.Rank = t.order.Rank()
		r.Runs = append(slices.Clone(earlier), runID)
		r.Destroyed = command == runlog.CommandDestroy
		if err != nil || push == nil {
			return err
		}
		return push(r)
	})
	if err != nil {
		return nil, err
	}
	if t.freshness().supersedes() {
		return nil, nil // Each run that exists has ended or is superseded.
	}
	// The stack is now reserved for this rollout, so runs that have not been created yet can be ignored. If another rollout creates such a
	// run later, it will see the reservation and cancel the run.
	return t.runsWhere(ctx, earlier, func(_ string, h runlog.Header) bool { return h.RunID != "" && h.Status != runlog.StatusClosed })
}

// runsWhere returns the runs that match the predicate. For a run that is not in the run log, the predicate gets an empty header.
func (e *Engine) runsWhere(ctx context.Context, ids []string, wanted func(id string, h runlog.Header) bool) ([]string, error) {
	var found []string
	for _, id := range ids {
		h, err := e.header(ctx, id)
		if err != nil {
			return nil, err
		}
		if wanted(id, h) {
			found = append(found, id)
		}
	}
	return found, nil
}
