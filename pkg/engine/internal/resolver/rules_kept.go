package resolver

import (
	"context"
	"maps"
	"reflect"
	"slices"

	"github.com/slipway-cdk/slipway/pkg/engine/internal/runstore"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/jsonvalue"
	"github.com/slipway-cdk/slipway/pkg/store/layout"
	"github.com/slipway-cdk/slipway/pkg/template"
	"github.com/slipway-cdk/slipway/pkg/template/intrinsic"
)

// checkKeptRules asks for each kept NoEcho parameter without which a rule can't be checked. The last deploy has checked the rule, so the
// parameter is needed only if the rule or another of its inputs has changed since.
func (p *parameters) checkKeptRules(ctx context.Context, f *FactSet, attributes map[string]any) (diag.Diagnostics, error) {
	if len(p.kept) == 0 {
		return nil, nil
	}

	var diags diag.Diagnostics
	var deployed *template.Template
	for _, name := range intrinsic.UndecidedRules(p.t, f.values(), f.Pseudo, attributes) {
		used, conditions := p.inputsOfRule(name)
		i := slices.IndexFunc(used, func(parameter string) bool { return slices.Contains(p.kept, parameter) })
		if i < 0 {
			continue
		}

		if deployed == nil {
			var err error
			if deployed, err = p.deployedTemplate(ctx); err != nil {
				return nil, err
			}
		}

		changed := !jsonvalue.Equal(p.t.Rules[name], deployed.Rules[name]) ||
			slices.ContainsFunc(conditions, func(c string) bool { return !jsonvalue.Equal(p.t.Conditions[c], deployed.Conditions[c]) }) ||
			slices.ContainsFunc(used, func(parameter string) bool { return p.hasChanged(parameter, deployed, f) })
		if changed {
			diags = append(diags, diag.Diagnostic{
				Severity: diag.Error, Code: "secret_missing", Path: "Rules." + name,
				Summary: "parameter " + used[i] + " is needed: the rule " + name + " can't be checked without it",
				Detail:  "it is a NoEcho parameter, and the last deploy is not known to have checked this rule with the same inputs",
				Next:    "Supply it: --parameters " + used[i] + "=…",
			})
		}
	}
	return diags, nil
}

// inputsOfRule returns the parameters and the conditions that a rule depends on.
func (p *parameters) inputsOfRule(name string) (used, conditions []string) {
	rule := p.t.Rules[name]
	seen := map[string]bool{}
	for _, condition := range conditionsIn(rule) {
		used = append(used, p.usedBy(condition, seen)...)
	}

	// A rule names a parameter in Ref and Fn::ValueOf, and its type in Fn::RefAll and Fn::ValueOfAll.
	texts := jsonvalue.Texts(rule)
	for _, parameter := range slices.Sorted(maps.Keys(p.t.Parameters)) {
		if slices.Contains(texts, parameter) || slices.Contains(texts, p.t.Parameters[parameter].Type) {
			used = append(used, parameter)
		}
	}
	return used, slices.Sorted(maps.Keys(seen))
}

// hasChanged reports whether a parameter may have another value than in the last deploy, whose template is deployed.
func (p *parameters) hasChanged(name string, deployed *template.Template, f *FactSet) bool {
	now := p.t.Parameters[name]
	was := deployed.Parameters[name]
	switch {
	case now == nil: // It is a pseudo parameter.
		return false
	case was == nil:
		return true
	case now.NoEcho:
		return f.NoEcho.Recorded[name] != p.gen.NoEcho[name]
	}

	valueOf := func(given map[string]string, declared *template.Parameter) any {
		if text, ok := given[name]; ok {
			return text
		}
		return declared.Default
	}
	return !reflect.DeepEqual(valueOf(p.texts, now), valueOf(p.gen.Parameters, was))
}

// deployedTemplate returns the template of the last deploy, or an empty one if that is unknown.
func (p *parameters) deployedTemplate(ctx context.Context) (*template.Template, error) {
	key := layout.Template.Key(p.gen.TemplateDigest)
	switch {
	case p.gen.TemplateDigest == "":
		return &template.Template{}, nil
	case key == p.s.TemplateKey:
		return p.t, nil
	}

	t, err := runstore.Template(ctx, p.gatherer.Objects, key)
	if runstore.IsAbsent(err) {
		return &template.Template{}, nil
	}
	return t, err
}
