// Package codes has the codes that Slipway's own logic depends on. A code identifies a diagnostic, a run's failure, or the message of an
// operation or an event. A message may be reworded, but its code stays, because runs store it and users' programs read it.
//
// A code that nothing tests is a string literal where its diagnostic is built. Read the code of anything that was stored with Of or
// OfMessage, because earlier releases stored none.
package codes

// TooManyRuns means that a search of the audit trail would have to read too many records.
const TooManyRuns = "too_many_runs"

// ControlPlaneOutdated means that a control plane has a lower protocol than the command line.
const ControlPlaneOutdated = "control_plane_outdated"

// ApprovalFrozen warns that a freeze keeps a waiting run from being approved now. In contrast, the warning of the run's plan has the code
// Frozen, and its freeze may have ended since.
const ApprovalFrozen = "approval_frozen"

// The codes of a run that has ended before it changed anything.
const (
	NotAdmitted        = "not_admitted"
	WrongExecutionName = "wrong_execution_name"
	Rejected           = "rejected"
	ApprovalExpired    = "approval_expired"
	StalePlan          = "stale_plan"
	StackLocked        = "stack_locked"
	// Frozen means that a freeze of the admission policy covers a stack. It is also the code of a plan's warning about that.
	Frozen = "frozen"
	// Superseded means that a newer deploy or upload has taken the place of the run.
	Superseded = "superseded"
	// NotBegun means that the deployment ended before the stack's run started.
	NotBegun = "not_begun"
	// UnexpectedState means that another run has changed a stack since this run was requested.
	UnexpectedState = "unexpected_state"
	// OutsideValueChanged means that a value from outside the stack, such as an export, has changed since the plan was approved.
	OutsideValueChanged = "outside_value_changed"
	// RevertHeld means that a deploy would change a stack that a person has reverted. RevertInexact means that a revert would not restore
	// its version exactly. Neither has consent.
	RevertHeld    = "revert_held"
	RevertInexact = "revert_inexact"
	// NothingToRollBack warns that no stack of a rollback has a failed deploy to revert.
	NothingToRollBack = "nothing_to_roll_back"
	// VersionUnavailable means that a revert can't restore the version of a stack.
	VersionUnavailable = "version_unavailable"
	// NotStable means that a resource has not been seen stable since an earlier run has changed it.
	NotStable = "not_stable"
	// DataDeleted means that a rollback is refused, because the cleanup of a deploy that it would revert has deleted a stateful resource.
	DataDeleted = "data_deleted"
	// ExportInUse means that another stack uses an export or an output that a command would take away.
	ExportInUse = "export_in_use"
	// AssetOmitted means that an asset is neither published nor uploaded.
	AssetOmitted = "asset_omitted"
	// AssetStorageMissing means that an asset's bucket or repository does not exist. The advice says how to create it.
	AssetStorageMissing = "asset_storage_missing"
	// DataLoss means that a deploy would delete or abandon data without consent. IndexRebuilt means that it would rebuild an index of a
	// table without --force-stateful-recreation.
	DataLoss     = "data_loss"
	IndexRebuilt = "index_rebuilt"
	// NameTaken means that a resource with a new custom name already exists.
	NameTaken = "name_taken"
	// ReplacementNameConflict means that a new resource needs the custom name of one that the stack still has.
	ReplacementNameConflict = "replacement_name_conflict"
	// RollbackPending means that a deploy of a stack has failed, and has not been rolled back.
	RollbackPending = "rollback_pending"
	// MovesNotRecorded means that a command was denied the write that lets later plans recognize an older commit.
	MovesNotRecorded = "moves_not_recorded"
	// StackInPreview means that a stack belongs to another preview.
	StackInPreview = "stack_in_preview"
)

// The codes of a stack that has no state.
const (
	// StackNotDeployed is reported by the command line, and StackNotFound by a run.
	StackNotDeployed = "stack_not_deployed"
	StackNotFound    = "stack_not_found"
)

// The codes of a run that was stopped.
const (
	// Cancelled is also the code of an operation that was skipped only because of the cancellation.
	Cancelled = "cancelled"
	// ProcessSuspended means that the process has given up its runs, because others may have taken them over.
	ProcessSuspended = "process_suspended"
)

// The codes of a template that can't be evaluated.
const (
	NoResources          = "no_resources"
	ValueTooLarge        = "value_too_large"
	TemplateTooComplex   = "template_too_complex"
	NestedStacksTooLarge = "nested_stacks_too_large"
)

