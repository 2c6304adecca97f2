package executor

import (
	"slices"
	"testing"

	"github.com/slipway-cdk/slipway/pkg/lib/jsonvalue"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/resource/slot"
)

func TestAnUnsettledListHasOnlyTheItemsThatItsResourceHasDeclared(t *testing.T) {
	const user = "AWS::IAM::User"
	groups := func(names ...any) map[string]any { return map[string]any{"Groups": names} }
	shared := []string{slot.Links("", user, "ann", groups("shared"))[0].Key}

	for name, c := range map[string]struct {
		read, want map[string]any
		unclear    []string
	}{
		"an item of another resource": {groups("old", "new", "shared"), groups("old", "new"), nil},
		"an item of unknown origin":   {groups("old", "stray"), groups("old"), []string{"Groups"}},
		"a failed read":               {map[string]any{}, groups("old"), nil},
	} {
		t.Run(name, func(t *testing.T) {
			req := provider.Request{Type: user, PhysicalID: "ann", Previous: c.read, Properties: groups("new")}

			previous, unclear := withoutUndeclaredLinks(req, groups("old"), shared)

			if !jsonvalue.Equal(previous, c.want) {
				t.Errorf("the previous properties are %v, want %v", previous, c.want)
			}
			if !slices.Equal(unclear, c.unclear) {
				t.Errorf("the unclear lists are %v, want %v", unclear, c.unclear)
			}
		})
	}
}
