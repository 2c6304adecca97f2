// Package plan turns the changes that package diff finds into operations, and decides which operations run next. It does no I/O: the
// planner passes in the state and stores the results.
//
// A Plan is a dependency graph of operations in phases. The forward phase creates and updates resources. The cleanup phase deletes
// removed and replaced resources once the forward phase has succeeded. The rollback phase reverts earlier operations. A wave is the set
// of operations that can make progress at one time. A leftover is a resource that an earlier run should have deleted.
//
// The files:
//
//   - plan.go, loss.go, outline.go and policy.go have the data types.
//   - build.go plans the deploy or destroy of one stack, and deployment.go plans a deployment of several stacks.
//   - rollback.go plans the rollback of the current run, and replay.go plans a rollback from the rollback journal.
//     rollback_order.go orders both.
//   - next.go and order.go choose waves. pace.go slows them down for throttling, and delay.go for IAM's eventual consistency.
package plan

import (
	"github.com/slipway-cdk/slipway/pkg/plan/diff"
	"github.com/slipway-cdk/slipway/pkg/resource/operation"
)

// A plan shares these types with the run log. Package operation explains them and their values.
type (
	OperationKind = operation.Kind
	Action        = operation.Action
	Phase         = operation.Phase
)

// The kinds, the actions and the phases of operations.
const (
	KindResource = operation.KindResource
	KindAsset    = operation.KindAsset
	KindStack    = operation.KindStack

	ActionCreate   = operation.ActionCreate
	ActionUpdate   = operation.ActionUpdate
	ActionReplace  = operation.ActionReplace
	ActionDelete   = operation.ActionDelete
	ActionForget   = operation.ActionForget
	ActionRecord   = operation.ActionRecord
	ActionPublish  = operation.ActionPublish
	ActionDeploy   = operation.ActionDeploy
	ActionDestroy  = operation.ActionDestroy
	ActionRollback = operation.ActionRollback

	PhaseForward  = operation.PhaseForward
	PhaseCleanup  = operation.PhaseCleanup
	PhaseRollback = operation.PhaseRollback
)

// Operation is one step of a plan.
type Operation struct {
	// ID is unique in the run. For a resource with the logical ID "Queue", the ID is normally "Queue". "Queue.old" cleans up the old resource
	// after a replacement.
	//
	// In a rollback, "Queue.undo" reverts a change, and "Queue.undo.old" removes a replacement. If the resource is reverted several times,
	// the ID has the form "Queue.{n}.undo".
	//
	// In a deployment of several stacks, the ID is "asset.{hash}" or "stack.{name}".
	ID        string        `json:"id"`
	Kind      OperationKind `json:"kind"`
	Action    Action        `json:"action"`
	Phase     Phase         `json:"phase"`
	LogicalID string        `json:"logicalId"`
	Type      string        `json:"type,omitempty"`
	// DependsOn lists the IDs of the operations that must succeed before this one starts.
	DependsOn []string `json:"dependsOn,omitempty"`
	// After lists the IDs of the operations that must have ended before this one starts, successfully or not.
	After []string `json:"after,omitempty"`
	// Pass divides a rollback into consecutive parts. An operation starts only when all operations with a lower Pass have ended. One that
	// waits for an operation of a later pass belongs to that pass.
	Pass int `json:"pass,omitempty"`
	// Speculative is true if the operation may turn out to have nothing to do. An example is the deletion of the old resource after an
	// update that may or may not replace it.
	Speculative bool `json:"speculative,omitempty"`
	// MayReplace is true for an update that may turn out to be a replacement. It counts as a replacement if the provider returns a different
	// physical ID.
	MayReplace bool `json:"mayReplace,omitempty"`
	// Await is true if the run polls the operation until the resource is stable, as with --full-wait.
	Await bool `json:"await,omitempty"`
	// Failing is true if the plan has read the resource as failing. The version that the operation changes has then never been stable.
	Failing bool `json:"failing,omitempty"`
	// Retain is true if the old resource stays in AWS when the operation replaces it or removes it from the state.
	Retain bool `json:"retain,omitempty"`
	// TracksRetained is true if the retained resource goes on the stack's cleanup list, because the app may still use it. The cleanup of
	// this or a later run releases it from there.
	TracksRetained bool `json:"tracksRetained,omitempty"`
	// DeleteFirst is true if the old resource and its replacement can't coexist. The operation itself deletes the old resource before
	// it creates the new one, and there is no cleanup operation for it.
	DeleteFirst bool `json:"deleteFirst,omitempty"`
	// Policy is the DeletionPolicy or UpdateReplacePolicy that applies when this operation or its rollback removes the resource. It is
	// Delete, Retain, Snapshot, RetainExceptOnCreate, or "" if no policy is specified.
	Policy string `json:"policy,omitempty"`
	// PhysicalID identifies the resource that a cleanup or a rollback works on, if it is known at planning time.
	PhysicalID string `json:"physicalId,omitempty"`
	// Leftover is true if the operation removes an old resource that an earlier deployment has left, so that it is no part of a
	// replacement by this one.
	Leftover bool `json:"leftover,omitempty"`
	// Undoes is the id of the operation that this one reverts.
	Undoes string `json:"undoes,omitempty"`
	// Readers has the existing resources that are stale if this operation recreates its resource, each with the properties that have to
	// name that resource. If a reader has no properties here, it is known to name it.
	Readers map[string][]string `json:"readers,omitempty"`
	// ChildRun is set only if the operation deploys, destroys or rolls back a whole stack. Such an operation starts a separate run for the
	// stack, and ChildRun is that run's ID.
	ChildRun string `json:"childRun,omitempty"`
}

