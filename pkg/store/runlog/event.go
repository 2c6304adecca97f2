package runlog

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/slipway-cdk/slipway/pkg/aws/requestlog"
	"github.com/slipway-cdk/slipway/pkg/lib/construct"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
)

// EventVersion is the version of the event format. It increases when a field changes its meaning, but not when a field is added.
const EventVersion = 1

// EventType is the type of an event.
type EventType string

// The event types. A run emits RUN_STARTED, PLANNED, the events of waves and operations, and then exactly one RUN_FINISHED.
const (
	RunStarted     EventType = "RUN_STARTED"
	Planned        EventType = "PLANNED"
	WaveStarted    EventType = "WAVE_STARTED"
	OpStarted      EventType = "RESOURCE_STARTED"
	OpProgress     EventType = "RESOURCE_PROGRESS" // Message says what the operation waits for; "" withdraws the last one
	OpDone         EventType = "RESOURCE_SUCCEEDED"
	OpFail         EventType = "RESOURCE_FAILED"
	OpSkip         EventType = "RESOURCE_SKIPPED"
	OpRetain       EventType = "RESOURCE_RETAINED"
	OpRetry        EventType = "RESOURCE_RETRYING"
	AssetStarted   EventType = "ASSET_STARTED"
	AssetPublished EventType = "ASSET_PUBLISHED"
	AssetSkipped   EventType = "ASSET_SKIPPED" // not published, which is not a failure; Message says why
	AssetFailed    EventType = "ASSET_FAILED"
	StackStarted   EventType = "STACK_STARTED" // ChildRun is the ID of the stack's run
	StackFinished  EventType = "STACK_FINISHED"
	// WaitingForLock reports that the stack is locked. Message has the lock's owner and this run's place in the queue.
	WaitingForLock EventType = "WAITING_FOR_LOCK"
	// WaitingForIAM reports that the run only waits for a changed IAM policy to take effect. Message says for how long.
	WaitingForIAM EventType = "WAITING_FOR_IAM"
	// ApprovalRequested reports that a run is waiting for an approval. Message has the details.
	ApprovalRequested EventType = "APPROVAL_REQUESTED"
	// Queued reports that a run is waiting for capacity or for an earlier run. Message has the details.
	Queued EventType = "QUEUED"
	// RunningMacros reports that planning waits for the template's macros.
	RunningMacros   EventType = "RUNNING_MACROS"
	RollbackStarted EventType = "ROLLBACK_STARTED"
	Warned          EventType = "WARNING"
	RunFinished     EventType = "RUN_FINISHED"
	// Drifted reports that a resource was modified or deleted, and the event's Action says which. Message lists the drifted properties.
	Drifted EventType = "RESOURCE_DRIFTED"
	// DriftChecked has the summary of a stack's drift check. Under --on-drift, a plan or a deployment emits both events for its stacks,
	// with one Time for a whole check. Counts.Skipped is then the number of resources that could not be read.
	DriftChecked EventType = "DRIFT_CHECKED"
	// TaskProgress reports in its Message what a state command that takes long is doing.
	TaskProgress EventType = "TASK_PROGRESS"
	// Moved reports a Move that a deployment has made before it changed its stacks. The event is about the new address.
	Moved EventType = "RESOURCE_MOVED"
)

