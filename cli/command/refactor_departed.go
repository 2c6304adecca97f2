package command

import (
	"cmp"
	"context"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/cli/internal/locate"
	"github.com/slipway-cdk/slipway/internal/core/stackgroup"
	"github.com/slipway-cdk/slipway/internal/core/tasks"
	"github.com/slipway-cdk/slipway/internal/util/collections"
	"github.com/slipway-cdk/slipway/pkg/assembly"
	"github.com/slipway-cdk/slipway/pkg/runlog"
	"github.com/slipway-cdk/slipway/pkg/state"
)

// departedStacks returns the deployed stacks that may have left the app, so that a refactor can take resources from them. The refactor
// itself ignores those of another variant of the app.
func departedStacks(ctx context.Context, b *backend, d desired, moves []tasks.Move, named []string, search bool) ([]*assembly.Stack, error) {
	account, region, err := b.plane.Identity(ctx)
	if err != nil {
		return nil, err
	}
	own := collections.Map(d.stacks, func(s *assembly.Stack) runlog.StackRef {
		return runlog.StackRef{Account: cmp.Or(s.Account, account), Region: cmp.Or(s.Region, region), Name: s.Name}
	})
	var found []runlog.StackRef
	if search {
		if found, err = formerSiblings(ctx, b, own); err != nil {
			return nil, err
		}
	}
	for _, name := range named {
		for _, s := range own {
			found = append(found, runlog.StackRef{Account: s.Account, Region: s.Region, Name: name})
		}
	}
	for _, m := range moves {
		from, _, plain := strings.Cut(m.From, ".")
		to, _, _ := strings.Cut(m.To, ".")
		if i := slices.IndexFunc(own, func(s runlog.StackRef) bool { return s.Name == state.OutermostStack(to) }); plain && i >= 0 && !strings.Contains(from, "/") {
			found = append(found, runlog.StackRef{Account: own[i].Account, Region: own[i].Region, Name: state.OutermostStack(from)})
		}
	}
	found = slices.DeleteFunc(found, func(ref runlog.StackRef) bool {
		return slices.ContainsFunc(d.asm.Stacks, func(s *assembly.Stack) bool { return s.Name == ref.Name || s.ID == ref.Name }) ||
			!slices.ContainsFunc(own, func(s runlog.StackRef) bool { return s.Account == ref.Account && s.Region == ref.Region })
	})
	slices.SortFunc(found, stackgroup.Compare)
	return collections.Map(slices.Compact(found), locate.StackAt), nil
}

// formerSiblings returns the stacks that were deployed with the given ones. The caller of a control plane sees only their groups.
func formerSiblings(ctx context.Context, b *backend, own []runlog.StackRef) (found []runlog.StackRef, _ error) {
	if b.plane.Capabilities().Reports != nil {
		groups, _ := b.readGroups(ctx, "") // An older control plane has none.
		for _, g := range groups {
			members := collections.Map(g.Stacks, func(e stackgroup.Entry) runlog.StackRef { return e.StackRef })
			if slices.ContainsFunc(members, func(s runlog.StackRef) bool { return slices.Contains(own, s) }) {
				found = append(found, members...)
			}
		}
		return found, nil
	}
	stored, err := stackgroup.Inspect(ctx, locate.StatesOf(b.plane), own)
	for _, s := range stored {
		if s.App != nil {
			found = slices.Concat(found, s.App.Siblings, s.App.Left)
		}
	}
	return found, err
}
