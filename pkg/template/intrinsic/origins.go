package intrinsic

import (
	"strings"

	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/template"
)

// Origins describes where a secret value comes from, without revealing it. It resolves the parts of a template expression that are not
// secret, and leaves the references to secrets unresolved.
type Origins struct {
	// Secret reports whether a parameter or attribute is secret. The name has the format that NameOf returns.
	Secret func(name string) bool
	// Conditions has the values of the template's conditions. They are used to ignore the branch of an Fn::If that is not selected.
	Conditions map[string]bool
	// Mappings is the template's Mappings section.
	Mappings map[string]any
	// Resolve resolves an expression that refers to no secret.
	Resolve func(v any, path string) (any, error)

	// imported returns the secrets that a value reads from other stacks. The function may be nil.
	imported func(v any) []string
}

// NameOf returns the name of a reference's target: "Name" for a parameter, "LogicalID.Attribute" for an attribute.
func NameOf(ref template.Reference) string {
	if ref.Attribute == "" {
		return ref.Target
	}
	return ref.Target + "." + ref.Attribute
}

// Of describes how an expression depends on secrets. The result has the names of those secrets, and the expression with everything else
// resolved. The result's Path is left empty.
func (o Origins) Of(expression any) Mark {
	m := Mark{Secrets: o.secrets(expression)}
	m.Origin = o.origin(expression, &m.Waits)
	m.Waits = collections.SortUnique(m.Waits)
	return m
}

// References calls visit for each reference to a parameter or resource in a template value. It skips the branch of an Fn::If that is not
// selected.
func (o Origins) References(v any, visit func(template.Reference)) {
	template.WalkReferences(o.choose(v), "", visit)
}

// secrets returns the sorted names of the secrets that a value refers to.
func (o Origins) secrets(v any) (names []string) {
	if o.imported != nil {
		names = o.imported(v)
	}
	o.References(v, func(ref template.Reference) {
		if o.Secret(NameOf(ref)) {
			names = append(names, NameOf(ref))
		}
	})
	return collections.SortUnique(names)
}

// Branch returns the selected branch if v is an Fn::If. Otherwise it returns v unchanged.
func (o Origins) Branch(v any) any {
	for {
		name, arg, _ := template.Intrinsic(v)
		list, ok := arg.([]any)
		if name != "Fn::If" || !ok || len(list) != 3 {
			return v
		}
		condition, ok := list[0].(string)
		holds, known := o.Conditions[condition]
		if !ok || !known {
			return v
		}
		v = list[2]
		if holds {
			v = list[1]
		}
	}
}

// choose replaces every Fn::If with its selected branch.
func (o Origins) choose(v any) any {
	switch v := o.Branch(v).(type) {
	case map[string]any:
		out := make(map[string]any, len(v))
		for k, field := range v {
			out[k] = o.choose(field)
		}
		return out
	case []any:
		return collections.Map(v, o.choose)
	default:
		return v
	}
}

// Vanishes reports whether a value evaluates to AWS::NoValue. A list item with that value is dropped from the resolved list, so the later
// items move up.
func (o Origins) Vanishes(v any) bool {
	name, arg, _ := template.Intrinsic(o.Branch(v))
	return name == "Ref" && arg == "AWS::NoValue"
}

// origin returns the expression with all non-secret parts resolved. Digests of the result are stored, so its format must not change.
func (o Origins) origin(v any, waits *[]string) any {
	v = o.Branch(v)
	if len(o.secrets(v)) == 0 {
		return o.resolved(v, waits)
	}
	if name, arg, ok := template.Intrinsic(v); ok {
		return o.function(v, name, arg, waits)
	}
	switch v := v.(type) {
	case map[string]any:
		out := make(map[string]any, len(v))
		for _, k := range template.Keys(v) {
			out[k] = o.origin(v[k], waits)
		}
		return out
	case []any:
		out := make([]any, 0, len(v))
		for _, item := range v {
			if !o.Vanishes(item) {
				out = append(out, o.origin(item, waits))
			}
		}
		return out
	}
	return v
}

func (o Origins) function(v any, name string, arg any, waits *[]string) any {
	switch name {
	case "Ref", "Fn::GetAtt":
		return v
	case "Fn::Sub":
		if body, vars, ok := template.SubArguments(arg); ok {
			return o.sub(body, vars, waits)
		}
	case "Fn::FindInMap":
		// A secret is used as a key of Fn::FindInMap, so any entry could be selected. Include the whole Mappings section in the result.
		return []any{name, o.origin(arg, waits), o.Mappings}
	}
	return []any{name, o.origin(arg, waits)}
}

// sub resolves the non-secret parts of an Fn::Sub that refers to a secret. The result holds the Fn::Sub's string and the values of its
// placeholders. The references to secrets stay unresolved.
func (o Origins) sub(body string, vars map[string]any, waits *[]string) any {
	values := map[string]any{}
	for _, k := range template.Keys(vars) {
		values[k] = o.origin(vars[k], waits)
	}
	parts, err := template.ParseSub(body)
	if err != nil {
		return []any{"Fn::Sub", body, values}
	}
	for _, part := range parts {
		if _, own := vars[part.Name]; own || part.Name == "" {
			continue
		}
		if name := NameOf(template.Reference{Target: part.Target, Attribute: part.Attribute}); o.Secret(name) {
			values[part.Name] = map[string]any{"Ref": name}
			continue
		}
		values[part.Name] = o.resolved(map[string]any{"Fn::Sub": "${" + part.Name + "}"}, waits)
	}
	return []any{"Fn::Sub", body, values}
}

func (o Origins) resolved(v any, waits *[]string) any {
	out, err := o.Resolve(v, "Properties")
	if err != nil {
		*waits = append(*waits, strings.ReplaceAll(err.Error(), "\n", "; "))
		return nil
	}
	*waits = append(*waits, HasUnknown(out)...)
	if _, none := out.(NoValue); none {
		return nil
	}
	return out
}
