package executor

import (
	"context"
	"fmt"
	"log/slog"
	"time"

	"github.com/slipway-cdk/slipway/pkg/asset"
	"github.com/slipway-cdk/slipway/pkg/aws/requestlog"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/nested"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/retry"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/runstore"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/secrets"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/workingstate"
	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/lib/clock"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/state/stackstate"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// Executor executes operations on resources and assets. It keeps no progress in memory, so any process can continue an operation.
//
// It takes no lock. Each write to the run log is conditional on the operation's version and on the run's status and epoch, so a process
// whose run was fenced can't record an intent or a result. A lease in the operation tells recovery how long to wait for such a process.
//
// An operation that ends in its first call costs at most one read and two writes of the run log. In DynamoDB those writes include its
// events. Each wait for a poll adds one write, unless the operation only reads and has not progressed. An Executor is safe for concurrent
// use.
type Executor struct {
	Log       runlog.Store
	Clock     clock.Clock
	Providers workingstate.Providers
	Sealing   secrets.Vault
	States    stackstate.Bucket
	Events    runstore.EventWriter
	Logger    *slog.Logger
	// PublicEvents is true if people who may not read the state can read the events.
	PublicEvents bool
	// Holder identifies this process in leases, and AtWork tracks the operations that it is executing.
	Holder string
	AtWork *AtWork
	// Waves reads the stored inputs of operations. HolderAlive reports whether the process that holds a lease may still be running.
	Waves       runstore.WaveReader
	HolderAlive func(ctx context.Context, holder string) bool
	// Assets publishes assets, and Uploads publishes those whose source is in an upload. Uploads is nil if uploads are not supported.
	Assets  Publisher
	Uploads UploadPublisher
	// RegisterBucket is run.Engine.RegisterBucket, and may be nil.
	RegisterBucket func(ctx context.Context, a request.Asset, env asset.Env) diag.Diagnostics
	// CustomCleaner removes the temporary data of custom resources. It may be nil.
	CustomCleaner provider.Cleaner
}

// leaseSlack is how much longer a lease lasts than its slice. It covers the time from a provisioner's last check of the clock to its
// return.
const leaseSlack = 30 * time.Second

// Invocation says in which run and wave an operation is executed, and for how long.
type Invocation struct {
	RunID       string
	Wave, Epoch int
	// RunStatus is the status that the run must have: OPEN normally, and SETTLING during the recovery of an interrupted run.
	RunStatus runlog.Status
	// Slice is how long to poll the operation before leaving it to a later wave.
	Slice time.Duration
	// Untimed is true if publishing an asset may take any time.
	Untimed bool
	// released is closed when an operation that is only waiting for AWS should return. It may be nil.
	released <-chan struct{}
	// lockLost is true if the run is recovered without its lock. Only creates are then sent again, to learn their IDs.
	lockLost bool
	// watch finds out whether the run is stopping. checkEvery is the interval between its checks, or 0 for the default.
	watch      *stopWatch
	checkEvery time.Duration
	// link is true if the operation follows another one in the same invocation.
	link bool
	// written is called when the operation has made its first writes. It is idempotent, and may be nil.
	written func()
	// resumed is true if an earlier invocation has begun the attempt, and so may have sent its request.
	resumed bool
	// overtaken is the lease of such an invocation if it may still be about to send its request, and otherwise zero.
	overtaken runlog.Lease
	// trail has the attempt's last requests to AWS.
	trail *requestlog.Trail
}

// Execute advances one operation: it records the intent, calls the provider, and records the result. If the slice ends first, it returns an
// operation that is still in flight. Execute is idempotent, and returns the recorded result of an attempt that has already ended.
//
// A provider's failure is reported in the returned operation. An error means that no result was recorded.
func (e Executor) Execute(ctx context.Context, o Invocation, input runstore.OperationInput) (runlog.Op, error) {
	ctx = e.withParentLock(input.Acting(ctx, o.RunID), o, input)
	defer e.AtWork.begin(o.RunID, input.Operation.ID)()

	watch, leave := e.AtWork.watchStop(stopKeys(o, input), e.Clock.Now())
	defer leave()
	o.watch = watch

	return e.resume(ctx, o, input, func(last runlog.Op) (runlog.Op, error) { return e.execute(ctx, o, input, last) })
}

// execute is Execute, given the operation's entry in the run log.
func (e Executor) execute(ctx context.Context, o Invocation, input runstore.OperationInput, op runlog.Op) (runlog.Op, error) {
	input.Repeats = mayHaveHadEffect(op, input.Attempt)
	switch {
	case op.Version == 0:
	case op.Attempt > input.Attempt || op.Wave > o.Wave:
		// This invocation is stale: a later wave or attempt has taken over the operation.
		return op, nil
	case op.Attempt == input.Attempt && op.Status.Ended():
		// The process that recorded the result may have died before it emitted the event.
		e.Events.Operation(ctx, o.RunID, input, op, resultEvent(op))
		return op, nil
	}
	now := e.Clock.Now()
	// No provider call may outlast the lease. Recovery starts when the lease has expired, and must not race with a call that is still in
	// progress or that a suspended process makes late.
	leased, release := context.WithTimeout(ctx, o.Slice+leaseSlack)
	defer release()
	fresh := op.Version == 0 || op.Attempt < input.Attempt
	o.resumed = !fresh
	if o.resumed && op.Status == runlog.OpIntent && op.Lease.Holder != e.Holder && e.leaseLeft(ctx, o.RunID, op) > 0 {
		o.overtaken = op.Lease
	}
	var event runlog.EventType
	if fresh || op.Status == runlog.OpIntent && op.Wave == o.Wave {
		event = runlog.OpStarted
	}
	if fresh {
		op = intent(o.RunID, input, op, now)
	}
	op.Epoch = o.Epoch
	op.Wave = o.Wave
	op.Lease = runlog.Lease{Holder: e.Holder, Until: now.Add(o.Slice + leaseSlack)}
	op, err := e.recordIntent(ctx, o, input, op, event)
	if err != nil {
		return runlog.Op{}, err
	}

	o.trail = requestlog.Continue(op.Requests)
	e.Sealing = e.Sealing.ForOperation(o.RunID, op)
	op, err = e.callAndRelease(leased, o, input, op, now.Add(clock.Span(e.Clock)(o.Slice)))
	if err != nil {
		return runlog.Op{}, err
	}
	if op, err = tolerateFailedResend(op, input); err != nil {
		return runlog.Op{}, err
	}
	if op, err = e.withRecreated(ctx, op); err != nil {
		return runlog.Op{}, err
	}
	if runstore.NestedUnfinished(op) {
		if op, err = unfinishedStack(op, input); err != nil {
			return runlog.Op{}, err
		}
	}
	if (runstore.MayHaveUpdated(op) && !input.Nested()) || (op.Unfinished && retry.Due(op)) {
		op.Masked = input.Secrets.Changed()
	}
	op = withRequests(op, o.trail)
	op.Lease = runlog.Lease{}
	if op.Status == runlog.OpIntent {
		op.Lease = o.overtaken
	}
	if op.Status.Ended() {
		op.FinishedAt = e.Clock.Now()
		op.Waiting = ""
		op.OnlyReads = false
	}
	switch {
	case op.Status.Ended() && !retry.Due(op):
		op.References = nil
	case op.References == nil:
		op.References = e.Sealing.KeptReferences(ctx)
	}
	recorded, err := e.record(ctx, o, input, op, resultEvent(op))
	if err != nil {
		return runlog.Op{}, fmt.Errorf("recording the result of %s: %w", input.Operation.ID, err)
	}
	e.AtWork.noteRetry(o, recorded, e.Clock.Now())
	if recorded.Status.Ended() {
		e.release(o.RunID, recorded)
		e.announceFailure(ctx, o, input, recorded)
		e.clean(ctx, o.RunID, input, recorded)
	}
	return recorded, nil
}

// mayHaveHadEffect reports whether an earlier request of an operation may have changed something. last is its entry in the run log, and
// attempt is the attempt that begins or resumes now.
func mayHaveHadEffect(last runlog.Op, attempt int) bool {
	return last.Version != 0 && !(last.Status == runlog.OpFailed && last.NoEffect && last.Attempt < attempt)
}

// clean lets the provider of custom resources remove the data that it kept to make an attempt idempotent, once the result is recorded.
// Nothing uses that data afterwards, so an error is only logged. The user gets a warning if the data has secrets.
func (e Executor) clean(ctx context.Context, runID string, input runstore.OperationInput, op runlog.Op) {
	if e.CustomCleaner == nil || !provider.IsCustom(op.Type) {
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
		err := e.CustomCleaner.Clean(ctx, provider.Request{
			Stack: input.Stack, Region: input.Region, Account: input.Account, LogicalID: op.LogicalID, Type: op.Type, Token: token,
		})
		if err != nil {
			e.Logger.WarnContext(ctx, "the temporary data of an operation could not be removed", "operation", op.OpID, "error", err)
		}
		if err != nil && op.Attributes != "" {
			op.Code = "secret_not_erased"
			op.SetReason(diag.Say("the state bucket may keep a NoEcho response: ", err, ". ", objectstore.EraseAdvice()))
			e.Events.Operation(ctx, runID, input, op, runlog.Warned)
		}
	}
}

// The deletes that are part of a create use its idempotency token with one of these suffixes.
const (
	oldToken     = "-old"     // for the resource that it replaces
	remnantToken = "-remnant" // for what it left behind when it failed
)

// templateToken is the suffix of the token of a rollback that is repeated without its live values.
const templateToken = "-template"

// intent returns the run log entry of an attempt that is about to begin. last is the previous attempt, if any. If that attempt has already
// deleted the old resource of a replacement, the new one continues with the create.
func intent(runID string, input runstore.OperationInput, last runlog.Op, now time.Time) runlog.Op {
	planned := input.Operation
	op := runlog.Op{
		OpID: planned.ID, Kind: planned.Kind, Action: planned.Action,
		LogicalID: planned.LogicalID, Type: planned.Type,
		Attempt: input.Attempt, Status: runlog.OpIntent,
		Token:  runstore.IdempotencyToken(runID, planned.ID, planned.Action, input.Attempt),
		Before: input.Before, StartedAt: now, Version: last.Version,
	}
	if input.Nested() {
		op.ChildRun = nested.RunOf(runID, input.Salt, op.Token)
	}
	op.Unsent = input.Resend.Unsent
	if input.Resend.Gone {
		op.Stage = retry.StageDeleted
	}
	if last.Stage == retry.StageDeleted {
		op.Stage = last.Stage
		op.Before = last.Before
	}
	op.Failures = retry.Inherited(last)
	op.Spent = last.Spent
	op.Drifted = last.Drifted
	op.Former = last.Former
	op.Overwritten = last.Overwritten
	op.References = last.References
	op.Exact = exactRetry(last)
	op.OnlyReverts = input.TakesOver || (input.Revert != nil && input.Revert.Only)
	if input.Uncounted {
		op.Failures = last.Failures
	}
	if input.WaitedEarlier {
		op = retry.WithoutWaitForUsers(op)
	}
	return op
}

// resultEvent returns the type of the event that reports an operation's result. It is empty if the operation has not ended.
func resultEvent(op runlog.Op) runlog.EventType {
	switch {
	case op.Status == runlog.OpSucceeded:
		return runlog.OpDone
	case op.Status == runlog.OpFailed && retry.Due(op):
		return runlog.OpRetry
	case op.Status == runlog.OpFailed:
		return runlog.OpFail
	case op.Status == runlog.OpSkipped:
		return runlog.OpSkip
	}
	return ""
}
