package services

import (
	"testing"

	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/resource/schema"
)

// If an SDK provider can't update a property, Cloud Control performs the update. This test covers the types that Cloud Control does not
// support. For those, the planner must replace the resource or reject the change. Otherwise the plan would show an update that then fails
// in the middle of the deploy.
func TestThePlanKnowsWhatNoProviderCanUpdate(t *testing.T) {
	for _, c := range Coverage() {
		described, _ := schema.Lookup(c.Type)
		for _, name := range c.Fixed {
			if !c.CloudControl && described.Replacement([]string{name}) != schema.ReplaceAlways && !provider.Fixed(c.Type, name) {
				t.Errorf("the provider can't update %s of %s, and the plan neither replaces the resource nor refuses the change", name, c.Type)
			}
		}
	}
}
