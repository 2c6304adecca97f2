package run

import (
	"context"
	"time"

	"github.com/slipway-cdk/slipway/pkg/aws/awscall"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/executor"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/runstore"
	"github.com/slipway-cdk/slipway/pkg/lib/texts"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// provisioned is the provisioner's response.
type provisioned struct {
	OperationStatus
	// Resources is for people who look at the execution. It has the item's operation and its links or siblings, which have no items.
	Resources []provisionedResource `json:"resources,omitempty"`
}

// provisionedResource has only what every caller can read in the operation's events.
type provisionedResource struct {
	LogicalID string          `json:"logicalId"`
	Type      string          `json:"type"`
	Action    plan.Action     `json:"action"`
	Status    runlog.OpStatus `json:"status"`
	ErrorCode string          `json:"errorCode,omitempty"`
}

// provision starts or continues one operation of a wave, for at most the wave's time slice. A repeated call returns the recorded result,
// or recovers the unfinished request with the same idempotency token. If the operation is the head of a chain, provision continues with
// its links, and reports on the last one that it has begun. If it has siblings, provision executes those too, and reports on a
// failed one if there is any.
func (e *Engine) provision(ctx context.Context, in ProvisionInput) (provisioned, error) {
	input, err := e.itemInput(ctx, in.RunID, in.Wave, in.Op)
	if err != nil {
		return provisioned{}, err
	}
	inv := executor.Invocation{
		RunID: in.RunID, Wave: in.Wave, Epoch: in.Epoch, RunStatus: runlog.StatusOpen, Slice: time.Duration(max(in.Slice, 1)) * time.Second,
	}
	if e.mode().Distributed {
		inv = inv.Patiently()
	}
	done, err := e.executor().ExecuteInWave(ctx, inv, input)
	if err != nil {
		return provisioned{}, err
	}
	op := done[len(done)-1]
	p := provisioned{OperationStatus: OperationStatus{Op: op.OpID, Status: string(op.Status)}}
	for i, op := range done {
		if (op.Doubts > 0 && op.Doubt == provider.KindThrottled) || (op.Error != nil && op.Error.Kind == provider.KindThrottled) {
			p.APIThrottled = true
		}
		if i < len(done)-1 && op.Status == runlog.OpSucceeded {
			p.Before++
		}
		r := provisionedResource{LogicalID: op.LogicalID, Type: op.Type, Action: op.Action, Status: op.Status}
		if op.Error != nil {
			r.ErrorCode = texts.Clip(op.Error.Code, maxCauseName)
		}
		p.Resources = append(p.Resources, r)
	}
	return p, nil
}

// Publish publishes one asset.
func (e *Engine) Publish(ctx context.Context, in PublishInput) (OperationStatus, error) {
	return e.publish(ctx, in, false)
}

func (e *Engine) publish(ctx context.Context, in PublishInput, untimed bool) (OperationStatus, error) {
	input, err := e.itemInput(ctx, in.RunID, in.Wave, in.Op)
	if err != nil {
		return OperationStatus{}, err
	}
	req, err := e.documents().Request(ctx, e.Objects, in.RunID)
	if err != nil {
		return OperationStatus{}, err
	}
	op, err := e.executor().Publish(ctx, executor.Invocation{RunID: in.RunID, Wave: in.Wave, Epoch: in.Epoch, Untimed: untimed}, input, req)
	return OperationStatus{Op: in.Op, Status: string(op.Status)}, err
}

// itemInput reads the input of a wave's item. On a control plane it also assumes the stack's role, whose session the provider then
// reuses. So throttling and server errors of STS use none of the operation's attempts. The operation reports any other error of the role.
func (e *Engine) itemInput(ctx context.Context, runID string, n int, op string) (runstore.OperationInput, error) {
	input, err := e.waves().Operation(ctx, runID, n, op)
	if err != nil || !e.mode().Distributed || e.Roles == nil || input.Role == nil {
		return input, err
	}
	if _, err := e.Roles.Check(input.Acting(ctx, runID), input.Account); awscall.Temporary(err) {
		return input, err
	}
	return input, nil
}
