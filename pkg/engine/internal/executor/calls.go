package executor

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/slipway-cdk/slipway/pkg/engine/internal/retry"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/runstore"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/secrets"
	"github.com/slipway-cdk/slipway/pkg/lib/clock"
	"github.com/slipway-cdk/slipway/pkg/lib/format"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/state/customresource"
	"github.com/slipway-cdk/slipway/pkg/state/resend"
	"github.com/slipway-cdk/slipway/pkg/state/restore"
	"github.com/slipway-cdk/slipway/pkg/state/unfinished"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// providerCall is an operation whose provider has been chosen and whose request is complete.
type providerCall struct {
	input    runstore.OperationInput
	provider provider.Provider
	route    provider.Route
	req      provider.Request
	// before is the resource's state entry from before the operation, or nil.
	before *state.Resource
	// deleting is true while a replacement deletes the old resource first.
	deleting       bool
	byCloudControl bool
	// awaiting is the result of onlyAwaits.
	awaiting bool
	// unclear is the second result of withoutUndeclaredLinks.
	unclear []string
	// until is the end of the slice.
	until time.Time
}

// request returns the request of the current stage, which may be the delete of the old resource.
func (c *providerCall) request() provider.Request {
	return withSharedLinks(stageRequest(c.req, c.before, c.deleting, c.input.FinalSnapshot), c.input.SharedLinks)
}

// callProvider calls the provider until the operation ends or the slice is over. It returns the operation for the caller to record. An
// error means that the outcome is unknown, and that the operation stays open in the run log.
func (e Executor) callProvider(ctx context.Context, o Invocation, input runstore.OperationInput, op runlog.Op, until time.Time) (runlog.Op, error) {
	c, op, err := e.prepareCall(ctx, o, input, op, until)
	if c == nil {
		return op, err
	}
	if o.lockLost && c.changesExisting(op) {
		return e.observe(ctx, o, c, op)
	}
	if input.Stopping || isStopping(op) {
		op = e.beginStop(c, op)
	}
	if c.req.Release != nil && op.Status == runlog.OpRunning {
		// The operation may have been included in this wave before its next poll is due.
		var left bool
		if op, left, err = e.awaitPoll(ctx, o, c, op, op.NotBefore.Sub(e.Clock.Now())); left || err != nil {
			return op, interrupted(op, err)
		}
	}
	var progress provider.Progress
	switch {
	case op.Status == runlog.OpRunning && op.Handle != nil:
		progress, err = c.provider.Poll(ctx, c.request(), *op.Handle)
	case c.deleting:
		progress, err = c.provider.Delete(ctx, c.request())
	default:
		hasBegun := c.awaiting || op.Exact.Repeats() || op.Exact.Releases()
		if op.Drifted == nil && input.Operation.Action == plan.ActionUpdate && !hasBegun {
			if op, err = e.readBeforeUpdate(ctx, o, c, op); err != nil {
				return op, err
			}
		}
		progress, err = startInTurn(ctx, c)
		if declined(err) && len(input.Resend.Properties) > 0 && !op.Exact.Repeats() {
			input, op = withoutResend(input, op)
			return e.callProvider(ctx, o, input, op, until)
		}
		if declined(err) && input.UpdatePolicy == nil && !c.byCloudControl && c.req.OwnStack == nil {
			input.Route = provider.RouteHandOver
			return e.callProvider(ctx, o, input, op, until)
		}
	}
	if err != nil {
		return e.handleCallError(ctx, o, c, op, err)
	}
	return e.pollUntilDone(ctx, o, c, op, progress)
}

