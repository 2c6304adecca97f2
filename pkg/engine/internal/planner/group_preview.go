package planner

import (
	"context"
	"maps"
	"slices"
	"strings"
	"sync"

	"golang.org/x/sync/errgroup"

	"github.com/slipway-cdk/slipway/pkg/engine/internal/workingstate"
	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/engine/stackgroup"
	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/state/physical"
	"github.com/slipway-cdk/slipway/pkg/store/secret"
)

// logsSuffix turns the logical ID of a function into that of its implicit log group.
const logsSuffix = "ImplicitLogGroup"

// findAbsentLogGroups finds out, for the deploy of a preview, which log groups with custom names don't exist yet. A log group that the
// template chooses counts only if it has the preview's name in it, because a permanent stack may write to any other one.
func (c *comparison) findAbsentLogGroups(ctx context.Context) error {
	preview := c.req.Options.Group
	if !preview.Preview {
		return nil
	}
	for _, change := range c.result.Changes {
		name, shared := resourcetype.ImplicitLogGroup(change.Type, "", c.plan.wanted[change.LogicalID])
		_, known := c.working.Group.LogGroups[name]
		hidden := strings.Contains(name, secret.Mask) || secret.HasReference(name)
		if name == "" || known || hidden || shared && !strings.Contains(name, preview.Name) {
			continue
		}
		_, err := c.Live.Read(ctx, c.stack.StackRef, c.logGroup(name), provider.Request{})
		switch {
		case provider.IsNotFound(err):
			c.plan.file.Group.AbsentLogGroups = append(c.plan.file.Group.AbsentLogGroups, name)
		case err != nil:
			c.add(diag.Diagnostics{{
				Severity: diag.Warning, Code: "log_group_unchecked", LogicalID: change.LogicalID, Summary: "its log group may exist already, so the preview will not delete it",
				Detail: err.Error(), Next: "Allow logs:DescribeLogGroups for the role that deploys the stack.",
			}})
		}
	}
	return nil
}

// logGroup returns a state entry for a log group that no template has.
func (planner Planner) logGroup(name string) *state.Resource {
	_, route, _ := planner.Providers.For(resourcetype.LogGroup, "", nil) // The call to the provider reports that there is none.
	properties := map[string]any{resourcetype.Of(resourcetype.LogGroup).Name.Property: name}
	return &state.Resource{ResourceType: resourcetype.LogGroup, PhysicalID: name, Properties: properties, ProvisionedBy: string(route)}
}

// findLeftovers adds what a preview has outside its state to the pending deletions of its destroy: the resources that a policy has
// retained, and log groups. It leaves out those that another stack has taken over since.
func (planner Planner) findLeftovers(ctx context.Context, s request.Stack, ws *workingstate.State, p *Stack) error {
	if !ws.Group.Preview {
		return nil
	}
	tracked := ws.TrackedKeys()
	found := collections.Merge(ws.Group.Retained)
	for name, source := range ws.Group.LogGroups {
		// `slipway orphan` lets a function outlive its preview, and it then keeps its logs.
		released := ws.Group.Created[source.Key] && !tracked[source.Key] && ws.Group.Retained[source.Key].Resource == nil
		if !released {
			found[stackgroup.Key(resourcetype.LogGroup, name)] = state.OldHalf{LogicalID: source.LogicalID + logsSuffix, Resource: planner.logGroup(name)}
		}
	}
	maps.DeleteFunc(found, func(key string, old state.OldHalf) bool {
		return tracked[key] || old.Resource == nil || resourcetype.IsMetadata(old.Resource.ResourceType)
	})
	for _, old := range ws.Cleanup {
		if key := stackgroup.KeyOf(old.Resource); old.Retained && ws.Group.Disposable(key) {
			found[key] = old // It waits for its release, so another stack may have imported it.
		}
	}
	if err := planner.dropTakenOver(ctx, s, found); err != nil {
		return err
	}
	for i, old := range ws.Cleanup {
		ws.Cleanup[i].Retained = old.Retained && found[stackgroup.KeyOf(old.Resource)].Resource == nil
	}
	for _, key := range slices.Sorted(maps.Keys(found)) {
		p.file.Group.Leftovers = append(p.file.Group.Leftovers, found[key])
	}
	ws.AddLeftovers(p.file.Group.Leftovers)
	return nil
}

// dropTakenOver removes the leftovers that the state of another stack in the account has. A state that can't be read is an error,
// unless only log groups are at stake. One damaged state would otherwise keep nearly every preview alive.
func (planner Planner) dropTakenOver(ctx context.Context, s request.Stack, leftovers map[string]state.OldHalf) error {
	if len(leftovers) == 0 {
		return nil
	}
	stacks, err := planner.States.ListAccount(ctx, s.Account)
	if err != nil {
		return err
	}
	onlyLogs := !slices.ContainsFunc(slices.Collect(maps.Values(leftovers)), func(old state.OldHalf) bool {
		return !strings.HasSuffix(old.LogicalID, logsSuffix)
	})
	var mu sync.Mutex
	var reads errgroup.Group
	reads.SetLimit(concurrentReads)
	for _, at := range slices.DeleteFunc(stacks, func(at addrs.StateAddress) bool { return at.StackRef == s.StackRef }) {
		reads.Go(func() error {
			rec, err := planner.States.Of(at).Look(ctx)
			if state.IsNotFound(err) || onlyLogs && state.IsDamaged(err) {
				return nil
			}
			if err != nil {
				return err
			}
			owned := slices.Collect(maps.Values(rec.Resources))
			for _, o := range rec.Orphans {
				owned = append(owned, o.Resource)
			}
			for _, r := range rec.Resources {
				if name, _ := resourcetype.ImplicitLogGroup(r.ResourceType, r.PhysicalID, r.Properties); name != "" {
					owned = append(owned, planner.logGroup(name))
				}
			}
			mu.Lock()
			defer mu.Unlock()
			maps.DeleteFunc(leftovers, func(_ string, old state.OldHalf) bool {
				return (at.Region == s.Region || resourcetype.SpansRegions(old.Resource.ResourceType)) &&
					slices.ContainsFunc(owned, func(r *state.Resource) bool { return physical.Same(s.Region, r, old.Resource) })
			})
			return nil
		})
	}
	return reads.Wait()
}

// dispose drops the final snapshots of what a preview has created, and makes each log group wait for its function and that function's
// role. Lambda delivers logs late, and would otherwise create the log group again.
func (p *Stack) dispose(ws *workingstate.State) {
	if !ws.Group.Preview {
		return
	}
	p.View.Preview = ws.Group.Name
	ops := p.file.Plan.Operations
	removals := map[string][]string{}
	for _, op := range ops {
		removals[op.LogicalID] = append(removals[op.LogicalID], op.ID)
	}
	for i, op := range ops {
		if op.Policy == PolicySnapshot && ws.Group.Disposable(stackgroup.Key(op.Type, op.PhysicalID)) {
			ops[i].Policy = ""
		}
		source, logs := ws.Group.LogGroups[op.PhysicalID]
		if !logs || !resourcetype.IsLogGroup(op.Type) || op.LogicalID != source.LogicalID+logsSuffix || !op.Role().Old {
			continue
		}
		writers := []string{source.LogicalID}
		if function := ws.Record.Resources[source.LogicalID]; function != nil {
			writers = append(writers, function.Dependencies...)
		}
		for _, id := range writers {
			if id != op.LogicalID {
				ops[i].DependsOn = slices.Concat(ops[i].DependsOn, removals[id])
			}
		}
	}
}
