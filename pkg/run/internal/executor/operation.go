// Package operation carries out one operation on one resource or asset: intent, call, result, each recorded before the next. A
// repeat finds what is recorded, and a call whose answer was lost is made again under its token.
package executor

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"time"

	"github.com/slipway-cdk/slipway/internal/model/stackstate"
	"github.com/slipway-cdk/slipway/pkg/clock"
	"github.com/slipway-cdk/slipway/pkg/provider"
	"github.com/slipway-cdk/slipway/pkg/run/internal/nested"
	"github.com/slipway-cdk/slipway/pkg/run/internal/retry"
	"github.com/slipway-cdk/slipway/pkg/run/internal/runstore"
	"github.com/slipway-cdk/slipway/pkg/run/internal/secrets"
	"github.com/slipway-cdk/slipway/pkg/run/internal/workingstate"
	"github.com/slipway-cdk/slipway/pkg/runlog"
)

// Executor carries out operations.
type Executor struct {
	Log       runlog.Store
	Clock     clock.Clock
	Providers workingstate.Providers
	Sealing   secrets.Vault
	States    stackstate.Bucket
	Events    runstore.EventWriter
	Logger    *slog.Logger
	// Holder names this process in leases, and AtWork has what it is working on.
	Holder string
	AtWork *AtWork
	// Waves and HolderAlive are for what dead runs have left: its inputs, and whether the process of a lease may still be at work.
	Waves       runstore.WaveReader
	HolderAlive func(ctx context.Context, holder string) bool
	// Assets publishes assets, and Uploads those that are in an upload; nil where nothing is uploaded.
	Assets  Publisher
	Uploads UploadPublisher
	// Cleaner returns what removes the temporary data of a type's provider, or nil.
	Cleaner func(typeName string, p provider.Provider) provider.Cleaner
}

// leaseSlack is added to a slice: the time between a provisioner's last look at the clock and its return.
const leaseSlack = 30 * time.Second

// Order says for which run an operation is carried out, and for how long.
type Order struct {
	RunID       string
	Wave, Epoch int
	// In is the status that the run must have: OPEN for a provisioner, SETTLING for a janitor that recovers what a dead one has
	// left.
	In runlog.Status
	// Slice is how long the operation is followed before it is left to another wave.
	Slice time.Duration
	// released is closed when those who only wait for AWS are to return; nil is never.
	released <-chan struct{}
}

// CarryOut moves one operation on: intent, call, result.
func (w Executor) CarryOut(ctx context.Context, o Order, input runstore.OperationInput) (runlog.Op, error) {
	ctx = input.Acting(ctx, o.RunID)
	defer w.AtWork.begin(o.RunID, input.Operation.ID)()
	op, err := w.Log.Op(ctx, o.RunID, input.Operation.ID)
	switch {
	case errors.Is(err, runlog.ErrNotFound):
		op = runlog.Op{}
	case err != nil:
		return runlog.Op{}, fmt.Errorf("reading the journal of %s: %w", input.Operation.ID, err)
	}
	input.Repeats = mayHaveHadEffect(op, input.Attempt)
	switch {
	case op.Version == 0:
	case op.Attempt > input.Attempt || op.Wave > o.Wave:
		// The message is late: the operation has been taken further in another wave.
		return op, nil
	case op.Attempt == input.Attempt && op.Status.Ended():
		// Whoever recorded it may have died before telling.
		w.reportResult(ctx, o.RunID, input, op)
		return op, nil
	}
	now := w.Clock.Now()
	// No call outlives the lease that begins now: whoever recovers the operation after it must not meet one that is still
	// under way, or that a process makes which was held up.
	leased, release := context.WithTimeout(ctx, o.Slice+leaseSlack)
	defer release()
	fresh := op.Version == 0 || op.Attempt < input.Attempt
	begins := fresh || op.Status == runlog.OpIntent && op.Wave == o.Wave
	if fresh {
		op = intent(o.RunID, input, op, now)
	}
	op.Epoch, op.Wave = o.Epoch, o.Wave
	op.Lease = runlog.Lease{Holder: w.Holder, Until: now.Add(o.Slice + leaseSlack)}
	if op, err = w.Log.PutOp(ctx, o.RunID, o.In, op); err != nil {
		return runlog.Op{}, fmt.Errorf("recording the intent of %s: %w", input.Operation.ID, err)
	}
	if begins {
		w.Events.Operation(ctx, o.RunID, input, op, runlog.OpStarted)
	}

	op, err = w.work(leased, o, input, op, now.Add(clock.Span(w.Clock)(o.Slice)))
	if err != nil {
		return runlog.Op{}, err
	}
	if runstore.CodeUnfinished(op) {
		if op, err = unfinished(op, input); err != nil {
			return runlog.Op{}, err
		}
	}
	op.Lease = runlog.Lease{}
	if op.Status.Ended() {
		op.FinishedAt = w.Clock.Now()
	}
	recorded, err := w.Log.PutOp(ctx, o.RunID, o.In, op)
	if err != nil {
		return runlog.Op{}, fmt.Errorf("recording the result of %s: %w", input.Operation.ID, err)
	}
	w.reportResult(ctx, o.RunID, input, recorded)
	if recorded.Status.Ended() {
		w.release(o.RunID, recorded)
		w.clean(ctx, input, recorded)
	}
	return recorded, nil
}