// NotInForce is the code of a warning that something which the template declares has had no effect. A deploy with such a warning ends as
// PARTIAL, and its failure has the same code.
const NotInForce = "not_in_force"

// NotRestored is the code of a warning that a revert has succeeded without restoring everything. The rollback is then incomplete. A
// rollback by command ends as PARTIAL, and its failure has the same code.
const NotRestored = "not_restored"

// ValueMadeUp is the code of the warnings about values that the sandbox has made up.
const ValueMadeUp = "value_made_up"

// The codes of a plan that may lack changes.
const (
	// NotCompared means that a stack's changes can't be computed before the deploy.
	NotCompared = "not_compared"
	// NotChecked means that the role of a diff may not read something that the plan depends on.
	NotChecked = "not_checked"
	// AccessDenied means that a policy has denied a request.
	AccessDenied = "access_denied"
	// DriftFound and DriftUnchecked mean that --on-drift has found drift that stays, or could not check a resource.
	DriftFound     = "drift_found"
	DriftUnchecked = "drift_unchecked"
)

// IsOfDrift reports whether a code is a finding of --on-drift.
func IsOfDrift(code string) bool { return code == DriftFound || code == DriftUnchecked }

// The codes of the reasons with which an operation ends.
const (
	// Unchanged means that the operation turned out to have nothing to do.
	Unchanged = "unchanged"
	// AlreadyPublished means that every destination already had the asset.
	AlreadyPublished = "already_published"
	// AssetStorageNotFound means that an upload found no bucket or repository. Unlike AssetStorageMissing, it comes without advice.
	AssetStorageNotFound = "asset_storage_not_found"
	// DeletePostponed means that AWS will accept the delete only hours later.
	DeletePostponed = "delete_postponed"
	// NotRepeated means that a recovery has not sent the operation again, so that its outcome is unknown.
	NotRepeated = "not_repeated"
	// Stopped means that a stopping run has ended the operation, which has had no error of its own. It is also the code of the failure of a
	// nested stack's run that has stopped only because another part of its outermost stack has failed.
	Stopped = "stopped"
	// Unfinished is like Stopped, for an operation that has left its resource unfinished. It is also the code of the warning about such a
	// resource.
	Unfinished = "unfinished"
)

// The codes of the failures that another deploy would repeat. Their diagnostics have the way out.
const (
	// ResourceDeleted means that the state has a resource which was deleted outside Slipway.
	ResourceDeleted = "resource_deleted"
	// DeleteFailed means that the stack keeps a resource whose delete has failed.
	DeleteFailed = "delete_failed"
)

// The codes of rollouts.
const (
	// RevertDiffers means that a revert won't restore the earlier version exactly.
	RevertDiffers = "revert_differs"
	// RevertLacksStacks means that a revert has left out stacks of the earlier version.
	RevertLacksStacks = "revert_lacks_stacks"
	// RevertNotApproved means that a revert was rejected, or that its approval request has expired.
	RevertNotApproved = "revert_not_approved"
	// NotAllowed is the reason of a step for which the rollout lacks a permission.
	NotAllowed = "not_allowed"
	// NeedsNewRollout is a failure that a retry can't fix.
	NeedsNewRollout = "needs_new_rollout"
)

// CloudFormationWouldReplace means that a change set was not executed, because it would remove or replace resources.
const CloudFormationWouldReplace = "cloudformation_would_replace"

// NestedStackUsesIt is the code of a rollback's operation that was not begun, because a nested stack that was not rolled back depends on
// its resource.
const NestedStackUsesIt = "nested_stack_uses_it"

// OrphanRetained means that an orphan stays in AWS, and that the stack does not use it again.
const OrphanRetained = "orphan_retained"

// The codes of warnings that a plan may show itself.
const (
	ResourcesMoved   = "resources_moved"
	ResourceRetained = "resource_retained"
	UpdateSideEffect = "update_side_effect"
)

// ReportFailed means that a control plane could not return a run's outputs or its whole error to the caller.
const ReportFailed = "report_failed"

// LockNotReleased means that a run has its result, and that a stack is still locked.
const LockNotReleased = "lock_not_released"

// DiagnosticsOmitted is the code of the diagnostic that counts those for which a run's header has no room.
const DiagnosticsOmitted = "diagnostics_omitted"
