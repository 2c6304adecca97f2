package spec

import "github.com/slipway-cdk/slipway/pkg/lib/format"

// Documents defines the format version of each Message and of all other documents that are stored for rollouts.
var Documents = format.Document{Member: "version", Newest: 1}

// Message is a request that a caller uploads to a control plane. It starts a rollout, decides an approval request, cancels a rollout, or
// makes a query.
type Message struct {
	Version int    `json:"version"`
	Rollout string `json:"rollout"`
	// Caller is the sender's self-reported name. Only the object key of the upload proves the sender's identity.
	Caller string `json:"caller"`
	Order  *Order `json:"order,omitempty"`
	// Sealed holds the rollout's Secrets in encrypted form. They can be decrypted only for a message that is uploaded to the same S3 key.
	Sealed   []byte    `json:"sealed,omitempty"`
	Decision *Decision `json:"decision,omitempty"`
	Cancel   bool      `json:"cancel,omitempty"`
	// Query is one of the constants below. The control plane stores its response under the ID of this message, where the caller can read it.
	Query string `json:"query,omitempty"`
}

// These are the values of Message.Query. Only QueryPlans refers to a specific rollout.
const (
	QueryPlans    = "plans"
	QueryVersions = "versions"
	QueryLatest   = "latest"
	QueryBoard    = "board"
)
