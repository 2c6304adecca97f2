package intrinsic

import (
	"errors"
	"fmt"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/template"
	"github.com/slipway-cdk/slipway/pkg/template/budget"
)

// Bounds of an expansion.
const (
	// MaxLoopDepth is how deeply loops may nest
	// (https://github.com/aws-cloudformation/cfn-language-discussion/blob/main/RFCs/0009-Fn%3A%3AForEach.md).
	MaxLoopDepth = 5
	// MaxExpandedBytes limits the output of loops: the bytes of all keys and strings, plus 64 for every value. Slipway does not apply
	// CloudFormation's limit of 1 MB of JSON, but without any limit a few nested loops would exhaust memory.
	MaxExpandedBytes = 64 << 20
	valueSize        = 64
	// maxObjects is the maximum number of objects that loops may produce. Objects need a limit of their own because even a small one takes
	// about 320 bytes of memory, far more than it counts toward MaxExpandedBytes.
	maxObjects = 400_000
)

// Expand evaluates the parts of AWS::LanguageExtensions that must be known before the dependency graph is built: loops, computed names
// in Ref, Fn::GetAtt and DependsOn, functions in Condition, DeletionPolicy and UpdateReplacePolicy
// (https://docs.aws.amazon.com/AWSCloudFormation/latest/TemplateReference/transform-aws-languageextensions.html). The result is a plain
// template: every resource has a literal logical ID, and every reference has a literal target. Fn::Length, Fn::ToJsonString and the
// DefaultValue of Fn::FindInMap are left to Resolve.
//
// params is the result of BindParameters. A template that does not declare the transform, or is already expanded, is returned
// unchanged. Expand is deterministic and does not modify t. It is an error to use a NoEcho parameter in a name.
func Expand(t *template.Template, params map[string]any, pseudo Pseudo) (*template.Template, diag.Diagnostics) {
	if !t.Unexpanded {
		return t, nil
	}
	x := &expansion{source: t, resolver: NewResolver(&Scope{Template: t, Parameters: params, Pseudo: pseudo}), loops: map[string]string{}}
	root := collections.Merge(t.Document)
	order := map[string][]string{"Parameters": t.SectionOrder["Parameters"]}
	section := func(name string, transform func(v any, path string) any) bool {
		if m, ok := t.Document[name].(map[string]any); ok {
			s, err := x.section(name, m, t.SectionOrder[name], transform)
			if err != nil {
				return false
			}
			root[name] = s.entries
			order[name] = s.order
		}
		return !x.diags.HasErrors()
	}
	// Expand the Conditions section first, because the list that an Fn::ForEach iterates over may depend on a condition. A condition is
	// evaluated only when the expansion uses it, because other conditions may need values that are not known yet.
	if !section("Conditions", x.computeNames) {
		return nil, x.diags
	}
	x.prepareConditions(root["Conditions"])
	if !section("Resources", x.resource) || !section("Outputs", x.output) {
		return nil, x.diags
	}
	out, err := template.FromSections(root, order)
	if err != nil {
		return nil, diag.From(err)
	}
	return out, x.diags
}

// expansion holds the state of one call to Expand.
type expansion struct {
	source *template.Template
	// resolver evaluates the lists that Fn::ForEach loops iterate over, and the names that are given as expressions. Using one resolver for
	// all of them puts them under one work limit.
	resolver *Resolver
	diags    diag.Diagnostics
	// exceeded is set once an evaluation has exceeded a limit. Nothing more is evaluated then.
	exceeded bool
	// conditions evaluates the template's Conditions after their Fn::ForEach loops have been expanded. It is nil until then.
	conditions *conditions
	// loops maps each loop's name to its path.
	loops map[string]string
	size  int // the bytes that loops have produced
	// objects counts the objects that loops have produced.
	objects int
}

// expanded is an object after the expansion of its loops.
type expanded struct {
	entries map[string]any
	order   []string
	// resources is set if the object is the Resources section.
	resources bool
}

func (x *expansion) fail(path, summary, detail, next string) {
	x.diags = append(x.diags, diag.Diagnostic{Severity: diag.Error, Code: "invalid_template", Summary: summary, Detail: detail, Path: path, Next: next})
}

func (x *expansion) prepareConditions(section any) {
	t := *x.source
	t.Conditions, _ = section.(map[string]any)
	x.conditions = newConditions(&t, x.resolver.scope, x.resolver.work)
}

// section expands the Fn::ForEach loops of a template section, such as Resources, and keeps the order of the entries. It then applies the
// function "transform" to every entry.
func (x *expansion) section(name string, m map[string]any, order []string, transform func(v any, path string) any) (expanded, error) {
	b := bindings{resource: name == "Resources"}
	out, err := x.entries(m, order, name, b)
	if err != nil {
		return out, err
	}
	for _, key := range out.order {
		path := child(name, key)
		v := out.entries[key]
		if _, inSource := m[key]; inSource {
			if v, err = x.propertyLoops(v, path, b); err != nil {
				return out, err
			}
		}
		// Reject an oversized value early. Evaluation would reject it too, but only after the value had been copied and validated.
		if !budget.Measure(v).Fits() {
			x.diags = append(x.diags, budget.TooLarge(path))
			return out, errStopped
		}
		out.entries[key] = transform(v, path)
	}
	return out, nil
}

// resource evaluates the expressions that AWS::LanguageExtensions allows in a resource definition: in the targets of Ref, Fn::GetAtt and
// DependsOn, and in Condition, DeletionPolicy and UpdateReplacePolicy.
func (x *expansion) resource(v any, path string) any {
	r, ok := v.(map[string]any)
	if !ok {
		return v
	}
	out := x.computeNames(r, path).(map[string]any)
	x.computeDependsOn(out, path)
	for _, name := range []string{"Condition", "DeletionPolicy", "UpdateReplacePolicy"} {
		x.computeAttribute(out, name, path)
	}
	return out
}

