package planner

import (
	"cmp"
	"slices"

	"github.com/slipway-cdk/slipway/pkg/engine/internal/nested"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/runstore"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/secrets"
	"github.com/slipway-cdk/slipway/pkg/plan/diff"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
	"github.com/slipway-cdk/slipway/pkg/template/intrinsic"
)

// nestedStacksToRun lists the nested stacks that have to run even if their template and parameters are unchanged, because another stack
// needs one of their secret outputs or because they have work of their own. Only the plan of the whole deployment can detect that.
func nestedStacksToRun(plans []*Stack) (stacks []string) {
	for _, p := range withNested(plans) {
		if p.mustRun {
			stacks = append(stacks, runstore.StackID(p.ref()))
		}
	}
	return stacks
}

// mustRun reports, by logical ID, which nested stacks of the compared stack the request forces to run.
func (c *comparison) mustRun() map[string]bool {
	ids := map[string]bool{}
	for _, id := range c.nestedStacks() {
		ids[id] = nested.MustRun(c.req, c.stack.StackRef, id)
	}
	return ids
}

func (c *comparison) nestedStacks() (ids []string) {
	for id, r := range c.template.Resources {
		if resourcetype.IsStack(r.Type) {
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

func (p *Stack) ref() addrs.StackRef {
	return addrs.StackRef{Account: p.View.Account, Region: p.View.Region, Name: p.View.Stack}
}

// nestIn links the plan of a nested stack to its parent's plan. The nested plan is made without the parent's secrets. If the parent passes
// the same values as before, the secret outputs that derive from them keep their stored digests.
func (p *Stack) nestIn(parent *Stack) {
	p.parent = parent
	if p.inputsChange() {
		return
	}
	for name, o := range p.hidden {
		o.Digest = cmp.Or(o.Digest, secrets.OutputDigest(p.file.Masked, name))
		p.hidden[name] = o
	}
}

// inputsChange reports whether the resource of a nested stack changes in its parent, and likewise for each of its ancestors.
func (p *Stack) inputsChange() bool {
	return p.parent == nil || p.parent.inputsChange() &&
		slices.ContainsFunc(p.parent.View.Changes, func(c diff.Change) bool { return c.LogicalID == p.View.Nested.LogicalID })
}

// hasWork reports whether a compared stack has work that does not depend on what its parent passes. For example, a value that it reads from
// elsewhere has changed, or an earlier run has left cleanup to do.
func (p *Stack) hasWork() bool {
	if p.places == nil {
		return false
	}
	foreign := func(pc diff.PropertyChange) bool { return slices.ContainsFunc(pc.NewRefs, intrinsic.Foreign) }
	return p.leftovers || p.dropsImports || p.hasFailing() || len(p.file.Repairs) > 0 || p.file.Concealment != nil || p.file.IgnoredTags != nil ||
		slices.ContainsFunc(p.Outputs.Changes, func(c diff.OutputChange) bool { return !c.Unknown }) ||
		slices.ContainsFunc(p.View.Changes, func(c diff.Change) bool {
			return !c.Speculative || c.Resend != nil || slices.ContainsFunc(c.Changes, foreign)
		})
}
