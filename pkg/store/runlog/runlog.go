// Package runlog defines the run log, which records the progress and history of every run (one execution of a command such as deploy). It
// stores:
//
//   - a header with each run's status
//   - a record of each operation, which is written before the operation starts and updated until it has its result
//   - the events that users follow
//   - the current run of each stack
//
// The implementations are DynamoDB (control plane), objects in the state bucket (--direct) and a SQLite file (--local). All of them pass
// the conformance suite in runlogtest.
//
// Recovering an interrupted run starts with a fence: the counter Header.Epoch is raised, and the store then rejects operation records from
// the processes that were executing the run.
//
// Headers and events have no resource properties. An operation has the state entry of its resource, with secrets redacted.
package runlog

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/slipway-cdk/slipway/pkg/aws/requestlog"
	"github.com/slipway-cdk/slipway/pkg/lib/construct"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/diag/codes"
	"github.com/slipway-cdk/slipway/pkg/lib/parallel"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/resource/operation"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
)

// Errors that callers handle. Any other error is a failure of the store, and the call can be retried.
var (
	ErrNotFound = errors.New("run log entry not found")
	// ErrExists is returned by CreateRun if a run with that ID exists.
	ErrExists = errors.New("run already exists")
	// ErrConflict means that the entry has changed since the caller read it.
	ErrConflict = errors.New("run log entry changed meanwhile")
	// ErrFenced means that the run's status or epoch is not the one that the caller expects. Another process is recovering the run, and
	// the caller must stop without changing anything.
	ErrFenced = errors.New("run is fenced: another process is recovering it")
)

// Status is the stage of a run's lifecycle.
type Status string

// A run is NEW when it is requested, and OPEN while it holds its lock and works. It is SETTLING while it is being recovered after an
// interruption, and CLOSED once its result is final. The status never moves backward.
const (
	StatusNew      Status = "NEW"
	StatusOpen     Status = "OPEN"
	StatusSettling Status = "SETTLING"
	StatusClosed   Status = "CLOSED"
)

// Result is how a run ended.
type Result string

// The possible results of a run. PARTIAL means that the run finished, but skipped something or left something behind.
const (
	ResultSucceeded Result = "SUCCEEDED"
	ResultFailed    Result = "FAILED"
	ResultPartial   Result = "PARTIAL"
)

// Rollback is how the automatic rollback of a deploy has ended.
type Rollback string

// A rollback is complete if it has reverted every change of the stack and of its nested stacks.
const (
	RollbackComplete   Rollback = "complete"
	RollbackIncomplete Rollback = "incomplete"
)

// Command is what a run was asked to do.
type Command string

// The commands a run can carry out.
const (
	CommandDeploy  Command = "deploy"
	CommandDestroy Command = "destroy"
	// CommandRollback reverts the changes of failed deploys that the stack's rollback journal lists.
	CommandRollback Command = "rollback"
	// CommandPlan computes a plan and stores it for display, without changing any resource.
	CommandPlan Command = "plan"
	// CommandCancel cancels another run on behalf of a caller that can't do so itself. It involves no stacks.
	CommandCancel Command = "cancel"
)

// Kind says whether a run works on one stack, or is the overall run of a deployment. A deployment's run covers all of the deployment's
// assets and stacks.
type Kind string

// The kinds of run.
const (
	KindStack      Kind = "stack"
	KindDeployment Kind = "deployment"
)

// Counts says how many resources a run has handled, by outcome.
type Counts struct {
	Created   int `json:"created"`
	Updated   int `json:"updated"`
	Replaced  int `json:"replaced"`
	Deleted   int `json:"deleted"`
	Unchanged int `json:"unchanged"`
	Failed    int `json:"failed"`
	Skipped   int `json:"skipped"`
	// Retained counts the resources that have left the stack and stay in AWS. It is omitted if there are none.
	Retained int `json:"retained,omitempty"`
	// Unfinished counts the resources that a stopping run has written, and not waited for. It is omitted if there are none.
	Unfinished int `json:"unfinished,omitempty"`
	// Drifted counts the resources that a drift check has found to be modified or deleted. It is omitted if there are none.
	Drifted int `json:"drifted,omitempty"`
	// Moved counts the resources that have got a new address, with or without another change. MovedOut counts those that have left a stack
	// for another one. Each is omitted if there are none.
	Moved    int `json:"moved,omitempty"`
	MovedOut int `json:"movedOut,omitempty"`
	// Outputs counts the changed outputs of a stack in which a deploy has changed no resource. It is omitted otherwise.
	Outputs int `json:"outputs,omitempty"`
	// Settings counts the changed settings of such a stack, such as its termination protection.
	Settings int `json:"settings,omitempty"`
}