// Role returns what the operation is for.
func (op Operation) Role() operation.Role { return operation.RoleOf(op.ID) }

// Plan lists the operations of one run and their dependencies. It is stored as plan.json and never changes.
type Plan struct {
	Version    int         `json:"version"`
	Operations []Operation `json:"operations"`
	// Unchanged counts the resources that stay as they are.
	Unchanged int `json:"unchanged"`
	// Irreversible lists, in a rollback plan, the operations that can't be reverted, with the reason.
	Irreversible []Irreversible `json:"irreversible,omitempty"`
}

// Version is the version of plan.json.
const Version = 1

// Irreversible is an operation that a rollback can't fully revert.
type Irreversible struct {
	// ID identifies the operation, and LogicalID identifies its resource.
	ID        string `json:"id"`
	LogicalID string `json:"logicalId"`
	Reason    string `json:"reason"`
	// Emptied is true if the resource is recreated without its data. If it is false, the rollback leaves the resource unchanged.
	Emptied bool `json:"emptied,omitempty"`
}

// Revert describes the version that a stack returns to.
type Revert struct {
	Version string `json:"version"`
	// Commit and Subject are what the requester of that version has reported.
	Commit  string `json:"commit,omitempty"`
	Subject string `json:"subject,omitempty"`
	// Undoes is the ID of the deploy that is reverted. It is empty if the caller has named the version.
	Undoes string `json:"reverted,omitempty"`
	// Switches is that of request.Return.
	Switches []string `json:"switches,omitempty"`
}

// StackView is the redacted plan of one stack, as shown to users.
type StackView struct {
	Stack   string              `json:"stack"`
	Region  string              `json:"region"`
	Account string              `json:"account"`
	Command string              `json:"command"`
	Changes []diff.Change       `json:"changes"`
	Outputs []diff.OutputChange `json:"outputs,omitempty"`
	// Settings are the changed settings of the stack itself, such as its termination protection.
	Settings []SettingChange `json:"settings,omitempty"`
	// Broadened lists the IAM and security group changes that may allow more than before.
	Broadened []diff.Broadening `json:"broadened,omitempty"`
	// Access says who gains and who loses which actions on what. It is not set for a destroy.
	Access []diff.AccessChange `json:"access,omitempty"`
	// Unchanged counts the resources that stay as they are.
	Unchanged int `json:"unchanged"`
	// Undecided says why the stack's changes can't be computed until another stack is deployed, or with the role of a diff. If it is set, no
	// changes are listed.
	Undecided string `json:"undecided,omitempty"`
	// Replay is set for a rollback. It says whether and how each change in the stack's rollback journal is reverted.
	Replay []Entry `json:"replay,omitempty"`
	// Nested is set for a nested stack. The view of a nested stack is listed after its parent's.
	Nested *NestedView `json:"nested,omitempty"`
	// Preview is the name of the preview environment that the stack belongs to. It is set for a stack that is being destroyed.
	Preview string `json:"preview,omitempty"`
	// Pruned is true if a deploy destroys the stack, because the app no longer has it.
	Pruned bool `json:"pruned,omitempty"`
	// Duplicate is true if the deploy creates a second copy of a stack that CloudFormation manages.
	Duplicate bool `json:"duplicate,omitempty"`
	// Predecessor is a deployed stack with stateful resources whose place this new stack seems to take, because the file of moves has such
	// an entry for another environment.
	Predecessor string `json:"predecessor,omitempty"`
	// Losses are the changes of a deploy that need consent. It is nil if no change reaches the level "stateful", and in the plans of
	// release 0.11.0 and earlier.
	Losses []Loss `json:"losses,omitzero"`
	// Revert is set for an outermost stack that `slipway revert` returns to an earlier version.
	Revert *Revert `json:"revert,omitempty"`
	// RevertsDrift is true if the deploy reverts drift in the stack, even if the stack can't be compared.
	RevertsDrift bool `json:"revertsDrift,omitempty"`
	// Outline describes how the changes would be applied. It is set only if the caller requested it.
	Outline *Outline `json:"outline,omitempty"`
	// StateETag is that of the state which an outermost stack was compared with. A control plane does not report it.
	StateETag string `json:"-"`
	// SecurityGroups has the names of the stack's security groups whose IDs are among the changed values, by ID. It is only for display.
	SecurityGroups map[string]string `json:"securityGroups,omitempty"`
}

// SettingChange is the change of a setting that belongs to a deployed stack, and to none of its resources.
type SettingChange struct {
	// Name is such as "termination protection". Old and New are the values as people read them.
	Name string `json:"name"`
	Old  string `json:"old"`
	New  string `json:"new"`
}

// NestedView identifies the parent of a nested stack in a plan that is shown to users. The nested stack's name (StackView.Stack) has the
// form "{parent}~{logicalId}" (docs/maintainers/state-format.md#nested-stacks).
type NestedView struct {
	// Parent is the name of the parent stack, as in StackView.Stack. LogicalID is the logical ID of the nested stack in the parent's
	// template.
	Parent    string `json:"parent"`
	LogicalID string `json:"logicalId"`
	// Gone is true if the nested stack is in the parent's state but no longer in its template.
	Gone bool `json:"gone,omitempty"`
	// Undecided says why the nested stack's changes can't be computed before the deploy. If it is set, no changes are listed for that
	// stack.
	Undecided string `json:"undecided,omitempty"`
}
