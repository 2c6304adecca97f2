package planner

import (
	"context"
	"path"

	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/plan/diff"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/state/physical"
)

// renameParents returns an edit for each resource whose template now names the same parent in another way, such as a DNS record whose
// HostedZoneId has become a HostedZoneName. The entry gets the new property, because the resource would otherwise be replaced with itself.
func (c *comparison) renameParents(ctx context.Context) (edits []SlotEdit, _ error) {
	for _, change := range c.result.Changes {
		facts := resourcetype.Of(change.Type)
		if facts.ParentByID == "" || change.Action != diff.ActionReplace || change.OldType != "" {
			continue
		}
		was := c.working.Persisted.Resources[change.LogicalID]
		from := facts.ParentByID
		to := facts.ParentByName
		if was.Properties[from] == nil {
			from, to = to, from
		}
		desired := c.result.Desired[change.LogicalID]
		if was.Properties[from] == nil || desired[from] != nil || physical.Text(desired[to]) == "" {
			continue
		}
		renamed := collections.Merge(collections.Omit(was.Properties, from), map[string]any{to: desired[to]})
		both := collections.Merge(was.Properties, renamed)
		parent, err := c.parentNamed(ctx, was, both[facts.ParentByName])
		if err != nil {
			return nil, err
		}
		if parent == path.Base(physical.Text(both[facts.ParentByID])) {
			edits = append(edits, SlotEdit{LogicalID: change.LogicalID, Properties: renamed})
		}
	}
	return edits, nil
}

// parentNamed looks for a resource below the parent of the given name, and returns that parent's ID. It returns "" if the resource is not
// found there, or can't be read.
func (c *comparison) parentNamed(ctx context.Context, r *state.Resource, name any) (string, error) {
	facts := resourcetype.Of(r.ResourceType)
	typeName, properties := resourcetype.ParentProbe(r.ResourceType, r.Properties)
	if properties == nil {
		return "", nil
	}
	probe := &state.Resource{
		ResourceType: typeName, PhysicalID: physical.Text(properties["Name"]), ProvisionedBy: string(provider.RouteSDK),
		Properties: collections.Merge(collections.Omit(properties, facts.ParentByID), map[string]any{facts.ParentByName: name}),
	}
	live, err := c.Live.Read(ctx, c.stack.StackRef, probe, provider.Request{})
	if provider.IsThrottled(err) || provider.IsUnavailable(err) {
		return "", err
	}
	return physical.Text(live.Properties[facts.ParentByID]), nil
}