// Changes reports whether a run has changed a resource, its address, an output or a setting.
func (c Counts) Changes() bool {
	return c.Created+c.Updated+c.Replaced+c.Deleted+c.Retained+c.Moved+c.MovedOut+c.Outputs+c.Settings > 0
}

// Failure describes the first error that made a run end as FAILED or PARTIAL.
type Failure struct {
	// Code identifies the kind of failure, such as "operation_failed". It may be empty if a release up to 0.5.0 has stored the failure.
	Code      string `json:"code,omitempty"`
	Summary   string `json:"summary"`
	Detail    string `json:"detail,omitempty"`
	LogicalID string `json:"logicalId,omitempty"`
	// Advised has the commands that Summary and Detail advise.
	Advised diag.Advised `json:"advised,omitempty"`
}

// Header is the status record of one run (one execution of a command such as deploy). The store manages the field Version, and rejects a
// write that has a stale Version with ErrConflict.
type Header struct {
	RunID   string  `json:"runId"`
	Kind    Kind    `json:"kind"`
	Command Command `json:"command"`
	// Stack is the stack that the run works on. It is zero for the overall run of a deployment, which covers several stacks.
	Stack addrs.StackRef `json:"stack"`
	// Root is the ID of the overall run of the deployment that this run belongs to. For that overall run itself, Root equals RunID.
	Root   string `json:"root"`
	Parent string `json:"parent,omitempty"`
	// Owner is the name under which this run holds its lock.
	Owner string `json:"owner"`
	// AccountPrefix is true if the state of the run's stack is stored under a key prefix with its account ID (StateAddress.AccountPrefix).
	AccountPrefix bool `json:"accountPrefix,omitempty"`
	// Moving is set if the S3 keys that this run needs for its state are occupied by the state of stacks in other accounts. It lists those
	// stacks. The run frees the keys by moving each listed stack's state under a prefix for that stack's account.
	Moving []addrs.StackRef `json:"moving,omitempty"`

	Status Status `json:"status"`
	Result Result `json:"result,omitempty"`
	// Epoch is incremented each time that a process takes the run over to recover it. The store rejects an operation record that is written
	// with an older epoch, which locks out ("fences") the processes that were executing the run.
	Epoch int `json:"epoch"`
	// Decision counts the steps in which the deploy engine decides what the run does next (see Next). It is the number of the latest such
	// step.
	Decision int `json:"decision"`
	// Waves counts how many times the run has started a wave, which is a group of operations that start together.
	Waves int `json:"waves"`
	// Execution is the name of the state machine execution that currently executes the run. If SecretNames is true, Execution is empty until
	// the execution has started.
	Execution string `json:"execution,omitempty"`
	// Subject is the stack or the inbox after which a control plane names the executions of a deployment. If it is empty, their names begin
	// with "deployment".
	Subject string `json:"subject,omitempty"`
	// SecretNames is true if the control plane gives the run's Step Functions executions names that callers can't predict.
	SecretNames bool `json:"secretNames,omitempty"`
	// Inline is true if this is the run of a deployment's only stack, and it runs inside the deployment's execution. Execution is then the
	// name of the deployment's execution.
	Inline bool `json:"inline,omitempty"`
	// Audit records who requested a deployment and what they requested. It is nil for the run of a stack, and in headers written by release
	// 0.2.0 or earlier.
	Audit *Audit `json:"audit,omitempty"`
	// Provenance is set for a deploy, destroy or rollback of an outermost stack, unless release 0.11.0 or an earlier one has prepared it.
	// Footprint is then set together with the result.
	Provenance *Provenance `json:"provenance,omitempty"`
	Footprint  Footprint   `json:"footprint,omitzero"`
	// Cause is the error that ended the run's execution early, if that is known.
	Cause string `json:"cause,omitempty"`
	// LockLost is true if the run's lock was removed by force. Its recovery then sends no update and no delete.
	LockLost bool `json:"lockLost,omitempty"`
	// PolicyWritten is when the stacks that this one relies on last wrote an IAM policy. In a closed run, its own writes count too.
	PolicyWritten time.Time `json:"policyWritten,omitzero"`
	// Writes are the latest writes of the stacks that this one relies on. In a closed run, its own writes count too.
	Writes provider.Writes `json:"writes,omitzero"`
	// Recreated has the IDs, names and ARNs of the resources that the run of a nested stack has recreated, and that its outputs refer to.
	Recreated []string `json:"recreated,omitempty"`
	// Waiting says what the run waits for. It is nil while the run works or waits for AWS.
	Waiting *Waiting `json:"waiting,omitempty"`
	// StateETag is the ETag of the stack's state file, as this run last saved it. In a closed run, it is empty if the run has left no state.
	StateETag string `json:"stateEtag,omitempty"`
	// SidecarETag is the ETag of the stack's sidecar file, as this run last saved it. The sidecar accompanies the state file, and has
	// further data about the stack, such as its account and parameters.
	SidecarETag string `json:"sidecarEtag,omitempty"`
	// Phase is the engine's current phase: forward, cleanup or rollback.
	Phase operation.Phase `json:"phase,omitempty"`
	// Rollback says how the automatic rollback of a deploy has ended. It is empty if there was none. A rollback of release 0.5.0 or
	// earlier is never known to be complete, so its outcome is empty or incomplete.
	Rollback Rollback `json:"rollback,omitempty"`

	CreatedAt  time.Time `json:"createdAt"`
	StartedAt  time.Time `json:"startedAt,omitzero"`
	FinishedAt time.Time `json:"finishedAt,omitzero"`
	Counts     Counts    `json:"counts"`
	// DeletedData is true if the deploy has failed, and a rollback would return to a store that has been deleted or released. Like
	// UnstableTarget, it is set in the run of the outermost stack.
	DeletedData bool `json:"deletedData,omitempty"`
	// UnstableTarget is true if the deploy has failed, and a rollback would return to a version that has never been stable.
	UnstableTarget bool `json:"unstableTarget,omitempty"`
	// Unstable lists the resources of the stack and its nested stacks that the run has not waited for.
	Unstable []Unstable `json:"unstable,omitempty"`
	// Unfinished lists the resources of the stack and its nested stacks that the run has left unfinished.
	Unfinished []Unstable `json:"unfinished,omitempty"`
	// Nested has the resource counts of this stack's nested stacks.
	Nested      Counts           `json:"nested,omitzero"`
	Failure     *Failure         `json:"failure,omitempty"`
	Diagnostics diag.Diagnostics `json:"diagnostics,omitempty"`

	Version int64 `json:"-"`
}

