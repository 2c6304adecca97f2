package nested

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/slipway-cdk/slipway/pkg/aws/acting"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/runstore"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/workingstate"
	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/lib/clock"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/diag/codes"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/state/stackstate"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
	"github.com/slipway-cdk/slipway/pkg/store/secret"
)

// Provider creates, updates and deletes nested stacks. It stores the request and the header of a child run, and then polls that run. It
// does not start the run, and it does not change the nested stack's resources itself.
//
// Every step is idempotent, because the child run's ID is derived from the step's token and both documents are written only once. A
// Provider keeps nothing in memory between calls.
type Provider struct {
	Objects objectstore.Store
	States  stackstate.Bucket
	Runs    runstore.Runs
	Clock   clock.Clock
	Vault   *secret.Vault // nil if no vault is configured
	Fetcher Fetcher
	// Recover ends an interrupted run that no process is working on.
	Recover func(ctx context.Context, runID string) error
}

var _ provider.Provider = Provider{}

// pollInterval is the time between two polls of a child run, for example while the recovery of its parent waits for it.
const pollInterval = time.Second

// Create implements provider.Provider.
func (p Provider) Create(ctx context.Context, req provider.Request) (provider.Progress, error) {
	return p.begin(ctx, req)
}

// Update implements provider.Provider.
func (p Provider) Update(ctx context.Context, req provider.Request) (provider.Progress, error) {
	return p.begin(ctx, req)
}

// Delete implements provider.Provider.
func (p Provider) Delete(ctx context.Context, req provider.Request) (provider.Progress, error) {
	return p.begin(ctx, req)
}

// begin prepares the child run of a step. It writes the request and then the header, each only once however often the step is retried.
func (p Provider) begin(ctx context.Context, req provider.Request) (provider.Progress, error) {
	in := runstore.InputOf(ctx)
	a := acting.Of(ctx)
	var parent request.Request
	if err := runstore.Get(ctx, p.Objects, runstore.RequestKey(a.RunID), &parent); err != nil {
		return provider.Progress{}, asProviderError(err)
	}
	child, err := p.childRequest(ctx, parent, in, req)
	if err != nil {
		return provider.Progress{}, asProviderError(err)
	}
	if err := runstore.PutOnce(ctx, p.Objects, runstore.RequestKey(child.RunID), &child); err != nil {
		return provider.Progress{}, asProviderError(err)
	}
	h := runlog.Header{
		RunID: child.RunID, Kind: runlog.KindStack, Command: child.Command, Stack: child.Stacks[0].StackRef, AccountPrefix: child.Stacks[0].AccountPrefix,
		Root: child.Root, Parent: a.RunID, Owner: state.Owner(child.Caller, child.RunID),
		Status: runlog.StatusNew, CreatedAt: p.Clock.Now().UTC(), PolicyWritten: in.PolicyWritten, Writes: in.Writes(),
	}
	h = p.Runs.WithExecutionName(h)
	if _, err := p.Runs.CreateRun(ctx, h); err != nil && !errors.Is(err, runlog.ErrExists) {
		return provider.Progress{}, asProviderError(fmt.Errorf("creating the run of nested stack %s: %w", h.Stack.Name, err))
	}
	childHandle, err := handleOf(child.RunID)
	return provider.Progress{PhysicalID: PhysicalID(a.Stack, req.LogicalID), Handle: childHandle, RetryAfter: pollInterval}, err
}

// Poll implements provider.Provider. While the parent run is alive, it is responsible for the child run's execution. If the parent run is
// being recovered, Poll recovers the child run first.
func (p Provider) Poll(ctx context.Context, req provider.Request, childHandle provider.Handle) (provider.Progress, error) {
	var of handle
	if err := runstore.Unmarshal(childHandle.Data, &of); err != nil || of.Run == "" {
		return provider.Progress{}, &provider.Error{Kind: provider.KindFailed, Code: "UnknownHandle", Message: "the handle names no run of a nested stack"}
	}
	inProgress := provider.Progress{PhysicalID: req.PhysicalID, Handle: &childHandle, RetryAfter: pollInterval}
	h, err := p.Runs.Header(ctx, of.Run)
	if err != nil {
		return provider.Progress{}, asProviderError(err)
	}
	running, err := p.Runs.Running(ctx, h)
	switch {
	case err != nil:
		return provider.Progress{}, asProviderError(err)
	case running:
		return inProgress, nil
	case h.Status != runlog.StatusClosed:
		parent, err := p.Runs.Header(ctx, acting.Of(ctx).RunID)
		if err == nil && parent.Status == runlog.StatusSettling {
			err = p.Recover(ctx, of.Run)
		}
		if err != nil {
			return provider.Progress{}, asProviderError(err)
		}
		return inProgress, nil
	case h.Epoch > 1: // A recovery has closed the run, and may have failed before it released the lock.
		if err := p.Recover(ctx, of.Run); err != nil {
			return provider.Progress{}, asProviderError(err)
		}
	}
	return p.result(ctx, req, h)
}

