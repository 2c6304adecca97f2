package rollout

import (
	"fmt"
	"net/http"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/lib/format"
)

// Topic is the topic name under which a rollout sends all of its events.
const Topic = "com.gitlab.cd.deployment"

// The types of events.
const (
	StageStarted      = "com.gitlab.cd.stage_started"
	StageSucceeded    = "com.gitlab.cd.stage_succeeded"
	StageFailed       = "com.gitlab.cd.stage_failed"
	StepStarted       = "com.gitlab.cd.step_started"
	StepSucceeded     = "com.gitlab.cd.step_succeeded"
	StepFailed        = "com.gitlab.cd.step_failed"
	ServiceStarted    = "com.gitlab.cd.service_started"
	ServiceSucceeded  = "com.gitlab.cd.service_succeeded"
	ServiceFailed     = "com.gitlab.cd.service_failed"
	ApprovalRequested = "com.gitlab.cd.approval_requested"
	RolloutSucceeded  = "com.gitlab.cd.rollout_succeeded"
)

// Event is an event that a rollout emits.
type Event struct {
	Type string `json:"type"`
	Data Data   `json:"data"`
}

// Data holds the details of an event. Fields that are unknown when the event is emitted are left empty.
type Data struct {
	// Position locates the step or stage in the flow. For example, [1, 0] means steps[1].steps[0]. It is empty if the event is about the whole
	// rollout.
	Position    []int  `json:"position,omitzero"`
	Stage       string `json:"stage_name,omitempty"`
	StepType    string `json:"step_type,omitempty"`
	Environment string `json:"environment,omitempty"`
	Service     string `json:"service,omitempty"`
	// Reason is the code of a failure. In an approval request, it says what is to be approved instead.
	Reason string `json:"reason,omitempty"`
	// Error is the message of a failure.
	Error string `json:"error,omitempty"`
	// Resource is the canonical name of the resource that needs approval.
	Resource string `json:"resource,omitempty"`
	// Reply is the name of the channel that receives the approver's decision.
	Reply string `json:"reply,omitempty"`
	// DecisionID identifies the policy decision that required the approval.
	DecisionID string `json:"decision_id,omitempty"`
}

// Path returns the position in the flow, such as "steps[1].steps[0]".
func (d Data) Path() string {
	var parts []string
	for _, i := range d.Position {
		parts = append(parts, fmt.Sprintf("steps[%d]", i))
	}
	return strings.Join(parts, ".")
}

// Event returns the event that a KindReport or KindRequest call sends.
func (c Call) Event() (e Event, err error) {
	if body, ok := c.Input["body"].(string); ok {
		err = format.Unmarshal([]byte(body), &e)
	} else {
		err = c.Argument("value", &e)
	}
	return e, err
}

// Argument decodes the named argument into a Go value, following the rules of JSON decoding.
func (c Call) Argument(name string, into any) error {
	body, err := format.Marshal(c.Input[name])
	if err != nil {
		return err
	}
	return format.Unmarshal(body, into)
}

// Accepted returns the result that a Host gives after it has sent an event (KindReport) or an approval request (KindRequest). The result
// represents an HTTP 202 response.
func Accepted() any { return []any{http.StatusAccepted, map[string]any{}, "", nil} }