// prepareCall chooses the provider and builds its request, with the secrets revealed. If the provider can't be called, prepareCall returns
// a nil call together with the results of callProvider.
func (e Executor) prepareCall(ctx context.Context, o Invocation, input runstore.OperationInput, op runlog.Op, until time.Time) (*providerCall, runlog.Op, error) {
	req, before, err := requestOf(input, op)
	if err != nil {
		return nil, op, err
	}
	chosen, err := e.providerOf(input, op, before)
	if err != nil {
		return nil, failed(op, &provider.Error{Kind: provider.KindUnsupported, Err: err}), nil
	}
	if input.FinalSnapshot != "" && !provider.CanSnapshot(op.Type) {
		return nil, failed(op, unsupportedSnapshot(op)), nil
	}
	if op.Exact.Releases() {
		return releaseCall(o, input, req, before, chosen, until), op, nil
	}
	req.OwnStack = chosen.ownStack
	if req.OwnStack != nil && lacksSecret(input) {
		return nil, failed(op, errSecretNeeded()), nil
	}
	if req.OwnStack != nil && req.OwnStack.Temporary {
		op.Exact = cmp.Or(op.Exact, &runlog.Exact{})
	}
	req.Operation = runstore.IdempotencyToken(o.RunID, op.OpID, op.Action, 0)
	if !input.Nested() { // The requests of a nested stack go to Slipway's own stores. Its run has those that matter.
		chosen.provider = traced{chosen.provider, o.trail}
	}
	p, req, err := e.Sealing.Reveal(o.trail.In(ctx), chosen.provider, input, req)
	if err != nil {
		op, err = e.withoutSecrets(ctx, o, op, err)
		return nil, op, err
	}
	if input.Operation.Action == plan.ActionDelete {
		req.FinalSnapshot = input.FinalSnapshot
		op.PhysicalID = req.PhysicalID
	}
	if input.Dispose || input.Unprotect {
		p = disposer{Provider: p, keepsContents: !input.Dispose}
	}
	if input.SparesStore {
		p = sparing{p}
	}
	deleting := input.Operation.DeleteFirst && op.Stage == ""
	if deleting && before == nil {
		deleting = false
		op.Stage = retry.StageDeleted
	}
	awaiting := onlyAwaits(input, op, before)
	recorded := req.Previous
	if awaiting {
		req = awaitRequest(req)
	} else if req, err = readUnsettled(ctx, p, req, input.Operation.Action, before); err != nil {
		return nil, op, err
	}
	byCloudControl := req.OwnStack == nil && (chosen.route == provider.RouteCloudControl || routeOf(input, op, before) == provider.RouteHandOver)
	var unclear []string
	if !awaiting && (byCloudControl || resourcetype.IsEventBus(req.Type)) {
		req.Previous, unclear = withoutUndeclaredLinks(req, recorded, input.SharedLinks)
	}
	if len(input.Resend.Properties) > 0 {
		req.Previous = resend.Previous(req.Previous, req.Properties, input.Resend.Properties, input.Resend.Names)
	}
	req.Release = e.released(o)
	c := &providerCall{
		input: input, provider: p, route: chosen.route, req: req, before: before, deleting: deleting, awaiting: awaiting, until: until,
		byCloudControl: byCloudControl, unclear: unclear,
	}
	if err := e.substitute(ctx, c, op, chosen.provider); err != nil {
		return withoutRequest(ctx, op, err)
	}
	if c.input.Substituted != nil {
		c.req = secrets.Typed(input, c.req)
	}
	return c, op, nil
}

// withoutRequest returns the results of prepareCall for an attempt that has failed before its request.
func withoutRequest(ctx context.Context, op runlog.Op, err error) (*providerCall, runlog.Op, error) {
	if ctx.Err() != nil {
		return nil, op, interrupted(op, ctx.Err())
	}
	perr, ok := errors.AsType[*provider.Error](err)
	if !ok {
		perr = &provider.Error{Kind: provider.KindFailed, Err: err}
	}
	perr.NoEffect = op.Handle == nil
	return nil, failed(op, perr), nil
}

