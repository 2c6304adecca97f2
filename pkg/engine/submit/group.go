package submit

import (
	"context"
	"slices"

	"github.com/slipway-cdk/slipway/pkg/app/assembly"
	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/engine/stackgroup"
	"github.com/slipway-cdk/slipway/pkg/engine/tasks"
	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/state/stackstate"
)

// describeApp adds the stacks of the whole assembly to the request of a deploy or a refactor, and appends the stacks that a deploy prunes.
func (d Desk) describeApp(ctx context.Context, req *request.Request, asm *assembly.Assembly, stacks []*assembly.Stack) error {
	group := req.Options.Group
	needsApp := group.Name != "" || req.Options.Context != "" || req.Command == tasks.Refactor
	if asm == nil || req.Options.AssetsOnly || !needsApp {
		return nil
	}
	req.App = collections.Map(asm.Stacks, d.Place)
	slices.SortFunc(req.App, stackgroup.Compare)
	if group.Name == "" {
		return nil
	}
	for i, s := range stacks {
		req.Stacks[i].Part.DependsOn = s.DependsOn
	}
	if !group.Prune {
		return nil
	}
	pruned, err := d.pruned(ctx, *req)
	for _, e := range pruned {
		role := d.role(&assembly.Stack{Account: e.Account, Region: e.Region, Name: e.Name})
		if role == nil {
			// The roles of a rollout are by stack. Admission replaces this one.
			role = req.Stacks[slices.IndexFunc(req.Stacks, func(s request.Stack) bool { return s.Account == e.Account })].Role
		}
		req.Stacks = append(req.Stacks, request.Stack{
			StackRef: e.StackRef, DisplayName: e.Name, DependsOn: e.DependsOn, Role: role, Part: stackgroup.Part{Pruned: true},
		})
	}
	req.Audit.Stacks = audited(req.Stacks)
	return err
}

// pruned returns the departed stacks of a deploy's group that still belong to it.
func (d Desk) pruned(ctx context.Context, req request.Request) ([]stackgroup.Entry, error) {
	index := d.groups()
	all, err := index.Read(ctx)
	g, exists := all[req.Options.Group.Name]
	if err != nil || !exists {
		return nil, err
	}
	if refused := all.Admits(req.Options.Group, nil); refused != nil {
		return nil, refused
	}
	names := stackgroup.Names(req.App)
	related := g.Preview || slices.ContainsFunc(g.Stacks, func(e stackgroup.Entry) bool { return names[e.Name] })
	g.Stacks = departed(g, req.App, collections.Map(req.Stacks, func(s request.Stack) addrs.StackRef { return s.StackRef }))
	members, err := index.Members(ctx, g)
	if err == nil && len(members) > 0 && !related {
		return nil, diag.Diagnostics{stackgroup.NothingInCommon(g.Name, members[0].StackRef, stackgroup.ReadData(ctx, index.States, members[0].StackRef))}
	}
	return members, err
}

// MayPrune returns the stacks that a deploy of the given stacks may prune. It reads only the index of groups, so the caller can recover
// their interrupted runs before Prepare reads their states.
func (d Desk) MayPrune(ctx context.Context, asm *assembly.Assembly, stacks []*assembly.Stack, group stackgroup.Spec) ([]addrs.StackRef, error) {
	if asm == nil || !group.Prune {
		return nil, nil
	}

	all, err := d.groups().Read(ctx)
	if err != nil {
		return nil, err
	}
	entries := departed(all[group.Name], collections.Map(asm.Stacks, d.Place), collections.Map(stacks, d.Place))
	return collections.Map(entries, func(e stackgroup.Entry) addrs.StackRef { return e.StackRef }), nil
}

// departed returns the stacks of a group that the app lacks, in the accounts and regions of the selected stacks.
func departed(g stackgroup.Group, app, selected []addrs.StackRef) []stackgroup.Entry {
	names := stackgroup.Names(app)
	places := map[[2]string]bool{}
	for _, s := range selected {
		places[[2]string{s.Account, s.Region}] = true
	}

	return slices.DeleteFunc(slices.Clone(g.Stacks), func(e stackgroup.Entry) bool {
		return names[e.Name] || !places[[2]string{e.Account, e.Region}]
	})
}

func (d Desk) groups() stackgroup.Index {
	return stackgroup.Index{Objects: d.Engine.Objects, States: stackstate.New(d.Engine.States, d.Engine.Log)}
}
