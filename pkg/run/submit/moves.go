package submit

import (
	"context"
	"slices"

	"github.com/slipway-cdk/slipway/internal/core/appmoves"
	"github.com/slipway-cdk/slipway/internal/core/stackgroup"
	"github.com/slipway-cdk/slipway/internal/core/tasks"
	"github.com/slipway-cdk/slipway/internal/model/moves"
	"github.com/slipway-cdk/slipway/internal/model/stackstate"
	"github.com/slipway-cdk/slipway/internal/util/collections"
	"github.com/slipway-cdk/slipway/pkg/assembly"
	"github.com/slipway-cdk/slipway/pkg/diff"
	"github.com/slipway-cdk/slipway/pkg/run"
	"github.com/slipway-cdk/slipway/pkg/runlog"
	"github.com/slipway-cdk/slipway/pkg/state"
)

// describeMoves sets the Moves of a deploy, its plan or a refactor. The request must have all of its stacks.
func (d Desk) describeMoves(ctx context.Context, req *run.Request, asm *assembly.Assembly) error {
	refactors := req.Command == tasks.Refactor
	if asm == nil || req.Options.AssetsOnly || (req.Options.Task != nil && !refactors) {
		return nil
	}
	entries, err := appmoves.Entries(asm)
	if err != nil || (refactors && len(entries) == 0) {
		return err
	}
	selected := map[runlog.StackRef]bool{}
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
	if len(entries) == 0 {
		return nil
	}
	links, err := d.withGroupSources(ctx, req, moves.Links(entries, app), app)
	type target struct {
		stack runlog.StackRef
		moves.Resource
	}
	concerned := map[target]bool{}
	for _, l := range links {
		if selected[l.Source()] || selected[l.Target()] {
			concerned[target{l.Target(), l.To}] = true
		}
	}
	req.Moves.Links = slices.DeleteFunc(links, func(l moves.Link) bool { return !concerned[target{l.Target(), l.To}] })
	return err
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

// withGroupSources looks in the app's group for the source stacks that have left the app, unless their entries name them exactly. A link
// whose source has no known name is repeated for each stack that has left the group's app. Their states then show which one it is.
func (d Desk) withGroupSources(ctx context.Context, req *run.Request, links []moves.Link, app []moves.Stack) ([]moves.Link, error) {
	req.Moves.Group = req.Options.Group.Name
	if !slices.ContainsFunc(links, func(l moves.Link) bool { return l.Left == moves.ByStage || l.Left == moves.ByPath }) {
		return links, nil
	}
	all, err := stackgroup.Index{Objects: d.Engine.Objects, States: stackstate.New(d.Engine.States, d.Engine.Log)}.Read(ctx)
	if err != nil {
		return nil, err
	}
	selected := collections.Set(collections.Map(req.Stacks, func(s run.StackRequest) runlog.StackRef { return s.StackRef }))
	own := slices.DeleteFunc(all.Sorted(), func(g stackgroup.Group) bool {
		return !slices.ContainsFunc(g.Stacks, func(e stackgroup.Entry) bool { return selected[e.StackRef] })
	})
	if req.Moves.Group == "" && len(own) == 1 {
		req.Moves.Group = own[0].Name
	}
	inApp := collections.Set(collections.Map(app, func(s moves.Stack) string { return s.Name }))
	var found []moves.Link
	for _, l := range links {
		if l.Left != moves.ByPath {
			found = append(found, l)
			continue
		}
		for _, member := range all[req.Moves.Group].Stacks {
			if !inApp[member.Name] && member.Account == l.Account && member.Region == l.Region {
				l.From.Stack = member.Name
				found = append(found, l)
			}
		}
	}
	return found, nil
}
