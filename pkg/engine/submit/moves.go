package submit

import (
	"context"
	"maps"
	"slices"

	"github.com/slipway-cdk/slipway/pkg/app/assembly"
	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/engine/stackgroup"
	"github.com/slipway-cdk/slipway/pkg/engine/tasks"
	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/plan/appmoves"
	"github.com/slipway-cdk/slipway/pkg/plan/diff"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/state/moves"
)

// describeMoves sets the Moves of a deploy, its plan or a refactor. The request must have all of its stacks.
func (d Desk) describeMoves(ctx context.Context, req *request.Request, asm *assembly.Assembly) error {
	refactors := req.Command == tasks.Refactor
	if asm == nil || req.Options.AssetsOnly || (req.Options.Task != nil && !refactors) {
		return nil
	}
	entries, err := appmoves.Entries(asm)
	if err != nil {
		return err
	}
	selected := map[addrs.StackRef]bool{}
	places := map[[2]string]bool{}
	for _, s := range req.Stacks {
		selected[s.StackRef] = true
		places[[2]string{s.Account, s.Region}] = true
	}
	// A stack elsewhere matters only by its name, with which an entry can't mean a stack that has left the app.
	var app []moves.Stack
	for _, s := range asm.Stacks {
		if at := d.Place(s); places[[2]string{at.Account, at.Region}] {
			app = append(app, appmoves.Stacks(asm, []*assembly.Stack{s}, d.Place)...)
		} else {
			app = append(app, moves.Stack{StackRef: at, Path: s.DisplayName, Stage: s.Stage()})
		}
	}
	if !refactors {
		req.Moves.Stateful = statefulOf(app)
	}
	req.Moves.Entries = entries
	if len(entries) > 0 || refactors {
		if err := d.findDeparted(ctx, req, app); err != nil {
			return err
		}
	}
	if !refactors { // A refactor may move anything.
		connected := moves.Resolve(entries, app, req.Moves.Departed).Connected(slices.Collect(maps.Keys(selected)))
		for i, s := range app {
			if !connected[s.StackRef] {
				app[i].Resources = nil
			}
		}
	}
	if len(entries) > 0 || refactors || len(selected) < len(app) || slices.ContainsFunc(app, func(s moves.Stack) bool { return s.Stage != "" }) {
		req.Moves.App = app
	}
	return nil
}

func statefulOf(app []moves.Stack) (byStack map[string][]moves.Resource) {
	for _, s := range app {
		for _, r := range s.Resources {
			if !diff.Stateful(&state.Resource{ResourceType: r.Type}) {
				continue
			}
			if byStack == nil {
				byStack = map[string][]moves.Resource{}
			}
			byStack[s.String()] = append(byStack[s.String()], r)
		}
	}
	return byStack
}

// findDeparted looks in the app's group for the source stacks that have left the app, unless their entries name them exactly.
func (d Desk) findDeparted(ctx context.Context, req *request.Request, app []moves.Stack) error {
	req.Moves.Group = req.Options.Group.Name
	if !moves.Resolve(req.Moves.Entries, app, nil).NeedsGroup() {
		return nil
	}
	all, err := d.groups().Read(ctx)
	if err != nil {
		return err
	}
	selected := collections.Set(collections.Map(req.Stacks, func(s request.Stack) addrs.StackRef { return s.StackRef }))
	own := slices.DeleteFunc(all.Sorted(), func(g stackgroup.Group) bool {
		return !slices.ContainsFunc(g.Stacks, func(e stackgroup.Entry) bool { return selected[e.StackRef] })
	})
	if req.Moves.Group == "" && len(own) == 1 {
		req.Moves.Group = own[0].Name
	}
	inApp := collections.Set(collections.Map(app, func(s moves.Stack) string { return s.Name }))
	for _, member := range all[req.Moves.Group].Stacks {
		if !inApp[member.Name] {
			req.Moves.Departed = append(req.Moves.Departed, member.StackRef)
		}
	}
	return nil
}