// Event is one entry in a run's timeline. It has metadata, and never a property value.
type Event struct {
	Version int `json:"v"`
	// ID orders the events of one run and identifies duplicates. See EventID.
	ID        string    `json:"id"`
	Type      EventType `json:"type"`
	Time      time.Time `json:"time"`
	RunID     string    `json:"runId"`
	Root      string    `json:"root,omitempty"`
	Stack     string    `json:"stack,omitempty"`
	Account   string    `json:"account,omitempty"`
	Region    string    `json:"region,omitempty"`
	Command   Command   `json:"command,omitempty"`
	LogicalID string    `json:"logicalId,omitempty"`
	// ResourceType is the CloudFormation type, or "asset" or "stack".
	ResourceType string `json:"resourceType,omitempty"`
	// Action is the plan's action: create, update, replace, delete, publish, deploy, destroy. The event of a state command has that
	// command's own word instead, such as a drift status.
	Action     string `json:"action,omitempty"`
	Wave       int    `json:"wave,omitempty"`
	Attempt    int    `json:"attempt,omitempty"`
	PhysicalID string `json:"physicalId,omitempty"`
	DurationMs int64  `json:"durationMs,omitempty"`
	// Total is the number of operations of the run (on PLANNED).
	Total    int      `json:"total,omitempty"`
	ChildRun string   `json:"childRun,omitempty"`
	Message  string   `json:"message,omitempty"`
	Error    *OpError `json:"error,omitempty"`
	Result   Result   `json:"result,omitempty"`
	Counts   *Counts  `json:"counts,omitempty"`
	Failure  *Failure `json:"failure,omitempty"`
	// Origin is where in the app the resource comes from.
	construct.Origin
	// SettlingMs is the part of DurationMs that was spent waiting for the resource to stabilize after the service accepted the request.
	SettlingMs int64 `json:"settlingMs,omitempty"`
	// Outline lists the planned operations (on PLANNED, ROLLBACK_STARTED and PLANNED_MORE).
	Outline *Outline `json:"outline,omitempty"`
	// Audit says who requested the run (on a deployment's RUN_STARTED, APPROVAL_REQUESTED and RUN_FINISHED).
	Audit *Audit `json:"audit,omitempty"`
	// Code is the code of a warning, or that of the event's operation (Op.Code).
	Code string `json:"code,omitempty"`
	// SecretHandler is the ARN of a custom resource's handler that has received or returned a secret. Its log may contain that secret.
	SecretHandler string `json:"secretHandler,omitempty"`
	// Requests are the last requests to AWS of the attempt that ended with Error.
	Requests []requestlog.Request `json:"requests,omitempty"`
	// Overwritten names the properties whose live values an update has overwritten, and that its rollback restores. Reverted names those
	// whose drift it has reverted under --on-drift, which no rollback brings back. Both are set on RESOURCE_SUCCEEDED.
	Overwritten []string `json:"overwritten,omitempty"`
	Reverted    []string `json:"reverted,omitempty"`
	// Move is set if the resource has got another address in the state. Releases up to 0.11.0 have not set it.
	Move *Move `json:"move,omitempty"`
	// Advised has the commands that Message advises.
	Advised diag.Advised `json:"advised,omitempty"`
}

// Move has the old and the new address of a resource. Both are in the account and the region of the event.
type Move struct {
	From MoveEnd `json:"from"`
	To   MoveEnd `json:"to"`
}

// MoveEnd is an address of a moved resource.
type MoveEnd struct {
	// Stack may be a nested stack.
	Stack         string `json:"stack"`
	LogicalID     string `json:"logicalId"`
	ConstructPath string `json:"constructPath,omitempty"`
}

// EventID builds a deterministic event ID of the form "wave.subject.type.attempt", so IDs sort by wave. A wave is a group of operations
// that start together. Wave 0 is the start of the run, and FinalWave follows every other wave. The subject is an operation ID or "run".
func EventID(wave int, subject string, t EventType, attempt int) string {
	return fmt.Sprintf("%05d.%s.%s.%03d", wave, subject, t, attempt)
}

// Subject returns the subject part of the event's ID, which is an operation ID or "run".
func (e Event) Subject() string {
	parts := strings.Split(e.ID, ".")
	return strings.Join(parts[min(1, len(parts)):max(len(parts)-2, 1)], ".")
}

// InOrder sorts the events of any number of runs by time. At equal times, a start precedes an end, and the end of a run comes last. Stores
// order events by ID instead, because they use the ID to detect duplicates.
func InOrder(events []Event) {
	slices.SortStableFunc(events, func(a, b Event) int {
		return cmp.Or(a.Time.Compare(b.Time), cmp.Compare(rank(a), rank(b)), cmp.Compare(a.ID, b.ID))
	})
}

func rank(e Event) int {
	switch e.Type {
	case RunStarted:
		return 0
	case WaitingForLock, ApprovalRequested, Queued, RunningMacros, Planned, PlannedMore:
		return 1
	case WaveStarted:
		return 2
	case OpStarted, AssetStarted, StackStarted:
		return 3
	case OpProgress, OpRetry, Warned:
		return 4
	case RollbackStarted:
		return 6
	case StackFinished:
		return 8
	case RunFinished:
		if e.RunID != e.Root {
			return 7
		}
		return 9
	default:
		return 5
	}
}

// FinalWave is the wave number in the IDs of the events that close a run. It makes them sort after all other events (see EventID).
const FinalWave = 99999

// EndID is the id of the last event of every run.
func EndID() string { return EventID(FinalWave, "run", RunFinished, 0) }
