package resolver

import (
	"context"
	"maps"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/engine/internal/secrets"
	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/diag/codes"
	"github.com/slipway-cdk/slipway/pkg/lib/jsonvalue"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/template"
	"github.com/slipway-cdk/slipway/pkg/template/intrinsic"
)

// conditions evaluates the template's conditions, with the NoEcho values in clear text. A condition that depends on a kept parameter has
// the result that was recorded when the parameter was last given.
func (p *parameters) conditions(ctx context.Context, f *FactSet) (map[string]bool, diag.Diagnostics, error) {
	t := p.t
	recorded := p.recordedConditions()
	kept := slices.Concat(p.kept, p.same)
	secretBases := map[string]string{} // condition → digest of its basis
	var diags diag.Diagnostics
	anyNoEcho := len(p.same) > 0 || slices.ContainsFunc(slices.Sorted(maps.Keys(t.Parameters)), p.isNoEcho)
	for _, name := range slices.Sorted(maps.Keys(t.Conditions)) {
		if !anyNoEcho {
			break // following every condition to its parameters takes quadratic time
		}
		used := p.usedBy(name, map[string]bool{})
		if !slices.ContainsFunc(used, p.isNoEcho) {
			continue
		}
		basis, err := p.basis(ctx, name, used, f)
		if err != nil {
			return nil, nil, err
		}
		secretBases[name] = basis
		i := slices.IndexFunc(used, func(parameter string) bool { return slices.Contains(kept, parameter) })
		if i < 0 {
			continue
		}
		was, ok := recorded[name]
		if ok && basis == secrets.NoDigest {
			diags = append(diags, diag.Diagnostic{
				Severity: diag.Error, Code: codes.NotChecked, Path: "Conditions." + name,
				Summary: "the condition " + name + " needs the parameter " + used[i] + " or the key for secrets",
				Detail:  "the role may not use the key", Next: secrets.AdviceWithoutKey,
			})
			continue
		}
		if !ok || was.Basis != basis {
			diags = append(diags, diag.Diagnostic{
				Severity: diag.Error, Code: "secret_missing", Path: "Conditions." + name,
				Summary: "parameter " + used[i] + " is needed: the condition " + name + " can't be evaluated without it",
				Detail:  "it is a NoEcho parameter, so its value was not kept, and what the condition says has changed",
				Next:    "Supply it: --parameters " + used[i] + "=…",
			})
			continue
		}
		if t == p.t {
			same := *p.t
			t = &same
			t.Conditions = maps.Clone(p.t.Conditions)
		}
		outcome := "false"
		if was.Value {
			outcome = "true"
		}
		t.Conditions[name] = map[string]any{"Fn::Equals": []any{outcome, "true"}}
	}
	if diags.HasErrors() {
		return nil, diags, nil
	}
	values, diags := intrinsic.EvaluateConditions(t, f.values(), f.Pseudo)
	for name, basis := range secretBases {
		if f.NoEcho.Conditions == nil {
			f.NoEcho.Conditions = map[string]state.RecordedCondition{}
		}
		f.NoEcho.Conditions[name] = state.RecordedCondition{Value: values[name], Basis: basis}
	}
	return values, diags, nil
}

func (p *parameters) recordedConditions() map[string]state.RecordedCondition {
	if p.gen == nil {
		return nil
	}
	return p.gen.Extensions.Conditions.Get()
}

// unchangedConditions returns the conditions of a nested stack that keep their recorded result, because the parent passes the same secrets
// and nothing else that they depend on has changed.
func (p *parameters) unchangedConditions(ctx context.Context, f *FactSet) (unchanged []string, err error) {
	if len(p.same) == 0 {
		return nil, nil
	}
	open := func(name string) bool {
		return !slices.Contains(p.same, name) && (p.isNoEcho(name) || slices.Contains(p.unknown, name))
	}
	recorded := p.recordedConditions()
	for _, name := range slices.Sorted(maps.Keys(recorded)) {
		used := p.usedBy(name, map[string]bool{})
		basis, err := p.basis(ctx, name, used, f)
		if err != nil {
			return nil, err
		}
		if basis == recorded[name].Basis && !slices.ContainsFunc(used, open) {
			unchanged = append(unchanged, name)
		}
	}
	return unchanged, nil
}