// result converts the result of a closed child run into the result of the step.
func (p Provider) result(ctx context.Context, req provider.Request, h runlog.Header) (provider.Progress, error) {
	in := runstore.InputOf(ctx)
	done := provider.Progress{Done: true, PhysicalID: PhysicalID(acting.Of(ctx).Stack, req.LogicalID), Writes: h.Writes}
	if in.Operation.Action == plan.ActionDelete && h.Result == runlog.ResultFailed {
		// The run may have been interrupted after it had deleted the state. The nested stack is gone then.
		left, err := p.unfinished(ctx, in, h)
		if err != nil {
			return provider.Progress{}, asProviderError(err)
		}
		if !left {
			return done, nil
		}
	}
	mustComplete := in.Operation.Action == plan.ActionDelete || h.Command == runlog.CommandRollback
	if h.Result == runlog.ResultFailed || mustComplete && h.Result == runlog.ResultPartial && !h.Failure.HasCode(codes.NotRestored) {
		return provider.Progress{}, p.failure(ctx, in, h)
	}
	if in.Operation.Action == plan.ActionDelete {
		return done, nil
	}
	rec, _, err := p.States.Of(h.State()).Load(ctx)
	if state.IsNotFound(err) && h.Command == runlog.CommandRollback {
		return done, nil // it had no state before, so the parent keeps the attributes that it has
	}
	if err != nil {
		return provider.Progress{}, asProviderError(err)
	}
	done.Attributes = Attributes(rec)
	done.PolicyWritten = h.PolicyWritten
	done.Recreated = h.Recreated
	if h.NotAllInForce() || h.NotAllRestored() {
		done.NotInForce = NotInForce(h)
	}
	return done, nil
}

// NotInForce returns the finding for a nested stack whose run has left something undone. The unsettled template makes the next deploy run
// the nested stack again.
func NotInForce(h runlog.Header) *provider.NotInForce {
	return &provider.NotInForce{Properties: []string{"TemplateURL"}, Reason: "the warnings of nested stack " + h.Stack.Name + " name the properties"}
}

// Attributes returns the outputs of a nested stack as the attributes that its parent reads.
func Attributes(rec *state.Record) map[string]any {
	attributes := make(map[string]any, len(rec.Outputs))
	for name, value := range rec.CurrentOutputs() {
		attributes[OutputPrefix+name] = value
	}
	return attributes
}

// failure returns the error for a failed child run. Its code says whether the nested stack was fully rolled back.
func (p Provider) failure(ctx context.Context, in runstore.OperationInput, h runlog.Header) error {
	failed := &provider.Error{Kind: provider.KindFailed, Code: codeStackFailed, Message: "the run of nested stack " + h.Stack.Name + " has failed"}
	if f := h.Failure; f != nil {
		failed.Message = "nested stack " + h.Stack.Name + ": " + f.Summary
		failed.Advised = f.Advised
		if f.Detail != "" {
			failed.Message += ": " + f.Detail
		}
	}
	for _, d := range h.Diagnostics {
		if d.Severity == diag.Error && d.Code == codes.DataLoss { // The plan of the deployment could not give this advice.
			failed.Message += ". " + d.Next
			failed.Advised = failed.Advised.And(d.Advised)
		}
	}
	if in.Creates() && h.StateETag == "" {
		return failed // the run has left no state, so any state of the nested stack is another run's
	}
	left, err := p.unfinished(ctx, in, h)
	if err != nil {
		return asProviderError(err)
	}
	if left {
		failed.Code = runstore.CodeStackUnfinished
	}
	return failed
}

// unfinished reports whether a failed operation has left changes in a nested stack. That is so if its rollback journal has changes that
// were not reverted. After a create or its rollback, it is also so if the state has more than orphans. After any other delete, it is so if
// the stack still has state.
func (p Provider) unfinished(ctx context.Context, in runstore.OperationInput, h runlog.Header) (bool, error) {
	ref := h.State()
	if in.Creates() || in.Operation.Action == plan.ActionDelete {
		ws, err := workingstate.Load(ctx, p.States.Of(ref))
		if err != nil || ws.Persisted == nil {
			return false, err
		}
		destroys := !in.Creates() && in.Operation.Phase != plan.PhaseRollback
		if destroys || ws.HasResources() || len(ws.Record.Outputs) > 0 {
			return true, nil
		}
	}
	journal, _, err := p.States.Of(ref).LoadJournal(ctx)
	if state.IsNotFound(err) {
		return false, nil
	}
	if err != nil {
		return false, err
	}

	// What an earlier run has left is not a change of this update, and the parent's journal leads to it already.
	updates := h.Command == runlog.CommandDeploy && in.Operation.Action == plan.ActionUpdate
	return slices.ContainsFunc(journal.Segments, func(seg state.Segment) bool {
		return seg.Reason != state.ReasonRollbackClean && (!updates || seg.RunID == h.RunID)
	}), nil
}

// Read implements provider.Provider. A nested stack exists as long as it has state.
func (p Provider) Read(ctx context.Context, req provider.Request) (provider.Snapshot, error) {
	name, ours := nameOf(req.PhysicalID)
	if !ours {
		return provider.Snapshot{}, &provider.Error{Kind: provider.KindUnsupported, Message: req.PhysicalID + " names no nested stack of Slipway's or cdkd's"}
	}
	ref := addrs.StackRef{Account: req.Account, Region: req.Region, Name: name}
	rec, _, err := p.States.Of(addrs.StateAddress{StackRef: ref, AccountPrefix: acting.Of(ctx).AccountPrefix}).Load(ctx)
	if state.IsNotFound(err) {
		return provider.Snapshot{}, &provider.Error{Kind: provider.KindNotFound, Message: "nested stack " + name + " has no state"}
	}
	if err != nil {
		return provider.Snapshot{}, asProviderError(err)
	}
	return provider.Snapshot{PhysicalID: req.PhysicalID, Attributes: Attributes(rec)}, nil
}

// asProviderError classifies an error. Diagnostics are permanent. Any other error comes from a store, so the step can be retried.
func asProviderError(err error) error {
	if _, ok := errors.AsType[*provider.Error](err); ok {
		return err
	}
	if _, transient := runstore.AsDiagnostics(err); transient == nil {
		return &provider.Error{Kind: provider.KindInvalid, Code: codeStackFailed, Err: err}
	}
	return &provider.Error{Kind: provider.KindUnavailable, Undecided: true, Err: err}
}