// pollUntilDone continues from a provider's response, and polls until the operation ends or the slice is over.
func (e Executor) pollUntilDone(ctx context.Context, o Invocation, c *providerCall, op runlog.Op, progress provider.Progress) (_ runlog.Op, err error) {
	o.hasWritten()
	recorded := op
	for {
		op.Doubts = 0
		op.Doubt = ""
		if progress.PhysicalID != "" && !c.deleting {
			op.PhysicalID = progress.PhysicalID
		}
		if progress.Done {
			return e.finishStage(ctx, o, c, op, progress)
		}
		if progress.Handle == nil {
			return failed(op, &provider.Error{Kind: provider.KindFailed, Message: "the provider gave neither a result nor a handle to poll"}), nil
		}
		op.Status = runlog.OpRunning
		op.Handle = progress.Handle
		failedPoll := progress.Retrying != nil || progress.Throttled // The provider may then not know that all writes are made.
		op.OnlyReads = progress.OnlyReads || (op.OnlyReads && failedPoll)
		if progress.Outstanding.Leaves != "" || !isStopping(op) { // See runstore.SpreadDespiteStop.
			op.Leaves = progress.Outstanding.Leaves
		}
		if op.AcceptedAt.IsZero() {
			op.AcceptedAt = e.Clock.Now()
		}
		responded := e.Clock.Now()
		op.NotBefore = responded.Add(clock.Wall(e.Clock)(progress.RetryAfter))
		end, ends := c.endOfWait(o, op)
		timesOut := !ends && c.mayTimeOut(op, progress)
		if timesOut {
			end = e.timeoutAt(c.input, op)
			ends = true
		}
		switch {
		case timesOut && !responded.Before(end):
			return e.timeOut(ctx, c, op, progress)
		case ends && !responded.Before(end):
			return e.endWait(ctx, c, op, progress)
		case ends && op.NotBefore.After(end):
			op.NotBefore = end
			progress.RetryAfter = max(clock.Played(e.Clock, end.Sub(responded)), time.Millisecond)
		}

		op = e.reportWait(ctx, o, c, op, progress)
		if op.NotBefore.After(c.until) {
			return op, nil
		}
		// Record the handle before waiting, so that another process can resume polling if this one dies. The write also fails if another
		// process has taken over the operation, so it precedes each poll that may change something.
		op.Requests = o.trail.Requests()
		if !progress.OnlyReads || hasMoved(recorded, op) {
			if op, err = e.putProgress(ctx, o, op); err != nil {
				return op, err
			}
		}
		// The time of that write counts toward the wait. With --direct, it is two round trips.
		wait := progress.RetryAfter - max(0, e.Clock.Now().Sub(responded))
		recorded = op
		var left bool
		if op, left, err = e.awaitPoll(ctx, o, c, op, wait); left || err != nil {
			return op, interrupted(op, err)
		}
		if progress, err = c.provider.Poll(ctx, c.request(), *op.Handle); err != nil {
			return e.handleCallError(ctx, o, c, op, err)
		}
	}
}

// hasMoved reports whether a running operation differs from its entry in the run log by more than its polls and the time of the next one.
func hasMoved(recorded, op runlog.Op) bool {
	if recorded.Status != runlog.OpRunning || recorded.Handle == nil || recorded.Doubts > 0 || recorded.OnlyReads != op.OnlyReads {
		return true
	}
	return !bytes.Equal(recorded.Handle.Data, op.Handle.Data) || recorded.PhysicalID != op.PhysicalID || recorded.Reports != op.Reports
}

