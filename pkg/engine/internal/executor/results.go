package executor

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"

	"github.com/slipway-cdk/slipway/pkg/engine/internal/keyusers"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/runstore"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/secrets"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/workingstate"
	"github.com/slipway-cdk/slipway/pkg/engine/stackgroup"
	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/state/customresource"
	"github.com/slipway-cdk/slipway/pkg/state/ownstack"
	"github.com/slipway-cdk/slipway/pkg/state/physical"
	"github.com/slipway-cdk/slipway/pkg/state/restore"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
	"github.com/slipway-cdk/slipway/pkg/store/secret"
)

// succeed returns the operation with the resource's new state entry. It moves secret attributes to the vault.
func (e Executor) succeed(ctx context.Context, op runlog.Op, input runstore.OperationInput, route provider.Route, before *state.Resource, p provider.Progress) (runlog.Op, error) {
	if err := e.keepEarlierAttributes(ctx, input, before, &p); err != nil {
		return op, err
	}
	conceal := e.Sealing.ConcealAttributes
	if input.Nested() && secrets.HasMask(p.Attributes) {
		conceal = e.secretOutputs
	} else if name := credential(op.Type, before, p); name != "" {
		conceal = e.concealOnly(name)
	} else if names := alwaysNoEcho(input, before, p); len(names) > 0 {
		conceal = e.concealOnly(names...)
	} else if !p.NoEcho || p.Skipped != "" {
		return e.succeeded(ctx, op, input, route, before, p)
	}
	entryID, digests, err := conceal(ctx, input, &p)
	if err != nil {
		return op, err
	}
	if op, err = e.succeeded(ctx, op, input, route, before, p); err != nil || op.Status != runlog.OpSucceeded {
		return op, err
	}
	op.Attributes, op.Masked = entryID, maps.Clone(op.Masked)
	if op.Masked == nil {
		op.Masked = map[string]string{}
	}
	maps.Copy(op.Masked, digests)
	return op, nil
}