// IsNested reports whether the run is that of a nested stack.
func (h Header) IsNested() bool { return h.Stack != addrs.Outermost(h.Stack) }

// RefusesRollback reports whether `slipway rollback` would be refused after the run, so that no advice may name it.
func (h Header) RefusesRollback() bool { return h.DeletedData || h.UnstableTarget }

// NotAllInForce reports whether the run has found that something which its template declares is not in force.
func (h Header) NotAllInForce() bool {
	return h.Failure.HasCode(codes.NotInForce) || slices.ContainsFunc(h.Diagnostics, func(d diag.Diagnostic) bool { return d.Code == codes.NotInForce })
}

// NotAllRestored reports whether a revert of the run or of its nested stacks has left a value of the failed deploy.
func (h Header) NotAllRestored() bool {
	return h.Failure.HasCode(codes.NotRestored) || slices.ContainsFunc(h.Diagnostics, func(d diag.Diagnostic) bool { return d.Code == codes.NotRestored })
}

// Unstable is a resource that AWS was still deploying when its operation ended.
type Unstable struct {
	// Stack is the name of the resource's stack, which may be a nested one.
	Stack     string `json:"stack"`
	LogicalID string `json:"logicalId"`
	Type      string `json:"type"`
	construct.Origin
}

// OpStatus is the stage of an operation's lifecycle.
type OpStatus string

