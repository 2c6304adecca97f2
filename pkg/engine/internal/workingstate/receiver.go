package workingstate

import (
	"slices"

	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
	"github.com/slipway-cdk/slipway/pkg/state"
)

// signalReceiver is the logical ID under which a destroy deletes the CloudFormation stack that receives signals.
const signalReceiver = "SignalReceiver"

// AdoptReceiver schedules the deletion of the CloudFormation stack that receives the signals of the stack's instances.
func (ws *State) AdoptReceiver() {
	if ws.Persisted == nil || ws.Persisted.SignalReceiver == "" {
		return
	}
	changed := ws.CleanupChanged
	ws.AddCleanup(signalReceiver, &state.Resource{
		PhysicalID: ws.Persisted.SignalReceiver, ResourceType: resourcetype.Stack, ProvisionedBy: string(provider.RouteCloudControl),
	})
	ws.CleanupChanged = changed
	ws.Receiver = true
}

// dropReceiver removes the signal receiver from the state once it has been deleted. It returns Cleanup without the receiver, for the
// sidecar. If the sidecar listed it, a later deploy would delete a receiver that the stack still needs.
func (ws *State) dropReceiver() []state.OldHalf {
	receiver := func(old state.OldHalf) bool {
		return old.LogicalID == signalReceiver && old.Resource.PhysicalID == ws.Record.SignalReceiver
	}
	if ws.Receiver && !slices.ContainsFunc(ws.Cleanup, receiver) && ws.Record.SignalReceiver != "" {
		ws.Record.SignalReceiver = ""
		ws.Changed = true
	}
	return slices.DeleteFunc(slices.Clone(ws.Cleanup), receiver)
}
