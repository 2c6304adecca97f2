package planner

import (
	"cmp"
	"context"
	"slices"

	"github.com/slipway-cdk/slipway/internal/core/stackgroup"
	"github.com/slipway-cdk/slipway/pkg/diag"
	"github.com/slipway-cdk/slipway/pkg/run/internal/runstore"
	"github.com/slipway-cdk/slipway/pkg/run/internal/workingstate"
	"github.com/slipway-cdk/slipway/pkg/run/request"
	"github.com/slipway-cdk/slipway/pkg/runlog"
	"github.com/slipway-cdk/slipway/pkg/state"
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

// planMembership decides which group a stack has after the run. It refuses a stack that belongs to another group than the request says.
func (p *Stack) planMembership(req request.Request, s request.Stack, command runlog.Command, ws *workingstate.State) diag.Diagnostics {
	spec := req.Options.Group
	p.app = stackgroup.AppOf(ws.Sidecar)
	was := ws.Group.Membership
	exists := ws.Persisted != nil || len(ws.Cleanup) > 0 || p.file.Identity.Claimed || was.Preview
	if !exists {
		was = stackgroup.Membership{}
	}
	other := exists && (was.Name != spec.Name || was.Preview != spec.Preview)
	refuse := func(summary, detail, next string) diag.Diagnostics {
		return diag.Diagnostics{{Severity: diag.Error, Summary: "stack " + s.Name + " " + summary, Detail: detail, Next: next}}
	}
	removes := command == runlog.CommandDestroy || command == runlog.CommandRollback
	if removes && s.Passed == nil && s.Part.Emptied {
		p.file.Group.Leaves = ws.Group.Name
		if other {
			return checkEmptiedMember(s, was, spec)
		}
		return nil
	}
	if removes && s.Passed == nil && spec.Name != "" && other {
		return refuse("does not belong to "+stackgroup.Title(spec.Name, spec.Preview), "", "Run the command again.")
	}
	if command == runlog.CommandDestroy && s.Passed == nil {
		if s.Part.Pruned && exists && !was.Preview && was.Context != req.Options.Context {
			return refuse("was deployed with other context, so it is not pruned", "the app may still have it under that context",
				"Give each context a group of its own. If the app no longer has the stack, run `slipway destroy "+s.Name+"`.")
		}
		p.View.Pruned = s.Part.Pruned
		p.file.Group.Leaves = cmp.Or(spec.Name, ws.Group.Name)
	}
	if command != runlog.CommandDeploy || req.Options.Task != nil {
		return nil
	}
	switch {
	case spec.Preview && req.Options.ImportExisting:
		return refuse("can't import resources", "nothing can be imported into a preview", "Leave out --import-existing-resources.")
	case other && was.Preview:
		return refuse("belongs to preview "+was.Name, "it is destroyed with all its data when that preview expires",
			"Pass --preview "+was.Name+", or first run `slipway destroy --group "+was.Name+"`.")
	case other && spec.Preview:
		return refuse("exists outside preview "+spec.Name, "an existing stack can't become part of a preview",
			"Put the context value "+stackgroup.ContextKey+" into the stack's name, or leave the stack out with --exclusively.")
	case spec.Preview && p.file.Identity.Instance == "":
		return refuse("can't be part of a preview", "its state format has no instance ID", "Unset "+state.FormatVariable+".")
	case s.Passed != nil && !spec.Preview:
		return nil // A nested stack goes with its parent.
	case other && was.Name != "" && spec.Name != "" && !spec.Change:
		return refuse("belongs to group "+was.Name, "", "Pass --group "+was.Name+", or add --change-group to move it to group "+spec.Name+".")
	case spec.Name != "":
		p.file.Group.Membership = &stackgroup.Membership{
			Name: spec.Name, Preview: spec.Preview, Instance: p.file.Identity.Instance, Context: req.Options.Context,
		}
	case spec.Change || was != ws.Group.Membership:
		p.file.Group.Membership = &stackgroup.Membership{}
	}
	return nil
}

// checkGroup checks the plans of a deploy against the index. The run of each stack repeats that when it joins the group.
func (planner Planner) checkGroup(ctx context.Context, req request.Request) (diag.Diagnostics, error) {
	if req.Options.Group.Name == "" {
		return nil, nil
	}
	all, err := planner.groups().Read(ctx)
	if err != nil {
		return runstore.AsDiagnostics(err)
	}
	for _, s := range req.Stacks {
		if refused := all.Admits(req.Options.Group, s.Part.Limit); refused != nil {
			refused[0].Severity = req.Options.Severity()
			return refused, nil
		}
	}
	return nil, nil
}

// checkApp runs the checks of a deploy that concern the app as a whole.
func (planner Planner) checkApp(ctx context.Context, req request.Request, plans []*Stack) (diag.Diagnostics, error) {
	refused, err := planner.checkGroup(ctx, req)
	if err != nil {
		return nil, err
	}
	pruning, err := planner.checkPruned(ctx, req, plans)
	return slices.Concat(refused, pruning, planner.noticeLeft(ctx, req, plans)), err
}
