// Package runcode finds in a stack's state what it takes to run deployed code: the target of `slipway invoke`, and the variables of
// `slipway exec`. It calls nothing. Package awsinvoke makes the calls.
package runcode

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws/arn"

	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/jsonvalue"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
	"github.com/slipway-cdk/slipway/pkg/state"
)

// Deployed is a resource with its entry in the state.
type Deployed struct {
	addrs.Resource

	// Address names the resource in messages.
	Address string
	Entry   *state.Resource
}

// IsFunction reports whether the resource has variables and a log of its own.
func (r Deployed) IsFunction() bool { return resourcetype.Of(r.Entry.ResourceType).IsFunction }

// IsInvocable reports whether the resource has a Target.
func (r Deployed) IsInvocable() bool { return r.invoked() != 0 }

func (r Deployed) invoked() resourcetype.Invocation {
	return resourcetype.Of(r.Entry.ResourceType).Invoked
}

// Target is a function or a state machine, and the input to call it with.
type Target struct {
	// Name is a function's name or ARN, or a state machine's ARN.
	Name            string
	Account, Region string
	// StateMachine is false for a function. Express is true if the state machine is known to be of that type.
	StateMachine, Express bool
	Input                 []byte
}

// Call says how to invoke a resource.
type Call struct {
	// Payload replaces the input that a rule or a schedule would send. It may be nil.
	Payload []byte
	// ID and Time are those of the event that a rule or a schedule would send.
	ID   string
	Time time.Time
	// Others are the other resources of the stack, among which may be a rule's target.
	Others []Deployed
}

// TargetOf returns what invoking an invocable resource calls. Errors are diag.Diagnostics.
func TargetOf(r Deployed, c Call) (Target, error) {
	t := Target{Name: r.Entry.PhysicalID, Account: r.Stack.Account, Region: r.Stack.Region, Input: c.Payload}

	switch r.invoked() {
	case resourcetype.AsRule, resourcetype.AsSchedule:
		return targetOfTrigger(r, c)
	case resourcetype.AsStateMachine:
		t.StateMachine = true
		t.Express = isExpress(r)
	case resourcetype.AsFunction:
	}

	if state.HidesSecret(t.Name) {
		return t, refuse(r, "its name derives from a secret, so the state does not have it", "Call it with the AWS CLI.")
	}

	if t.Input == nil {
		t.Input = []byte("{}")
	}

	return t, nil
}

func isExpress(r Deployed) bool { return r.Entry.Properties["StateMachineType"] == "EXPRESS" }

// targetOfTrigger returns the only target of a rule or a schedule.
func targetOfTrigger(r Deployed, c Call) (Target, error) {
	configured := slices.Concat(jsonvalue.Items(r.Entry.Properties["Targets"]), jsonvalue.Items(r.Entry.Properties["Target"]))
	if len(configured) != 1 {
		return Target{}, refuse(r, fmt.Sprintf("it has %d targets", len(configured)), "Invoke one function or state machine, and pass its input with `--payload`.")
	}

	settings, _ := configured[0].(map[string]any)
	name, _ := settings["Arn"].(string)

	target, err := arn.Parse(name)
	if err != nil || (target.Service != "lambda" && target.Service != "states") {
		return Target{}, refuse(r, "its target is not a function or a state machine", "Call the target with the AWS CLI.")
	}

	t := Target{Name: name, Account: target.AccountID, Region: target.Region, StateMachine: target.Service == "states", Input: c.Payload}
	t.Express = slices.ContainsFunc(c.Others, func(other Deployed) bool { return other.Entry.PhysicalID == name && isExpress(other) })

	if t.Input == nil {
		t.Input, err = configuredInput(r, settings, c)
	}

	return t, err
}

// configuredInput returns what a rule or a schedule sends to its target.
func configuredInput(r Deployed, settings map[string]any, c Call) ([]byte, error) {
	const usePayload = "Pass the input with `--payload`."

	input, hasInput := settings["Input"].(string)
	source, _ := r.Entry.Attributes["Arn"].(string)
	when := c.Time.UTC().Format(time.RFC3339)

	switch {
	case state.HidesSecret(input):
		return nil, refuse(r, "its input has a secret, which the state does not store", usePayload)
	case hasInput && r.invoked() == resourcetype.AsSchedule:
		// https://docs.aws.amazon.com/scheduler/latest/UserGuide/managing-schedule-context-attributes.html
		return []byte(strings.NewReplacer(
			"<aws.scheduler.schedule-arn>", source, "<aws.scheduler.scheduled-time>", when,
			"<aws.scheduler.execution-id>", c.ID, "<aws.scheduler.attempt-number>", "1",
		).Replace(input)), nil
	case hasInput:
		return []byte(input), nil
	case settings["InputPath"] != nil, settings["InputTransformer"] != nil, r.Entry.Properties["ScheduleExpression"] == nil:
		return nil, refuse(r, "its input depends on the event that it matches", usePayload)
	}

	// https://docs.aws.amazon.com/eventbridge/latest/userguide/eb-run-lambda-schedule.html
	event := map[string]any{
		"version": "0", "id": c.ID, "detail-type": "Scheduled Event", "source": "aws.events", "account": r.Stack.Account,
		"time": when, "region": r.Stack.Region, "resources": []string{source}, "detail": map[string]any{},
	}
	if r.invoked() == resourcetype.AsSchedule {
		event["source"] = "aws.scheduler"
		event["detail"] = "{}"
	}

	return json.Marshal(event)
}

func refuse(r Deployed, why, next string) error {
	return diag.Diagnostics{{Severity: diag.Error, Code: "not_invocable", Summary: r.Address + " can't be invoked", Detail: why, Next: next}}
}

// Result is the outcome of a call that AWS has accepted.
type Result struct {
	// ID is the request ID of a function's invocation, or the ARN of a state machine's execution.
	ID string
	// Output is the response of the function, or the output of the execution.
	Output []byte
	// Failure says why the code has failed. It is empty after a success.
	Failure string
	// Log is the last 4 KB of a function's log.
	Log string
}
