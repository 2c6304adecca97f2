// Package diff compares a template with a stack's state. For every resource it determines whether to create, update, replace or delete
// it, and why. It does no I/O. The commands plan, deploy, diff and rehearse all use it, and package plan turns its changes into
// operations.
package diff

import (
	"github.com/slipway-cdk/slipway/pkg/lib/construct"
	"github.com/slipway-cdk/slipway/pkg/resource/schema"
)

// Action is what happens to a resource.
type Action string

// These are the actions that a deploy can take on a resource. A change that only updates the state file (Change.RecordOnly) has ActionNone.
const (
	ActionNone    Action = "none"
	ActionCreate  Action = "create"
	ActionUpdate  Action = "update"
	ActionReplace Action = "replace"
	ActionDelete  Action = "delete"
)

// Change describes what a deploy does to one resource.
//
// Its verdict says what happens, and how certain that is: Action, RecordOnly, Unfinished, Speculative and MayReplace. Only the passes in
// verdict.go change the verdict in a plan. Retain, DeleteFirst and DeletedBefore say what becomes of the old resource of a replacement or a
// delete. The other fields identify the resource, or are notes that explain the verdict and its risks. The planner may set those directly.
//
// The groups are not types of their own, because they alternate in the JSON, and the order of its keys must not change.
type Change struct {
	LogicalID string           `json:"logicalId"`
	Type      string           `json:"type"`
	OldType   string           `json:"oldType,omitempty"` // set only if the resource's type has changed
	Action    Action           `json:"action"`
	Changes   []PropertyChange `json:"changes,omitempty"`
	// RecordOnly is true if only the resource's DeletionPolicy, UpdateReplacePolicy or dependencies change. The state is updated without a
	// call to AWS.
	RecordOnly bool `json:"recordOnly,omitempty"`
	// Unfinished is true if the update takes over the wait that an earlier run has left. Changes has the properties which that run has
	// sent. The deploy sends them again only if AWS does not have them.
	Unfinished bool `json:"unfinished,omitempty"`
	// Speculative is true if the only reason for the change is that a referenced resource changes. If the resolved properties turn out to be
	// the same, the deploy does not call AWS.
	Speculative bool `json:"speculative,omitempty"`
	// Retain is true if the resource is removed from the state but not deleted from AWS, for example because of its DeletionPolicy or
	// UpdateReplacePolicy.
	Retain bool `json:"retain,omitempty"`
	// KeyOf is set for an encryption key or its alias that is retained despite its policy. It names the resource whose retained data or final snapshot
	// needs the key, by its logical ID, or as STACK/LOGICALID if it is in another stack. The planner sets it.
	KeyOf string `json:"keyOf,omitempty"`
	// RetainedID is the physical ID of the retained resource. The planner sets it.
	RetainedID string `json:"retainedId,omitempty"`
	// Adopted is true if the stack adopts a resource that a rollback or an earlier replacement left in AWS.
	Adopted bool `json:"adopted,omitempty"`
	// Imported is the physical ID of an existing resource that the deploy imports instead of creating one.
	Imported string `json:"imported,omitempty"`
	// Leftover is the physical ID of a resource that the stack no longer uses, if this change deletes or retains such a resource. It may be
	// the old resource from an earlier replacement, a resource left by a failed create, or one that was retained earlier.
	//
	// The plan may have a second Change with the same logical ID, for the resource that the stack does use.
	Leftover string `json:"leftover,omitempty"`
	// Postponed is true for a delete that an earlier deploy has left for later, because a service or a distribution still used the resource.
	// The planner sets it.
	Postponed bool `json:"postponed,omitempty"`
	// MayReplace is true for an update that may turn into a replacement, in which case the old resource is deleted. This can happen in three
	// ways: a custom resource's handler returns a new resource, the service can't update a conditionally create-only property in place, or a
	// referenced resource is replaced.
	MayReplace bool `json:"mayReplace,omitempty"`
	// Stateful is true if replacing or deleting the deployed resource loses data.
	Stateful bool `json:"stateful,omitempty"`
	// StatefulExempt is true if the approval level "stateful" does not count the removal or replacement of this resource. That applies to a
	// nested stack whose own plan lists its resources, to a retained log group, to an instance of a database cluster, and to an SSM parameter
	// that still has the template's value. It also applies to a private hosted zone, and to an AwsCustomResource without a Delete call. The
	// planner sets it.
	StatefulExempt bool `json:"statefulExempt,omitempty"`
	// OnlyIfEmpty is true if the change deletes a bucket or repository that nothing empties first. The delete fails if it has contents.
	// The planner sets it.
	OnlyIfEmpty bool `json:"onlyIfEmpty,omitempty"`
	// SkipsSnapshot is true if the run takes no final snapshot although a policy is Snapshot, as with --skip-final-snapshot or in a preview.
	// The planner sets it.
	SkipsSnapshot bool `json:"skipsSnapshot,omitempty"`
	// Unprotects is the property whose deletion protection a destroy turns off before the delete. The planner sets it.
	Unprotects string `json:"unprotects,omitempty"`
	// Predecessor is set for a new stateful resource if a stack that has left the app has one with its logical ID and type. It names that
	// resource as "Stack/Resource". The planner sets it.
	Predecessor string `json:"predecessor,omitempty"`
	// HasSuccessor is true if a resource with a resourcetype.SuccessorRisk is removed, and a new one seems to take its place. The planner
	// sets it.
	HasSuccessor bool `json:"hasSuccessor,omitempty"`
	// PairedWith is set if the deploy recreates a stateless resource that a recorded move should have kept. For the delete, it is the
	// address of the new resource. If no plan has that delete, the create has the address of the deployed resource. The planner sets it.
	PairedWith string `json:"pairedWith,omitempty"`
	// Switches lists the values of the resource that named one stateful resource, and come to name another. A switch is left out if the
	// same stack's plan removes or replaces the earlier resource. The planner sets it.
	Switches []Switch `json:"switches,omitempty"`
	// ResetByHandler is true if the update removes a setting that an SDK provider would keep, but goes to CloudFormation's handler, as it
	// does through Cloud Control. The handler may reset that setting.
	ResetByHandler bool `json:"resetByHandler,omitempty"`
	// LiveLosses are the losses of an update that only the live values show. Losses includes them. The planner sets it.
	LiveLosses []Loss `json:"liveLosses,omitempty"`
	// Broadens has the top-level properties through which an update or a replacement may broaden access. The value is true if known values
	// prove that it does. The planner sets it.
	Broadens map[string]bool `json:"broadens,omitempty"`
	// Unreferenced is true for a new managed policy to which no resource and no output refers, so that it reaches only the identities that
	// it lists. [Compute] sets it for [Broadened]. It is not stored.
	Unreferenced bool `json:"-"`
	// Reverted lists the top-level properties whose drift the update reverts, because of --on-drift revert. The planner sets it.
	Reverted []string `json:"reverted,omitempty"`
	// RebuiltIndexes lists the global secondary indexes that are deleted and recreated when a DynamoDB table is updated. The planner requires
	// the user's consent to rebuild them.
	RebuiltIndexes []string `json:"rebuiltIndexes,omitempty"`
	// DeletesOutside says what a resource of a preview deletes outside that preview, such as "deletes objects in shared-site". The planner
	// sets it.
	DeletesOutside []string `json:"deletesOutside,omitempty"`
	// DeleteFirst is true if the old resource and its replacement can't coexist, so the old one is deleted first.
	DeleteFirst bool `json:"deleteFirst,omitempty"`
	// DeletedBefore lists the resources whose change has to wait for the delete of this one, for example because this one is a part of them.
	DeletedBefore []string `json:"deletedBefore,omitempty"`
	// Resend is set if the resource refers to one that is recreated.
	Resend *Resend `json:"resend,omitempty"`
	// MovedFrom is the address, as "Stack.LogicalID", from which the deploy moves the resource in the state before it changes anything.
	// MovedTo is set in the plan of the stack that the resource leaves. The planner sets both.
	MovedFrom string `json:"movedFrom,omitempty"`
	MovedTo   string `json:"movedTo,omitempty"`
	// MovedPath is the address in MovedFrom or MovedTo as "Stack/Path", if the resource has a construct path there.
	MovedPath string `json:"movedPath,omitempty"`
	// MovedWith is set if the resource is one of several that move with a construct.
	MovedWith *MovedConstruct `json:"movedWith,omitempty"`
	// TakesOver applies to a resource that is really a setting of another resource, such as a queue's policy. It names the resource that
	// managed the setting until now, such as the same policy under its old logical ID. If it is set, nothing is created.
	TakesOver string `json:"takesOver,omitempty"`
	// SharedWith is set if another resource already manages the same thing in AWS, such as an identical security group rule. It names that
	// resource, which stays in place. Nothing is created in that case.
	SharedWith string `json:"sharedWith,omitempty"`
	// HeldBy applies to a resource that is really a setting of another resource, such as a queue's policy. If this resource is removed or
	// replaced, but another resource in a template now manages the same setting, HeldBy names that resource. Nothing is deleted then, and
	// Retain is true. See also TakesOver.
	//
	// For the custom resource that empties a bucket or repository, it names that store if the store stays. The handler then gets no Delete.
	HeldBy string `json:"heldBy,omitempty"`
	// DeletionPolicy and UpdateReplacePolicy are the policies that apply to the change. They come from the state for a deletion, and from the
	// template otherwise. Each is "" if it is not specified.
	DeletionPolicy      string `json:"deletionPolicy,omitempty"`
	UpdateReplacePolicy string `json:"updateReplacePolicy,omitempty"`
	// PolicyChanges lists the policies that differ between the state and the template.
	PolicyChanges []PolicyChange `json:"policyChanges,omitempty"`
	// Origin holds the resource's construct path and source location in the CDK app.
	construct.Origin
}

