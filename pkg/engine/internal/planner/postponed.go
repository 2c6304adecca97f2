package planner

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/engine/internal/stability"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/workingstate"
	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/plan/diff"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/state/unfinished"
	"github.com/slipway-cdk/slipway/pkg/store/secret"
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
	cleanup := slices.DeleteFunc(slices.Clone(file.Plan.Operations), func(op plan.Operation) bool { return !isCleanup(op) || !stability.GivesUp(op) })
	earlier := c.postponedEarlier(cleanup)
	c.markPostponed()
	held := collections.Merge(c.awaitInStack(earlier))
	for _, user := range slices.Sorted(maps.Keys(earlier)) {
		if why := c.stillUses(ctx, user, earlier[user]); why != "" {
			held[user] = append(held[user], earlier[user]...)
			c.warnPostponed(user, earlier[user], why)
		}
	}
	return held
}

// markPostponed marks the deletes in the view that an earlier deploy has postponed.
func (c *comparison) markPostponed() {
	changes := c.plan.View.Changes
	hasOld := map[string]bool{}
	for _, change := range changes {
		hasOld[change.LogicalID] = hasOld[change.LogicalID] || change.Leftover != ""
	}
	for i, change := range changes {
		// The sidecar names only the logical ID. If that has an old resource, the current one was not postponed.
		meant := change.Leftover != "" || !hasOld[change.LogicalID]
		changes[i].Postponed = change.Action == diff.ActionDelete && meant && c.working.Sidecar.InUse[change.LogicalID] != nil
	}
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

// stillUses reads a service or a distribution, and says why it may still need some resources. It returns "" if it does not.
func (c *comparison) stillUses(ctx context.Context, user string, deletes []plan.Operation) string {
	if unfinished.Of(c.working.Persisted.Resources[user]) != nil { // A read does not show that a rolling update was stopped.
		return user + " is unfinished, and this deploy does not wait for it"
	}

	found, err := workingstate.LiveReader{Providers: c.Providers, Denied: c.Live.Denied}.Read(ctx, c.stack.StackRef, c.working.Persisted.Resources[user], provider.Request{Wait: provider.WaitFull})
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
	verb := "delete"
	later := "deletes them"
	if slices.ContainsFunc(deletes, func(op plan.Operation) bool { return op.Action == plan.ActionForget }) {
		verb = "delete or release"
		later = "does so"
	}

	slices.Sort(ids)
	c.add(diag.Diagnostics{{
		Severity: diag.Warning, Code: "delete_postponed", LogicalID: user,
		Summary: "this deploy does not " + verb + " " + strings.Join(slices.Compact(ids), ", ") + " yet", Detail: why,
		Next: "Deploy again when " + user + " is stable. That deploy " + later + ".",
	}})
}
