package executor

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"

	"github.com/slipway-cdk/slipway/pkg/engine/internal/runstore"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/workingstate"
	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/lib/diag/codes"
	"github.com/slipway-cdk/slipway/pkg/lib/jsonvalue"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/state/unfinished"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// This file records a resource as unfinished, and builds the requests of the later operations on it.

// leaveUnfinished completes an operation that has failed or was stopped after it had written its resource. The resource gets the entry
// that a success would have given it, with a mark. progress is the provider's last response, if there is one.
func (e Executor) leaveUnfinished(ctx context.Context, c *providerCall, op runlog.Op, mark provider.Unfinished, progress provider.Progress) (runlog.Op, error) {
	read := c.req
	read.PhysicalID = cmp.Or(op.PhysicalID, read.PhysicalID)
	live, err := c.provider.Read(ctx, read) // If the read fails, the run that takes over finds the attributes.
	if ctx.Err() != nil {
		return op, interrupted(op, ctx.Err())
	}

	result := provider.Progress{Effective: progress.Effective}
	if err == nil {
		result.Attributes = collections.Merge(live.Attributes, progress.Attributes)
		result.Observed = live.Properties
		result.Mark = live.Mark
	}
	if err == nil && !c.input.Creates() {
		result.Attributes = collections.Merge(c.before.Attributes, result.Attributes)
	}

	mark.Create = c.input.Creates()
	input := c.input
	input.StaysUnfinished = &mark
	input.Unsettled = progress.Outstanding.Unwritten
	op.Unfinished = true

	done, err := e.succeed(ctx, op, input, c.route, c.before, result)
	if err != nil || done.Status != runlog.OpSucceeded {
		done.Unfinished = false
		done.Code = ""
		return done, err
	}

	done.Status = runlog.OpFailed
	done.Error = op.Error
	done.Reason = ""
	if done.Code == codes.Stopped {
		done.Code = codes.Unfinished
	}
	return done, nil
}

// cutOff completes an update whose outcome is unknown, because its run has lost its lock. After describes it for the rollback journal.
// The state keeps the earlier values, and takes only the mark.
func cutOff(c *providerCall, op runlog.Op) (_ runlog.Op, err error) {
	// An update without a handle may have begun to spread its version just before its process died.
	spreading := op.Leaves != "" || (op.Handle == nil && c.input.UpdatePolicy != nil)

	request := openRequest(op)
	op = notRepeated(op)
	op.Masked = c.input.Secrets.Changed()
	if c.before == nil {
		return op, nil
	}

	attempted := *c.before
	attempted.Properties = c.input.Recordable()
	unfinished.Mark(&attempted, provider.Unfinished{Partial: true, Spreading: spreading, Request: request})
	recordUpdatePolicy(&attempted, c.input)

	op.Unfinished = true
	op.PhysicalID = attempted.PhysicalID
	if op.After, err = runstore.EncodeEntry(&attempted); err != nil {
		return op, fmt.Errorf("encoding the state of %s: %w", op.LogicalID, err)
	}
	return op, nil
}

// openRequest returns the token of the request to Cloud Control that an operation waits for, or "".
func openRequest(op runlog.Op) string {
	if op.Handle == nil {
		return ""
	}
	return op.Handle.Request
}

// recordMark sets, keeps or removes the mark in the entry that an operation has produced.
func recordMark(after, before *state.Resource, input runstore.OperationInput, op runlog.Op) {
	updates := before != nil && input.Operation.Action == plan.ActionUpdate
	if updates {
		recordUpdatePolicy(after, input)
	}

	mark := input.StaysUnfinished
	if earlier := unfinished.Of(before); mark == nil && updates && earlier != nil {
		if op.Unstable && input.Wait == provider.WaitNone && earlier.Create {
			unfinished.Mark(after, provider.Unfinished{})
		} else {
			unfinished.Clear(after)
		}
	}
	if mark == nil {
		return
	}

	unfinished.Mark(after, *mark)
	unsettled := slices.Concat(after.UnsettledProperties, input.Unsettled)
	if updates {
		unsettled = append(unsettled, workingstate.Unsettled(*before, input.Recordable()).UnsettledProperties...)
	}
	after.UnsettledProperties = collections.SortUnique(unsettled)

	if updates && op.Unfinished { // The earlier version may still be serving.
		after.Dependencies = collections.SortUnique(slices.Concat(after.Dependencies, before.Dependencies))
	}
}

