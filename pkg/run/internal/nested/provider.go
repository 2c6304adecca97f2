package nested

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/slipway-cdk/slipway/internal/model/stackstate"
	"github.com/slipway-cdk/slipway/pkg/clock"
	"github.com/slipway-cdk/slipway/pkg/objectstore"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/provider"
	"github.com/slipway-cdk/slipway/pkg/run/acting"
	"github.com/slipway-cdk/slipway/pkg/run/internal/runstore"
	"github.com/slipway-cdk/slipway/pkg/run/request"
	"github.com/slipway-cdk/slipway/pkg/runlog"
	"github.com/slipway-cdk/slipway/pkg/secret"
	"github.com/slipway-cdk/slipway/pkg/state"
)

// Provider makes nested stacks. It only prepares their runs and reads what has become of them.
type Provider struct {
	Objects objectstore.Store
	States  stackstate.Bucket
	Runs    runstore.Runs
	Clock   clock.Clock
	Vault   *secret.Vault // nil where there is none
	Fetcher Fetcher
	// Settle ends a run that nobody carries on.
	Settle func(ctx context.Context, runID string) error
}

var _ provider.Provider = Provider{}

// pause is how soon a run is looked at again that its parent's janitor waits for.
const pause = time.Second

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

// begin prepares the run that a step is: its request, then its header. Both stand once, however often the step is repeated.
func (p Provider) begin(ctx context.Context, req provider.Request) (provider.Progress, error) {
	in, a := runstore.InputOf(ctx), acting.Of(ctx)
	var around request.Request
	if err := runstore.Get(ctx, p.Objects, runstore.RequestKey(a.RunID), &around); err != nil {
		return provider.Progress{}, passing(err)
	}
	child, err := p.request(ctx, around, in, req)
	if err != nil {
		return provider.Progress{}, passing(err)
	}
	if err := runstore.PutOnce(ctx, p.Objects, runstore.RequestKey(child.RunID), &child); err != nil {
		return provider.Progress{}, passing(err)
	}
	h := runlog.Header{
		RunID: child.RunID, Kind: runlog.KindStack, Command: child.Command, Stack: child.Stacks[0].StackRef, AccountPrefix: child.Stacks[0].AccountPrefix,
		Root: child.Root, Parent: a.RunID, Owner: state.Owner(child.Caller, child.RunID),
		Status: runlog.StatusNew, CreatedAt: p.Clock.Now().UTC(),
	}
	h = p.Runs.Named(h)
	if _, err := p.Runs.CreateRun(ctx, h); err != nil && !errors.Is(err, runlog.ErrExists) {
		return provider.Progress{}, passing(fmt.Errorf("creating the run of nested stack %s: %w", h.Stack.Name, err))
	}
	going, err := handleOf(child.RunID)
	return provider.Progress{PhysicalID: PhysicalID(a.Stack, req.LogicalID), Handle: going, RetryAfter: pause}, err
}

// Poll implements provider.Provider. While the run around the nested stack's lives, that one's execution is looked after by it. A
// janitor who ends a dead run ends those that it has begun first.
func (p Provider) Poll(ctx context.Context, req provider.Request, going provider.Handle) (provider.Progress, error) {
	var of handle
	if err := runstore.Unmarshal(going.Data, &of); err != nil || of.Run == "" {
		return provider.Progress{}, &provider.Error{Kind: provider.KindFailed, Code: "UnknownHandle", Message: "the handle names no run of a nested stack"}
	}
	waits := provider.Progress{PhysicalID: req.PhysicalID, Handle: &going, RetryAfter: pause}
	h, err := p.Runs.Header(ctx, of.Run)
	if err != nil {
		return provider.Progress{}, passing(err)
	}
	running, err := p.Runs.Running(ctx, h)
	switch {
	case err != nil:
		return provider.Progress{}, passing(err)
	case running:
		return waits, nil
	case h.Status != runlog.StatusClosed:
		around, err := p.Runs.Header(ctx, acting.Of(ctx).RunID)
		if err == nil && around.Status == runlog.StatusSettling {
			err = p.Settle(ctx, of.Run)
		}
		if err != nil {
			return provider.Progress{}, passing(err)
		}
		return waits, nil
	}
	return p.ended(ctx, req, h)
}

