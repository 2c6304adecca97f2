package planner

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/engine/internal/nested"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/resolver"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/secrets"
	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/plan/diff"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/template/intrinsic"
)

// stackSecrets is what a plan knows about the secrets of its stack.
type stackSecrets struct {
	// needs are the secrets that the stack's changes write. hidden are its secret outputs.
	needs  []secrets.Need
	hidden secrets.Outputs
	// places and marks are set only in the plan of a deployment, and are nil for a stack that was not compared.
	places *secrets.Places
	marks  map[string][]intrinsic.Mark
}

// findNeeds finds the secrets that the changes write.
func (c *comparison) findNeeds(ctx context.Context) error {
	changes := c.result.Changes
	c.places.Available = collections.Merge(c.places.Available, secrets.Responders(changes))
	if c.at.pass == deploymentPass {
		for _, id := range c.nestedStacks() {
			c.places.Available[id] = true // traceSecrets checks this after all stacks are planned
		}
	}
	for _, change := range changes {
		marks := c.result.Secrets[change.LogicalID]
		if change.Action == diff.ActionUpdate {
			if err := c.places.OpenKept(ctx, change.LogicalID, marks, c.working.Record.Resources[change.LogicalID]); err != nil {
				return err
			}
		}
		if !change.Speculative || change.Action != diff.ActionUpdate || followsReplacement(change, changes) {
			c.plan.needs = append(c.plan.needs, c.places.Needs(change, marks, c.entryAsWritten(change))...)
			continue
		}
		// The update may turn out to be a no-op, which only the run can tell. Require only the secrets that it is certain to write.
		more, err := c.places.Outdated(ctx, change.LogicalID, marks)
		if err != nil {
			return err
		}
		c.plan.needs = append(c.plan.needs, more...)
	}
	return nil
}

// checkSecretsAreKnown refuses a change that writes a secret which the run does not have.
func (c *comparison) checkSecretsAreKnown() diag.Diagnostics {
	diags := c.places.Missing(c.plan.needs...)
	for _, change := range c.result.Changes {
		id := change.LogicalID
		writes := slices.Contains([]diff.Action{diff.ActionCreate, diff.ActionUpdate, diff.ActionReplace}, change.Action)
		if writes && (!change.Speculative || followsReplacement(change, c.result.Changes)) {
			diags = append(diags, c.places.MissingAttributes(id, c.deps[id], c.working.Persisted)...)
		}
	}
	return diags
}

func (c *comparison) warnOfClearText() diag.Diagnostics {
	return c.places.WarnClearText(c.result, c.working.Persisted)
}

func (c *comparison) checkSSMValueReads() diag.Diagnostics {
	return c.places.CheckSSMValueReads(c.result, c.deps)
}

// secretOutputs finds the secret outputs. Their values are redacted, so it compares digests of their sources to detect a change.
func (c *comparison) secretOutputs(ctx context.Context) (err error) {
	p := c.plan
	if p.hidden, err = c.places.Outputs(ctx, c.req.VaultRun(), p.Outputs, c.result.Scope.Resources, nil); err != nil {
		return err
	}
	for name, o := range p.hidden {
		was := secrets.OutputDigest(c.working.Masked, name)
		i, listed := slices.BinarySearchFunc(p.Outputs.Changes, name, func(c diff.OutputChange, name string) int { return strings.Compare(c.Name, name) })
		if !listed && was != "" && o.Digest != "" && o.Digest != was {
			if o.Digest == secrets.NoDigest {
				c.unchecked.addSecret("Outputs", name)
			}
			change := diff.OutputChange{Name: name, Export: p.Outputs.Exports[name], Kind: "modify", Old: diff.Mask, New: diff.Mask}
			p.Outputs.Changes = slices.Insert(p.Outputs.Changes, i, change)
		}
	}
	return nil
}

// readsOfNested returns the outputs of nested stacks that changed resources read and that the state does not mark as secret. If one turns
// out to be secret, the run needs its value.
func (c *comparison) readsOfNested() (needs []secrets.Need) {
	stacks := c.nestedStacks()
	for _, change := range c.result.Changes {
		for _, ref := range c.deps[change.LogicalID] {
			if slices.Contains(stacks, ref.Target) && c.working.Masked[secrets.AttributeKey(ref.Target, ref.Attribute)] == "" {
				needs = append(needs, secrets.Need{Secret: intrinsic.NameOf(ref), LogicalID: change.LogicalID})
			}
		}
	}
	return needs
}

// traceSecrets traces each secret that a deployment has to write back to the stack that it comes from. It forces the nested stacks on that
// path to run, and reports an error for a secret that no stack will have.
func traceSecrets(plans []*Stack, earlier *resolver.EarlierStacks) diag.Diagnostics {
	s := secretTracer{earlier: earlier, plans: map[addrs.StackRef]*Stack{}, seen: map[source]bool{}}
	all := withNested(plans)
	for _, p := range all {
		s.plans[p.ref()] = p
	}
	for _, p := range all {
		for _, n := range p.needs {
			s.follow(p, n.Secret, fmt.Sprintf("%s of stack %s has to be written with a value that is derived from it", n.LogicalID, p.View.Stack))
		}
		if p.hasWork() {
			s.forceRun(p, "nested stack "+p.View.Stack+" has changes")
		}
	}
	return s.diags
}

type secretTracer struct {
	earlier *resolver.EarlierStacks
	plans   map[addrs.StackRef]*Stack
	seen    map[source]bool
	diags   diag.Diagnostics
}

// source identifies a secret by its name in one stack.
type source struct {
	stack  *Stack
	secret string
}

func (s *secretTracer) follow(p *Stack, name, why string) {
	if s.seen[source{p, name}] {
		return
	}
	s.seen[source{p, name}] = true
	s.diags = append(s.diags, p.places.Missing(secrets.Need{Secret: name, Why: why}).InStack(p.View.Stack)...)
	from, found := s.earlier.Secret(p.ref(), name)
	if id, output, ok := strings.Cut(name, "."+nested.OutputPrefix); ok {
		from, found = s.earlier.Secret(p.ref(), resolver.OutputName(nested.RefOf(p.ref(), id).Name, p.View.Region, output))
	}
	if !found {
		return
	}
	s.forceRun(s.plans[from.By], why)
	for _, inner := range from.From {
		s.follow(s.plans[from.By], inner, why)
	}
}

// forceRun makes sure that a stack runs. A nested stack also needs a run of its parent, and all the secrets that the parent passes to it.
func (s *secretTracer) forceRun(p *Stack, why string) {
	for ; p.parent != nil; p = p.parent {
		p.mustRun = true
		for _, m := range p.parent.marks[p.View.Nested.LogicalID] {
			for _, name := range m.Secrets {
				s.follow(p.parent, name, why)
			}
		}
	}
}

// rebuiltIndexes returns File.RebuiltIndexes.
func rebuiltIndexes(changes []diff.Change) map[string][]string {
	rebuilt := map[string][]string{}
	for _, c := range changes {
		if len(c.RebuiltIndexes) > 0 {
			rebuilt[c.LogicalID] = append(rebuilt[c.LogicalID], c.RebuiltIndexes...)
		}
	}
	return rebuilt
}
