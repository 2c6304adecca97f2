package provider

import (
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/texts"
)

// NotInForce is the part of a finished create or update that is known to have had no effect. The operation is not rolled back. Its
// properties stay unsettled, so that the next deploy sends them again, and the deploy ends as PARTIAL.
//
// In a rollback, it is what the revert has not restored. The rollback is then incomplete, and keeps the resources that those properties
// refer to. A change that AWS can never revert, such as grown storage, is not reported.
//
// The texts are stored and printed without redaction, so they quote no value.
type NotInForce struct {
	// Properties are the top-level properties that AWS does not have as the template declares them.
	Properties []string `json:"properties,omitempty"`
	// Reason is a clause that says why, such as "s3:PutBucketTagging is denied".
	Reason string `json:"reason"`
	// Next tells the user what to do, in whole sentences.
	Next string `json:"next,omitempty"`
	// Advised has the commands that Next advises.
	Advised diag.Advised `json:"advised,omitempty"`
}

// And returns the combination of two findings about one operation. Each may be nil, and a repeated text counts once.
func (n *NotInForce) And(other *NotInForce) *NotInForce {
	if n == nil {
		return other
	}
	if other == nil {
		return n
	}

	both := *n
	both.Properties = collections.SortUnique(slices.Concat(n.Properties, other.Properties))
	if !strings.Contains(n.Reason, other.Reason) {
		both.Reason = texts.JoinNonEmpty("; ", n.Reason, other.Reason)
	}
	if !strings.Contains(n.Next, other.Next) {
		both.Next = texts.JoinNonEmpty(" ", n.Next, other.Next)
		both.Advised = n.Advised.And(other.Advised)
	}
	return &both
}
