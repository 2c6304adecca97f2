package planner

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/internal/model/resourcetype"
	"github.com/slipway-cdk/slipway/pkg/diag"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/provider"
	"github.com/slipway-cdk/slipway/pkg/run/internal/workingstate"
	"github.com/slipway-cdk/slipway/pkg/secret"
)

// ECS services and CloudFront distributions keep serving their old configuration after AWS has accepted an update. A deploy normally does
// not wait for them, but it must not delete a resource that such a "user" may still need. Either the deploy waits for the user's update, or
// it postpones the delete and records the user in the sidecar. A later deploy then reads the user, and deletes once it is stable.

// servicesInUse marks the operations that need a full wait. It returns the deletes that have to wait for a later deploy, by user.
func (c *comparison) servicesInUse(ctx context.Context) map[string][]plan.Operation {
	if c.Providers == nil {
		return nil
	}
	file := &c.plan.file
	grantFirst(&file.Plan)
	ops := file.Plan.Operations
	cleanup := slices.DeleteFunc(slices.Clone(ops), func(op plan.Operation) bool { return !isCleanup(op) || op.Action != plan.ActionDelete })
	earlier := c.postponedEarlier(cleanup)
	held := c.awaitUsers(ops, cleanup, earlier)
	for _, user := range slices.Sorted(maps.Keys(earlier)) {
		if why := c.stillUses(ctx, user, earlier[user]); why != "" {
			held[user] = append(held[user], earlier[user]...)
			c.warnPostponed(user, earlier[user], why)
		}
	}
	return held
}

// awaitUsers marks the operations that need a full wait, and removes the resources that they update from earlier. It returns the deletes
// that the other operations block, by the logical ID of the user.
func (c *comparison) awaitUsers(ops, cleanup []plan.Operation, earlier map[string][]plan.Operation) map[string][]plan.Operation {
	held := map[string][]plan.Operation{}
	for i, op := range ops {
		if op.Phase != plan.PhaseForward || op.Action == plan.ActionRecord || op.Action == plan.ActionDelete {
			continue
		}
		deletes := c.deletesUsedBy(op, cleanup, earlier[op.LogicalID])
		// A postponed delete keeps the old imports, and so would hold up other stacks.
		wanted := WorthWaiting(deletes) || len(deletes) > 0 && c.plan.dropsImports || mayFailLate(op, c.result.Desired[op.LogicalID])
		ops[i].Await = wanted && c.req.Options.Wait == provider.WaitDefault
		switch {
		case !resourcetype.Of(op.Type).ServesOldConfiguration:
		case ops[i].Await || c.req.Options.Wait == provider.WaitFull || c.handlerWaits(op):
			if !op.Speculative {
				delete(earlier, op.LogicalID)
			}
		case len(deletes) > 0:
			held[op.LogicalID] = deletes
			if WorthWaiting(deletes) {
				c.warnPostponed(op.LogicalID, deletes, "--no-wait does not wait for the update of "+op.LogicalID)
			}
		}
	}
	return held
}

// handlerWaits reports whether an operation goes through CloudFormation, or through Cloud Control, whose handlers wait as long.
func (c *comparison) handlerWaits(op plan.Operation) bool {
	route, _ := c.route(c.req.Options, c.working.Persisted, op.LogicalID, op.Type, c.result.Desired[op.LogicalID])
	return route == provider.RouteCloudControl || route == provider.RouteCloudFormation
}

// postponedEarlier returns the deletes that an earlier deploy has postponed, by user. It omits users that leave the stack.
func (c *comparison) postponedEarlier(cleanup []plan.Operation) map[string][]plan.Operation {
	byUser := map[string][]plan.Operation{}
	for _, op := range cleanup {
		if current := workingstate.Entry(c.working.Record, op.LogicalID); plan.RoleOf(op.ID).Old && current != nil && current.PhysicalID == op.PhysicalID {
			continue // this deploy replaces it
		}
		for _, user := range c.working.Sidecar.InUse[op.LogicalID] {
			if _, stays := c.result.Desired[user]; stays && workingstate.Entry(c.working.Persisted, user) != nil {
				byUser[user] = append(byUser[user], op)
			}
		}
	}
	return byUser
}

// deletesUsedBy returns the deletes that must not come before an operation has taken full effect, except those of earlier deploys.
func (c *comparison) deletesUsedBy(op plan.Operation, cleanup, earlier []plan.Operation) []plan.Operation {
	switch {
	case c.working.Persisted == nil, !resourcetype.Of(op.Type).ServesOldConfiguration && !resourcetype.IsStack(op.Type):
		return nil
	case op.Action == plan.ActionCreate && resourcetype.IsStack(op.Type):
		return nil
	case op.Action == plan.ActionCreate:
		// It may be the same service under a new logical ID.
		return slices.DeleteFunc(slices.Clone(cleanup), func(d plan.Operation) bool { return d.Type != op.Type })
	}
	// Record is what is deployed. The state that was compared differs from it: there, reused resources have replaced the current ones.
	return slices.DeleteFunc(DeletesInUse(c.working.Record, op.LogicalID, cleanup), func(d plan.Operation) bool {
		return slices.ContainsFunc(earlier, func(e plan.Operation) bool { return e.ID == d.ID })
	})
}

// stillUses reads a service or a distribution, and says why it may still need some resources. It returns "" if it does not.
func (c *comparison) stillUses(ctx context.Context, user string, deletes []plan.Operation) string {
	found, err := workingstate.LiveReader{Providers: c.Providers}.Read(ctx, c.stack.StackRef, c.working.Persisted.Resources[user], provider.Request{Wait: provider.WaitFull})
	switch {
	case provider.IsNotFound(err):
		return ""
	case err != nil:
		return fmt.Sprintf("%s could not be read (%s)", user, provider.KindOf(err))
	case found.Unstable:
		return "the last update of " + user + " is still in progress, or has failed"
	}
	why := ""
	secret.Leaves(found.Properties, func(leaf any) any {
		if slices.ContainsFunc(deletes, func(d plan.Operation) bool { return d.PhysicalID != "" && leaf == d.PhysicalID }) {
			why = fmt.Sprintf("%s still uses %s", user, leaf)
		}
		return leaf
	})
	return why
}

func (c *comparison) warnPostponed(user string, deletes []plan.Operation, why string) {
	var ids []string
	for _, op := range deletes {
		ids = append(ids, op.LogicalID)
	}
	slices.Sort(ids)
	c.add(diag.Diagnostics{{
		Severity: diag.Warning, Code: "delete_postponed", LogicalID: user, Summary: "this deploy does not delete " + strings.Join(slices.Compact(ids), ", ") + " yet", Detail: why,
		Next: "Deploy again when " + user + " is stable. That deploy deletes them.",
	}})
}
