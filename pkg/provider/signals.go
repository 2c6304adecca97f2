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
	// KeepReceiver is true if the receiver is recorded in the stack's state. Such a receiver is kept for as long as the stack exists. cdkd
	// creates such receivers.
	KeepReceiver bool `json:"keepReceiver,omitempty"`
}

// SignalsAttribute is the attribute in which the state keeps the Signals.Metadata of a resource that the receiver serves.
const SignalsAttribute = "Slipway::SignalReceiver"
