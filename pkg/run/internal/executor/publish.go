package executor

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/slipway-cdk/slipway/pkg/assembly"
	"github.com/slipway-cdk/slipway/pkg/asset"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/provider"
	"github.com/slipway-cdk/slipway/pkg/run/internal/runstore"
	"github.com/slipway-cdk/slipway/pkg/run/request"
	"github.com/slipway-cdk/slipway/pkg/runlog"
)

// publishLease is how long a publisher may take: the longest that a function can run.
const publishLease = 15 * time.Minute

// Publisher publishes assets.
type Publisher interface {
	Publish(ctx context.Context, a assembly.Asset, env asset.Env) (asset.Outcome, error)
}

// UploadPublisher publishes the assets of requests that came with an upload.
type UploadPublisher interface {
	PublishUpload(ctx context.Context, req request.Request, a assembly.Asset, env asset.Env) (asset.Outcome, error)
}

// Publish publishes the asset that an operation names. Invoked again it returns the recorded result.
func (w Executor) Publish(ctx context.Context, o Order, input runstore.OperationInput, req request.Request) (runlog.Op, error) {
	planned := input.Operation
	op, err := w.Log.Op(ctx, o.RunID, planned.ID)
	if err != nil && !errors.Is(err, runlog.ErrNotFound) {
		return op, fmt.Errorf("reading the journal of %s: %w", planned.ID, err)
	}
	switch {
	case op.Version == 0:
	case op.Attempt > input.Attempt || op.Wave > o.Wave:
		return op, nil // the message is late
	case op.Attempt == input.Attempt && op.Status.Ended():
		w.reportAsset(ctx, o.RunID, input, op)
		return op, nil
	}
	now, started := w.Clock.Now(), op.StartedAt
	if started.IsZero() || op.Attempt < input.Attempt {
		started = now
	}
	op = runlog.Op{
		OpID: planned.ID, Kind: string(plan.KindAsset), Action: string(plan.ActionPublish), LogicalID: planned.LogicalID, Type: planned.Type,
		Attempt: input.Attempt, Token: runstore.IdempotencyToken(o.RunID, planned.ID, string(plan.ActionPublish), input.Attempt),
		Epoch: o.Epoch, Wave: o.Wave, Status: runlog.OpIntent, StartedAt: started,
		Lease: runlog.Lease{Holder: w.Holder, Until: now.Add(publishLease)}, Version: op.Version,
	}
	if op, err = w.Log.PutOp(ctx, o.RunID, runlog.StatusOpen, op); err != nil {
		return op, fmt.Errorf("recording the intent of %s: %w", planned.ID, err)
	}
	w.Events.Operation(ctx, o.RunID, input, op, runlog.AssetStarted)
	op = w.publishAsset(ctx, req, input, op)
	if ctx.Err() != nil {
		return op, fmt.Errorf("publishing %s: %w", op.LogicalID, ctx.Err())
	}
	op.Lease, op.FinishedAt = runlog.Lease{}, w.Clock.Now()
	if op, err = w.Log.PutOp(ctx, o.RunID, runlog.StatusOpen, op); err != nil {
		return op, fmt.Errorf("recording the result of %s: %w", planned.ID, err)
	}
	w.reportAsset(ctx, o.RunID, input, op)
	return op, nil
}

// reportAsset writes the event of an asset whose operation has ended.
func (w Executor) reportAsset(ctx context.Context, runID string, input runstore.OperationInput, op runlog.Op) {
	told := runlog.AssetPublished
	switch {
	case op.Status == runlog.OpFailed:
		told = runlog.AssetFailed
	case op.Reason != "" && op.Reason != AlreadyThere:
		told = runlog.AssetSkipped
	}
	w.Events.Operation(ctx, runID, input, op, told)
}

// AlreadyThere marks an asset that every destination had already.
const AlreadyThere = "already there"

// publishAsset publishes the asset that an operation names; its source is in the request.
func (w Executor) publishAsset(ctx context.Context, req request.Request, input runstore.OperationInput, op runlog.Op) runlog.Op {
	for _, a := range req.Assets {
		if "asset."+a.ID != op.OpID {
			continue
		}
		outcome, err := w.publishFrom(input.Acting(ctx, req.RunID), req, a.Asset, asset.Env{Account: input.Account, Region: input.Region, Build: req.Options.BuildImages})
		if err != nil {
			return Failed(op, &provider.Error{Kind: provider.KindOf(err), Err: err})
		}
		op.Status, op.Reason = runlog.OpSucceeded, outcome.Reason
		if outcome.Status == asset.Present {
			op.Reason = AlreadyThere
		}
		return op
	}
	return Failed(op, &provider.Error{Kind: provider.KindInvalid, Message: "the request has no such asset"})
}

// publishFrom publishes an asset from wherever its request has its source.
func (w Executor) publishFrom(ctx context.Context, req request.Request, a assembly.Asset, env asset.Env) (asset.Outcome, error) {
	switch {
	case req.Upload == nil:
		return w.Assets.Publish(ctx, a, env)
	case w.Uploads == nil:
		return asset.Outcome{}, &provider.Error{Kind: provider.KindInvalid, Message: "its source is in an upload, and nothing here can read uploads"}
	}
	return w.Uploads.PublishUpload(ctx, req, a, env)
}
