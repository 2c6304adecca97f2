package secret

import (
	"slices"
	"strconv"

	"github.com/slipway-cdk/slipway/pkg/template"
	"github.com/slipway-cdk/slipway/pkg/template/intrinsic"
)

// Scope holds the inputs for Walk, which finds the parts of a value that derive from secret parameters and attributes.
//
// Deprecated: Use [intrinsic.Resolver.ResolveMarked], which finds the secret parts of a value while it resolves the value.
type Scope struct {
	// Secret reports whether a parameter or attribute is secret. name is "Name" for a parameter, and "LogicalID.Attribute" for an attribute.
	Secret func(name string) bool
	// Conditions holds the value of each of the template's conditions. In an Fn::If, only the branch that they select is searched for
	// secrets.
	Conditions map[string]bool
	// Mappings is the Mappings section of the template.
	Mappings map[string]any
	// Resolve evaluates the intrinsic functions in a part of the template. It is called only for parts that use no secret parameter.
	Resolve func(v any, path string) (any, error)
}

// NameOf returns the name of what a Ref or Fn::GetAtt reads. That is "Name" for a parameter, and "LogicalID.Attribute" for an attribute.
func NameOf(ref template.Reference) string { return intrinsic.NameOf(ref) }

// Place says where in a resource's resolved properties an intrinsic function has used a secret. The whole value at that position counts as
// secret. Places are found by examining the template's expression, not its result. A secret is therefore found even after Fn::Base64,
// Fn::Split or Fn::Select has transformed it.
type Place struct {
	// Path is the position in the resolved value.
	Path Path
	// Secrets are the sorted names of the secret parameters and attributes that the expression uses.
	Secrets []string
	// Others lists the expression's references to values that are not secret. Each item is a Ref or an Fn::GetAtt.
	Others []any
	// Skeleton is the template's expression with everything resolved except the references to secrets. If neither Skeleton nor a secret has
	// changed, the expression's result has not changed either.
	Skeleton any
	// Waits lists the expression's references whose values are not known yet, such as an attribute of a resource that has not been created.
	Waits []string
}

// Walk finds each expression in v that uses a secret, and calls visit with the expression and its Place. It returns a copy of v in which
// each such expression is replaced by the result of visit. To keep an expression, visit returns it unchanged. v is not modified.
//
// Deprecated: Use [intrinsic.Resolver.ResolveMarked], which finds the secret parts of a value while it resolves the value.
func (s Scope) Walk(v any, visit func(Place, any) any) any { return s.walk(v, nil, visit) }

func (s Scope) walk(v any, at Path, visit func(Place, any) any) any {
	origins := s.origins()
	mark := origins.Of(v)
	if len(mark.Secrets) == 0 {
		return v
	}
	v = origins.Branch(v)
	if intrinsic.IsIntrinsic(v) {
		return visit(Place{Path: slices.Clone(at), Secrets: mark.Secrets, Others: s.nonSecretReferences(v), Skeleton: mark.Origin, Waits: mark.Waits}, v)
	}
	switch v := v.(type) {
	case map[string]any:
		out := make(map[string]any, len(v))
		keys := template.Keys(v)
		for _, k := range keys {
			out[k] = s.walk(v[k], append(slices.Clone(at), k), visit)
		}
		template.KeepOrder(out, v, keys)
		return out
	case []any:
		out := make([]any, len(v))
		i := 0
		for n, item := range v {
			out[n] = s.walk(item, append(slices.Clone(at), strconv.Itoa(i)), visit)
			if !origins.Vanishes(item) {
				// Advance the index only for items that remain in the resolved list. An item that resolves to AWS::NoValue is dropped.
				i++
			}
		}
		return out
	}
	return v
}

// nonSecretReferences lists an expression's non-secret references. If the expression reads a secret attribute, the list includes that attribute's
// resource, because replacing the resource may change the secret.
func (s Scope) nonSecretReferences(expression any) []any {
	var out []any
	s.origins().References(expression, func(ref template.Reference) {
		secret := s.Secret(NameOf(ref))
		switch {
		case ref.Attribute == "" && secret:
		case ref.Attribute == "" || secret:
			out = append(out, map[string]any{"Ref": ref.Target})
		default:
			out = append(out, map[string]any{"Fn::GetAtt": []any{ref.Target, ref.Attribute}})
		}
	})
	return out
}

func (s Scope) origins() intrinsic.Origins {
	return intrinsic.Origins{Secret: s.Secret, Conditions: s.Conditions, Mappings: s.Mappings, Resolve: s.Resolve}
}
