// Package operation has the terms that a plan and the run log share: the kind, the action, the phase and the role of an operation. Their
// values are stored.
package operation

// Kind says what an operation works on.
type Kind string

// The kinds of operation.
const (
	KindResource Kind = "resource"
	KindAsset    Kind = "asset"
	KindStack    Kind = "stack"
)

// Action is what an operation does.
type Action string

// The actions of operations. Two of them change only the state and don't call AWS. ActionForget removes a retained resource from the state.
// ActionRecord updates something in a resource's state entry, such as its DeletionPolicy.
const (
	ActionCreate Action = "create"
	ActionUpdate Action = "update"
	// ActionReplace creates the replacement of a resource. A separate operation in the cleanup phase deletes the old resource.
	ActionReplace Action = "replace"
	ActionDelete  Action = "delete"
	ActionForget  Action = "forget"
	ActionRecord  Action = "record"
	ActionPublish Action = "publish"
	ActionDeploy  Action = "deploy"
	ActionDestroy Action = "destroy"
	// ActionRollback reverts the changes that failed runs made to a stack, according to its rollback journal.
	ActionRollback Action = "rollback"
)

// Phase orders the operations of a run. All forward operations run first, then the cleanup operations. A rollback has only the rollback
// phase.
type Phase string

// These constants are the phases of a plan. The forward phase creates and updates resources, the cleanup phase deletes removed and replaced
// resources, and the rollback phase reverts earlier operations.
const (
	PhaseForward  Phase = "forward"
	PhaseCleanup  Phase = "cleanup"
	PhaseRollback Phase = "rollback"
)