// An operation starts as INTENT, which is recorded before the provider is called. It is RUNNING once the provider has returned a token for
// polling it (a provider.Handle). It ends in one of the three terminal statuses.
const (
	OpIntent    OpStatus = "INTENT"
	OpRunning   OpStatus = "RUNNING"
	OpSucceeded OpStatus = "SUCCEEDED"
	OpFailed    OpStatus = "FAILED"
	OpSkipped   OpStatus = "SKIPPED"
)

// Ended reports whether the operation has its result.
func (s OpStatus) Ended() bool { return s == OpSucceeded || s == OpFailed || s == OpSkipped }

// Lease gives one process, its holder, a limited time to work on an operation. Once the lease has expired, or the holder is known to be
// dead, no process is working on the operation.
type Lease struct {
	Holder string    `json:"holder"`
	Until  time.Time `json:"until"`
}

// OpError is the error of a failed operation, with secrets redacted.
type OpError struct {
	Kind      provider.Kind `json:"kind"`
	Code      string        `json:"code,omitempty"`
	Message   string        `json:"message"`
	RequestID string        `json:"requestId,omitempty"`
	// Call names the API call that has failed, such as "Lambda CreateFunction". It is empty if the error did not come from one.
	Call string `json:"call,omitempty"`
	// Source is the ARN of the Lambda function or the service whose logs may show why the operation failed.
	Source string `json:"source,omitempty"`
	// Advised has the commands that Message advises.
	Advised diag.Advised `json:"advised,omitempty"`
}

