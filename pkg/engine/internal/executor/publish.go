package executor

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/slipway-cdk/slipway/pkg/app/assembly"
	"github.com/slipway-cdk/slipway/pkg/asset"
	"github.com/slipway-cdk/slipway/pkg/asset/assetname"
	"github.com/slipway-cdk/slipway/pkg/aws/requestlog"
	"github.com/slipway-cdk/slipway/pkg/engine/assettrust"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/runstore"
	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/lib/activity"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/diag/codes"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// publishLease is how long the lease of an asset lasts. It is the maximum timeout of a Lambda function. An untimed invocation renews it.
const publishLease = 15 * time.Minute

// Publisher publishes assets.
type Publisher interface {
	Publish(ctx context.Context, a assembly.Asset, env asset.Env) (asset.Outcome, error)
}

// UploadPublisher publishes the assets of requests that came with an upload. It also judges whose assets a stack may use, so that no
// engine can record the publishers of assets without checking them.
type UploadPublisher interface {
	assettrust.Judge
	PublishUpload(ctx context.Context, req request.Request, a assembly.Asset, env asset.Env) (asset.Outcome, error)
}

// Publish publishes the asset of an operation. It is idempotent, and returns the recorded result of an attempt that has already ended.
func (e Executor) Publish(ctx context.Context, o Invocation, input runstore.OperationInput, req request.Request) (runlog.Op, error) {
	o.RunStatus = runlog.StatusOpen
	return e.resume(ctx, o, input, func(last runlog.Op) (runlog.Op, error) { return e.publish(ctx, o, input, req, last) })
}

// publish is Publish, given the operation's entry in the run log.
func (e Executor) publish(ctx context.Context, o Invocation, input runstore.OperationInput, req request.Request, op runlog.Op) (runlog.Op, error) {
	planned := input.Operation
	switch {
	case op.Version == 0:
	case op.Attempt > input.Attempt || op.Wave > o.Wave:
		return op, nil // this invocation is stale
	case op.Attempt == input.Attempt && op.Status.Ended():
		e.Events.Operation(ctx, o.RunID, input, op, assetEvent(op))
		return op, nil
	}
	repeated := op.Version != 0
	now := e.Clock.Now()
	started := op.StartedAt
	if started.IsZero() || op.Attempt < input.Attempt {
		started = now
	}
	op = runlog.Op{
		OpID: planned.ID, Kind: plan.KindAsset, Action: plan.ActionPublish, LogicalID: planned.LogicalID, Type: planned.Type,
		Attempt: input.Attempt, Token: runstore.IdempotencyToken(o.RunID, planned.ID, plan.ActionPublish, input.Attempt),
		Epoch: o.Epoch, Wave: o.Wave, Status: runlog.OpIntent, StartedAt: started,
		Lease: runlog.Lease{Holder: e.Holder, Until: now.Add(publishLease)}, Version: op.Version,
	}
	op, err := e.recordIntent(ctx, o, input, op, runlog.AssetStarted)
	if err != nil {
		return op, err
	}
	var outcome asset.Outcome
	var failure, stopped error
	task := activity.Task{Run: o.RunID, Name: op.LogicalID}
	trail := requestlog.Continue(nil)
	work := func(ctx context.Context) {
		ctx, end := activity.Begin(ctx, task)
		defer end()
		outcome, failure = e.publishAsset(trail.In(ctx), req, input)
		// An interrupted attempt may have uploaded the asset that this one has found.
		if failure == nil && (outcome.Status == asset.Published || repeated) {
			e.registerBucket(ctx, o, req, input)
		}
	}
	if o.Untimed {
		op, stopped = e.attend(ctx, o, op, work)
	} else {
		work(ctx)
	}
	switch {
	case ctx.Err() != nil:
		return op, fmt.Errorf("publishing %s: %w", op.LogicalID, ctx.Err())
	case stopped != nil && !errors.Is(stopped, errCancelled):
		return op, fmt.Errorf("publishing %s: %w", op.LogicalID, stopped)
	case failure == nil:
		op = withOutcome(op, outcome)
	case stopped != nil:
		op.Status = runlog.OpSkipped
		op.Reason = errCancelled.Error()
		op.Code = codes.Cancelled
	default:
		message := withAdvice(failure)
		op = failed(op, &provider.Error{Kind: provider.KindOf(failure), Message: message.Plain, Advised: message.Advised, Err: failure})
		op.Code = codeOfFailure(failure)
		op = withRequests(op, trail)
	}
	op.Lease, op.FinishedAt = runlog.Lease{}, e.Clock.Now()
	if op, err = e.record(ctx, o, input, op, assetEvent(op)); err != nil {
		return op, fmt.Errorf("recording the result of %s: %w", planned.ID, err)
	}
	return op, nil
}

