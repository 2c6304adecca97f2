package coverage_test

import (
	"slices"
	"testing"

	"github.com/slipway-cdk/slipway/pkg/providers/coverage"
	"github.com/slipway-cdk/slipway/pkg/providers/services"
)

// The embedded data must match what the providers report, for every property.
func TestTheCoverageDataMatchesTheProviders(t *testing.T) {
	data := coverage.Load()
	unhandled := services.Unhandled()
	var types []string
	for _, c := range services.Coverage() {
		types = append(types, c.Type)
		properties := slices.Clone(c.Handled)
		for name := range c.Unhandled {
			properties = append(properties, name)
		}
		slices.Sort(properties)
		if got, want := data.Unhandled(c.Type, properties), unhandled(c.Type, properties); !slices.Equal(got, want) {
			t.Errorf("%s: unhandled are %v, the provider says %v: run SLIPWAY_TEST_UPDATE=1 go test ./pkg/providers/conformance", c.Type, got, want)
		}
	}
	if !slices.Equal(data.Types(), types) {
		t.Errorf("the types are %v, want %v: run SLIPWAY_TEST_UPDATE=1 go test ./pkg/providers/conformance", data.Types(), types)
	}
	if got := data.Unhandled("AWS::Athena::WorkGroup", []string{"Name"}); got != nil {
		t.Errorf("a type without a direct provider: %v", got)
	}
}