// Op is the run log's record of one operation, such as creating a resource, publishing an asset or deploying a stack. It describes the
// latest attempt. These are the valid combinations of its fields:
//
//	Status     Code             Unfinished  Meaning
//	INTENT     -                false       A request may have been sent. Doubts counts the calls without a response.
//	RUNNING    -                false       The provider has returned Handle, and is polled.
//	SUCCEEDED  -                false       It is done. Unstable is true if the run has not waited for stability.
//	SUCCEEDED  unchanged        false       It has found nothing to do. For an asset, the code is already_published.
//	FAILED     - or a cause     false       The attempt has failed. NoEffect is true if the operation has changed nothing. Otherwise After
//	                                        may have the remnant of a create, or the part of an update that was applied.
//	FAILED     - or a cause     true        It has failed after it had written its resource. After is the marked entry.
//	FAILED     stopped          false       A stopping run has ended it before its first write, or while it waited for signals.
//	FAILED     unfinished       true        A stopping run has ended its wait or its spreading. After is the marked entry.
//	SKIPPED    not_repeated     false       The run has lost its lock, and the outcome is unknown. Leaves may name what is left.
//	SKIPPED    not_repeated     true        The same for an update. After has the attempted properties, for the rollback journal.
//	SKIPPED    - or a reason    false       It was not begun, or its delete was postponed or declined. Reason says why.
//
// A failed attempt is final only if the engine's retry policy allows no other. An operation counts as done for the state and the rollback
// journal if it has succeeded or is Unfinished, but its dependents start only if it has succeeded.
//
// Three fields say how a stopping run treats an operation, and none of them says whether it is done:
//
//   - StoppingSince can be set with any status. It stays after the operation has ended.
//   - OnlyReads is true only with RUNNING, after the last write. A stopping run then waits three more seconds for a create or an update.
//   - Leaves is set while the operation spreads a version. With SUCCEEDED and StoppingSince, the version was spread despite the stop.
type Op struct {
	OpID      string           `json:"opId"`
	Kind      operation.Kind   `json:"kind"`
	Action    operation.Action `json:"action"`
	LogicalID string           `json:"logicalId"`
	Type      string           `json:"type,omitempty"`
	Attempt   int              `json:"attempt"`
	Token     string           `json:"token"`
	Epoch     int              `json:"epoch"`
	Wave      int              `json:"wave"`
	Status    OpStatus         `json:"status"`
	Lease     Lease            `json:"lease,omitzero"`
	// Before is the resource's state entry before the operation started. It is absent if the resource had no entry.
	Before Entry `json:"before,omitzero"`
	// After is the resource's state entry after the operation. It is absent if the resource was deleted.
	After Entry `json:"after,omitzero"`
	// Masked holds a keyed digest of each secret that is redacted in Op.After, by property path. If an update failed, it has the digests of
	// the secrets that the update tried to change. The digests are later saved in the sidecar, a file that accompanies the stack's state.
	Masked map[string]string `json:"masked,omitempty"`
	// Attributes is the location of the resource's secret attributes in the run's encrypted store (secret.Vault), or "" if no attribute is
	// secret. In Op.After, those attributes are replaced with "***".
	Attributes string `json:"attributes,omitempty"`
	// PhysicalID identifies the operation's resource. It is set as soon as it is known.
	PhysicalID string `json:"physicalId,omitempty"`
	// Doubts counts the consecutive provider calls that may or may not have taken effect, for example because the response was lost.
	Doubts int `json:"doubts,omitempty"`
	// Doubt is the kind of error that the most recent call with an unknown outcome returned. Such a call may or may not have taken effect.
	Doubt provider.Kind `json:"doubt,omitempty"`
	// Drifted lists the properties whose live values differed from the expected ones before an update. It is nil if the resource was not
	// read.
	Drifted []string `json:"drifted,omitzero"`
	// Former is set for an update that adds properties to a resource. It holds the values that those properties had in AWS before the
	// update (see provider.Request.Former).
	Former json.RawMessage `json:"former,omitempty"`
	// Overwritten has the drift and the accepted values that an update overwrites, for its rollback. Text that only AWS had is encrypted.
	Overwritten json.RawMessage `json:"overwritten,omitempty"`
	// References has the values of the operation's dynamic references until it has ended for good. Secret ones are encrypted.
	References json.RawMessage `json:"references,omitempty"`
	// OnlyReverts is true if an update does nothing but revert drift, or take over the wait for an unfinished resource. It is not
	// rolled back.
	OnlyReverts bool `json:"onlyReverts,omitempty"`
	// FullMessage is the message of Error with the values of properties, if those were masked for the callers of a control plane.
	FullMessage string `json:"fullMessage,omitempty"`
	// PolicyWritten is that of the header of ChildRun.
	PolicyWritten time.Time `json:"policyWritten,omitzero"`
	// Writes is that of the header of ChildRun.
	Writes provider.Writes `json:"writes,omitzero"`
	// Recreated is that of the header of ChildRun.
	Recreated []string `json:"recreated,omitempty"`
	// Unsent is set if the resource refers to a recreated one, and the operation could not write all those references again.
	Unsent *Unsent `json:"unsent,omitempty"`
	// NotInForce is set if the operation has succeeded, but a part of it has had no effect.
	NotInForce *provider.NotInForce `json:"notInForce,omitempty"`
	// Stage records how far an operation that takes several calls has got. For example, a replacement may already have deleted the old
	// resource. Stage is "" until the first call has ended.
	Stage  string           `json:"stage,omitempty"`
	Handle *provider.Handle `json:"handle,omitempty"`
	// Exact is set for an update that CloudFormation makes in a temporary stack.
	Exact *Exact `json:"exact,omitempty"`
	// Waiting is the message of the attempt's last RESOURCE_PROGRESS event, and Reports counts those events.
	Waiting string `json:"waiting,omitempty"`
	Reports int    `json:"reports,omitempty"`
	// NotBefore is the earliest time at which it is worth polling or retrying the operation.
	NotBefore time.Time `json:"notBefore,omitzero"`
	Error     *OpError  `json:"error,omitempty"`
	// Requests are the attempt's last requests to AWS, the oldest first. An operation that has succeeded or was skipped has none.
	Requests []requestlog.Request `json:"requests,omitempty"`
	// NoEffect is true if the operation has failed and is known to have changed nothing (provider.Error.NoEffect).
	NoEffect bool `json:"noEffect,omitempty"`
	// Unstable is true if the operation has succeeded before its resource was stable.
	Unstable bool `json:"unstable,omitempty"`
	// Unfinished is true if the operation has not succeeded, but has written its resource. After is then the marked entry.
	Unfinished bool `json:"unfinished,omitempty"`
	// StoppingSince is when the operation has learned that its run is stopping.
	StoppingSince time.Time `json:"stoppingSince,omitzero"`
	// OnlyReads and Leaves are those of the provider's last response, while the operation is in progress.
	OnlyReads bool   `json:"onlyReads,omitempty"`
	Leaves    string `json:"leaves,omitempty"`
	// Young is true if the failure may be due to eventual consistency, because a resource that the operation refers to was written just
	// before.
	Young bool `json:"young,omitempty"`
	// Unrecognized is true if the error of a Young failure says nothing that points to eventual consistency.
	Unrecognized bool `json:"unrecognized,omitempty"`
	// Failures counts the operation's earlier failed attempts, by kind of error.
	Failures map[provider.Kind]int `json:"failures,omitempty"`
	// Spent is how long the failed attempts have taken, by kind of error. It lacks the pauses between them.
	Spent  map[provider.Kind]time.Duration `json:"spent,omitempty"`
	Reason string                          `json:"reason,omitempty"` // why it was skipped
	// Advised has the commands that Reason and Waiting advise.
	Advised diag.Advised `json:"advised,omitempty"`
	// Code identifies Reason or Error, if Slipway's logic depends on which it is.
	Code string `json:"code,omitempty"`
	// ChildRun is set for an operation that deploys or destroys a whole stack. It is the ID of the run that was started for that stack.
	ChildRun   string    `json:"childRun,omitempty"`
	StartedAt  time.Time `json:"startedAt,omitzero"`
	FinishedAt time.Time `json:"finishedAt,omitzero"`
	// Folded is unused: the engine neither sets nor reads it.
	Folded bool `json:"folded,omitempty"`
	// AcceptedAt is when the provider first reported, in this attempt, that the operation was in progress and had to be polled.
	AcceptedAt time.Time `json:"acceptedAt,omitzero"`

	Version int64 `json:"-"`
}