func (e Executor) succeeded(ctx context.Context, op runlog.Op, input runstore.OperationInput, route provider.Route, before *state.Resource, p provider.Progress) (runlog.Op, error) {
	op.Handle = nil
	op.Error = nil
	if p.Skipped != "" {
		op.Status = runlog.OpSkipped
		op.Reason = p.Skipped
		return op, nil
	}
	if input.Operation.Action == plan.ActionReplace && op.Stage == "" && before != nil && before.ResourceType == op.Type &&
		before.PhysicalID == op.PhysicalID && !provider.IsCustom(op.Type) && !provider.Namesakes(op.Type, before.Properties, input.Recordable()) {
		// The physical ID is that of the old resource, so clear it to keep a cleanup from deleting that resource.
		op.PhysicalID = ""
		return failed(op, &provider.Error{
			Kind: provider.KindFailed, Code: "SameResource",
			Message: "the service returned the existing resource instead of creating a replacement: give it another name",
		}), nil
	}
	op.Status = runlog.OpSucceeded
	op.Reason = p.Warning
	op.PolicyWritten = p.PolicyWritten
	op.Writes = p.Writes
	op.Recreated = p.Recreated
	op.Unstable = p.Unstable
	p.NotInForce = p.NotInForce.And(e.Sealing.OtherThanEarlier(ctx, input))
	op.NotInForce = p.NotInForce
	if input.Operation.Action == plan.ActionDelete {
		op.After = runlog.Entry{}
		return op, nil
	}
	after := &state.Resource{
		PhysicalID: op.PhysicalID, ResourceType: op.Type,
		Properties: input.Recordable(), Attributes: p.Attributes, ObservedProperties: p.Observed,
		Dependencies: input.Dependencies, ProvisionedBy: string(route),
		DeletionPolicy: input.DeletionPolicy, UpdateReplacePolicy: input.UpdateReplacePolicy,
		NameGeneration: input.NameGeneration,
	}
	if p.Effective != nil {
		after.Properties = p.Effective
	}
	if after.Properties == nil {
		after.Properties = map[string]any{}
	}
	if input.Substituted != nil {
		withTemplateValues(after, input)
		op.Reason = cmp.Or(input.Substituted.Warning, op.Reason)
	}
	if before != nil && input.Operation.Action == plan.ActionUpdate {
		before.AfterUpdate(after)
		if p.KeepsRoute {
			after.ProvisionedBy = before.ProvisionedBy
		}
		restore.CountUpdate(after)
		keyusers.RecordEarlier(before, after)
		if after.Attributes == nil {
			after.Attributes = before.Attributes
		}
		if input.Restored != nil {
			after.Attributes = collections.Merge(after.Attributes, input.Restored)
		}
		after.PhysicalID = cmp.Or(after.PhysicalID, before.PhysicalID)
		if onlyResends(input) && ownstack.Of(before) != nil { // Its stack is unchanged, and so are the outputs of that stack.
			after.PhysicalID = before.PhysicalID
			after.Attributes = before.Attributes
		}
		if input.Operation.MayReplace && after.PhysicalID != before.PhysicalID && !customresource.HandlerChanges(before, op.Type, after.Properties) {
			// The cleanup, the rollback and the counts all go by the recorded action.
			op.Action = plan.ActionReplace
		}
	}
	if resourcetype.IsStack(input.Operation.Type) && input.Operation.Role().Undo {
		after.UnsettledProperties = input.Unsettled // If the restored deploy had not succeeded, the next one must update the nested stack.
	}
	if p.Mark != "" && input.Creates() {
		stackgroup.SetMark(after, p.Mark)
	}
	if input.Creates() && !input.KeepsIDAsRef && !physical.KeepsIDAsRef(before) {
		physical.RecordRef(after, p.Observed)
	}
	if input.Moved {
		customresource.MarkMoved(after) // It has the handler of its former stack again.
	}
	customresource.SetStackID(after, input.StackID)
	after.SetConstructPath(input.Origin.ConstructPath)
	if state.MarksNoEcho(input.Format) {
		after.MarkNoEcho(input.Secrets != nil, p.NoEcho)
		if name, _ := provider.SecretAttribute(op.Type); name != "" && after.Attributes[name] == secret.Mask {
			after.NoEchoAttributeNames = []string{name}
		} else if !p.NoEcho {
			after.NoEchoAttributeNames = resourcetype.SecretsRead(op.Type, input.Properties, after.Attributes)
		}
	}
	op.Reason = cmp.Or(op.Reason, e.Sealing.RecordSent(ctx, input, after))
	after.Attributes = workingstate.AttributesAfterWrite(after)
	recordBaseline(after, before, input, op, p)
	recordMark(after, before, input, op)
	keepUnsettled(after, p.NotInForce)
	raw, err := runstore.EncodeEntry(after)
	if err != nil {
		return op, fmt.Errorf("encoding the state of %s: %w", op.LogicalID, err)
	}
	op.PhysicalID = after.PhysicalID
	op.After = raw
	if input.Secrets != nil {
		op.Masked = input.Secrets.ForSidecar()
	}
	if input.RestoresByVersion() && (p.Warning != "" || p.NotInForce != nil) { // The secret may have kept its new value, so the next deploy must write one.
		op.Masked = maps.Clone(op.Masked)
		delete(op.Masked, resourcetype.LiteralSecret)
	}
	return op, nil
}

// keepUnsettled marks the properties that are not in force, so that the next deploy sends them again. missed may be nil.
func keepUnsettled(after *state.Resource, missed *provider.NotInForce) {
	if missed != nil && len(missed.Properties) > 0 {
		after.UnsettledProperties = collections.SortUnique(slices.Concat(after.UnsettledProperties, missed.Properties))
	}
}

// unsupportedSnapshot returns the error for deleting a resource whose policy requires a snapshot although its type has no snapshots.
func unsupportedSnapshot(op runlog.Op) *provider.Error {
	return &provider.Error{
		Kind: provider.KindUnsupported, Code: "FinalSnapshot",
		Message: op.Type + " has no snapshots, and its policy requires one, so it was not deleted: repeat the command with --skip-final-snapshot to delete it without",
	}
}