// withAdvice returns the message of a publisher's error. The text of a diagnostic lacks its advice, so that follows on a line of its own.
func withAdvice(err error) diag.Text {
	if list, ok := errors.AsType[diag.Diagnostics](err); ok && len(list) > 0 {
		return diag.Join("\n", diag.Say(err), list[0].NextText())
	}
	return diag.Say(err)
}

// codeOfFailure returns the code for the error of a publisher, or "" if the error is not of a known kind.
func codeOfFailure(err error) string {
	if _, missing := errors.AsType[*asset.MissingTargetError](err); missing {
		return codes.AssetStorageMissing
	}
	if list, ok := errors.AsType[diag.Diagnostics](err); ok && len(list) > 0 {
		return list[0].Code
	}
	return ""
}

// assetEvent returns the type of the event that reports the result of an asset's operation.
func assetEvent(op runlog.Op) runlog.EventType {
	switch {
	case op.Status == runlog.OpFailed:
		return runlog.AssetFailed
	case op.Reason != "" && !runstore.AlreadyPublished(op) && op.Stage != stagePublished:
		return runlog.AssetSkipped
	}
	return runlog.AssetPublished
}

// stagePublished is the stage of an asset's operation that has uploaded the asset. Its reason is then a warning. Without this stage, a
// reason says why nothing was uploaded.
const stagePublished = "published"

// withOutcome returns an asset's operation after its publisher has succeeded.
func withOutcome(op runlog.Op, outcome asset.Outcome) runlog.Op {
	op.Status = runlog.OpSucceeded
	op.SetReason(outcome.Advised.Of(outcome.Reason))
	op.Code = ""
	switch outcome.Status {
	case asset.Present:
		op.Reason = "already there"
		op.Code = codes.AlreadyPublished
	case asset.Published:
		op.Stage = stagePublished
	}
	return op
}

// assetOf finds an operation's asset in the request, and returns it with the environment that it is published to.
func assetOf(req request.Request, input runstore.OperationInput) (_ request.Asset, _ asset.Env, ok bool) {
	for _, a := range req.Assets {
		if assetname.Operation(a.ID) == input.Operation.ID {
			return a, asset.Env{Account: input.Account, Region: input.Region, Build: req.Options.BuildImages}, true
		}
	}
	return request.Asset{}, asset.Env{}, false
}

// publishAsset publishes the asset of an operation.
func (e Executor) publishAsset(ctx context.Context, req request.Request, input runstore.OperationInput) (asset.Outcome, error) {
	a, env, ok := assetOf(req, input)
	if !ok {
		return asset.Outcome{}, &provider.Error{Kind: provider.KindInvalid, Message: "the request has no such asset"}
	}
	return e.publishFrom(input.Acting(ctx, req.RunID), req, a.Asset, env)
}

// registerBucket registers the state bucket in the storage that has received the asset of an operation. A failure is only a warning. The
// ID of its event does not depend on the asset, so that the publishers of a wave report it once.
func (e Executor) registerBucket(ctx context.Context, o Invocation, req request.Request, input runstore.OperationInput) {
	a, env, ok := assetOf(req, input)
	if !ok || e.RegisterBucket == nil {
		return
	}
	for _, d := range e.RegisterBucket(input.Acting(ctx, req.RunID), a, env) {
		e.Events.Write(ctx, runlog.Event{
			ID: runlog.EventID(o.Wave, "registration."+runstore.Digest(d.Summary)[:8], runlog.Warned, 0), Type: runlog.Warned,
			RunID: o.RunID, Root: input.Root, Command: input.Command, Stack: input.Stack, Account: input.Account, Region: input.Region,
			LogicalID: input.Operation.LogicalID, Wave: o.Wave, Code: d.Code, Message: d.Summary + ": " + d.Detail + ". " + d.Next,
			Advised: d.Advised,
		})
	}
}

// publishFrom publishes an asset from the request's upload if it has one, and with Assets otherwise.
func (e Executor) publishFrom(ctx context.Context, req request.Request, a assembly.Asset, env asset.Env) (asset.Outcome, error) {
	switch {
	case req.Upload == nil:
		return e.Assets.Publish(ctx, a, env)
	case e.Uploads == nil:
		return asset.Outcome{}, &provider.Error{Kind: provider.KindInvalid, Message: "its source is in an upload, and nothing here can read uploads"}
	}
	return e.Uploads.PublishUpload(ctx, req, a, env)
}
