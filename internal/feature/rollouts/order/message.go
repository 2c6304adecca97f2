package order

import "github.com/slipway-cdk/slipway/pkg/format"

// Documents is the format of all that is stored of rollouts, and of messages.
var Documents = format.Document{Member: "version", Newest: 1}

// Message is what a caller of a control plane uploads: an order, a decision or a cancellation.
type Message struct {
	Version int    `json:"version"`
	Rollout string `json:"rollout"`
	// Caller is who sends it as it calls itself; who it is, the key says.
	Caller string `json:"caller"`
	Order  *Order `json:"order,omitempty"`
	// Sealed are the order's Secrets, sealed for the key of this very message.
	Sealed   []byte    `json:"sealed,omitempty"`
	Decision *Decision `json:"decision,omitempty"`
	Cancel   bool      `json:"cancel,omitempty"`
}
