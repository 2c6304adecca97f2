package intrinsic

import (
	"maps"
	"slices"

	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/jsonvalue"
	"github.com/slipway-cdk/slipway/pkg/template"
	"github.com/slipway-cdk/slipway/pkg/template/budget"
)

// ValueOfFact returns the key under which CheckRules looks up a value for Fn::ValueOf and Fn::ValueOfAll, such as
// "value-of:VpcId.Tags.Department". The value is an attribute of the resource that the parameter identifies. RuleAttributes lists the
// attributes that a template needs.
func ValueOfFact(parameter, attribute string) string {
	return "value-of:" + parameter + "." + attribute
}

// CheckRules evaluates the template's Rules. If a rule's RuleCondition is true or absent, all of the rule's assertions must hold
// (https://docs.aws.amazon.com/AWSCloudFormation/latest/UserGuide/rules-section-structure.html). An assertion that depends on an Unknown
// passes.
//
// A rule is skipped if it refers to an AWS::SSM::Parameter::Value<…> parameter that BindParameters left unbound. This applies to the
// CDK's CheckBootstrapVersion, because a deploy without CloudFormation does not need the bootstrap stack.
//
// facts has the values for Fn::ValueOf and Fn::ValueOfAll, keyed by ValueOfFact. A missing value is an error.
func CheckRules(t *template.Template, params map[string]any, pseudo Pseudo, facts ...map[string]any) diag.Diagnostics {
	ds, _ := checkRules(t, params, pseudo, facts)
	return ds
}

// UndecidedRules returns the names of the rules that CheckRules passes only because they depend on an Unknown.
func UndecidedRules(t *template.Template, params map[string]any, pseudo Pseudo, facts ...map[string]any) []string {
	_, undecided := checkRules(t, params, pseudo, facts)
	return undecided
}

func checkRules(t *template.Template, params map[string]any, pseudo Pseudo, facts []map[string]any) (ds diag.Diagnostics, undecided []string) {
	known := map[string]any{}
	for _, f := range facts {
		maps.Copy(known, f)
	}
	if pseudo.Simulated {
		params = withMadeUpUnknown(params)
	}
	scope := &Scope{Template: t, Parameters: params, Pseudo: pseudo}
	work := new(budget.Work)
	for _, name := range slices.Sorted(maps.Keys(t.Rules)) {
		rule, ok := t.Rules[name].(map[string]any)
		if !ok || unboundSSM(t, rule, params) {
			continue
		}
		e := newConditions(t, scope, work).e
		e.place = inRules
		e.facts = known
		if !e.checkRule(name, rule) {
			undecided = append(undecided, name)
		}
		ds = append(ds, e.diags...)
		if e.stopped {
			break
		}
	}
	return ds, undecided
}

func unboundSSM(t *template.Template, rule map[string]any, params map[string]any) bool {
	found := false
	template.WalkReferences(rule, "", func(ref template.Reference) {
		if p := t.Parameters[ref.Target]; p != nil {
			_, ssm := p.SSMType()
			_, bound := params[ref.Target]
			found = found || ssm && !bound
		}
	})
	return found
}

// checkRule reports whether it could decide the rule.
func (e *evaluation) checkRule(name string, rule map[string]any) (decided bool) {
	path := "Rules." + name
	if cond, ok := rule["RuleCondition"]; ok {
		if applies, known := e.boolean(cond, child(path, "RuleCondition")).(bool); !applies {
			return known
		}
	}
	decided = true
	assertions, _ := rule["Assertions"].([]any)
	for i, a := range assertions {
		m, _ := a.(map[string]any)
		at := item(child(path, "Assertions"), i)
		holds, known := e.boolean(m["Assert"], child(at, "Assert")).(bool)
		decided = decided && known
		if known && !holds {
			description, _ := m["AssertDescription"].(string)
			e.failWith("rule_violated", at, "the rule "+name+" is not satisfied", description)
		}
	}
	return decided
}

// texts evaluates a list of strings.
func (e *evaluation) texts(v any, path string) ([]string, any) {
	v = e.value(v, path)
	if b, stop := blocked(v); stop {
		return nil, b
	}
	list, ok := v.([]any)
	if !ok {
		return nil, e.fail(path, "the operand is not a list of strings", "found "+kindOf(v))
	}
	var out []string
	for i, x := range list {
		if inner, isList := x.([]any); isList { // flatten nested lists, which Fn::RefAll returns for list parameters
			for _, y := range inner {
				s, _ := jsonvalue.FormatScalar(y)
				out = append(out, s)
			}
			continue
		}
		s, ok := jsonvalue.FormatScalar(x)
		if !ok {
			return nil, e.fail(item(path, i), "an item is not a string", "found "+kindOf(x))
		}
		out = append(out, s)
	}
	return out, nil
}

