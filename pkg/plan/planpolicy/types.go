package planpolicy

import (
	"reflect"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/plan/diff"
)

// kind is the JSON type of a value, spelled as in error messages.
type kind string

const (
	kindBool   kind = "a bool"
	kindNumber kind = "a number"
	kindString kind = "a string"
	kindList   kind = "a list"
	kindObject kind = "an object"
	// kindNothing is the kind of the items of an empty list.
	kindNothing kind = "nothing"
)

// valueType describes what is known about the value of a CEL expression before the expression is evaluated. A nil *valueType means that
// nothing is known.
type valueType struct {
	kind kind
	// field is the name of the field in the policy's input that the value comes from, such as "action" for the expression c.action.
	field string
	// allowed lists the possible values if the value is a string from a fixed set, such as the action of a change.
	allowed []string
	// literals lists the string literals that the expression can evaluate to. For example, the expression x ? "a" : "b" has two.
	literals []literal
	// item is the type of the items of a list, or of the keys of a map literal.
	item *valueType
	// fields has the types of the fields of an object in the input.
	fields map[string]*valueType
}

// literal is a field name or a string literal in a policy's CEL expression. id is the ID of its node in the syntax tree.
type literal struct {
	text string
	id   int64
}

// allowedValues returns the possible values of the given input field, if the field is an enumeration.
func allowedValues(field string) []string {
	switch field {
	case "action":
		return []string{string(diff.ActionCreate), string(diff.ActionUpdate), string(diff.ActionReplace), string(diff.ActionDelete), string(diff.ActionNone)}
	case "command":
		// A policy only ever sees the commands "deploy" and "destroy". Comparing with "plan" or "rollback" is not reported as a typo,
		// because those are real commands too.
		return []string{"deploy", "destroy", "plan", "rollback"}
	case "deletionPolicy", "updateReplacePolicy":
		return []string{"Delete", "Retain", "RetainExceptOnCreate", "Snapshot", ""}
	case "kind":
		return []string{"add", "modify", "remove"}
	case "replacement":
		return []string{"always", "maybe", ""}
	}
	return nil
}

// typeOf converts t, the Go type of one of a policy's input variables or fields, to the type that the policy sees after JSON encoding.
func typeOf(t reflect.Type, field string) *valueType {
	switch t.Kind() {
	case reflect.Bool:
		return &valueType{kind: kindBool, field: field}
	case reflect.String:
		return &valueType{kind: kindString, field: field, allowed: allowedValues(field)}
	case reflect.Slice:
		return &valueType{kind: kindList, field: field, item: typeOf(t.Elem(), "")}
	case reflect.Struct:
		object := &valueType{kind: kindObject, field: field, fields: map[string]*valueType{}}
		for f := range t.Fields() {
			name, _, _ := strings.Cut(f.Tag.Get("json"), ",")
			object.fields[name] = typeOf(f.Type, name)
		}
		return object
	default:
		return nil
	}
}

// union returns the type of a value that may have either type a or type b.
func union(a, b *valueType) *valueType {
	switch {
	case a == nil || b == nil:
		return nil
	case a == b || b.kind == kindNothing:
		return a
	case a.kind == kindNothing:
		return b
	case a.kind != b.kind:
		return nil
	case a.kind == kindList:
		return &valueType{kind: kindList, item: union(a.item, b.item)}
	case a.literals != nil && b.literals != nil:
		return &valueType{kind: kindString, literals: slices.Concat(a.literals, b.literals)}
	case a.allowed != nil && b.literals != nil:
		// The policy supplies a default for an enumeration, as in p.?replacement.orValue("never"). Add the default to the allowed values.
		wider := &valueType{kind: kindString, field: a.field, allowed: slices.Clone(a.allowed)}
		for _, l := range b.literals {
			wider.allowed = append(wider.allowed, l.text)
		}
		return wider
	}
	return &valueType{kind: a.kind}
}
