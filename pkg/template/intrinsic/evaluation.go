package intrinsic

import (
	"fmt"
	"maps"
	"slices"
	"sort"
	"strconv"
	"sync"

	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/jsonvalue"
	"github.com/slipway-cdk/slipway/pkg/template"
	"github.com/slipway-cdk/slipway/pkg/template/budget"
)

// place is the part of the template that contains a value. It determines which functions are allowed
// (https://docs.aws.amazon.com/AWSCloudFormation/latest/TemplateReference/intrinsic-function-reference.html).
type place int

const (
	inProperties place = iota // Resources and Outputs
	inConditions
	inRules
	inExpansion // expressions that Expand evaluates, before any resource exists
)

// failed is the result of an expression whose error has already been reported. Any enclosing expression then also evaluates to failed,
// without a second error.
type failed struct{}

// evaluation holds the state of evaluating one template value, including all expressions nested in it.
type evaluation struct {
	scope *Scope
	place place
	diags diag.Diagnostics
	// condition returns the value of a named condition.
	condition func(name, path string) any
	// facts has the values that Fn::ValueOf returns. It is set only while the template's Rules section is evaluated.
	facts map[string]any
	// document is true while the argument of Fn::ToJsonString is evaluated. That function's output depends on the order of keys, and on
	// whether a Number parameter is a JSON number or a string. Everywhere else, the schema of the property determines the JSON type.
	document bool
	// predictionDepth is the recursion depth of predictAttribute, which predicts the Fn::GetAtt values of resources that don't exist yet.
	predictionDepth int
	// predictions caches the results of predictAttribute within this evaluation.
	predictions map[string]any
	// sharedPredictions caches the predicted Fn::GetAtt values of resources that don't exist yet. All evaluations of one Resolver share it.
	sharedPredictions *sync.Map
	// marking, if set, records which parts of the result derive from secrets.
	marking *marking
	// needs, if set, collects the values that still have to be fetched, such as the exports that Fn::ImportValue reads. If needs is nil,
	// such a missing value is an error.
	needs *collector
	// work counts the work done so far, to enforce a limit. It is shared by all evaluations in one pass over the template.
	work *budget.Work
	// size is the size of the last result of evaluation.value. For a value with unknown parts it is a lower bound.
	size budget.Size
	// stopped is set once a limit is exceeded and reported.
	stopped bool
}

func (r *Resolver) evaluation(p place) *evaluation {
	e := &evaluation{scope: r.scope, place: p, work: r.work, sharedPredictions: r.predictions}
	e.condition = func(name, path string) any {
		v, ok := r.scope.Conditions[name]
		if !ok {
			return e.fail(path, "unknown condition "+name, e.suggest(name, conditionNames(r.scope)))
		}
		return v
	}
	return e
}

func conditionNames(s *Scope) []string {
	return slices.Collect(maps.Keys(s.Conditions))
}

func (e *evaluation) suggest(name string, candidates []string) string {
	// Looking for a similar name counts against the work limit. Comparing two names costs the product of their lengths. If that exceeds the
	// limit, suggest nothing. The next evaluation step then reports the exceeded limit.
	cost := 0
	for _, c := range candidates {
		cost += budget.PerValue + len(c)*min(len(name), longPath)
	}
	if e.stopped || !e.work.Spend(cost) {
		return ""
	}
	sort.Strings(candidates)
	if best := template.Closest(name, candidates); best != "" {
		return "did you mean " + best + "?"
	}
	return ""
}

// fail reports a problem and returns failed{}.
func (e *evaluation) fail(path, summary, detail string) any {
	return e.failWith("invalid_template", path, summary, detail)
}

// failWith is like fail, for a problem that is not a mistake in the template.
func (e *evaluation) failWith(code, path, summary, detail string) any {
	if !e.stopped {
		e.diags = append(e.diags, diag.Diagnostic{Severity: diag.Error, Code: code, Summary: summary, Detail: detail, Path: path})
		e.spend(perDiagnostic+len(summary)+len(detail), path)
	}
	return failed{}
}

func (e *evaluation) failf(path, summary, format string, args ...any) any {
	return e.fail(path, summary, fmt.Sprintf(format, args...))
}

// resolveAndCharge resolves a value that the caller will keep, such as the properties of a resource. It counts the result's size in bytes
// toward the limit on the evaluation's work.
func (e *evaluation) resolveAndCharge(v any, path string) any {
	out := e.value(v, path)
	e.spend(e.size.Bytes, path)
	return out
}

// value resolves any value, and leaves the size of the result in e.size.
func (e *evaluation) value(v any, path string) any {
	if !e.spend(budget.PerValue+max(0, len(path)-longPath), path) {
		return failed{}
	}
	switch v := v.(type) {
	case map[string]any:
		if name, arg, ok := e.intrinsic(v); ok {
			return e.marked(v, name, arg, child(path, name))
		}
		return e.object(v, path)
	case []any:
		return e.list(v, path)
	}
	e.size = budget.Measure(v)
	// Charge only an eighth of the size to the work budget, because measuring a string is much faster than building one.
	if !e.withinLimit(e.size, path) || !e.spend(e.size.Bytes/8, path) {
		return failed{}
	}
	return v
}

