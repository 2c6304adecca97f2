package template

import (
	"maps"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/lib/diag"
)

// Validate reports all errors in a parsed template that can be found without resolving it: undefined references, unknown or circular
// conditions, unknown or misplaced functions, unknown resource attributes, and macros that only CloudFormation can run.
func Validate(t *Template) diag.Diagnostics {
	v := &validator{t: t}
	v.diags = append(v.diags, macroDiagnostics(t.MacroUses())...)
	v.loops()
	for _, name := range slices.Sorted(maps.Keys(t.Parameters)) {
		if t.Resources[name] != nil {
			v.add(name, "", "a parameter and a resource share one name", "", "Rename one of them: Ref could mean either.")
		}
	}
	v.conditions()
	v.rules()
	for _, id := range t.Order {
		v.resource(t.Resources[id])
	}
	v.outputs()
	return v.diags
}

// loops rejects every unexpanded Fn::ForEach, because the Template lacks the entries that the loop would produce.
func (v *validator) loops() {
	for _, section := range []string{"Conditions", "Resources", "Outputs"} {
		m, _ := v.t.Document[section].(map[string]any)
		for _, key := range slices.Sorted(maps.Keys(m)) {
			if strings.HasPrefix(key, LoopPrefix) {
				v.add("", section+"."+key, "the loop is not expanded", "loops are expanded under the transform "+LanguageExtensions+", before the template is checked", "")
			}
		}
	}
}

// section says which part of a template contains a value, such as Resources or Outputs. That determines which intrinsic functions the value
// may use.
type section int

const (
	inResources section = iota
	inOutputs
	inConditions
	inRules
)

type validator struct {
	t     *Template
	diags diag.Diagnostics
}

func (v *validator) add(id, path, summary, detail, next string) {
	v.diags = append(v.diags, diag.Diagnostic{
		Severity: diag.Error, Code: "invalid_template", Summary: summary, Detail: detail, LogicalID: id, Path: path, Next: next,
	})
}

func (v *validator) resource(r *Resource) {
	id := r.LogicalID
	for _, name := range slices.Sorted(maps.Keys(r.Extra)) {
		if len(v.t.Macros()) == 0 {
			v.add(id, name, "unknown attribute of a resource", didYouMean(name, attributes), "Properties of the resource belong under Properties.")
		}
	}
	if r.Condition != "" {
		v.conditionExists(id, "Condition", r.Condition)
	}
	for _, dep := range r.DependsOn {
		if v.t.Resources[dep] == nil {
			v.unknown(id, "DependsOn", dep, slices.Sorted(maps.Keys(v.t.Resources)))
		}
	}
	c := checker{v: v, id: id, section: inResources}
	for _, name := range slices.Sorted(maps.Keys(r.Properties)) {
		// CloudFormation rejects a top-level property whose value is null. A null further inside is not checked here. It may be valid if it
		// is in a free-form JSON document, such as a state machine definition, and only the resource type's schema says which properties
		// those are.
		if r.Properties[name] == nil {
			v.add(id, "Properties."+name, "null is not allowed here", "a property without a value is left out", "Remove the property, or use AWS::NoValue.")
		}
	}
	if r.Properties != nil {
		c.value(r.Properties, "Properties")
	}
	if r.Metadata != nil {
		c.value(r.Metadata, "Metadata")
	}
	c.value(r.UpdatePolicy, "UpdatePolicy")
	c.value(r.CreationPolicy, "CreationPolicy")
	for _, name := range []string{"DeletionPolicy", "UpdateReplacePolicy"} {
		p := r.DeletionPolicy
		if name == "UpdateReplacePolicy" {
			p = r.UpdateReplacePolicy
		}
		// CloudFormation accepts intrinsic functions in DeletionPolicy and UpdateReplacePolicy, even without AWS::LanguageExtensions.
		c.value(p, name)
	}
}

func (v *validator) outputs() {
	for _, name := range slices.Sorted(maps.Keys(v.t.Outputs)) {
		o := v.t.Outputs[name]
		path := "Outputs." + name
		if o.Condition != "" {
			v.conditionExists("", path+".Condition", o.Condition)
		}
		c := checker{v: v, section: inOutputs}
		c.value(o.Value, path+".Value")
		c.value(o.ExportName, path+".Export.Name")
		v.noResources("", o.ExportName, path+".Export.Name", "the name of an export can't depend on a resource")
	}
}

func (v *validator) rules() {
	for _, name := range slices.Sorted(maps.Keys(v.t.Rules)) {
		c := checker{v: v, section: inRules}
		c.value(v.t.Rules[name], "Rules."+name)
	}
}

func (v *validator) unknown(id, path, target string, candidates []string) {
	detail := didYouMean(target, candidates)
	v.add(id, path, "nothing in the template is called "+target, detail, "")
}

func (v *validator) conditionExists(id, path, name string) {
	if _, ok := v.t.Conditions[name]; !ok {
		v.add(id, path, "unknown condition "+name, didYouMean(name, slices.Sorted(maps.Keys(v.t.Conditions))), "")
	}
}

// conditions checks the condition expressions. It reports each cycle once, with the names of the conditions in the cycle.
func (v *validator) conditions() {
	uses := map[string][]string{}
	for _, name := range slices.Sorted(maps.Keys(v.t.Conditions)) {
		if strings.HasPrefix(name, LoopPrefix) {
			continue
		}
		c := checker{v: v, section: inConditions, onCondition: func(used string) { uses[name] = append(uses[name], used) }}
		c.value(v.t.Conditions[name], "Conditions."+name)
	}
	const (
		visiting = 1
		done     = 2
	)
	state := map[string]int{}
	var path []string
	var visit func(string)
	visit = func(name string) {
		switch state[name] {
		case done:
			return
		case visiting:
			cycle := append(slices.Clone(path[slices.Index(path, name):]), name)
			v.add("", "Conditions."+name, "conditions have a circular reference", strings.Join(cycle, " → "), "")
			return
		}
		state[name] = visiting
		path = append(path, name)
		for _, used := range uses[name] {
			visit(used)
		}
		path = path[:len(path)-1]
		state[name] = done
	}
	for _, name := range slices.Sorted(maps.Keys(v.t.Conditions)) {
		visit(name)
	}
}
