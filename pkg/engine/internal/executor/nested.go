package executor

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/engine/internal/nested"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/runstore"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/secrets"
	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// unfinishedStack records a nested stack that has failed after it made changes. It records the operation as an update with an unsettled
// property, so that the parent's state lists the nested stack and the next deploy updates it even if its template is unchanged.
func unfinishedStack(op runlog.Op, input runstore.OperationInput) (runlog.Op, error) {
	after := &state.Resource{
		ResourceType: op.Type, Properties: input.Recordable(), Dependencies: input.Dependencies, ProvisionedBy: string(provider.RouteSDK),
		DeletionPolicy: input.DeletionPolicy, UpdateReplacePolicy: input.UpdateReplacePolicy,
	}
	if err := runstore.CheckEntry(input.Before); err != nil {
		return op, fmt.Errorf("reading the state of %s: %w", op.LogicalID, err)
	}

	if before := runstore.Resource(input.Before); before != nil {
		if input.Operation.Action == plan.ActionDelete {
			after = before
		}
		// Either version may be serving.
		after.Dependencies = collections.SortUnique(slices.Concat(after.Dependencies, before.Dependencies))
		after.PhysicalID = before.PhysicalID
		after.Attributes = before.Attributes
	} else {
		after.PhysicalID = nested.PhysicalID(addrs.StackRef{Account: input.Account, Region: input.Region, Name: input.Stack}, op.LogicalID)
	}
	after.UnsettledProperties = []string{"TemplateURL"}
	raw, err := runstore.EncodeEntry(after)
	if err != nil {
		return op, fmt.Errorf("encoding the state of %s: %w", op.LogicalID, err)
	}
	op.Action = plan.ActionUpdate
	op.PhysicalID = after.PhysicalID
	op.After = raw
	return op, nil
}

// secretOutputs turns the outputs that a nested stack has saved as "***" into secret attributes. It returns the ID of the vault entry for the
// values that this deployment knows, and the digests of all of them by path.
func (e Executor) secretOutputs(ctx context.Context, input runstore.OperationInput, p *provider.Progress) (entryID string, digests map[string]string, err error) {
	var wanted []string
	for _, attribute := range slices.Sorted(maps.Keys(p.Attributes)) {
		if secrets.HasMask(p.Attributes[attribute]) {
			wanted = append(wanted, strings.TrimPrefix(attribute, nested.OutputPrefix))
		}
	}
	from := nested.StateOf(input.State(), input.Operation.LogicalID)
	outputs, err := secrets.Relay{States: e.States, Vault: e.Sealing.Vault}.Read(ctx, input.Root, from, wanted...)
	if err != nil {
		return "", nil, err
	}
	digests = map[string]string{}
	values := map[string]any{}
	for name, o := range outputs {
		digests[secrets.AttributePath(nested.OutputPrefix+name).Key()] = o.Digest
		if o.Value != nil {
			values[nested.OutputPrefix+name] = o.Value
		}
	}
	if len(values) > 0 {
		entryID, err = e.Sealing.Vault.Put(ctx, input.Root, values)
	}
	return entryID, digests, err
}
