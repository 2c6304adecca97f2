package resolver

import (
	"context"
	"errors"
	"maps"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/resource/schema"
	"github.com/slipway-cdk/slipway/pkg/resource/typesource"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/template"
)

// Registry describes the resource types that are registered or activated in an account's CloudFormation registry.
type Registry interface {
	// TypeSchema returns the schema of a type's default version, or nil if there is no such type.
	TypeSchema(ctx context.Context, account, region, typeName string) ([]byte, error)
}

// RegionalTypes finds out which of AWS's resource types a region has.
type RegionalTypes interface {
	// LacksType reports whether the region's registry responds that it has no such type. It sends one request, and does not retry it.
	LacksType(ctx context.Context, account, region, typeName string) (bool, error)
}

// Types fetches the schemas that are not embedded in Slipway from the account's registry, with one request for each type. typeOf maps
// logical IDs to types. A type that the account does not have either is left out, and the template's validation rejects it.
func (g Gatherer) Types(ctx context.Context, in addrs.StackRef, typeOf map[string]string) (schema.Registered, diag.Diagnostics) {
	if g.Lookups.TypeSchemas == nil {
		return nil, nil
	}
	var diags diag.Diagnostics
	found := schema.Registered{}
	requested := map[string]bool{}
	for _, id := range slices.Sorted(maps.Keys(typeOf)) {
		name := typeOf[id]
		if _, embedded := schema.Lookup(name); embedded || requested[name] {
			continue
		}
		requested[name] = true
		t, problem := g.describe(ctx, in, name)
		if problem != nil {
			problem.Severity = diag.Error
			problem.LogicalID = id
			problem.Path = "Type"
			diags = append(diags, *problem)
		}
		if t != nil {
			found[name] = t
		}
	}
	return found, diags
}

func (g Gatherer) describe(ctx context.Context, in addrs.StackRef, name string) (*schema.Type, *diag.Diagnostic) {
	document, err := g.Lookups.TypeSchemas.TypeSchema(ctx, in.Account, in.Region, name)
	if err != nil {
		d := &diag.Diagnostic{
			Code:    "unknown_resource_type",
			Summary: "unknown resource type " + name + ", and it can't be looked up in the account's registry", Detail: err.Error(),
			Next: "Correct the type, or allow " + describeType + ".",
		}
		if near := schema.Suggest(name); len(near) > 0 {
			d.Detail += "; did you mean " + strings.Join(near, " or ") + "?"
		}
		return nil, new(g.unread(*d, err))
	}
	if document == nil {
		return nil, nil
	}
	t, err := typesource.Parse(name, document)
	if err == nil && !t.Provisionable {
		err = errors.New("it lacks one of the handlers create, read and delete, which Cloud Control needs")
	}
	if err != nil {
		return nil, &diag.Diagnostic{
			Code:    "no_provider",
			Summary: "the registered type " + name + " can't be deployed", Detail: err.Error(),
			Next: "Register another version of the type, and make it the default.",
		}
	}
	return t, nil
}

// liveTypes returns the types of a template's resources by logical ID, without the resources whose condition is false.
func liveTypes(t *template.Template, conditions map[string]bool) map[string]string {
	typeOf := make(map[string]string, len(t.Resources))
	for id, r := range t.Resources {
		if t.Live(id, conditions) {
			typeOf[id] = r.Type
		}
	}
	return typeOf
}

// RecordedTypes returns the types of a state's resources, by logical ID.
func RecordedTypes(rec *state.Record) map[string]string {
	typeOf := make(map[string]string, len(rec.Resources))
	for id, r := range rec.Resources {
		typeOf[id] = r.ResourceType
	}
	return typeOf
}
