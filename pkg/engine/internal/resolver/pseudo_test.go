package resolver

import (
	"testing"

	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/plan/diff"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
	"github.com/slipway-cdk/slipway/pkg/state"
)

func TestANestedStackKeepsTheNameThatCdkdHasNamedThingsAfter(t *testing.T) {
	for typeName, want := range map[string]string{"AWS::SNS::Topic": "App~Kid", resourcetype.Stack: "App-Kid"} {
		rec := &state.Record{Resources: map[string]*state.Resource{"R": {ResourceType: typeName, PhysicalID: "App~Kid-R"}}}
		if got := PseudoOf(request.Stack{StackRef: addrs.StackRef{Name: "App~Kid"}}, rec).StackName; got != want {
			t.Errorf("with a %s it is called %s, want %s", typeName, got, want)
		}
	}
}

func TestAHandlerMayWriteWhenItsResourceIsMadeOrChanged(t *testing.T) {
	for action, want := range map[diff.Action]bool{diff.ActionCreate: true, diff.ActionUpdate: true, diff.ActionReplace: true, diff.ActionNone: false} {
		if callsCustom([]diff.Change{{Type: "Custom::Thing", Action: action}}) != want {
			t.Errorf("%s: not %v", action, want)
		}
	}
}
