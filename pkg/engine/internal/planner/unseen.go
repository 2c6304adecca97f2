package planner

import (
	"context"
	"fmt"
	"maps"
	"slices"

	"github.com/slipway-cdk/slipway/pkg/engine/internal/nested"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/workingstate"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/diag/codes"
	"github.com/slipway-cdk/slipway/pkg/lib/parallel"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/plan/stability"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/state/crossstack"
	"github.com/slipway-cdk/slipway/pkg/state/unfinished"
	"github.com/slipway-cdk/slipway/pkg/store/secret"
)

// ECS services and CloudFront distributions keep serving their old configuration after AWS has accepted an update. A deploy normally does
// not wait for them, and the sidecar remembers that. This file reads those resources in later deploys, until one records them as stable.

// unseenResource is a resource that has not been seen stable since an earlier run has changed it.
type unseenResource struct {
	// why is a clause for a warning.
	why string
	// failing is provider.Snapshot.Failing.
	failing bool
}

// readUnseen reads the resources that an earlier run has left unstable. It sets Stack.unseen and comparison.stableValues.
func (c *comparison) readUnseen(ctx context.Context) error {
	c.plan.unseen = map[string]unseenResource{}
	c.stableValues = map[string]map[string]any{}
	if c.Providers == nil {
		return nil
	}

	var ids []string
	for _, id := range c.template.Order {
		stays := c.template.Resources[id] != nil && c.template.Live(id, c.facts.Conditions)
		switch {
		case !stays || !c.working.IsUnseen(id):
		case unfinished.Of(c.working.Record.Resources[id]) != nil: // A read does not show that a rolling update was stopped.
			c.plan.unseen[id] = unseenResource{why: id + " is unfinished, and this deploy does not wait for it"}
		default:
			ids = append(ids, id)
		}
	}

	type response struct {
		provider.Snapshot
		err error
	}
	reader := workingstate.LiveReader{Providers: c.Providers, Denied: c.Live.Denied}
	responses, err := parallel.Map(ids, func(id string) (response, error) {
		found, err := reader.Read(ctx, c.stack.StackRef, c.working.Record.Resources[id], provider.Request{Wait: provider.WaitFull})
		return response{found, err}, nil
	})

	for i, found := range responses {
		switch id := ids[i]; {
		case found.err != nil && !provider.IsNotFound(found.err):
			c.plan.unseen[id] = unseenResource{why: fmt.Sprintf("%s could not be read (%s)", id, provider.KindOf(found.err))}
		case found.Failing:
			c.plan.unseen[id] = unseenResource{why: whyFailing(id), failing: true}
		case found.Unstable:
			c.plan.unseen[id] = unseenResource{why: "the last update of " + id + " is still in progress, or has failed"}
		default:
			c.stableValues[id] = found.Properties
		}
	}
	return err
}

// findFailing returns the address of a remembered resource in a stack or its nested stacks that a read finds failing, or "". The stack's own
// run reports what can't be read.
func (planner Planner) findFailing(ctx context.Context, at addrs.StateAddress) string {
	ws, err := workingstate.Load(ctx, planner.States.Of(at))
	if err != nil {
		return ""
	}

	reader := workingstate.LiveReader{Providers: planner.Providers, Denied: planner.Live.Denied}
	for _, id := range slices.Sorted(maps.Keys(ws.Record.Resources)) {
		switch r := ws.Record.Resources[id]; {
		case workingstate.IsNested(r):
			if address := planner.findFailing(ctx, nested.StateOf(at, id)); address != "" {
				return address
			}
		case ws.IsUnseen(id):
			if found, _ := reader.Read(ctx, at.StackRef, r, provider.Request{Wait: provider.WaitFull}); found.Failing {
				return addrs.InStack(at.Name, id, r.ConstructPath())
			}
		}
	}
	return ""
}

// takenOver returns diff.Input.Awaited. A prune can't be postponed, so it takes the waits over too. Only the plan of the deployment has the
// pruned stacks, and it passes its waits on in the forecast.
func (c *comparison) takenOver() map[string]bool {
	all := c.req.Options.Wait == provider.WaitFull || deployedCount(c.req.Stacks) < len(c.req.Stacks)

	ids := map[string]bool{}
	for id := range c.plan.unseen {
		ids[id] = all || c.req.Forecast.Awaits(crossstack.Path(c.stack.Name, id))
	}
	return ids
}