// mayHaveHadEffect reports whether an earlier request of an operation may have changed something. last is its entry in the run log, and
// attempt is the attempt that begins or resumes now.
func mayHaveHadEffect(last runlog.Op, attempt int) bool {
	return last.Version != 0 && !(last.Status == runlog.OpFailed && last.NoEffect && last.Attempt < attempt)
}

// clean lets a provider remove what it kept to repeat the steps of an attempt whose result is recorded. What it can't
// remove is of no further use to anybody, so a failure is only logged.
func (w Executor) clean(ctx context.Context, input runstore.OperationInput, op runlog.Op) {
	p, _, err := w.Providers.For(op.Type, input.Route, provider.Given(op.Type, input.Properties))
	cleaner := w.Cleaner(op.Type, p)
	if err != nil || cleaner == nil {
		return
	}
	tokens := []string{op.Token}
	if input.Operation.DeleteFirst {
		tokens = append(tokens, op.Token+oldToken)
	}
	if op.Status == runlog.OpFailed && input.Creates() {
		tokens = append(tokens, op.Token+remnantToken)
	}
	for _, token := range tokens {
		err := cleaner.Clean(ctx, provider.Request{
			Stack: input.Stack, Region: input.Region, Account: input.Account, LogicalID: op.LogicalID, Type: op.Type, Token: token,
		})
		if err != nil {
			w.Logger.WarnContext(ctx, "the temporary data of an operation could not be removed", "operation", op.OpID, "error", err)
		}
	}
}

// The deletions that belong to a creation have tokens of their own, made from its token.
const (
	oldToken     = "-old"     // of the resource that it replaces
	remnantToken = "-remnant" // of what it has left when it failed
)

// intent is the record of an attempt that is about to begin. last is the attempt before, if there was one: where
// that has deleted the old half of a replacement, this one goes on from there.
func intent(runID string, input runstore.OperationInput, last runlog.Op, now time.Time) runlog.Op {
	planned := input.Operation
	op := runlog.Op{
		OpID: planned.ID, Kind: string(planned.Kind), Action: string(planned.Action),
		LogicalID: planned.LogicalID, Type: planned.Type,
		Attempt: input.Attempt, Status: runlog.OpIntent,
		Token:  runstore.IdempotencyToken(runID, planned.ID, string(planned.Action), input.Attempt),
		Before: input.Before, StartedAt: now, Version: last.Version,
	}
	if input.Nested() {
		op.ChildRun = nested.RunOf(runID, input.Salt, op.Token)
	}
	if last.Stage == retry.StageDeleted {
		op.Stage, op.Before = last.Stage, last.Before
	}
	op.Failures, op.Drifted, op.Former = retry.Failures(last), last.Drifted, last.Former
	if input.Uncounted {
		op.Failures = last.Failures
	}
	return op
}

// reportResult writes the event of an operation that has ended.
func (w Executor) reportResult(ctx context.Context, runID string, input runstore.OperationInput, op runlog.Op) {
	switch op.Status {
	case runlog.OpSucceeded:
		w.Events.Operation(ctx, runID, input, op, runlog.OpDone)
	case runlog.OpFailed:
		if retry.Due(op) {
			w.Events.Operation(ctx, runID, input, op, runlog.OpRetry)
		} else {
			w.Events.Operation(ctx, runID, input, op, runlog.OpFail)
		}
	case runlog.OpSkipped:
		w.Events.Operation(ctx, runID, input, op, runlog.OpSkip)
	}
}