// MovedConstruct has the old and the new address of a construct, as "Stack/Path". From is the name of a stack if that is wrapped in a construct.
type MovedConstruct struct {
	From string `json:"from"`
	To   string `json:"to"`
}

// Switch describes a value that moves an app from one stateful resource to another.
type Switch struct {
	// Property is the top-level property that has the value. It is "" if the value moves to another property or resource.
	Property string `json:"property,omitempty"`
	// From and To name the two resources as "Stack/Resource". One of them is "" if the planner does not find it in a stack.
	From string `json:"from,omitempty"`
	To   string `json:"to,omitempty"`
	// FromID and ToID are their physical IDs, or the values that name them. ToID is "" if the deploy creates the resource.
	FromID string `json:"fromId"`
	ToID   string `json:"toId,omitempty"`
	// Restored is true if the deploy creates the resource from a snapshot or another database, so that it does not start empty.
	Restored bool `json:"restored,omitempty"`
	// ChangedOutside is true if only the live value names the earlier resource. FromID is then masked, unless a stack has that resource.
	ChangedOutside bool `json:"changedOutside,omitempty"`
}

// LeadsToSame reports whether two switches lead to one resource.
func (s Switch) LeadsToSame(other Switch) bool {
	return s.To == other.To && (s.ToID == other.ToID || s.To == "")
}