func (e *evaluation) list(items []any, path string) any {
	out := make([]any, 0, len(items))
	size := budget.Size{Values: 1}
	for i, x := range items {
		e.marking.item(len(out))
		x = e.value(x, item(path, i))
		e.marking.leave()
		if x == (NoValue{}) {
			continue
		}
		size.Add(e.size)
		if !e.withinLimit(size, path) {
			return failed{}
		}
		out = append(out, x)
	}
	e.size = size
	return out
}

func (e *evaluation) object(m map[string]any, path string) any {
	out := make(map[string]any, len(m))
	var kept []string // the keys in template order; needed only inside Fn::ToJsonString
	size := budget.Size{Values: 1}
	for _, k := range template.Keys(m) {
		e.marking.key(k)
		x := e.value(m[k], child(path, k))
		e.marking.leave()
		if x == (NoValue{}) {
			continue
		}
		size.Bytes += len(k)
		size.Add(e.size)
		if !e.withinLimit(size, path) {
			return failed{}
		}
		out[k] = x
		if e.document {
			kept = append(kept, k)
		}
	}
	if kept != nil {
		template.KeepOrder(out, m, kept)
	}
	e.size = size
	return out
}

// intrinsic returns the name and argument of the intrinsic function that m represents, or false if m is an ordinary object. In the sections
// Conditions and Rules, {"Condition": name} also counts as a function.
func (e *evaluation) intrinsic(m map[string]any) (string, any, bool) {
	if name, arg, ok := template.Intrinsic(m); ok {
		return name, arg, true
	}
	if (e.place == inConditions || e.place == inRules) && len(m) == 1 {
		if arg, ok := m["Condition"]; ok {
			return "Condition", arg, true
		}
	}
	return "", nil, false
}

type function func(e *evaluation, arg any, path string) any

// function evaluates one intrinsic function, and checks its result against the limits.
func (e *evaluation) function(name string, arg any, path string) any {
	out := e.call(name, arg, path)
	if s, ok := out.(sized); ok {
		out = s.value
		e.size = s.size
	} else {
		e.size = budget.Measure(out)
	}
	if !e.withinLimit(e.size, path) || !e.spend(e.size.Total(), path) {
		return failed{}
	}
	return out
}

func (e *evaluation) call(name string, arg any, path string) any {
	f := functions[e.place][name]
	switch {
	case f != nil:
		return f(e, arg, path)
	case functions[inProperties][name] != nil || functions[inRules][name] != nil:
		return e.fail(path, name+" can't be used here", placeNames[e.place])
	}
	return e.fail(path, "unknown function "+name, e.suggest(name, functionNames()))
}

var placeNames = [...]string{
	inProperties: "it is allowed in Conditions and Rules only",
	inConditions: "it is not allowed in Conditions",
	inRules:      "it is not allowed in Rules",
	inExpansion:  "the template is expanded before anything exists that it could be read from",
}

func functionNames() []string { return template.FunctionNames() }

// --- values ---------------------------------------------------------------------------------------------

// blocked reports whether an intrinsic function can't be evaluated because an operand contains an Unknown or a failed{} value. If so, it
// also returns the intrinsic function's result: failed{} if any operand has failed, and otherwise an Unknown.
func blocked(operands ...any) (any, bool) {
	var refs []string
	bad := false
	for _, v := range operands {
		bad = gather(v, &refs) || bad
	}
	if bad {
		return failed{}, true
	}
	if refs != nil {
		return unknown(refs), true
	}
	return nil, false
}

// gather finds the Unknown values inside v, and appends the references that they depend on, such as "Role.Arn", to refs. It returns true if
// any part of v has failed to evaluate.
func gather(v any, refs *[]string) (bad bool) {
	for leaf := range jsonvalue.Leaves(v) {
		switch leaf := leaf.(type) {
		case failed:
			bad = true
		case Unknown:
			*refs = append(*refs, leaf.Refs...)
			if *refs == nil {
				*refs = []string{}
			}
		}
	}
	return bad
}

// unknown returns an Unknown (a value that is known only after the deploy) that depends on the given references. It sorts them and removes
// duplicates.
func unknown(refs []string) Unknown {
	sort.Strings(refs)
	out := refs[:0:0]
	for i, r := range refs {
		if i == 0 || r != refs[i-1] {
			out = append(out, r)
		}
	}
	return Unknown{Refs: out}
}

// kindOf describes the type of a value for an error message. Messages never include the value itself.
func kindOf(v any) string {
	if _, ok := v.(NoValue); ok {
		return "AWS::NoValue"
	}
	if name, _, ok := template.Intrinsic(v); ok {
		return "the function " + name
	}
	return jsonvalue.Kind(v)
}

func child(path, step string) string {
	if path == "" {
		return step
	}
	return path + "." + step
}

func item(path string, i int) string { return child(path, strconv.Itoa(i)) }
