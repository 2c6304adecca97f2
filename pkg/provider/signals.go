package provider

import "time"

// Signals is the desired content of a resource's entry in the signal receiver. The receiver is a CloudFormation stack that responds to
// cfn-init and cfn-signal. The zero value removes the resource from the receiver.
type Signals struct {
	// Metadata is the JSON object that cfn-init reads. It has no secret.
	Metadata string `json:"metadata,omitempty"`
	// Count is the number of signals that a create waits for, and Timeout how long it waits once the resource exists.
	Count   int           `json:"count,omitempty"`
	Timeout time.Duration `json:"timeout,omitempty"`
	// KeepReceiver is true if the Slipway stack's state records the receiver, the CloudFormation stack that serves cfn-init and cfn-signal.
	// The receiver is then kept for as long as the Slipway stack exists. cdkd records its receivers in this way.
	KeepReceiver bool `json:"keepReceiver,omitempty"`
}

// SignalsAttribute is the name of the resource attribute that stores Signals.Metadata in the state. It is set for resources that have an
// entry in the signal receiver stack.
const SignalsAttribute = "Slipway::SignalReceiver"
