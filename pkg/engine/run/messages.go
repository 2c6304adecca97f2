package run

import (
	"github.com/slipway-cdk/slipway/pkg/engine/execution"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/scheduler"
	"github.com/slipway-cdk/slipway/pkg/engine/step"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// Actions of the planner and janitor functions.
const (
	ActionAdmit     = "admit"
	ActionOpen      = "open"
	ActionNext      = "next"
	ActionUnstarted = "unstarted"
	ActionAwait     = "await"
	ActionPark      = "park"
	ActionClose     = "close"
	ActionSettle    = "settle"
	ActionSweep     = "sweep"
)

// PlannerInput is the payload of the planner function.
type PlannerInput struct {
	Action string `json:"action"`
	RunID  string `json:"runId"`
	// Command and Upload are the command and the upload to admit (admit).
	Command runlog.Command       `json:"command,omitempty"`
	Upload  *execution.UploadRef `json:"upload,omitempty"`
	// Decision is the number of the requested decision (next).
	Decision int `json:"decision,omitempty"`
	// Last is the output of the state machine's previous state, and Retries is how often it has retried this request (next).
	Last    *LastStep `json:"last,omitempty"`
	Retries int       `json:"retries,omitempty"`
	// Proceed says that the state machine expects the planner to take the following steps too, up to a wave, a wait or the end of the run
	// (admit, open, next and close). It is required. Only the state machines up to release 0.2.0 omit it.
	Proceed bool `json:"proceed,omitempty"`
	// Execution is the name of the calling execution.
	Execution string `json:"execution,omitempty"`
	// Op and Epoch identify the stack operation whose execution could not be started, and Refusal is the error (unstarted).
	Op      string   `json:"op,omitempty"`
	Epoch   int      `json:"epoch,omitempty"`
	Refusal *Refusal `json:"refusal,omitempty"`
	// Token is the task token of a wait. The wait is for stacks, before Decision (await), or for what runlog.Waiting names (park).
	Token string `json:"token,omitempty"`
}

// LastStep is the planner's last step after the state machine has executed it. The results of a wave have replaced its items.
type LastStep struct {
	Items []ItemResult `json:"items,omitempty"`
	// Polling is set after a wait during which the provisioner may have polled.
	Polling *step.Polling `json:"polling,omitempty"`
}

// report tells a turn what has happened in the last step. l may be nil.
func (l *LastStep) report(t *scheduler.Turn) {
	if l == nil {
		return
	}
	t.Polled = l.Polling
	t.Throttled = map[string]bool{}
	for _, it := range l.Items {
		if it.Throttled != "" {
			t.Throttled[it.Throttled] = true
		}
		if it.Unavailable != "" {
			t.Unavailable = append(t.Unavailable, it.Unavailable)
		}
	}
}

// ItemResult is the result of one item of a wave.
type ItemResult struct {
	// Throttled is the item's operation if the state machine has given up on it because of throttling.
	Throttled string `json:"throttled,omitempty"`
	// Unavailable is the same after server errors.
	Unavailable string `json:"unavailable,omitempty"`
}

// Refusal is an error in the form in which Step Functions passes it to a catcher
// (https://docs.aws.amazon.com/step-functions/latest/dg/concepts-error-handling.html#error-handling-error-representation).
type Refusal struct {
	Error string `json:"Error"`
	Cause string `json:"Cause,omitempty"`
}

// Ended is a run that the planner has closed, with its result.
type Ended struct {
	RunID  string `json:"runId"`
	Result string `json:"result"`
}

// ProvisionInput is the payload of the provisioner function.
type ProvisionInput struct {
	RunID string `json:"runId"`
	Wave  int    `json:"wave,omitempty"`
	Epoch int    `json:"epoch"`
	Slice int    `json:"slice,omitempty"`
	Op    string `json:"op,omitempty"`
	// Polling replaces Wave, Slice and Op in a request to poll the operations that a run waits for.
	Polling *step.Polling `json:"polling,omitempty"`
	// The remaining fields are for people who look at the execution. The provisioner reads the operation from the wave's input object.
	LogicalID string `json:"logicalId,omitempty"`
	Type      string `json:"type,omitempty"`
	Action    string `json:"action,omitempty"`
}

// PublishInput is the payload of the publisher function.
type PublishInput struct {
	RunID string `json:"runId"`
	Wave  int    `json:"wave"`
	Epoch int    `json:"epoch"`
	Op    string `json:"op"`
}

// OperationStatus is the response of the provisioner and the publisher.
type OperationStatus struct {
	Op     string `json:"op"`
	Status string `json:"status"`
	// APIThrottled is true if the API of the stack's account has throttled the operation's last request.
	APIThrottled bool `json:"apiThrottled,omitempty"`
	// Before counts the operations of its chain, or its siblings, that have succeeded before Op in the same invocation.
	Before int `json:"before,omitempty"`
}

// SettleInput is the payload of the janitor function. A sweep has no RunID.
type SettleInput struct {
	Action    string `json:"action"`
	RunID     string `json:"runId,omitempty"`
	Execution string `json:"execution,omitempty"`
	// Asked is the input of the settle state machine. Only its first call has it.
	Asked *SettleOrder `json:"asked,omitempty"`
}

// SettleOrder is the input of the settle state machine, which recovers an interrupted run.
type SettleOrder struct {
	RunID string `json:"runId,omitempty"`
	// Dead is the name of the execution that has died. It is empty unless the failure of a particular execution started the recovery.
	Dead string `json:"dead,omitempty"`
	// Error is the error that this execution has caught, if any.
	Error *Refusal `json:"error,omitempty"`
}

// Settled is the janitor's response. Either the run is recovered, or Seconds is how long to wait before the next call.
type Settled struct {
	RunID   string `json:"runId"`
	Settled bool   `json:"settled"`
	Seconds int    `json:"seconds,omitempty"`
}
