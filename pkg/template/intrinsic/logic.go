package intrinsic

import (
	"maps"
	"slices"

	"github.com/slipway-cdk/slipway/pkg/lib/jsonvalue"
)

// ifElse evaluates Fn::If: only the chosen branch is looked at. In Rules its first argument is an expression,
// elsewhere the name of a condition
// (https://docs.aws.amazon.com/AWSCloudFormation/latest/TemplateReference/intrinsic-function-reference-conditions.html).
func (e *evaluation) ifElse(arg any, path string) any {
	list, ok := e.arguments(arg, path, 3, 3, "a condition, a value if true and a value if false")
	if !ok {
		return failed{}
	}
	var chosen any
	if name, isName := list[0].(string); isName {
		chosen = e.condition(name, item(path, 0))
	} else if e.place == inProperties || e.place == inExpansion {
		return e.fail(item(path, 0), "the condition of Fn::If is the name of a condition", "found "+kindOf(list[0]))
	} else {
		chosen = e.boolean(list[0], item(path, 0))
	}
	yes, ok := chosen.(bool)
	if !ok {
		return chosen
	}
	branch := 2
	if yes {
		branch = 1
	}
	v := e.value(list[branch], item(path, branch))
	return sized{v, e.size}
}

// namedCondition evaluates {"Condition": name}.
func (e *evaluation) namedCondition(arg any, path string) any {
	name, ok := arg.(string)
	if !ok {
		return e.fail(path, "Condition takes the name of a condition", "found "+kindOf(arg))
	}
	return e.condition(name, path)
}

// boolean evaluates an operand that must be true or false.
func (e *evaluation) boolean(v any, path string) any {
	v = e.value(v, path)
	if _, isBool := v.(bool); isBool {
		return v
	}
	if b, stop := blocked(v); stop {
		return b
	}
	switch s, _ := jsonvalue.FormatScalar(v); s {
	case "true":
		return true
	case "false":
		return false
	}
	return e.fail(path, "the operand is neither true nor false", "found "+kindOf(v))
}

// equals evaluates Fn::Equals. Scalars are compared by their literal text, case-sensitively: 1 equals "1", but not "1.0". Lists and
// objects are equal if all their elements are equal.
func (e *evaluation) equals(arg any, path string) any {
	list, ok := e.arguments(arg, path, 2, 2, "two values")
	if !ok {
		return failed{}
	}
	a := e.value(list[0], item(path, 0))
	b := e.value(list[1], item(path, 1))
	if x, stop := blocked(a, b); stop {
		return x
	}
	return sameValue(a, b)
}

func sameValue(a, b any) bool {
	if s, ok := jsonvalue.FormatScalar(a); ok {
		t, ok := jsonvalue.FormatScalar(b)
		return ok && s == t
	}
	switch a := a.(type) {
	case nil:
		return b == nil
	case NoValue:
		_, ok := b.(NoValue)
		return ok
	case []any:
		b, ok := b.([]any)
		return ok && slices.EqualFunc(a, b, sameValue)
	case map[string]any:
		b, ok := b.(map[string]any)
		return ok && maps.EqualFunc(a, b, sameValue)
	}
	return false
}

// anyIs implements Fn::Or and Fn::And. It reports whether any operand has the decisive value, which is true for Fn::Or and false for
// Fn::And. As in CloudFormation, all operands are evaluated, and an error in any of them fails the function. An unknown operand matters
// only if no other operand has the decisive value.
func (e *evaluation) anyIs(decisive bool, arg any, path string) any {
	list, ok := e.arguments(arg, path, 2, 10, "2 to 10 conditions")
	if !ok {
		return failed{}
	}
	values := make([]any, len(list))
	for i, v := range list {
		values[i] = e.boolean(v, item(path, i))
	}
	b, stop := blocked(values...)
	if _, bad := b.(failed); bad || stop && !slices.Contains(values, any(decisive)) {
		return b
	}
	return slices.Contains(values, any(decisive))
}

func (e *evaluation) and(arg any, path string) any {
	v := e.anyIs(false, arg, path)
	if one, ok := v.(bool); ok {
		return !one
	}
	return v
}

func (e *evaluation) or(arg any, path string) any { return e.anyIs(true, arg, path) }

func (e *evaluation) not(arg any, path string) any {
	list, ok := e.arguments(arg, path, 1, 1, "a list of one condition")
	if !ok {
		return failed{}
	}
	x := e.boolean(list[0], item(path, 0))
	if yes, ok := x.(bool); ok {
		return !yes
	}
	return x
}
