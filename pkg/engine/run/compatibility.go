package run

import (
	"github.com/slipway-cdk/slipway/pkg/engine/internal/resolver"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
)

// Release 0.2.0 had no fields for some of the engine's dependencies. It found them as further methods of Facts, Macros, Reports and the
// providers. This file keeps programs working that set up an Engine in that way. Slipway's own modes set the fields.

// orReleased returns field if it is set. Otherwise it returns fallback if that has the methods of T, or nil.
func orReleased[T any](field T, fallback any) T {
	if any(field) == nil {
		field, _ = fallback.(T)
	}
	return field
}

func (e *Engine) lookups() resolver.Lookups {
	l := e.Lookups
	return resolver.Lookups{
		Attributes: orReleased(l.Attributes, e.Facts), TypeSchemas: orReleased(l.TypeSchemas, e.Facts), Inventory: orReleased(l.Inventory, e.Facts),
		ExternalStacks: orReleased(l.ExternalStacks, e.Facts), Roles: orReleased(l.Roles, e.Facts), Permissions: l.Permissions,
		RegionalTypes: l.RegionalTypes, Responses: l.Responses, DefaultSubnets: l.DefaultSubnets, Simulated: l.Simulated, MakeUpMissing: l.MakeUpMissing,
	}
}

// cleanerOf returns the cleaner for a resource type and its provider, or nil.
func (e *Engine) cleanerOf(typeName string, p provider.Provider) provider.Cleaner {
	var field provider.Cleaner
	if provider.IsCustom(typeName) {
		field = e.CustomCleaner
	}
	return orReleased(field, p)
}