// acceptStable sets File.Stable. A resource does not count as stable if AWS has rolled it back to something whose delete is postponed.
// postponed has the IDs of those deletes.
func (c *comparison) acceptStable(postponed map[string]bool) {
	p := c.plan
	for _, id := range slices.Sorted(maps.Keys(c.stableValues)) {
		if old := fellBackTo(c.stableValues[id], p.file.Plan.Operations, postponed); old != "" {
			p.unseen[id] = unseenResource{why: id + " still uses " + old}
		} else if !p.Idle() { // A deploy that changes nothing writes nothing.
			p.file.Stable = append(p.file.Stable, id)
		}
	}
}

// fellBackTo returns the physical ID of a postponed delete that the live values of a resource name, or "".
func fellBackTo(values map[string]any, ops []plan.Operation, postponed map[string]bool) (old string) {
	secret.Leaves(values, func(leaf any) any {
		isNamed := func(op plan.Operation) bool { return postponed[op.ID] && op.PhysicalID != "" && leaf == op.PhysicalID }
		if i := slices.IndexFunc(ops, isNamed); i >= 0 {
			old = ops[i].PhysicalID
		}
		return leaf
	})
	return old
}

// hasFailing reports whether the plan has read a resource as failing.
func (p *Stack) hasFailing() bool {
	return slices.ContainsFunc(slices.Collect(maps.Values(p.unseen)), func(r unseenResource) bool { return r.failing })
}

// warnOfUnseen returns a warning for each resource that an earlier run has left unstable, and that this deploy neither changes nor awaits.
// The code of a failing one makes the deploy PARTIAL. Another one needs no warning if that about its postponed deletes names it.
func (c *comparison) warnOfUnseen(decision stability.Decision, held map[string][]plan.Operation) (warnings diag.Diagnostics) {
	if c.req.Cleanup {
		return nil // The stack's first run has warned, or has made the change itself.
	}

	for _, n := range decision.Unseen {
		id := n.Name
		switch r := c.plan.unseen[id]; {
		case slices.Contains(decision.Changing, n):
		case r.failing:
			warnings = append(warnings, FailingWarning(c.stack.StackRef, id))
		case !slices.ContainsFunc(held[id], c.plan.stability.WorthWaiting):
			warnings = append(warnings, diag.Diagnostic{
				Severity: diag.Warning, Code: codes.NotStable, LogicalID: id, Summary: id + " has not been seen stable since an earlier deploy", Detail: r.why,
			}.WithNext("To wait for it, run ", FullWaitCommand(c.stack.StackRef), "."))
		}
	}
	return warnings
}

// FailingWarning returns the warning that makes a deploy PARTIAL because it leaves a resource failing.
func FailingWarning(stack addrs.StackRef, logicalID string) diag.Diagnostic {
	return diag.Diagnostic{
		Severity: diag.Warning, Code: codes.NotInForce, Stack: stack.Name, LogicalID: logicalID,
		Summary: logicalID + " has been failing since an earlier deploy", Detail: whyFailing(logicalID),
	}.WithNext("Correct the app, or return to its previous version, and run ", FullWaitCommand(stack), ".")
}

func whyFailing(logicalID string) string {
	return "the last update of " + logicalID + " has failed, or its new tasks keep failing"
}

// FullWaitCommand returns the deploy that waits for the unstable resources of a stack, and then finishes its cleanup. It also selects the
// stacks of others, which are values of User.Name.
func FullWaitCommand(stack addrs.StackRef, others ...string) diag.Command {
	own := addrs.Outermost(stack)
	stacks := []addrs.StackRef{own}
	for _, path := range others {
		if name := state.OutermostStack(path); name != path && name != own.Name {
			stacks = append(stacks, addrs.StackRef{Name: name})
		}
	}
	return diag.Slipway("deploy").On(stacks...).Flags("--full-wait")
}
