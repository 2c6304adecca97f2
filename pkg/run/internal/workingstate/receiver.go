package workingstate

import (
	"slices"

	"github.com/slipway-cdk/slipway/pkg/provider"
	"github.com/slipway-cdk/slipway/pkg/state"
)

// signalReceiver is the logical id under which a destroy deletes the CloudFormation stack that receives signals.
const signalReceiver = "SignalReceiver"

// AdoptReceiver makes the CloudFormation stack that receives the signals of a stack's instances something to be deleted.
func (l *State) AdoptReceiver() {
	if l.Stands == nil || l.Stands.SignalReceiver == "" {
		return
	}
	changed := l.CleanupChanged
	l.AddOld(signalReceiver, &state.Resource{
		PhysicalID: l.Stands.SignalReceiver, ResourceType: "AWS::CloudFormation::Stack", ProvisionedBy: string(provider.RouteCloudControl),
	})
	l.CleanupChanged, l.Receiver = changed, true
}

// dropReceiver takes it out of the record once it is gone. Until then the sidecar does not list it: a later deploy would
// delete what the stack still needs.
func (l *State) dropReceiver() []state.OldHalf {
	receiver := func(old state.OldHalf) bool {
		return old.LogicalID == signalReceiver && old.Resource.PhysicalID == l.Record.SignalReceiver
	}
	if l.Receiver && !slices.ContainsFunc(l.Cleanup, receiver) && l.Record.SignalReceiver != "" {
		l.Record.SignalReceiver, l.Changed = "", true
	}
	return slices.DeleteFunc(slices.Clone(l.Cleanup), receiver)
}