// finishStage handles a provider's final response. That ends the operation, unless it has another stage.
func (e Executor) finishStage(ctx context.Context, o Invocation, c *providerCall, op runlog.Op, progress provider.Progress) (_ runlog.Op, err error) {
	switch {
	case op.Exact.Releases():
		return released(op, nil), nil
	case c.deleting && progress.Skipped == "":
		return e.beginStage(ctx, o, c, op, retry.StageDeleted)
	case c.awaiting:
		return e.finishAwait(ctx, o, c, op)
	case progress.Stopped:
		return e.leaveUnfinished(ctx, c, stopped(op, "the run has stopped spreading the new version"), provider.Unfinished{Spreading: true}, progress)
	}

	progress.NotInForce = progress.NotInForce.And(provider.UnclearItems(c.unclear)).And(c.input.Unrestored)
	op, err = e.succeed(ctx, op, c.input, c.route, c.before, progress)
	if err != nil || c.req.OwnStack == nil || c.req.OwnStack.Temporary {
		return op, err
	}
	return markOwnStack(op, progress.OwnStack)
}

// beginStage records that an operation has reached a stage, and then makes the first call of that stage.
func (e Executor) beginStage(ctx context.Context, o Invocation, c *providerCall, op runlog.Op, stage string) (_ runlog.Op, err error) {
	op.Stage = stage
	op.Status = runlog.OpIntent
	op.Handle = nil
	op.OnlyReads = false
	if op, err = e.putProgress(ctx, o, op); err != nil {
		return op, err
	}
	return e.callProvider(ctx, o, c.input, op, c.until)
}

// handleCallError decides whether a provider's error is an interruption, an unknown outcome or a failure of the attempt.
func (e Executor) handleCallError(ctx context.Context, o Invocation, c *providerCall, op runlog.Op, err error) (runlog.Op, error) {
	if ctx.Err() != nil {
		return op, interrupted(op, ctx.Err())
	}
	perr, _ := errors.AsType[*provider.Error](err)
	isStop := perr != nil && perr.Code == provider.CodeStopped
	failedStatus := perr != nil && !perr.Undecided && (perr.Kind == provider.KindFailed || perr.Kind == provider.KindTimeout)
	if c.awaiting && failedStatus && op.Handle == nil {
		// The update had failed before this run, and AWS may have gone back to the old values. If it has not, nothing is sent, and the
		// second stage finds the same failure.
		return e.finishAwait(ctx, o, c, op)
	}
	if c.refusesLiveValues(err) && !o.lockLost && !isStop {
		return e.withoutLiveValues(ctx, o, c, op)
	}
	creates := c.input.Creates() && !c.deleting
	unknown := provider.IsUndecided(err) || creates && o.mayYetSucceed(op, err)
	if unknown && e.mayRepeat(ctx, o, op, err) {
		op = retry.UnknownOutcome(op, err, e.Clock.Now(), clock.Wall(e.Clock))
		return e.endUnansweredWait(ctx, o, c, e.reportUnknownOutcome(ctx, o, c, op, err))
	}
	if op.Exact.Releases() {
		return released(op, err), nil
	}
	o.trail.End() // The requests of the cleanup would displace the one that has failed.
	mark := c.markAfter(op, perr)
	op, err = e.fail(ctx, c.provider, c.req, failedCall{
		op: op, route: c.route, before: c.before, creates: creates,
		recorded: c.input.Recordable(), until: c.until, writes: c.input.Writes(),
		replaceable: c.input.Replaceable && !op.Exact.Repeats(), lockLost: o.lockLost, written: mark != nil,
	}, afterRejection(op, c.withKeptDrift(ctx, op, err)))
	if err == nil && c.byCloudControl && isRejected(op) {
		if mark == nil && e.repeatsRejection(ctx, o, c, op) {
			return e.repeatExactly(ctx, o, c, op)
		}
		op = withWayOut(op)
	}
	switch {
	case err != nil || mark == nil:
		return op, err
	case creates:
		return e.keepCreated(ctx, c, op, perr, *mark)
	}
	return e.leaveUnfinished(ctx, c, op, *mark, provider.Progress{})
}

// interrupted adds the operation's name to an error that interrupted a wait. It returns nil if err is nil.
func interrupted(op runlog.Op, err error) error {
	if err == nil {
		return nil
	}
	return fmt.Errorf("%s %s: %w", op.Action, op.LogicalID, err)
}

