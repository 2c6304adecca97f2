package resolver

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"

	"github.com/slipway-cdk/slipway/pkg/engine/internal/secrets"
	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/jsonvalue"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/template"
	"github.com/slipway-cdk/slipway/pkg/template/intrinsic"
)

// parameters binds the parameters of one stack. Each gets the value that is given now, or else the value of the last deploy, or else its
// Default. gen is what the sidecar has about the current state, and may be nil.
type parameters struct {
	gatherer Gatherer
	s        request.Stack
	t        *template.Template
	gen      *state.Generation
	// texts has the values as they were given. kept lists the NoEcho parameters that keep the value of an earlier deploy.
	texts map[string]string
	kept  []string
	// defaults has the Defaults that were removed from the stored template because they are secret.
	defaults map[string]any
	// unknown lists the parameters that have no value yet, and awaited says for each which deploy will provide it. unpassed lists those of
	// them that have no text either, because the parent of a nested stack has not passed one yet.
	unknown, unpassed []string
	awaited           map[string]string
	// same lists the unpassed secrets that have the value of the last deploy. They are compared like kept parameters, but are never
	// reported as missing, because the parent has to supply them.
	same []string
}

// parameters collects the values of a stack's parameters from the request, the vault and the last deploy.
func (g Gatherer) parameters(ctx context.Context, root string, s request.Stack, t *template.Template, gen *state.Generation) (*parameters, error) {
	p := &parameters{gatherer: g, s: s, t: t, gen: gen, texts: maps.Clone(s.Parameters), defaults: map[string]any{}}
	if p.texts == nil {
		p.texts = map[string]string{}
	}
	if len(s.NoEcho)+len(s.Defaults) > 0 && g.Sealing.Vault == nil {
		return nil, secrets.ErrNoVault
	}
	for name, entryID := range s.Defaults {
		var value any
		if err := g.Sealing.Vault.Get(ctx, root, entryID, &value); err != nil {
			return nil, fmt.Errorf("the Default of parameter %s of stack %s: %w", name, s.Name, err)
		}
		p.defaults[name] = value
	}
	for name, entryID := range s.NoEcho {
		var text string
		if err := g.Sealing.Vault.Get(ctx, root, entryID, &text); err != nil {
			return nil, fmt.Errorf("the value of parameter %s of stack %s: %w", name, s.Name, err)
		}
		p.texts[name] = text
	}
	if s.Passed != nil {
		// A nested stack has the values that its parent passes, and no others.
		p.take(s.Passed)
		return p, nil
	}
	gen = cmp.Or(gen, &state.Generation{})
	inherited := cmp.Or(s.Inherits, &request.Inherited{Parameters: gen.Parameters, NoEcho: gen.NoEcho})
	for _, name := range slices.Sorted(maps.Keys(t.Parameters)) {
		if _, given := p.texts[name]; given {
			continue
		}
		if t.Parameters[name].NoEcho {
			if gen.NoEcho[name] != "" && inherited.NoEcho[name] != "" {
				p.kept = append(p.kept, name)
			}
			continue
		}
		if text, ok := inherited.Parameters[name]; ok && p.valid(name, text) {
			p.texts[name] = text
		}
	}
	return p, nil
}

// take binds the parameters of a nested stack that its parent can't pass yet. A name that the template does not declare is added to texts,
// so that bind rejects it.
func (p *parameters) take(from *request.Passed) {
	for _, name := range from.Unknown {
		if p.t.Parameters[name] == nil {
			p.texts[name] = ""
			continue
		}
		p.wait(name, "its parent")
		p.unpassed = append(p.unpassed, name)
		// The value of an SSM parameter may change even if its name is the same.
		if _, ssm := p.t.Parameters[name].SSMType(); !ssm && p.gen != nil && p.gen.NoEcho[name] != "" && slices.Contains(from.Same, name) {
			p.same = append(p.same, name)
		}
	}
}

// valid reports whether the declaration, which may have changed, still allows a value.
func (p *parameters) valid(name, text string) bool {
	one := *p.t
	one.Parameters = map[string]*template.Parameter{name: p.t.Parameters[name]}
	_, diags := one.BindParameters(map[string]string{name: text}, map[string]any{template.SSMFact(text): ""})
	return !diags.HasErrors()
}

// bindable returns the template with its secret Defaults restored, and without the parameters whose value is not known.
func (p *parameters) bindable() *template.Template {
	if len(p.kept)+len(p.unpassed)+len(p.defaults) == 0 {
		return p.t
	}
	t := *p.t
	t.Parameters = maps.Clone(p.t.Parameters)
	for name, value := range p.defaults {
		if declared := t.Parameters[name]; declared != nil {
			whole := *declared
			whole.Default, t.Parameters[name] = value, &whole
		}
	}
	for _, name := range slices.Concat(p.kept, p.unpassed) {
		delete(t.Parameters, name)
	}
	return &t
}

