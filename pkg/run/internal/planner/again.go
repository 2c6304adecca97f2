package planner

import (
	"cmp"
	"slices"

	"github.com/slipway-cdk/slipway/pkg/diff"
	"github.com/slipway-cdk/slipway/pkg/intrinsic"
	"github.com/slipway-cdk/slipway/pkg/run/internal/nested"
	"github.com/slipway-cdk/slipway/pkg/run/internal/runstore"
	"github.com/slipway-cdk/slipway/pkg/run/internal/secrets"
	"github.com/slipway-cdk/slipway/pkg/runlog"
)

// Replan names the nested stacks that have to run even where their template and their parameters stay: another stack needs a secret output
// of theirs, or they have work of their own. Only the plan of the whole deployment sees that.
func Replan(plans []*Stack) (stacks []string) {
	for _, p := range withNested(plans) {
		if p.again {
			stacks = append(stacks, runstore.StackID(p.ref()))
		}
	}
	return stacks
}

// again are those of them that the compared stack has, by logical id.
func (c *comparison) again() map[string]bool {
	ids := map[string]bool{}
	for _, id := range c.nestedStacks() {
		ids[id] = nested.RunsAgain(c.req, c.stack.StackRef, id)
	}
	return ids
}

func (c *comparison) nestedStacks() (ids []string) {
	for id, r := range c.template.Resources {
		if r.Type == nested.Type {
			ids = append(ids, id)
		}
	}
	return ids
}

func withNested(plans []*Stack) (all []*Stack) {
	for _, p := range plans {
		all = append(append(all, p), p.Children...)
	}
	return all
}

func (p *Stack) ref() runlog.StackRef {
	return runlog.StackRef{Account: p.View.Account, Region: p.View.Region, Name: p.View.Stack}
}

// nestIn ties the plan of a nested stack to that of its parent. It is made without the parent's secrets; where these are passed as they
// were, what is made from them is as it was recorded.
func (p *Stack) nestIn(parent *Stack) {
	p.parent = parent
	if p.passedAnew() {
		return
	}
	for name, o := range p.hidden {
		o.Digest = cmp.Or(o.Digest, secrets.OutputDigest(p.file.Masked, name))
		p.hidden[name] = o
	}
}

// passedAnew reports whether the resource of a nested stack changes, and that of every stack around it.
func (p *Stack) passedAnew() bool {
	return p.parent == nil || p.parent.passedAnew() &&
		slices.ContainsFunc(p.parent.View.Changes, func(c diff.Change) bool { return c.LogicalID == p.View.Nested.LogicalID })
}

// hasWork reports whether a compared stack has something to do that does not hang on what its parent passes: what it reads elsewhere has
// changed, or an earlier run has left its cleanup.
func (p *Stack) hasWork() bool {
	if p.places == nil {
		return false
	}
	foreign := func(pc diff.PropertyChange) bool { return slices.ContainsFunc(pc.NewRefs, intrinsic.Foreign) }
	return p.leftovers ||
		slices.ContainsFunc(p.Outputs.Changes, func(c diff.OutputChange) bool { return !c.Unknown }) ||
		slices.ContainsFunc(p.View.Changes, func(c diff.Change) bool { return !c.Speculative || slices.ContainsFunc(c.Changes, foreign) })
}