// PolicyChange describes a changed DeletionPolicy or UpdateReplacePolicy. A value is "" if the policy is not specified.
type PolicyChange struct {
	// Policy is "DeletionPolicy" or "UpdateReplacePolicy".
	Policy string `json:"policy"`
	Old    string `json:"old,omitempty"`
	New    string `json:"new,omitempty"`
}

// PropertyChange describes one changed property of a resource. Old and New are for display. They show dynamic references to secrets
// unresolved, and show values derived from a NoEcho parameter as "***".
type PropertyChange struct {
	// Path is the dot-separated path within the resource's Properties, such as "Tags.0.Value". Adding or removing a whole object or list
	// counts as one change. The position of a removed item is that in the old list, and every other position is that in the new list.
	Path string `json:"path"`
	// OldPath is the path within the old properties. It is set only if it differs, because an item of a list has moved.
	OldPath string `json:"oldPath,omitempty"`
	// Label is the path with the names of list items in place of their positions, such as "Tags[env].Value". It is set only if it differs.
	Label string `json:"label,omitempty"`
	// Item is true if the value is an item of a list.
	Item bool `json:"item,omitempty"`
	Old  any  `json:"old,omitempty"`
	New  any  `json:"new,omitempty"`
	// ChangedOutside is true if the update overwrites drift or an accepted value here. If the template keeps the value, Old equals New.
	ChangedOutside bool `json:"changedOutside,omitempty"`
	// Live is the value that is overwritten, or nil if it was removed. It is "***" unless the schema makes it a number or a boolean.
	// Without ChangedOutside, it is the value that AWS has for a property which the template declares for the first time.
	Live any `json:"live,omitempty"`
	// Unknown is true if the new value is known only after the deploy. NewRefs lists the references that the new value depends on.
	Unknown bool     `json:"unknown,omitempty"`
	NewRefs []string `json:"newRefs,omitempty"`
	// Draft is set if the new value has a string that is partly known. It is that value with "(known after deploy: …)" in place of each
	// unknown part, and not of the whole string.
	Draft any `json:"draft,omitempty"`
	// Replacement says whether this property change requires replacing the resource.
	Replacement schema.Replacement `json:"replacement,omitempty"`
	// Cause is the resource whose replacement or update causes this property to change. It is "" if the property was changed directly.
	Cause string `json:"cause,omitempty"`
	// Losses are those that only the resource's whole properties show. The first change within a top-level property has all of its losses.
	Losses []Loss `json:"losses,omitempty"`
	// Judged is true for a change within lifecycle rules that were compared as a whole. Its own values then add no loss.
	Judged bool `json:"judged,omitempty"`
	// FromSSM is true if Old or New has the value of a plain SSM parameter in place of a dynamic reference.
	FromSSM bool `json:"fromSsm,omitempty"`
	// Kept is true if the template no longer has the setting, and the update leaves its value in AWS as it is.
	Kept bool `json:"kept,omitempty"`
	// LeftToAWS is true if the template no longer has the setting, and it is not known whether AWS's handler resets or keeps it.
	LeftToAWS bool `json:"leftToAws,omitempty"`
}

// Property returns the top-level property that the change is in.
func (pc PropertyChange) Property() string { return topLevel(pc.Path) }

// Known reports whether New is what the deploy sends: no part of it is unknown, secret or a dynamic reference.
func (pc PropertyChange) Known() bool { return !pc.Unknown && len(pc.NewRefs) == 0 && isPlain(pc.New) }

// OutputChange describes a stack output that is added, modified or removed.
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
	// Renamed is true for a removed output that the CDK has generated for a moved resource, and now generates under another name.
	Renamed bool `json:"renamed,omitempty"`
}
