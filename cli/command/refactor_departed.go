package command

import (
	"cmp"
	"context"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/cli/internal/locate"
	"github.com/slipway-cdk/slipway/pkg/app/assembly"
	"github.com/slipway-cdk/slipway/pkg/engine/stackgroup"
	"github.com/slipway-cdk/slipway/pkg/engine/tasks"
	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/state/moves"
)

// departedStacks returns the stacks outside the app from which a refactor may take resources: those that the user has named, and those of
// the app's group. The refactor itself checks that the latter were deployed with the same context.
//
// It also resolves in.Moves, which may name such stacks.
func departedStacks(ctx context.Context, b *backend, d desired, in *tasks.RefactorInput) ([]*assembly.Stack, error) {
	account, region, err := b.plane.Identity(ctx)
	if err != nil {
		return nil, err
	}
	own := collections.Map(d.stacks, func(s *assembly.Stack) addrs.StackRef {
		return addrs.StackRef{Account: cmp.Or(s.Account, account), Region: cmp.Or(s.Region, region), Name: s.Name}
	})
	unusable := func(ref addrs.StackRef) bool {
		return slices.ContainsFunc(d.asm.Stacks, func(s *assembly.Stack) bool { return s.Name == ref.Name || s.ID == ref.Name }) ||
			!slices.ContainsFunc(own, func(s addrs.StackRef) bool { return s.Account == ref.Account && s.Region == ref.Region })
	}
	found, err := groupMembers(ctx, b, own, unusable)
	if err != nil {
		return nil, err
	}
	found = slices.DeleteFunc(found, func(ref addrs.StackRef) bool { return slices.Contains(in.Ignored, ref.Name) })
	for _, name := range in.Named {
		for _, s := range own {
			found = append(found, addrs.StackRef{Account: s.Account, Region: s.Region, Name: name})
		}
	}
	var possible []addrs.StackRef
	for _, m := range in.Moves {
		from, _, plain := strings.Cut(m.From, ".")
		to, _, _ := strings.Cut(m.To, ".")
		if !plain || strings.Contains(from, "/") {
			sources, err := stacksInPath(ctx, b, m.From, unusable)
			if err != nil {
				return nil, err
			}
			possible = append(possible, sources...)
		} else if i := slices.IndexFunc(own, func(s addrs.StackRef) bool { return s.Name == state.OutermostStack(to) }); i >= 0 {
			found = append(found, addrs.StackRef{Account: own[i].Account, Region: own[i].Region, Name: state.OutermostStack(from)})
		} else if target := addrs.ParseStack(m.To); target.Account != "" {
			found = append(found, addrs.StackRef{Account: target.Account, Region: target.Region, Name: state.OutermostStack(from)})
		}
	}
	stacksAt := func(refs []addrs.StackRef) []*assembly.Stack {
		refs = slices.DeleteFunc(slices.Clone(refs), unusable)
		slices.SortFunc(refs, stackgroup.Compare)
		return collections.Map(slices.Compact(refs), locate.StackAt)
	}
	d.stacks = slices.Concat(d.stacks, stacksAt(slices.Concat(found, possible)))
	if err := resolveMoves(ctx, b, d, in); err != nil {
		return nil, err
	}
	for _, entry := range in.Entries {
		for _, source := range slices.DeleteFunc(sourcesOf(entry, d, own), unusable) {
			found = append(found, source)
			in.Named = append(slices.Clip(in.Named), source.Name)
		}
	}
	// The beginning of a path may equal the name of an unrelated stack.
	possible = slices.DeleteFunc(possible, func(ref addrs.StackRef) bool {
		return !slices.ContainsFunc(in.Moves, func(m tasks.Move) bool {
			stack, _, _ := strings.Cut(m.From, ".")
			return state.OutermostStack(stack) == ref.Name && locate.Scope{Account: m.Account, Region: m.Region}.Has(ref)
		})
	})
	return stacksAt(slices.Concat(found, possible)), nil
}

// sourcesOf returns the stacks from which an entry takes resources. own has the place of each selected stack.
func sourcesOf(entry moves.Entry, d desired, own []addrs.StackRef) []addrs.StackRef {
	var app []moves.Stack
	for i, ref := range own {
		app = append(app, moves.Stack{StackRef: ref, Path: d.stacks[i].DisplayName, Stage: d.stacks[i].Stage()})
	}
	return collections.Map(moves.Resolve([]moves.Entry{entry}, app, nil).Uses(), func(u moves.Use) addrs.StackRef { return u.Stack })
}

// groupMembers returns the stacks of the app's group. That is the only group with stacks of the app or, if there is none, the group in
// cdk.json. An app whose stacks are in several groups has no group, because a shared stack may be in that of another variant.
func groupMembers(ctx context.Context, b *backend, own []addrs.StackRef, unusable func(addrs.StackRef) bool) ([]addrs.StackRef, error) {
	configured, err := groupSetting()
	if err != nil {
		return nil, err
	}
	all, _ := b.readGroups(ctx, "") // If the groups can't be read, the user has to name the stacks.
	groups := slices.DeleteFunc(slices.Clone(all), func(g stackgroup.Group) bool {
		return !slices.ContainsFunc(g.Stacks, func(e stackgroup.Entry) bool { return slices.Contains(own, e.StackRef) })
	})
	if len(groups) == 0 {
		groups = slices.DeleteFunc(all, func(g stackgroup.Group) bool { return g.Name != configured })
	}
	if len(groups) != 1 || groups[0].Preview || !slices.ContainsFunc(groups[0].Stacks, func(e stackgroup.Entry) bool { return !unusable(e.StackRef) }) {
		return nil, nil
	}
	// The list of all groups may still have a stack that has left its group.
	if groups, err = b.readGroups(ctx, groups[0].Name); err != nil || len(groups) == 0 {
		return nil, err
	}
	return collections.Map(groups[0].Stacks, func(e stackgroup.Entry) addrs.StackRef { return e.StackRef }), nil
}

// stacksInPath returns the deployed stack outside the app that a path begins with, such as Prod-Data for Prod/Data/Orders. It returns one
// for each account and region that has it, unless the path names them.
func stacksInPath(ctx context.Context, b *backend, path string, unusable func(addrs.StackRef) bool) ([]addrs.StackRef, error) {
	for i := strings.LastIndexByte(path, '/'); i > 0; i = strings.LastIndexByte(path[:i], '/') {
		a := addrs.ParseStack(path[:i])
		deployed, err := b.selector.DeployedWithNames(ctx, []*assembly.Stack{{Name: a.DefaultName()}})
		if err != nil {
			return nil, err
		}
		a.Name = a.DefaultName()
		if deployed = slices.DeleteFunc(deployed, func(ref addrs.StackRef) bool { return !a.Matches(ref) }); len(deployed) > 0 {
			return slices.DeleteFunc(deployed, unusable), nil
		}
	}
	return nil, nil
}
