package refactoring

import (
	"context"
	"slices"

	"github.com/slipway-cdk/slipway/pkg/engine/internal/task"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/workingstate"
	"github.com/slipway-cdk/slipway/pkg/engine/stackgroup"
	"github.com/slipway-cdk/slipway/pkg/lib/diag/codes"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
)

// A preview deletes its resources when it expires, so a resource moves only among the stacks of one preview, or among permanent ones.

// keepInPreview refuses a move into or out of a preview, and makes the stacks that gain their first resources members of their source's
// preview. A resource that the preview has created stays disposable.
func (r *refactoring) keepInPreview(ctx context.Context) error {
	if err := r.joinDeployedPreview(); err != nil {
		return err
	}
	if err := r.joinPreviewOfSources(ctx); err != nil {
		return err
	}
	for _, m := range r.moves {
		m.to.stack.Working.CarryCreated(m.from.stack.Working, m.from.recorded(), m.to.id)
	}
	for st, d := range r.drafts {
		for _, added := range d.Added {
			if workingstate.IsNested(added) && st.Working.Group.Preview {
				st.Working.NoteCreated(added)
			}
		}
	}
	return nil
}

// joinDeployedPreview is for the deploy of a preview, which has entered its stacks into the index of groups.
func (r *refactoring) joinDeployedPreview() error {
	o := r.session.Request.Options
	if !o.Group.Preview {
		return nil
	}
	for _, st := range r.stacks {
		ws := st.Working
		switch {
		case !ws.Changed:
			continue
		case ws.Persisted == nil:
			ws.SetMembership(stackgroup.Membership{Name: o.Group.Name, Preview: true, Instance: ws.Record.StackInstanceID, Context: o.Context}, nil)
		case ws.Group.PreviewName() != o.Group.Name:
			return st.Refusal("wrong_group", "", "stack "+st.Name+" exists outside preview "+o.Group.Name, "Leave the stack out with --exclusively.")
		}
	}
	return nil
}

// joinPreviewOfSources is for any other refactor. A stack without a state joins a preview only if the app was synthesized for that preview,
// because it may otherwise be meant to be permanent.
func (r *refactoring) joinPreviewOfSources(ctx context.Context) error {
	if r.session.Request.Options.Group.Preview {
		return nil
	}
	// joining has the source of each outermost stack that joins a preview.
	joining := map[addrs.StackRef]*task.Stack{}
	for _, m := range r.moves {
		from := r.byRef[outermostOf(m.from)]
		to := r.byRef[outermostOf(m.to)]
		if name := from.Working.Group.PreviewName(); name != "" && name == r.input.Preview && to.Working.Persisted == nil {
			joining[to.StackRef] = from
		}
	}
	previewOf := func(p location) stackgroup.Membership {
		root := r.byRef[outermostOf(p)]
		if source := joining[root.StackRef]; source != nil {
			root = source
		}
		return root.Working.Group.Membership
	}
	for _, m := range r.moves {
		if from, to := previewOf(m.from).PreviewName(), previewOf(m.to).PreviewName(); from != to {
			return refuseCrossing(m, from, to)
		}
	}
	for _, st := range r.stacks {
		if m := previewOf(location{stack: st}); m.Preview && st.Working.Changed && st.Working.Persisted == nil {
			m.Instance = st.Working.Record.StackInstanceID
			st.Working.SetMembership(m, nil)
		}
	}
	if len(joining) == 0 || r.session.DryRun {
		return nil
	}
	// The index is written first, so that the stack expires with the preview in any case.
	return stackgroup.Index{Objects: r.session.Planner.Objects, States: r.session.Planner.States}.Update(ctx, func(all stackgroup.Groups) error {
		for stack, source := range joining {
			if !all[source.Working.Group.Name].Preview {
				return source.Refusal(codes.StackInPreview, "", "preview "+source.Working.Group.Name+" is not in the index of groups", "Deploy the preview again.")
			}
			all.JoinLike(source.Working.Group.Name, stack, source.StackRef)
		}
		return nil
	})
}

func refuseCrossing(m move, from, to string) error {
	if to != "" {
		refused := m.to.stack.Refusal(codes.StackInPreview, m.to.id, m.from.String()+" can't move into preview "+to, "Use a permanent stack.")
		refused[0].Detail = "nothing can be imported or moved into a preview, because it is destroyed when it expires"
		return refused
	}
	return m.from.stack.Refusal(codes.StackInPreview, m.from.id, m.from.String()+" can't move out of preview "+from,
		"If stack "+m.to.stack.Name+" is a new stack of that preview, pass -c "+stackgroup.ContextKey+"="+from+".")
}

// concernsPreview reports whether the refactor is that of a preview's deploy, or has a stack of a preview.
func (r *refactoring) concernsPreview() bool {
	return r.session.Request.Options.Group.Preview || slices.ContainsFunc(r.roots, func(st *task.Stack) bool { return st.Working.Group.Preview })
}
