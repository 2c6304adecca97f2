package submit

import (
	"context"
	"fmt"
	"slices"

	"github.com/slipway-cdk/slipway/pkg/app/assembly"
	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/engine/run"
	"github.com/slipway-cdk/slipway/pkg/engine/stackgroup"
	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/state/stackstate"
	"github.com/slipway-cdk/slipway/pkg/template"
)

// A deploy treats a stack without resources as `cdk deploy` does: it skips the stack, or destroys it if it is deployed.

// splitEmpty separates the empty stacks of a deploy or its plan from the others.
func splitEmpty(stacks []*assembly.Stack, sub run.Submission) (others, empty []*assembly.Stack) {
	if !sub.Deploys() || sub.Options.Task != nil || sub.Options.AssetsOnly {
		return stacks, nil
	}
	for _, s := range stacks {
		if template.IsEmpty(s.Template) {
			empty = append(empty, s)
		} else {
			others = append(others, s)
		}
	}
	return others, empty
}

// bypassEmpty makes the stacks of a request that depend on an empty stack depend on its dependencies instead. stacks has the stack of each
// entry of req.Stacks, and empty is in dependency order.
func (d Desk) bypassEmpty(req *request.Request, stacks, empty []*assembly.Stack) {
	selected := slices.Concat(stacks, empty)
	for i, s := range stacks {
		direct := s.Dependencies()
		for _, e := range slices.Backward(empty) {
			if slices.ContainsFunc(direct, func(other *assembly.Stack) bool { return other.ID == e.ID }) {
				direct = append(direct, e.Dependencies()...)
				req.Stacks[i].DependsOn = collections.SortUnique(append(req.Stacks[i].DependsOn, d.dependencies(e, selected)...))
			}
		}
		// A deployed stack that is now empty is destroyed last, so no other stack may wait for it.
		req.Stacks[i].DependsOn = slices.DeleteFunc(req.Stacks[i].DependsOn, func(name string) bool {
			named := func(other *assembly.Stack) bool { return other.Name == name || d.Place(other).String() == name }
			return slices.ContainsFunc(empty, named) && !slices.ContainsFunc(stacks, named)
		})
	}
}

// addEmpty appends the empty stacks that are deployed to a request, which prunes them. It lists the others as skipped.
func (d Desk) addEmpty(ctx context.Context, req *request.Request, empty []*assembly.Stack) error {
	states := stackstate.New(d.Engine.States, d.Engine.Log)
	for _, s := range empty {
		switch deployed, err := hasState(ctx, states, d.Place(s)); {
		case err != nil:
			return err
		case !deployed:
			req.Skipped = append(req.Skipped, d.Place(s))
		default:
			req.Stacks = append(req.Stacks, request.Stack{
				StackRef: d.Place(s), DisplayName: s.DisplayName, DependsOn: d.dependencies(s, empty), Role: d.role(s),
				Part:           stackgroup.Part{Pruned: true, Emptied: true},
				StackSubmitted: request.StackSubmitted{TerminationProtection: s.TerminationProtection},
			})
		}
	}
	return nil
}

func hasState(ctx context.Context, states stackstate.Bucket, stack addrs.StackRef) (bool, error) {
	files, err := states.Find(ctx, stack)
	var etag string
	if err == nil {
		etag, err = files.ETag(ctx)
	}
	if err != nil {
		return false, fmt.Errorf("looking for the state of stack %s: %w", stack.Name, err)
	}
	return etag != "", nil
}