// recordUpdatePolicy keeps the policy of a group's update for its rollback.
func recordUpdatePolicy(after *state.Resource, input runstore.OperationInput) {
	if resourcetype.Of(after.ResourceType).Policies.LaunchesInstances && input.Operation.Phase != plan.PhaseRollback {
		unfinished.SetUpdatePolicy(after, input.UpdatePolicy)
	}
}

// An update that takes over a wait has two stages if it may have to send something. AWS may return the old values for as long as it is
// working, so the first stage only waits. The second one sends what still differs.
const (
	stageAwaited = "awaited"
	// awaitToken is the suffix of the idempotency token in the first stage.
	awaitToken = "-await"
)

// onlyAwaits reports whether an operation is in the first of these stages. The other routes can't wait without a request.
func onlyAwaits(input runstore.OperationInput, op runlog.Op, before *state.Resource) bool {
	mark := unfinished.Of(before)
	if !input.TakesOver || op.Stage != "" || mark == nil {
		return false
	}
	return !mark.Partial && len(before.UnsettledProperties) > 0 && input.Route != provider.RouteCloudControl && !input.OwnStack
}

// awaitRequest returns the request of the first stage.
func awaitRequest(req provider.Request) provider.Request {
	req.Previous = req.Properties
	req.Unfinished = &provider.Unfinished{Create: req.Unfinished.Create}
	req.Token += awaitToken
	return req
}

// finishAwait begins the second stage, unless the run is stopping.
func (e Executor) finishAwait(ctx context.Context, o Invocation, c *providerCall, op runlog.Op) (runlog.Op, error) {
	if isStopping(op) {
		return e.leaveUnfinished(ctx, c, stopped(op, reasonNotAwaited), provider.Unfinished{}, provider.Progress{})
	}
	return e.beginStage(ctx, o, c, op, stageAwaited)
}

// readUnsettled puts the live values of the unsettled properties into req.Previous. Properties are marked as unsettled after an update that
// failed partway or is unfinished, when AWS may have either the old or the new value. A property that can't be read is sent as if it were
// new. One that an unfinished update has sent with another value is always sent, because a read may not show that value yet.
//
// A custom resource can't be read, and its handler gets every Update. It gets the recorded values as the old ones, because a handler may
// take a missing property for a change that needs a new resource.
func readUnsettled(ctx context.Context, p provider.Provider, req provider.Request, action plan.Action, before *state.Resource) (provider.Request, error) {
	if action != plan.ActionUpdate || before == nil || provider.IsCustom(req.Type) {
		return req, nil
	}

	knowsSent := req.Unfinished != nil && (!req.Unfinished.Partial || req.Undoing)
	names := slices.DeleteFunc(slices.Clone(before.UnsettledProperties), func(name string) bool {
		return knowsSent && !jsonvalue.Equal(req.Previous[name], req.Properties[name])
	})
	if len(names) == 0 {
		return req, nil
	}

	read := req
	read.Previous = before.Properties
	live, err := p.Read(ctx, read)
	if err != nil && ctx.Err() != nil {
		return req, fmt.Errorf("reading %s before its update: %w", req.LogicalID, ctx.Err())
	}

	if req.Undoing {
		req.Attempted = req.Previous
	}
	req.Previous = maps.Clone(req.Previous)
	for _, name := range names {
		now, reported := live.Properties[name]
		_, wanted := req.Properties[name]
		switch {
		case err == nil && reported:
			req.Previous[name] = now
		case wanted:
			delete(req.Previous, name)
		}
	}
	return req, nil
}
