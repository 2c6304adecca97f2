package planner

import (
	"cmp"
	"context"

	"github.com/slipway-cdk/slipway/pkg/engine/stackgroup"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/diag/codes"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// GroupPlan is what a stack's run does about its group.
type GroupPlan struct {
	// Membership is what a deploy stores in the sidecar, or nil if that stays as it is.
	Membership *stackgroup.Membership `json:"membership,omitempty"`
	// AbsentLogGroups is stackgroup.Member.AbsentLogGroups.
	AbsentLogGroups []string `json:"absentLogGroups,omitempty"`
	// Leftovers are the resources outside the state that the destroy of a preview deletes.
	Leftovers []state.OldHalf `json:"leftovers,omitempty"`
	// Leaves is the group from which a destroy removes the stack in the index.
	Leaves string `json:"leaves,omitempty"`
}

func (planner Planner) groups() stackgroup.Index {
	return stackgroup.Index{Objects: planner.Objects, States: planner.States}
}

// membership returns the group that a stack has, and whether the stack exists. other is true if the request names another group.
func (c *planning) membership() (was stackgroup.Membership, exists, other bool) {
	spec := c.req.Options.Group
	ws := c.working
	if ws.Persisted == nil && len(ws.Cleanup) == 0 && !c.plan.file.Identity.Claimed && !ws.Group.Preview {
		return stackgroup.Membership{}, false, false
	}
	was = ws.Group.Membership
	return was, true, was.Name != spec.Name || was.Preview != spec.Preview
}

// planMembership decides which group a stack has after the run.
func (c *planning) planMembership() {
	spec := c.req.Options.Group
	p := c.plan
	was, _, _ := c.membership()
	switch {
	case (destroy | rollback | outermost).has(c.at) && c.stack.Part.Emptied:
		p.file.Group.Leaves = c.working.Group.Name
	case (destroy | outermost).has(c.at):
		p.View.Pruned = c.stack.Part.Pruned
		p.file.Group.Leaves = cmp.Or(spec.Name, c.working.Group.Name)
	case c.at.command != runlog.CommandDeploy || c.req.Options.Task != nil:
	case c.at.nested && !spec.Preview: // A nested stack goes with its parent.
	case spec.Name != "":
		p.file.Group.Membership = &stackgroup.Membership{
			Name: spec.Name, Preview: spec.Preview, Instance: p.file.Identity.Instance, Context: c.req.Options.Context,
		}
	case spec.Change || was != c.working.Group.Membership:
		p.file.Group.Membership = &stackgroup.Membership{}
	}
}

// checkMemberToRemove refuses to destroy or roll back a stack that belongs to another group than the request says.
func (c *planning) checkMemberToRemove() diag.Diagnostics {
	spec := c.req.Options.Group
	s := c.stack
	was, exists, other := c.membership()
	switch {
	case s.Part.Emptied && other:
		return checkEmptiedMember(s, was, spec, stackgroup.DataOf(c.working.Persisted))
	case s.Part.Emptied:
	case spec.Name != "" && other:
		return c.refuseMember("does not belong to "+stackgroup.Title(spec.Name, spec.Preview), "", "Run the command again.")
	case c.at.command == runlog.CommandDestroy && s.Part.Pruned && exists && !was.Preview && was.Context != c.req.Options.Context:
		return c.refuseMember("was deployed with other context, so it is not pruned", "the app may still have it under that context",
			stackgroup.DataOf(c.working.Persisted).Sentence(),
			" Give each context a group of its own. If the app no longer has the stack, run ",
			diag.Slipway("destroy").On(s.StackRef).Flags("--from-state"), ".")
	}
	return nil
}

// checkMemberToDeploy refuses to deploy a stack that can't be in the group of the request.
func (c *planning) checkMemberToDeploy(ctx context.Context) (diag.Diagnostics, error) {
	spec := c.req.Options.Group
	was, _, other := c.membership()
	switch {
	case c.req.Options.Task != nil:
	case spec.Preview && c.req.Options.ImportExisting:
		return c.refuseMember("can't import resources", "nothing can be imported into a preview", "Leave out --import-existing-resources."), nil
	case other && was.Preview:
		return c.refuseMember("belongs to preview "+was.Name, "it is destroyed with all its data when that preview expires",
			"Pass --preview ", was.Name, ", or first run ", diag.Slipway("destroy").Option("--group", was.Name), ". ",
			c.dataOfGroup(ctx, was.Name).SentenceOn("The preview")).WithCode(codes.StackInPreview), nil
	case other && spec.Preview:
		return c.refuseMember("exists outside preview "+spec.Name, "an existing stack can't become part of a preview",
			"Put the context value "+stackgroup.ContextKey+" into the stack's name, or leave the stack out with --exclusively."), nil
	case spec.Preview && c.plan.file.Identity.Instance == "":
		return c.refuseMember("can't be part of a preview", "its state format has no instance ID", "Unset "+state.FormatVariable+"."), nil
	case !c.at.nested && other && was.Name != "" && spec.Name != "" && !spec.Change:
		return c.refuseMember("belongs to group "+was.Name, "", "Pass --group "+was.Name+", or add --change-group to move it to group "+spec.Name+"."), nil
	}
	return nil, nil
}

// dataOfGroup returns the stateful resources of a group. They are not known if the index can't be read or lacks the group.
func (planner Planner) dataOfGroup(ctx context.Context, name string) stackgroup.Data {
	all, err := planner.groups().Read(ctx)
	g, listed := all[name]
	if err != nil || !listed {
		return stackgroup.Data{}
	}
	return stackgroup.ReadGroupData(ctx, planner.States, g)
}

func (c *planning) refuseMember(summary, detail string, next ...any) diag.Diagnostics {
	return diag.Diagnostics{{Severity: diag.Error, Summary: "stack " + c.stack.Name + " " + summary, Detail: detail}}.WithNext(next...)
}

// checkGroup checks the plans of a deploy against the index. The run of each stack repeats that when it joins the group.
func (d *deployment) checkGroup(ctx context.Context) (diag.Diagnostics, error) {
	req := d.req
	if req.Options.Group.Name == "" {
		return nil, nil
	}
	all, err := d.groups().Read(ctx)
	if err != nil {
		return nil, err
	}
	for _, s := range req.Stacks {
		if refused := all.Admits(req.Options.Group, s.Part.Limit); refused != nil {
			return refused, nil
		}
	}
	return nil, nil
}
