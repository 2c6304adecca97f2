package ownstack

import (
	"maps"
	"slices"
	"testing"

	"github.com/slipway-cdk/slipway/pkg/providers/coverage"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/resource/schema"
)

func TestEveryTypeHasARoute(t *testing.T) {
	covered := coverage.Load()
	lastResort := 0
	for _, name := range schema.Names() {
		typ, _ := schema.Lookup(name)
		switch {
		case typ.Transform != "", name == "AWS::CDK::Metadata": // These are never provisioned.
		case typ.Provisionable, provider.IsCustom(name):
		case slices.Contains(covered.Types(), name) && len(covered.Unhandled(name, slices.Collect(maps.Keys(typ.Properties)))) == 0:
		case Eligible(name):
			lastResort++
		default:
			t.Errorf("expected a route for %s with all its properties, got none", name)
		}
	}
	t.Logf("%d of %d types need the last resort", lastResort, len(schema.Names()))
}
