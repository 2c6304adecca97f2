package stackview

import (
	"context"
	"slices"

	"github.com/slipway-cdk/slipway/pkg/engine/stackgroup"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
)

// groups returns the stack groups (named sets of stacks), without the stacks' IAM roles. It omits a group if the caller may not see one of
// its stacks. If name is set, only that group is returned, and its Stacks field lists every stack that destroying the group would delete.
func (r Reader) groups(ctx context.Context, name string) (visible []stackgroup.Group, complete bool, err error) {
	index := stackgroup.Index{Objects: r.States.Objects, States: r.bucket()}
	all, err := index.Read(ctx)
	if err != nil {
		return nil, false, err
	}
	complete = true
	for _, g := range all.Sorted() {
		hidden := func(e stackgroup.Entry) bool { return !r.rights(e.StackRef).Names }
		if name != "" && g.Name != name {
			continue
		}
		if slices.ContainsFunc(g.Stacks, hidden) {
			complete = false
			continue
		}
		if name != "" {
			if g.Stacks, err = index.Members(ctx, g); err != nil {
				return nil, false, err
			}
		}
		g.Context = ""
		for i := range g.Stacks {
			g.Stacks[i].Role = nil
		}
		visible = append(visible, g)
	}
	return visible, complete, nil
}

// groupNames reads the index of stack groups and maps each stack to its group's name. It ignores errors, because the list of stacks is
// still useful without group names.
func (r Reader) groupNames(ctx context.Context) map[addrs.StackRef]string {
	all, _ := stackgroup.Index{Objects: r.States.Objects, States: r.bucket()}.Read(ctx)
	names := map[addrs.StackRef]string{}
	for _, g := range all.Sorted() {
		for _, e := range g.Stacks {
			names[e.StackRef] = g.Name
		}
	}
	return names
}
