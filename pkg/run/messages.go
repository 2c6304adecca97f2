package run

import "github.com/slipway-cdk/slipway/pkg/runlog"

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
	// Command and Upload are what an upload is admitted as (admit).
	Command runlog.Command `json:"command,omitempty"`
	Upload  *UploadRef     `json:"upload,omitempty"`
	// Decision is the number of the decision that is wanted (next).
	Decision int `json:"decision,omitempty"`
	// Last is the output of the state before, and Retries says how often the state machine has repeated this request (next).
	// The state machine of release 0.2.0 sends neither.
	Last    *LastStep `json:"last,omitempty"`
	Retries int       `json:"retries,omitempty"`
	// Execution is the name of the execution that asks.
	Execution string `json:"execution,omitempty"`
	// Op, Epoch and Refusal are the stack's operation whose execution could not be started (unstarted).
	Op      string   `json:"op,omitempty"`
	Epoch   int      `json:"epoch,omitempty"`
	Refusal *Refusal `json:"refusal,omitempty"`
	// Token is that of the task that waits for stacks, before Decision (await), or for an approval or the queue (park).
	Token string `json:"token,omitempty"`
}

// LastStep is the planner's last step after the state machine has executed it. The results of a wave have replaced its items.
type LastStep struct {
	Items []ItemResult `json:"items,omitempty"`
}

// ItemResult is the result of one item of a wave.
type ItemResult struct {
	// Throttled is the item's operation if the state machine has given up on it because of throttling.
	Throttled string `json:"throttled,omitempty"`
}

// Refusal is an error as Step Functions hands it to whoever has caught it
// (https://docs.aws.amazon.com/step-functions/latest/dg/concepts-error-handling.html#error-handling-error-representation).
type Refusal struct {
	Error string `json:"Error"`
	Cause string `json:"Cause,omitempty"`
}

// Ended is the planner's answer to close.
type Ended struct {
	RunID  string `json:"runId"`
	Result string `json:"result"`
}

// ProvisionInput is the payload of the provisioner function.
type ProvisionInput struct {
	RunID string `json:"runId"`
	Wave  int    `json:"wave"`
	Epoch int    `json:"epoch"`
	Slice int    `json:"slice"`
	Op    string `json:"op"`
	// The rest is for people who read the execution; the operation is read from the wave's input object.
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

// OperationStatus is the answer of the provisioner and the publisher.
type OperationStatus struct {
	Op     string `json:"op"`
	Status string `json:"status"`
	// APIThrottled is true if the API of the stack's account has throttled the operation's last request.
	APIThrottled bool `json:"apiThrottled,omitempty"`
}

// SettleInput is the payload of the janitor function. A sweep is about no run in particular.
type SettleInput struct {
	Action    string `json:"action"`
	RunID     string `json:"runId,omitempty"`
	Execution string `json:"execution,omitempty"`
	// Asked is what the settle machine was started with, at its first call.
	Asked *SettleOrder `json:"asked,omitempty"`
}

// SettleOrder is the input of the settle machine.
type SettleOrder struct {
	RunID string `json:"runId,omitempty"`
	// Dead is the name of the execution that has died, "" when it is not one execution that has told of itself.
	Dead string `json:"dead,omitempty"`
	// Error is what that execution has caught, if anything.
	Error *Refusal `json:"error,omitempty"`
}

// Settled is the janitor's answer: settled, or how long to wait before asking again.
type Settled struct {
	RunID   string `json:"runId"`
	Settled bool   `json:"settled"`
	Seconds int    `json:"seconds,omitempty"`
}
