package executor

import (
	"context"
	"fmt"
	"strings"
	"time"

	"github.com/slipway-cdk/slipway/pkg/assembly"
	"github.com/slipway-cdk/slipway/pkg/asset"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/provider"
	"github.com/slipway-cdk/slipway/pkg/run/internal/runstore"
	"github.com/slipway-cdk/slipway/pkg/run/request"
	"github.com/slipway-cdk/slipway/pkg/runlog"
)

// publishLease is how long publishing an asset may take. It is the maximum timeout of a Lambda function.
const publishLease = 15 * time.Minute

// Publisher publishes assets.
type Publisher interface {
	Publish(ctx context.Context, a assembly.Asset, env asset.Env) (asset.Outcome, error)
}

// UploadPublisher publishes the assets of requests that came with an upload.
type UploadPublisher interface {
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
	now := e.Clock.Now()
	started := op.StartedAt
	if started.IsZero() || op.Attempt < input.Attempt {
		started = now
	}
	op = runlog.Op{
		OpID: planned.ID, Kind: string(plan.KindAsset), Action: string(plan.ActionPublish), LogicalID: planned.LogicalID, Type: planned.Type,
		Attempt: input.Attempt, Token: runstore.IdempotencyToken(o.RunID, planned.ID, string(plan.ActionPublish), input.Attempt),
		Epoch: o.Epoch, Wave: o.Wave, Status: runlog.OpIntent, StartedAt: started,
		Lease: runlog.Lease{Holder: e.Holder, Until: now.Add(publishLease)}, Version: op.Version,
	}
	op, err := e.recordIntent(ctx, o, input, op, runlog.AssetStarted)
	if err != nil {
		return op, err
	}
	op = e.publishAsset(ctx, req, input, op)
	if ctx.Err() != nil {
		return op, fmt.Errorf("publishing %s: %w", op.LogicalID, ctx.Err())
	}
	op.Lease, op.FinishedAt = runlog.Lease{}, e.Clock.Now()
	if op, err = e.record(ctx, o, input, op, assetEvent(op)); err != nil {
		return op, fmt.Errorf("recording the result of %s: %w", planned.ID, err)
	}
	return op, nil
}

// assetEvent returns the type of the event that reports the result of an asset's operation.
func assetEvent(op runlog.Op) runlog.EventType {
	switch {
	case op.Status == runlog.OpFailed:
		return runlog.AssetFailed
	case op.Reason != "" && op.Reason != AlreadyThere && !strings.HasPrefix(op.Reason, publishedBut):
		return runlog.AssetSkipped
	}
	return runlog.AssetPublished
}

// AlreadyThere is the reason of an asset's operation if every destination already had the asset.
const AlreadyThere = "already there"

// publishedBut begins the reason of an asset's operation if the asset was published with a warning. Any other reason says why it was skipped.
const publishedBut = "published, but "

// publishAsset finds an operation's asset in the request, publishes it, and returns the operation with its result.
func (e Executor) publishAsset(ctx context.Context, req request.Request, input runstore.OperationInput, op runlog.Op) runlog.Op {
	for _, a := range req.Assets {
		if "asset."+a.ID != op.OpID {
			continue
		}
		outcome, err := e.publishFrom(input.Acting(ctx, req.RunID), req, a.Asset, asset.Env{Account: input.Account, Region: input.Region, Build: req.Options.BuildImages})
		if err != nil {
			return failed(op, &provider.Error{Kind: provider.KindOf(err), Err: err})
		}
		op.Status = runlog.OpSucceeded
		op.Reason = outcome.Reason
		switch {
		case outcome.Status == asset.Present:
			op.Reason = AlreadyThere
		case outcome.Status == asset.Published && outcome.Reason != "":
			op.Reason = publishedBut + outcome.Reason
		}
		return op
	}
	return failed(op, &provider.Error{Kind: provider.KindInvalid, Message: "the request has no such asset"})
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