// Role returns what the operation is for.
func (op Op) Role() operation.Role { return operation.RoleOf(op.OpID) }

// Unsent says why a resource that refers to a recreated one was not written again.
type Unsent struct {
	Reason string `json:"reason"`
	// Retry is true if the next deploy tries again. Gone is true if the resource no longer exists.
	Retry bool `json:"retry,omitempty"`
	Gone  bool `json:"gone,omitempty"`
}

// Filter narrows ListRuns. Fields with the zero value match everything.
type Filter struct {
	Stack addrs.StackRef // only the non-empty fields of the StackRef must match
	Root  string
	// Open excludes CLOSED runs. The cost of such a listing does not grow with the number of closed runs.
	Open  bool
	Limit int
	// Since and Before select runs by creation time, in the half-open range [Since, Before). A zero time leaves that end unbounded.
	Since, Before time.Time
	// BriefChildren makes Limit count only root runs. A store may then return the other runs without reading their headers: they have
	// only RunID, Root, Kind, Stack and CreatedAt. It can't be combined with Stack or Open.
	BriefChildren bool
}

// Counts reports whether a run with this ID and root counts towards the filter's limit.
func (f Filter) Counts(runID, root string) bool { return !f.BriefChildren || runID == root }

// Store keeps the run log. Reads of one run are strongly consistent; ListRuns may lag.
// Implementations are safe for concurrent use by several processes.
//
// There are two exceptions, both for a run that this process has created. Package carried serves its reads from memory, so only
// UncachedHeader is sure to see another process's fence. With --direct, its writes are stored in the background, and a later call reports
// their failure. There, UpdateHeader waits if the header has the status SETTLING or the field Moving, because recovery relies on those.
//
// A wrapper that embeds a Store and overrides Header, Ops or PutOp does not see the calls of their variants: UncachedHeader, OpsByID, PutOps
// and PutOpWithEvent. It must override those too.
type Store interface {
	// CreateRun stores a new header, or returns ErrExists and changes nothing.
	CreateRun(ctx context.Context, h Header) (Header, error)
	// Header returns the header of a run, or ErrNotFound.
	Header(ctx context.Context, runID string) (Header, error)
	// UncachedHeader is like Header, but never uses a cached header. Use it for a check that must see a fence that is already stored.
	UncachedHeader(ctx context.Context, runID string) (Header, error)
	// UpdateHeader stores h and returns it with its new Version. It returns ErrConflict if h.Version differs from the stored version.
	UpdateHeader(ctx context.Context, h Header) (Header, error)
	// ListRuns returns headers, newest first.
	ListRuns(ctx context.Context, f Filter) ([]Header, error)

	// SetHead records which run is a stack's current run. The method Head returns the ID that was recorded, or "" if there is none.
	SetHead(ctx context.Context, stack addrs.StackRef, runID string) error
	Head(ctx context.Context, stack addrs.StackRef) (string, error)

	// PutOp atomically checks two conditions and stores an operation record. First, the run's header must have the status `in` and the
	// epoch op.Epoch. Otherwise another process has taken the run over, and PutOp returns ErrFenced. Second, the stored record must have
	// the version op.Version, or PutOp returns ErrConflict. Version 0 means that no record may exist yet. On success, PutOp returns op with
	// its new Version.
	PutOp(ctx context.Context, runID string, in Status, op Op) (Op, error)
	// PutOps is like PutOp for each of several independent operations, and returns them in their order. If it fails, any of them may have
	// been written. A store that can't write them together uses [PutEach].
	PutOps(ctx context.Context, runID string, in Status, ops []Op) ([]Op, error)
	// PutOpWithEvent is like PutOp, but also appends an event if that needs no further request. If appended is false, the caller must
	// call Append. The event of a rejected operation is never appended.
	PutOpWithEvent(ctx context.Context, runID string, in Status, op Op, e Event) (stored Op, appended bool, err error)
	// Op returns one operation record, or ErrNotFound.
	Op(ctx context.Context, runID, opID string) (Op, error)
	// Ops returns every operation record of a run, ordered by id.
	Ops(ctx context.Context, runID string) ([]Op, error)
	// OpsByID returns the existing operations with the given IDs, in any order. It may return other operations of the run too.
	OpsByID(ctx context.Context, runID string, ids []string) ([]Op, error)

	// Append stores events, and ignores an event whose ID the run already has. IDs are deterministic, so a retried step emits no
	// duplicates.
	Append(ctx context.Context, events ...Event) error
	// Events returns a run's events, ordered by ID. It includes only events whose ID is greater than the `after` argument.
	Events(ctx context.Context, runID, after string) ([]Event, error)

	// ForgetEvents deletes all events of a closed run except the final one, which clients that watch the run wait for. Like Forget, it is
	// idempotent, and finishes an interrupted deletion.
	ForgetEvents(ctx context.Context, runID string) error
	// Forget deletes all data of a closed run. It deletes the header last.
	Forget(ctx context.Context, h Header) error
}

// PutEach implements Store.PutOps with concurrent calls of s.PutOp.
func PutEach(ctx context.Context, s Store, runID string, in Status, ops []Op) ([]Op, error) {
	return parallel.Map(ops, func(op Op) (Op, error) {
		stored, err := s.PutOp(ctx, runID, in, op)
		if err != nil {
			return stored, fmt.Errorf("recording %s: %w", op.OpID, err)
		}
		return stored, nil
	})
}

// SetReason sets Reason to a text that may advise commands.
func (op *Op) SetReason(reason diag.Text) {
	op.Reason = reason.Plain
	op.Advised = op.Advised.And(reason.Advised).In(op.Reason, op.Waiting)
}
