package provider

import "context"

// Guards are the checks that a provider makes at the write, because the plan could not make them.
type Guards struct {
	// Targets is true if a resource that a policy is newly put on may have somebody else's policy. The provider must not overwrite that.
	Targets bool `json:"targets,omitempty"`
	// Indexes is true if a secret may have hidden from the plan that an index is rebuilt. The provider then rebuilds only ShownRebuilds.
	Indexes       bool     `json:"indexes,omitempty"`
	ShownRebuilds []string `json:"shownRebuilds,omitempty"`
}

// WasSent reports whether text is the secret for which Request.Previous has a placeholder at a path. certain is true if the result holds
// for every value that the resource may have got there. It is false without a digest, and after a failed update.
type WasSent func(ctx context.Context, at []string, text string) (sent, certain bool)

// The messages of these errors quote no value, so they are never withheld.
const (
	// CodeOldItemUnknown is the error code of an update that can't tell which item of a list it has to remove.
	CodeOldItemUnknown = "OldItemUnknown"
	// CodeForeignPolicy is the error code of a write that would overwrite somebody else's policy.
	CodeForeignPolicy = "ForeignPolicy"
)