// stageRequest returns the request that deletes the old resource if deleting is true, and req otherwise.
func stageRequest(req provider.Request, before *state.Resource, deleting bool, snapshot string) provider.Request {
	if !deleting {
		return req
	}
	req.PhysicalID = before.PhysicalID
	req.Properties = nil
	req.Token += oldToken
	req.FinalSnapshot = snapshot
	req.Unfinished = unfinished.Of(before)
	return req
}

// start makes the first call of an operation.
func start(ctx context.Context, p provider.Provider, action plan.Action, req provider.Request) (provider.Progress, error) {
	switch action {
	case plan.ActionCreate, plan.ActionReplace:
		return p.Create(ctx, req)
	case plan.ActionUpdate:
		return p.Update(ctx, req)
	case plan.ActionDelete:
		return p.Delete(ctx, req)
	}
	return provider.Progress{}, fmt.Errorf("the provisioner cannot %s a resource", action)
}

// requestOf builds the provider's request, and decodes the resource's state entry from before the operation, if there is one.
func requestOf(in runstore.OperationInput, op runlog.Op) (provider.Request, *state.Resource, error) {
	req := provider.Request{
		Registered: in.Schema,
		StackID:    in.StackID,
		Stack:      in.Stack, Region: in.Region, Account: in.Account,
		LogicalID: op.LogicalID, Type: op.Type,
		Properties: in.Properties, Token: op.Token, Attempt: op.Attempt, NameSuffix: in.NameSuffix, NameEnd: in.NameEnd,
		BalancedName: in.BalancedName, TwoPartName: in.TwoPartName, Yielding: in.Yielding,
		WantAttributes: in.WantAttributes, Wait: in.Wait, Repeat: in.Repeats,
		UpdatePolicy: in.UpdatePolicy, CreationPolicy: in.CreationPolicy, Signals: in.Signals,
		Undoing: in.Operation.Phase == plan.PhaseRollback, Preview: in.Preview, Guards: in.Guards, Timeout: in.Timeout,
	}
	if in.Before.IsZero() {
		return req, nil, nil
	}
	if err := runstore.CheckEntry(in.Before); err != nil {
		return req, nil, fmt.Errorf("reading the state of %s: %w", op.LogicalID, err)
	}

	before := runstore.Resource(in.Before)
	// A create knows nothing of the resource that it replaces. Only the delete that precedes it does.
	if !in.Creates() || (in.Operation.DeleteFirst && op.Stage == "") {
		req.Previous = before.Properties
		req.Attributes = before.Attributes
	}
	req.Revision.Next = restore.Revision(before) + 1
	req.Revision.Restored = in.Revision
	if in.Attempted != nil && !in.Creates() {
		req.Previous = in.Attempted
	}
	req.WasStopped = runstore.DecodeOverwritten(op.Overwritten).Stopped
	if in.Restores != nil {
		req.WasStopped = runstore.DecodeOverwritten(in.Restores.Overwritten).Stopped
	}
	if len(in.Former) > 0 {
		if err := format.Unmarshal(in.Former, &req.Former); err != nil {
			return req, nil, fmt.Errorf("reading the former values of %s: %w", op.LogicalID, err)
		}
	}
	// A create has an entry if another process has added one during the run. That entry describes a different resource.
	if !in.Creates() {
		req.PhysicalID = before.PhysicalID
		req.Unfinished = unfinished.Of(before)
		req.Withheld = withheld(before)
	}
	if in.TakesOver && req.Unfinished == nil {
		req.Unfinished = &provider.Unfinished{}
	}
	if req.Undoing && in.Operation.Action == plan.ActionUpdate && customresource.HandlerChanges(before, op.Type, in.Recordable()) {
		req.PhysicalID = cmp.Or(in.Operation.PhysicalID, req.PhysicalID) // the earlier handler gets the ID that it has returned
	}
	return req, before, nil
}
