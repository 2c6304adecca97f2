package request

import "github.com/slipway-cdk/slipway/pkg/state"

// SlotHolder is a resource that occupies a slot of another resource, such as the policy of a queue, or that a deployment puts there. A
// deployment passes the owners of the slots that concern several stacks to the runs of its stacks.
type SlotHolder struct {
	// Key is a digest of the account and the slot.
	Key string `json:"key"`
	// Stack is the name of the owner's stack. The stack is in the account of the slot.
	Stack     string `json:"stack"`
	Region    string `json:"region"`
	LogicalID string `json:"logicalId"`
	// Inline is true if the owner is the target itself: a role with an item in its Policies.
	Inline bool       `json:"inline,omitempty"`
	Change SlotChange `json:"change,omitempty"`
	// Resource is the owner's entry in the state, where another stack may need it.
	Resource *state.Resource `json:"resource,omitempty"`
}

// SlotChange is what a deployment does to an owner's claim on a slot.
type SlotChange string

// These are the values of SlotChange.
const (
	// SlotKept means that the owner has the slot before and after the deployment.
	SlotKept SlotChange = ""
	// SlotCreated means that the owner is a new resource.
	SlotCreated SlotChange = "created"
	// SlotAdded means that an update or a replacement gives the slot to an existing resource.
	SlotAdded SlotChange = "added"
	// SlotRemoved means that the owner leaves its stack.
	SlotRemoved SlotChange = "removed"
	// SlotDropped means that an update or a replacement takes the slot from its owner.
	SlotDropped SlotChange = "dropped"
	// SlotEmptied means that the slot is emptied even if another resource claims it, because its target is deleted or clears the slot.
	SlotEmptied SlotChange = "emptied"
)
