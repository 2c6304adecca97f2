package provider

import "time"

// Signals says what a resource's instances need for cfn-init and cfn-signal. Both programs call CloudFormation, so Slipway keeps this data
// in a helper CloudFormation stack, the receiver. The zero value removes the resource from the receiver.
type Signals struct {
	// Metadata is the JSON object that cfn-init reads. It contains no secrets.
	Metadata string `json:"metadata,omitempty"`
	// Count is the number of signals that a create waits for.
	Count int `json:"count,omitempty"`
	// Timeout is how long the create waits for the signals once the resource exists.
	Timeout time.Duration `json:"timeout,omitempty"`
	// KeepReceiver prevents the deletion of the receiver, the helper CloudFormation stack that serves cfn-init and cfn-signal, for as long
	// as the Slipway stack exists. It is true if the stack's state refers to the receiver. That is the case in state written by cdkd,
	// another CDK deployment tool.
	KeepReceiver bool `json:"keepReceiver,omitempty"`
}

// SignalsAttribute is the name of the attribute under which the state stores a resource's cfn-init metadata (Signals.Metadata). It is set
// if the resource is represented in the helper CloudFormation stack that cfn-init and cfn-signal call.
const SignalsAttribute = "Slipway::SignalReceiver"
