package resolver

import (
	"testing"

	"github.com/slipway-cdk/slipway/pkg/plan/diff"
)

func TestAHandlerMayWriteWhenItsResourceIsMadeOrChanged(t *testing.T) {
	for action, want := range map[diff.Action]bool{diff.ActionCreate: true, diff.ActionUpdate: true, diff.ActionReplace: true, diff.ActionNone: false} {
		if callsCustom([]diff.Change{{Type: "Custom::Thing", Action: action}}) != want {
			t.Errorf("%s: not %v", action, want)
		}
	}
}