// textsAndText evaluates the two arguments of a rule function such as Fn::Contains: a list of strings, and a single string. Error messages
// call the single string "the value to PURPOSE". If an argument is unknown or invalid, "stop" is not nil, and the caller should return it
// as the function's result.
func (e *evaluation) textsAndText(arg any, path, purpose string) (values []string, s string, stop any) {
	list, ok := e.arguments(arg, path, 2, 2, "a list of strings and a string")
	if !ok {
		return nil, "", failed{}
	}
	if values, stop = e.texts(list[0], item(path, 0)); stop != nil {
		return nil, "", stop
	}
	v := e.value(list[1], item(path, 1))
	if b, blocks := blocked(v); blocks {
		return nil, "", b
	}
	if s, ok = jsonvalue.FormatScalar(v); !ok {
		return nil, "", e.fail(item(path, 1), "the value to "+purpose+" is not a string", "found "+kindOf(v))
	}
	return values, s, nil
}

// contains evaluates Fn::Contains [[strings], string].
func (e *evaluation) contains(arg any, path string) any {
	values, s, stop := e.textsAndText(arg, path, "look for")
	if stop != nil {
		return stop
	}
	return slices.Contains(values, s)
}

// eachMemberEquals evaluates Fn::EachMemberEquals [[strings], string].
func (e *evaluation) eachMemberEquals(arg any, path string) any {
	values, s, stop := e.textsAndText(arg, path, "compare with")
	if stop != nil {
		return stop
	}
	return !slices.ContainsFunc(values, func(x string) bool { return x != s })
}

// eachMemberIn evaluates Fn::EachMemberIn [[strings to check], [strings to match]].
func (e *evaluation) eachMemberIn(arg any, path string) any {
	list, ok := e.arguments(arg, path, 2, 2, "two lists of strings")
	if !ok {
		return failed{}
	}
	values, bad := e.texts(list[0], item(path, 0))
	allowed, bad2 := e.texts(list[1], item(path, 1))
	if bad != nil {
		return bad
	}
	if bad2 != nil {
		return bad2
	}
	slices.Sort(allowed) // sort first, because a linear search for each value would take quadratic time
	for _, x := range values {
		if _, found := slices.BinarySearch(allowed, x); !found {
			return false
		}
	}
	return true
}

// parametersOfType returns the sorted names of the template parameters that have the type v, such as "AWS::EC2::VPC::Id".
func (e *evaluation) parametersOfType(v any, path string) ([]string, any) {
	typ, ok := v.(string)
	if !ok {
		return nil, e.fail(path, "the operand is not a parameter type", "found "+kindOf(v))
	}
	return parametersOf(e.scope.Template, typ), nil
}

// refAll evaluates Fn::RefAll "AWS::EC2::VPC::Id": the values of all parameters of a type.
func (e *evaluation) refAll(arg any, path string) any {
	names, bad := e.parametersOfType(arg, path)
	if bad != nil {
		return bad
	}
	out := []any{}
	for _, name := range names {
		switch v := e.scope.Parameters[name].(type) {
		case nil:
		case []any:
			out = append(out, v...)
		default:
			out = append(out, v)
		}
	}
	return out
}

// valueOf evaluates Fn::ValueOf [parameter, attribute].
func (e *evaluation) valueOf(arg any, path string) any {
	list, ok := e.arguments(arg, path, 2, 2, "the name of a parameter and an attribute")
	if !ok {
		return failed{}
	}
	name, _ := list[0].(string)
	attribute, isText := list[1].(string)
	if e.scope.Template.Parameters[name] == nil || !isText {
		return e.fail(path, "Fn::ValueOf takes the name of a parameter and an attribute", e.suggest(name, slices.Sorted(maps.Keys(e.scope.Template.Parameters))))
	}
	return e.valueOfFact(name, attribute, path)
}

func (e *evaluation) valueOfFact(name, attribute, path string) any {
	v, ok := e.facts[ValueOfFact(name, attribute)]
	if !ok {
		return e.failWith("lookup_failed", path, "the rule can't be checked", "the attribute "+attribute+" of what the parameter "+name+" names is not known")
	}
	return v
}

// valueOfAll evaluates Fn::ValueOfAll [parameter type, attribute].
func (e *evaluation) valueOfAll(arg any, path string) any {
	list, ok := e.arguments(arg, path, 2, 2, "a parameter type and an attribute")
	if !ok {
		return failed{}
	}
	names, bad := e.parametersOfType(list[0], item(path, 0))
	if bad != nil {
		return bad
	}
	attribute, ok := list[1].(string)
	if !ok {
		return e.fail(item(path, 1), "the attribute is not a string", "found "+kindOf(list[1]))
	}
	out := []any{}
	for _, name := range names {
		v := e.valueOfFact(name, attribute, path)
		if _, stop := v.(failed); stop {
			return v
		}
		out = append(out, v)
	}
	return out
}
