package planner

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/diag"
	"github.com/slipway-cdk/slipway/pkg/diff"
	"github.com/slipway-cdk/slipway/pkg/intrinsic"
	"github.com/slipway-cdk/slipway/pkg/run/internal/nested"
	"github.com/slipway-cdk/slipway/pkg/run/internal/resolver"
	"github.com/slipway-cdk/slipway/pkg/run/internal/secrets"
	"github.com/slipway-cdk/slipway/pkg/runlog"
)

// stackSecrets is what a plan knows of those of its stack.
type stackSecrets struct {
	// needs are the secrets that its changes write, hidden the outputs that are secret.
	needs  []secrets.Need
	hidden secrets.Outputs
	// places and marks are kept for the plan of a deployment alone, and nil for a stack that was not compared.
	places *secrets.Places
	marks  map[string][]intrinsic.Mark
}

// secretOutputs works them out. One that is made from something else than before has changed, though it is "***" as it was.
func (c *comparison) secretOutputs(ctx context.Context) (err error) {
	p := c.plan
	if p.hidden, err = c.places.Outputs(ctx, c.req.VaultRun(), p.Outputs, c.result.Scope.Resources, nil); err != nil {
		return err
	}
	for name, o := range p.hidden {
		was := secrets.OutputDigest(c.ledger.Masked, name)
		i, listed := slices.BinarySearchFunc(p.Outputs.Changes, name, func(c diff.OutputChange, name string) int { return strings.Compare(c.Name, name) })
		if !listed && was != "" && o.Digest != "" && o.Digest != was {
			change := diff.OutputChange{Name: name, Export: p.Outputs.Exports[name], Kind: "modify", Old: diff.Mask, New: diff.Mask}
			p.Outputs.Changes = slices.Insert(p.Outputs.Changes, i, change)
		}
	}
	return nil
}

// readsOfNested are the outputs of nested stacks that resources read, and that the record does not know as secrets. Should one turn out
// to be a secret, it has to be written.
func (c *comparison) readsOfNested() (needs []secrets.Need) {
	stacks := c.nestedStacks()
	for _, change := range c.result.Changes {
		for _, ref := range c.deps[change.LogicalID] {
			if slices.Contains(stacks, ref.Target) && c.ledger.Masked[secrets.AttributeKey(ref.Target, ref.Attribute)] == "" {
				needs = append(needs, secrets.Need{Secret: intrinsic.NameOf(ref), LogicalID: change.LogicalID})
			}
		}
	}
	return needs
}

// supply follows every secret that a deployment has to write to the stack that it comes from. It has the nested stacks on the way run,
// and refuses what no stack will have.
func supply(plans []*Stack, earlier *resolver.EarlierStacks) diag.Diagnostics {
	s := supplier{earlier: earlier, plans: map[runlog.StackRef]*Stack{}, seen: map[source]bool{}}
	all := withNested(plans)
	for _, p := range all {
		s.plans[p.ref()] = p
	}
	for _, p := range all {
		for _, n := range p.needs {
			s.follow(p, n.Secret, fmt.Sprintf("%s of stack %s has to be written with a value that is derived from it", n.LogicalID, p.View.Stack))
		}
		if p.hasWork() {
			s.run(p, "nested stack "+p.View.Stack+" has changes")
		}
	}
	return s.diags
}

type supplier struct {
	earlier *resolver.EarlierStacks
	plans   map[runlog.StackRef]*Stack
	seen    map[source]bool
	diags   diag.Diagnostics
}

// source is a secret by the name that a stack has for it.
type source struct {
	stack  *Stack
	secret string
}

func (s *supplier) follow(p *Stack, name, why string) {
	if s.seen[source{p, name}] {
		return
	}
	s.seen[source{p, name}] = true
	s.diags = append(s.diags, p.places.Missing(secrets.Need{Secret: name, Why: why}).InStack(p.View.Stack)...)
	from, found := s.earlier.Promised(p.ref(), name)
	if id, output, ok := strings.Cut(name, "."+nested.OutputPrefix); ok {
		from, found = s.earlier.Promised(p.ref(), resolver.OutputName(nested.RefOf(p.ref(), id).Name, p.View.Region, output))
	}
	if !found {
		return
	}
	s.run(s.plans[from.By], why)
	for _, inner := range from.From {
		s.follow(s.plans[from.By], inner, why)
	}
}

// run sees to it that a stack has a run. That of a nested stack takes one of the stack around it, and all that this passes to it.
func (s *supplier) run(p *Stack, why string) {
	for ; p.parent != nil; p = p.parent {
		p.again = true
		for _, m := range p.parent.marks[p.View.Nested.LogicalID] {
			for _, name := range m.Secrets {
				s.follow(p.parent, name, why)
			}
		}
	}
}
