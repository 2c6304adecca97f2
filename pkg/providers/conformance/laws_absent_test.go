package conformance

import (
	"maps"
	"slices"
	"testing"

	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/plan/drift"
	"github.com/slipway-cdk/slipway/pkg/providers/sdk"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/state"
)

// The read before each update of a case lacks the property that it changes. The rollback must then be the update back to the template,
// which TestMatrix sends to the emulators, unless a deploy that adds the property would reach a level.
func TestARollbackDoesNotRemoveWhatOneReadLacked(t *testing.T) {
	cases, err := Cases()
	if err != nil {
		t.Fatal(err)
	}
	restored := 0
	var excepted []string
	for _, c := range cases {
		entry := &state.Resource{ResourceType: c.Type, Properties: c.Properties, ObservedProperties: asStored(c.Properties)}
		drift.AfterCreate(entry, nil)
		a := &audit{life: &life{c: c}, entry: entry}
		for _, name := range slices.Sorted(maps.Keys(c.Change)) {
			if c.Properties[name] == nil || c.Change[name] == nil {
				continue
			}
			lacking := collections.Omit(c.Properties, name)
			loss, access := a.levels(lacking, nil)
			for _, route := range []provider.Route{provider.RouteSDK, provider.RouteCloudControl} {
				w := drift.Write{Changed: []string{name}, Desired: with(c.Properties, name, c.Change[name]), Route: route}
				values, _ := drift.Subject{Resource: entry}.ToRestore(w, lacking)
				switch sent := drift.Overlay(c.Properties, values); {
				case sdk.Same("", "", sent, c.Properties):
					restored++
				case loss || access:
					excepted = append(excepted, c.Type+" "+name)
				default:
					t.Errorf("%s: by %s, the rollback of %s sends %s, want %s", c.Type, route, name, text(sent[name]), text(c.Properties[name]))
				}
			}
		}
	}
	t.Logf("%d rollbacks use the earlier template, and %d keep the absence: %v", restored, len(excepted), collections.SortUnique(excepted))
	if restored == 0 || len(excepted) == 0 {
		t.Error("the cases must have both kinds")
	}
}
