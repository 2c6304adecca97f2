package sim

import (
	"context"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/aws/acting"
	"github.com/slipway-cdk/slipway/pkg/engine/run"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/plan/diff"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// This file checks that a deployment deletes only the resources that its plan showed as deleted. The check reads the changes that are
// displayed to the user. It does not rely on the list of allowed deletes that the engine itself enforces.

// shownPlan holds the planned changes that a simulated user has seen and approved before a deploy.
type shownPlan struct {
	views []plan.StackView
	// current holds the physical IDs that were in the state when the plan was shown. It is keyed by environment and then by "stack/logicalId".
	current map[environment]map[string]string
}

// deploymentOf returns the part of a run ID before the first "-". A command on several stacks has one run for itself and one for each
// stack, and all of their IDs share that part.
func deploymentOf(runID string) string {
	began, _, _ := strings.Cut(runID, "-")
	return began
}

// showPlan creates a plan for a user's command, as the CLI does before it asks for approval. The command is then required to follow that
// plan.
func (w *world) showPlan(o *order) {
	planning := *o
	planning.command = runlog.CommandPlan
	planning.of = o.command
	// Wait until all earlier commands are idle, so that the stacks' state does not change between the plan and the reads below.
	w.quiesce()
	w.restartCLI()
	o.planRun = w.submit(planning)
	w.quiesce()
	// Ignore the error. A failed plan displays nothing, so it shows the user no deletes.
	views, _ := (&run.Engine{Objects: w.objects}).PlanViews(context.Background(), o.planRun)
	o.shown = &shownPlan{views: views, current: map[environment]map[string]string{}}
	for _, env := range w.environments {
		o.shown.current[env] = map[string]string{}
	}
	for _, s := range w.all() {
		if rec, err := w.storeOf(s).Look(context.Background(), s.name, s.env.region); err == nil {
			for id, r := range rec.Resources {
				o.shown.current[s.env][s.name+"/"+id] = r.PhysicalID
			}
		}
	}
	w.restartCLI()
}

// checkDelete checks that a run deletes only resources that its plan showed as deleted. It is called for every attempt to delete an
// existing resource, even if the attempt fails.
func (c *cloud) checkDelete(ctx context.Context, t *liveResource) {
	by := deploymentOf(acting.Of(ctx).RunID)
	if by == "" {
		c.w.violate(deletesAreShown, "%s of %s is deleted by no run", t.id, t.owner)
		return
	}
	if c.w.onDelete != nil {
		c.w.onDelete(acting.Of(ctx).RunID, t)
	}
	shown := c.w.shown[by]
	if shown == nil || t.createdBy == by {
		return
	}
	c.w.s.met[ShownDelete] = true
	if !shown.deletes(c.env, t) {
		c.w.violate(deletesAreShown, "run %s deletes %s of %s, and its plan was %s", acting.Of(ctx).RunID, t.id, t.owner, encodeJSON(shown.views))
	}
}

const deletesAreShown = "every delete is in the plan that was shown, or rolls back a create of that run"

// deletes reports whether the plan that the user approved shows the resource t as deleted, or as possibly deleted.
func (p *shownPlan) deletes(env environment, t *liveResource) bool {
	stack, logicalID, _ := strings.Cut(t.owner, "/")
	view, found := p.view(env, stack)
	if !found {
		return false
	}
	// A planned delete normally covers only the physical ID that was in the state when the plan was shown. A rollback of several
	// deploys may switch back to an older resource with the same logical ID, and then delete that one too. In a rollback, a planned
	// delete therefore covers any physical ID.
	current := p.current[env][t.owner] == t.id || view.Command == string(runlog.CommandRollback)
	return slices.ContainsFunc(view.Changes, func(c diff.Change) bool {
		switch {
		case c.LogicalID != logicalID || c.Retain:
			return false
		case c.Leftover != "":
			return c.Leftover == t.id
		}
		return current && (c.Action == diff.ActionDelete || c.Action == diff.ActionReplace || c.MayReplace)
	})
}

func (p *shownPlan) view(env environment, stack string) (plan.StackView, bool) {
	for _, v := range p.views {
		if v.Stack == stack && v.Account == env.account && v.Region == env.region {
			return v, true
		}
	}
	return plan.StackView{}, false
}

// protected reports whether the service rejects every attempt to delete a resource during the current command.
func (c *cloud) protected(t *liveResource) bool {
	w := c.w
	if w.s.faults.off || hashed(w.seed, "protects")%4 > 0 || hashed(w.seed, "protected", t.id, number(w.commands))%3 > 0 {
		return false
	}
	w.s.met[FailedDelete] = true
	return true
}
