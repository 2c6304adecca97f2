// Package diff compares a template with a stack's state. For every resource it determines whether to create, update, replace or delete
// it, and why. It does no I/O. The commands plan, deploy, diff and rehearse all use it, and package plan turns its changes into
// operations.
package diff

import (
	"github.com/slipway-cdk/slipway/pkg/construct"
	"github.com/slipway-cdk/slipway/pkg/schema"
)

// Action is what happens to a resource.
type Action string

// The actions. A state-only change (RecordOnly) has ActionNone.
const (
	ActionNone    Action = "none"
	ActionCreate  Action = "create"
	ActionUpdate  Action = "update"
	ActionReplace Action = "replace"
	ActionDelete  Action = "delete"
)

// Change describes what a deploy does to one resource.
type Change struct {
	LogicalID string           `json:"logicalId"`
	Type      string           `json:"type"`
	OldType   string           `json:"oldType,omitempty"` // when the type itself changed
	Action    Action           `json:"action"`
	Changes   []PropertyChange `json:"changes,omitempty"`
	// RecordOnly is true if only the resource's policies or dependencies change. The state is updated without a call to AWS.
	RecordOnly bool `json:"recordOnly,omitempty"`
	// Speculative is true if the change is only propagated from another resource. If the resolved properties turn out to be the same,
	// the deploy makes no call.
	Speculative bool `json:"speculative,omitempty"`
	// Retain is true if the resource leaves the state and stays in AWS (DeletionPolicy, UpdateReplacePolicy).
	Retain bool `json:"retain,omitempty"`
	// RetainedID is the physical ID of that resource. The planner sets it.
	RetainedID string `json:"retainedId,omitempty"`
	// Adopted is true if the stack adopts a resource that a rollback or an earlier replacement left in AWS.
	Adopted bool `json:"adopted,omitempty"`
	// Imported is the physical ID of an existing resource that the deploy imports instead of creating one.
	Imported string `json:"imported,omitempty"`
	// Leftover is the physical ID of a resource that the stack no longer uses and that this change deletes or retains: the old resource
	// of an earlier replacement, what a failed create left, or an orphan. The logical ID may have another change too.
	Leftover string `json:"leftover,omitempty"`
	// MayReplace is true for an update that may end with a new resource, and then deletes the old one. That depends on a custom resource's
	// handler, on the service for a conditionally create-only property, or on another resource that may be replaced.
	MayReplace bool `json:"mayReplace,omitempty"`
	// Stateful is true if replacing or deleting the deployed resource loses data.
	Stateful bool `json:"stateful,omitempty"`
	// RebuiltIndexes names the global secondary indexes that the update of a DynamoDB table deletes and creates again. The planner
	// asks for consent to that.
	RebuiltIndexes []string `json:"rebuiltIndexes,omitempty"`
	// DeleteFirst is true if the old resource and its replacement can't coexist, so the old one is deleted first.
	DeleteFirst bool `json:"deleteFirst,omitempty"`
	// TakesOver names the resource that occupied the same slot until now, such as the policy of a queue under its previous logical ID.
	// SharedWith names one that goes on holding the same slot, such as an identical security group rule. Nothing is created in either case.
	TakesOver  string `json:"takesOver,omitempty"`
	SharedWith string `json:"sharedWith,omitempty"`
	// HeldBy names the resource that holds the slot of the removed or replaced one from now on. Nothing is deleted, and Retain is true.
	HeldBy string `json:"heldBy,omitempty"`
	// DeletionPolicy and UpdateReplacePolicy are those that apply: the state's for a deletion, the template's
	// for everything else. "" when none is stated.
	DeletionPolicy      string `json:"deletionPolicy,omitempty"`
	UpdateReplacePolicy string `json:"updateReplacePolicy,omitempty"`
	// Origin is where in the app the resource comes from.
	construct.Origin
}

// PropertyChange is one differing property of a resource. Old and New are for display: dynamic references are
// shown as their text, and what derives from a NoEcho parameter as "***".
type PropertyChange struct {
	// Path is dotted and starts at the property: "Tags.0.Value". An object or list that is added or removed
	// as a whole is one change.
	Path string `json:"path"`
	Old  any    `json:"old,omitempty"`
	New  any    `json:"new,omitempty"`
	// Unknown is true if the new value is known only after the deploy. NewRefs lists what it depends on.
	Unknown bool     `json:"unknown,omitempty"`
	NewRefs []string `json:"newRefs,omitempty"`
	// Replacement is what the change does to the resource.
	Replacement schema.Replacement `json:"replacement,omitempty"`
	// Cause names the resource whose replacement or update is propagated here; "" for a change of its own.
	Cause string `json:"cause,omitempty"`
}

// OutputChange is one differing output.
type OutputChange struct {
	Name   string `json:"name"`
	Export bool   `json:"export,omitempty"`
	Kind   string `json:"kind"` // add, modify, remove
	Old    any    `json:"old,omitempty"`
	New    any    `json:"new,omitempty"`
	// Unknown is true if the new value is known only after the deploy.
	Unknown bool `json:"unknown,omitempty"`
	// Withheld is true if the old value is not shown because it may be a secret.
	Withheld bool `json:"withheld,omitempty"`
}