func (x *expansion) output(v any, path string) any {
	o, ok := v.(map[string]any)
	if !ok {
		return v
	}
	out := x.computeNames(o, path).(map[string]any)
	x.computeAttribute(out, "Condition", path)
	return out
}

// computeAttribute evaluates an attribute that is a function. AWS::NoValue removes it. The parser and the validator later check that
// the result is a valid policy or condition name
// (https://docs.aws.amazon.com/AWSCloudFormation/latest/UserGuide/function-refs-in-policy-attributes.html).
func (x *expansion) computeAttribute(m map[string]any, name, path string) {
	if _, _, function := template.Intrinsic(m[name]); !function {
		return
	}
	path = child(path, name)
	v, ok := x.evaluate(m[name], path)
	if !ok {
		return
	}
	switch v := v.(type) {
	case NoValue:
		delete(m, name)
	case string:
		m[name] = v
	default:
		x.fail(path, name+" is not a string", "found "+kindOf(v), "")
	}
}

func (x *expansion) computeDependsOn(r map[string]any, path string) {
	path = child(path, "DependsOn")
	transform := func(v any, path string) (any, bool) {
		if _, _, function := template.Intrinsic(v); !function {
			return v, true
		}
		return x.evaluate(v, path)
	}
	switch deps := r["DependsOn"].(type) {
	case map[string]any:
		v, ok := transform(deps, path)
		if !ok {
			return
		}
		if _, none := v.(NoValue); none {
			delete(r, "DependsOn")
			return
		}
		r["DependsOn"] = v
	case []any:
		out := make([]any, 0, len(deps))
		for i, d := range deps {
			v, ok := transform(d, item(path, i))
			if _, none := v.(NoValue); ok && !none {
				out = append(out, v)
			}
		}
		r["DependsOn"] = out
	}
}

// computeNames evaluates the targets of Ref and Fn::GetAtt that are expressions, as in {"Ref": {"Fn::Sub": "Queue${Name}"}}. It replaces
// them with literal names, which are needed to build the dependency graph.
func (x *expansion) computeNames(v any, path string) any {
	switch v := v.(type) {
	case map[string]any:
		out := make(map[string]any, len(v))
		keys := template.Keys(v)
		for _, k := range keys {
			out[k] = x.computeNames(v[k], child(path, k))
		}
		template.KeepOrder(out, v, keys)
		if name, arg, ok := template.Intrinsic(out); ok {
			switch name {
			case "Ref":
				out[name] = x.computeName(arg, child(path, name))
			case "Fn::GetAtt":
				out[name] = x.computeName(arg, child(path, name))
				if list, ok := arg.([]any); ok && len(list) > 0 {
					list[0] = x.computeName(list[0], item(child(path, name), 0))
				}
			}
		}
		return out
	case []any:
		out := make([]any, len(v))
		for i, e := range v {
			out[i] = x.computeNames(e, item(path, i))
		}
		return out
	}
	return v
}

func (x *expansion) computeName(v any, path string) any {
	if _, _, function := template.Intrinsic(v); !function {
		return v
	}
	name, ok := x.evaluate(v, path)
	if !ok {
		return v
	}
	s, ok := name.(string)
	if !ok || s == "" {
		x.fail(path, "the computed name is not a name", "found "+kindOf(name), "")
		return v
	}
	return s
}

// evaluate resolves a value that must be known before any resource exists. It returns false if the evaluation fails.
func (x *expansion) evaluate(v any, path string) (any, bool) {
	if x.exceeded {
		return nil, false
	}
	if hidden := x.noEcho(v); hidden != "" {
		x.fail(path, "a name can't be built from the NoEcho parameter "+hidden, "names are shown and recorded", "Use a parameter without NoEcho.")
		return nil, false
	}
	e := x.resolver.evaluation(inExpansion)
	if c := x.conditions; c != nil {
		e.condition = func(name, path string) any {
			out := c.named(name, path)
			e.diags = append(e.diags, c.e.diags...)
			c.e.diags = nil
			e.stopped = e.stopped || c.e.stopped
			return out
		}
	}
	out := e.resolveAndCharge(v, path)
	x.exceeded = e.stopped
	if err := e.diags.Err(); err != nil {
		x.diags = append(x.diags, e.diags...)
		return nil, false
	}
	return out, true
}

func (x *expansion) noEcho(v any) (name string) {
	template.WalkReferences(v, "", func(ref template.Reference) {
		if p := x.source.Parameters[ref.Target]; p != nil && p.NoEcho && name == "" {
			name = ref.Target
		}
	})
	return name
}

// errStopped ends an expansion whose error is already in the diagnostics.
var errStopped = errors.New("the template can't be expanded")

// stop reports a problem that ends the expansion.
func (x *expansion) stop(path, summary, detail, next string) error {
	x.fail(path, summary, detail, next)
	return errStopped
}

// grow adds n bytes to the total size of the loops' output. It fails if the total exceeds MaxExpandedBytes.
func (x *expansion) grow(n int, path string) error {
	if x.size += n; x.size <= MaxExpandedBytes {
		return nil
	}
	return x.stop(path, "the loops make the template too large", fmt.Sprintf("they produce more than %d MiB", MaxExpandedBytes>>20), "Split the stack, or shorten the collections.")
}

func isLoop(key string) bool { return strings.HasPrefix(key, template.LoopPrefix) }