// usedBy returns the parameters that a condition depends on, directly or through other conditions, sorted by name.
func (p *parameters) usedBy(condition string, seen map[string]bool) []string {
	if seen[condition] {
		return nil
	}
	seen[condition] = true
	var used []string
	template.WalkReferences(p.t.Conditions[condition], "", func(ref template.Reference) { used = append(used, ref.Target) })
	for _, other := range conditionsIn(p.t.Conditions[condition]) {
		used = append(used, p.usedBy(other, seen)...)
	}
	return collections.SortUnique(used)
}

// conditionsIn lists the conditions that an expression names: {"Condition": name}, and the first argument of
// Fn::If.
func conditionsIn(v any) []string {
	var out []string
	for _, node := range jsonvalue.Nodes(v) {
		object, _ := node.(map[string]any)
		if name, ok := object["Condition"].(string); ok && len(object) == 1 {
			out = append(out, name)
		}
		if list, ok := object["Fn::If"].([]any); ok && len(list) > 0 {
			if name, ok := list[0].(string); ok {
				out = append(out, name)
			}
		}
	}
	return out
}

// basis returns a digest of what a condition depends on other than NoEcho values: its expressions, the other parameters, the mappings and
// the pseudo parameters.
func (p *parameters) basis(ctx context.Context, name string, used []string, f *FactSet) (string, error) {
	seen := map[string]bool{}
	p.usedBy(name, seen)
	expressions := map[string]any{}
	for condition := range seen {
		expressions[condition] = p.t.Conditions[condition]
	}
	values := map[string]any{}
	for _, parameter := range used {
		if v, ok := f.Parameters[parameter]; ok {
			values[parameter] = v
		}
	}
	pseudo := f.Pseudo
	pseudo.Simulated = false // stored digests don't include it
	return p.gatherer.Sealing.Digest(ctx, p.s.StackRef, "condition."+name, []any{expressions, values, p.t.Mappings, pseudo})
}

// undecided returns the reason why the template can't be planned while a parameter is unknown. That is so if the parameter decides which
// resources exist, what their policies are, or which stack a value comes from. Otherwise the parameter only makes some values unknown, and
// undecided returns "". The unchanged conditions need no value.
func (p *parameters) undecided(unchanged ...string) string {
	if len(p.unknown) == 0 {
		return ""
	}
	what, parameter := p.firstUnknown(unchanged)
	if parameter == "" {
		return ""
	}
	return what + " needs the parameter " + parameter + ", which is known after the deploy of " + p.awaited[parameter]
}

func (p *parameters) firstUnknown(unchanged []string) (what, parameter string) {
	for _, condition := range slices.Sorted(maps.Keys(p.t.Conditions)) {
		for _, name := range p.usedBy(condition, map[string]bool{}) {
			if slices.Contains(p.unknown, name) && !slices.Contains(unchanged, condition) {
				return "the condition " + condition, name
			}
		}
	}
	decides := func(key string, arg any) {
		template.WalkReferences(arg, "", func(ref template.Reference) {
			if parameter == "" && slices.Contains(p.unknown, ref.Target) {
				what = key
				parameter = ref.Target
			}
		})
	}
	for _, section := range []string{"Conditions", "Resources", "Outputs"} {
		for key, node := range jsonvalue.Nodes(p.t.Document[section]) {
			switch {
			case key == "Fn::ImportValue", key == "Fn::GetStackOutput":
				decides(key, node)
			case strings.HasPrefix(key, "Fn::ForEach::"):
				if list, ok := node.([]any); ok && len(list) > 1 {
					decides("the loop "+strings.TrimPrefix(key, "Fn::ForEach::"), list[1])
				}
			}
		}
	}
	resources, _ := p.t.Document["Resources"].(map[string]any)
	for _, id := range slices.Sorted(maps.Keys(resources)) {
		r, _ := resources[id].(map[string]any)
		for _, policy := range []string{"DeletionPolicy", "UpdateReplacePolicy"} {
			decides("the "+policy+" of "+id, r[policy])
		}
	}
	return what, parameter
}
