package secret

import (
	"slices"
	"strconv"

	"github.com/slipway-cdk/slipway/pkg/intrinsic"
	"github.com/slipway-cdk/slipway/pkg/template"
)

// Scope holds the inputs for Walk, which finds the parts of a value that derive from secret parameters and attributes.
//
// Deprecated: Use [intrinsic.Resolver.ResolveMarked], which finds the secret parts of a value while it resolves the value.
type Scope struct {
	// Secret reports whether a parameter or attribute is secret. name is "Name" for a parameter, and "LogicalID.Attribute" for an attribute.
	Secret func(name string) bool
	// Conditions are the evaluated conditions: only the chosen branch of an Fn::If counts.
	Conditions map[string]bool
	// Mappings is the Mappings section of the template.
	Mappings map[string]any
	// Resolve resolves an expression that refers to no secret parameter.
	Resolve func(v any, path string) (any, error)
}

// NameOf returns the name of a reference's target: "Name" for a parameter, "LogicalID.Attribute" for an attribute.
func NameOf(ref template.Reference) string { return intrinsic.NameOf(ref) }

// Place is a position in a resolved value where an intrinsic function has used a secret. Everything below that position derives from the
// secret. Places are found by examining the expression and not the resulting text, so functions such as Fn::Base64, Fn::Split and
// Fn::Select can't hide a secret.
type Place struct {
	// Path is the position in the resolved value.
	Path Path
	// Secrets are the names of the secrets, sorted.
	Secrets []string
	// Others lists the references in the expression that are not secret. Each item is a Ref or an Fn::GetAtt.
	Others []any
	// Skeleton is the expression with everything but the secrets resolved. The resolved value can change only if Skeleton or one of the
	// secrets changes.
	Skeleton any
	// Waits lists the references in the expression that can't be resolved yet.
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
				i++ // an item that is AWS::NoValue does not take up an index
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
