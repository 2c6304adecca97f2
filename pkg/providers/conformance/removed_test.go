package conformance

import (
	"testing"

	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/providers/internal/readback"
	"github.com/slipway-cdk/slipway/pkg/providers/services"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
)

// sentDefaults returns, by type, the values that its provider sends in place of removed properties.
func sentDefaults() map[string]map[string]any {
	defaults := map[string]map[string]any{}
	for _, c := range services.Coverage() {
		defaults[c.Type] = c.Defaults
	}
	return defaults
}

// The check "remove" holds each provider to the values that its case expects. Here the read-back judges those values, so that neither a
// case can accept a removal without an effect, nor a user gets a warning for a removal that the case calls correct.
func TestNoCaseExpectsARemovedValueToStay(t *testing.T) {
	cases, err := Cases()
	if err != nil {
		t.Fatal(err)
	}

	defaults := sentDefaults()
	for _, c := range cases {
		full := collections.Merge(c.Change, c.Properties)
		for name := range c.Removed {
			req := provider.Request{Type: c.Type, Previous: full, Properties: collections.Omit(full, name)}
			if len(readback.Unremoved(req, defaults[c.Type], c.Removed)) > 0 {
				t.Errorf("%s expects %s to keep its value, which causes a warning. Reset it, or list it as kept.", c.Name, name)
			}
		}
	}
}