// needed lists the SSM parameters whose values bind needs.
func (p *parameters) needed() []string { return template.SSMParameters(p.bindable(), p.texts) }

// await marks every parameter that reads an SSM parameter as unknown until another stack has been deployed.
func (p *parameters) await(ssmName, stack string) {
	for _, name := range p.naming(ssmName) {
		p.wait(name, "stack "+stack)
	}
}

// hides reports whether a NoEcho parameter reads an SSM parameter.
func (p *parameters) hides(ssmName string) bool {
	return slices.ContainsFunc(p.naming(ssmName), func(name string) bool { return p.t.Parameters[name].NoEcho })
}

// naming returns the template's parameters that read an SSM parameter.
func (p *parameters) naming(ssmName string) []string {
	return slices.DeleteFunc(slices.Sorted(maps.Keys(p.t.Parameters)), func(name string) bool {
		declared := p.t.Parameters[name]
		text, given := p.texts[name]
		if !given {
			text, _ = jsonvalue.ScalarText(declared.Default)
		}
		_, ssm := declared.SSMType()
		return !ssm || text != ssmName
	})
}

func (p *parameters) wait(name, forWhom string) {
	if p.awaited == nil {
		p.awaited = map[string]string{}
	}
	p.unknown = append(p.unknown, name)
	p.awaited[name] = forWhom
}

// bind sets the parameters, the conditions and their digests in f. It also expands the template's loops and checks its Rules.
func (p *parameters) bind(ctx context.Context, f *FactSet, ssm map[string]any) (diag.Diagnostics, error) {
	bound, diags := p.bindValues(ssm)
	if diags.HasErrors() {
		return diags, nil
	}
	f.Parameters = map[string]any{}
	f.clear = map[string]any{}
	f.Given = map[string]string{}
	f.unknown = p.unknown
	for name, v := range bound {
		if _, later := p.awaited[name]; later {
			continue
		}
		if p.t.Parameters[name].NoEcho {
			f.clear[name] = v
		} else {
			f.Parameters[name] = v
		}
	}
	for name, text := range p.texts {
		if !p.t.Parameters[name].NoEcho {
			f.Given[name] = text
		}
	}
	if err := p.digests(ctx, f); err != nil {
		return nil, err
	}
	unchanged, err := p.unchangedConditions(ctx, f)
	if err != nil {
		return nil, err
	}
	if f.Undecided = p.undecided(unchanged...); f.Undecided != "" {
		return diag.Diagnostics{{Severity: diag.Error, Code: "secret_missing", Summary: f.Undecided}}, nil
	}
	expanded, more := intrinsic.Expand(p.t, f.values(), f.Pseudo)
	if diags = append(diags, more...); diags.HasErrors() {
		return diags, nil
	}
	if expanded.Unexpanded || expanded != p.t {
		// The result of a loop is validated as if it had been written out.
		if diags = append(diags, template.Validate(expanded)...); diags.HasErrors() {
			return diags, nil
		}
		p.t = expanded
	}
	conditions, more, err := p.conditions(ctx, f)
	if err != nil {
		return nil, err
	}
	if diags = append(diags, more...); diags.HasErrors() {
		return diags, nil
	}
	f.Conditions = conditions
	attributes, more := p.gatherer.ruleAttributes(ctx, p.s, p.t, f.values())
	if diags = append(diags, more...); diags.HasErrors() {
		return diags, nil
	}
	if diags = append(diags, intrinsic.CheckRules(p.t, f.values(), f.Pseudo, attributes)...); diags.HasErrors() {
		return diags, nil
	}
	more, err = p.checkKeptRules(ctx, f, attributes)
	return append(diags, more...), err
}

// digests computes the keyed digests of the NoEcho values.
func (p *parameters) digests(ctx context.Context, f *FactSet) error {
	if len(f.clear)+len(p.kept)+len(p.same) == 0 {
		return nil
	}
	if p.gatherer.Sealing.Vault == nil {
		return secrets.ErrNoVault
	}
	f.NoEcho = secrets.NoEcho{Kept: p.kept, Digests: map[string]string{}, Recorded: map[string]string{}}
	for name, v := range f.clear {
		digest, err := p.gatherer.Sealing.Digest(ctx, p.s.StackRef, "parameter."+name, v)
		if err != nil {
			return err
		}
		f.NoEcho.Digests[name] = digest
		if _, given := p.texts[name]; given {
			f.NoEcho.Recorded[name] = digest
		}
	}
	for _, name := range slices.Concat(p.kept, p.same) {
		f.NoEcho.Digests[name] = p.gen.NoEcho[name]
		f.NoEcho.Recorded[name] = p.gen.NoEcho[name]
	}
	return nil
}

func (p *parameters) isNoEcho(name string) bool {
	declared := p.t.Parameters[name]
	return declared != nil && declared.NoEcho || slices.Contains(p.same, name)
}