// ended tells what a run has come to.
func (p Provider) ended(ctx context.Context, req provider.Request, h runlog.Header) (provider.Progress, error) {
	in := runstore.InputOf(ctx)
	done := provider.Progress{Done: true, PhysicalID: PhysicalID(acting.Of(ctx).Stack, req.LogicalID)}
	whole := in.Operation.Action == plan.ActionDelete || h.Command == runlog.CommandRollback
	if h.Result == runlog.ResultFailed || whole && h.Result == runlog.ResultPartial {
		return provider.Progress{}, p.failure(ctx, in, h)
	}
	if in.Operation.Action == plan.ActionDelete {
		return done, nil
	}
	rec, _, err := p.States.Of(h.State()).Load(ctx)
	if state.IsNotFound(err) && h.Command == runlog.CommandRollback {
		return done, nil // it had no record before, and its attributes are those that the stack around it has
	}
	if err != nil {
		return provider.Progress{}, passing(err)
	}
	done.Attributes = Attributes(rec)
	return done, nil
}

// Attributes are what the stack around it reads of a nested stack.
func Attributes(rec *state.Record) map[string]any {
	attributes := make(map[string]any, len(rec.Outputs))
	for name, value := range rec.Outputs {
		attributes[OutputPrefix+name] = value
	}
	return attributes
}

// failure says why a nested stack has failed, and whether it has been brought back to what it was.
func (p Provider) failure(ctx context.Context, in runstore.OperationInput, h runlog.Header) error {
	failed := &provider.Error{Kind: provider.KindFailed, Code: Failed, Message: "the run of nested stack " + h.Stack.Name + " has failed"}
	if f := h.Failure; f != nil {
		failed.Message = "nested stack " + h.Stack.Name + ": " + f.Summary
		if f.Detail != "" {
			failed.Message += ": " + f.Detail
		}
	}
	if in.Creates() && h.Epoch == 0 {
		return failed // the run never opened, so any state of the nested stack is another run's
	}
	left, err := p.unfinished(ctx, in, h.State())
	if err != nil {
		return passing(err)
	}
	if left {
		failed.Code = runstore.CodeStackUnfinished
	}
	return failed
}

// unfinished reports whether a nested stack is another one than it was before an operation that has failed: one that was to be made or
// removed still has a record, and one that was to be changed has something in its rollback journal that was not taken back.
func (p Provider) unfinished(ctx context.Context, in runstore.OperationInput, ref runlog.StateAddress) (bool, error) {
	if in.Creates() || in.Operation.Action == plan.ActionDelete {
		_, _, err := p.States.Of(ref).Load(ctx)
		if state.IsNotFound(err) {
			return false, nil
		}
		return err == nil, err
	}
	journal, _, err := p.States.Of(ref).LoadJournal(ctx)
	if state.IsNotFound(err) {
		return false, nil
	}
	return err == nil && slices.ContainsFunc(journal.Segments, func(seg state.Segment) bool { return seg.Reason != state.ReasonRollbackClean }), err
}

// Read implements provider.Provider: a nested stack is there while it has a record.
func (p Provider) Read(ctx context.Context, req provider.Request) (provider.Snapshot, error) {
	name, ours := nameOf(req.PhysicalID)
	if !ours {
		return provider.Snapshot{}, &provider.Error{Kind: provider.KindUnsupported, Message: req.PhysicalID + " names no nested stack of Slipway's or cdkd's"}
	}
	ref := runlog.StackRef{Account: req.Account, Region: req.Region, Name: name}
	rec, _, err := p.States.Of(runlog.StateAddress{StackRef: ref, AccountPrefix: acting.Of(ctx).AccountPrefix}).Load(ctx)
	if state.IsNotFound(err) {
		return provider.Snapshot{}, &provider.Error{Kind: provider.KindNotFound, Message: "nested stack " + name + " has no state"}
	}
	if err != nil {
		return provider.Snapshot{}, passing(err)
	}
	return provider.Snapshot{PhysicalID: req.PhysicalID, Attributes: Attributes(rec)}, nil
}

// passing is the failure of a store: the same step may succeed later.
func passing(err error) error {
	var known *provider.Error
	if errors.As(err, &known) {
		return err
	}
	if _, lasting := runstore.AsDiagnostics(err); lasting == nil {
		return &provider.Error{Kind: provider.KindInvalid, Code: Failed, Err: err}
	}
	return &provider.Error{Kind: provider.KindUnavailable, Undecided: true, Err: err}
}
