package scheduler

import (
	"strings"

	"github.com/slipway-cdk/slipway/internal/util/lazy"
	"github.com/slipway-cdk/slipway/pkg/diag"
	"github.com/slipway-cdk/slipway/pkg/runlog"
)

// NotStarted marks a stack's operation whose execution Step Functions has refused to start. The operation is still
// RUNNING: it is started again, and given up by nurse.
const NotStarted = "NotStarted"

// NotStartedDiagnostic says which run could not be started, why, and what to do.
func NotStartedDiagnostic(h runlog.Header, why *runlog.OpError) diag.Diagnostic {
	d := diag.Diagnostic{
		Severity: diag.Error, Stack: h.Stack.Name, Summary: "the run of stack " + h.Stack.Name + " could not be started; nothing of it was touched",
		Detail: "its execution was requested several times, and never started",
		Next:   "Look at the execution of the deployment, run `slipway doctor`, then deploy again.",
	}
	if why == nil || why.Code != NotStarted {
		return d
	}
	d.Detail = "Step Functions returned an error: " + why.Message
	if known := refusalOf(why); known != nil {
		d.Next = known.next
	}
	return d
}

// knownRefusal is a reason why an execution is not started.
type knownRefusal struct {
	// part is in the error's name.
	part string
	// starts is how often the execution is asked for before its run is given up: often where it is a matter of time, and once
	// where another start cannot help. The state machine tries each start several times.
	starts int
	next   string
}

const denied = "The role of the state machine has to allow states:StartExecution on that state machine, and no boundary or organization policy may deny it: `slipway bootstrap` restores the role. Then deploy again."

var knownRefusals = []knownRefusal{
	{"AccessDenied", 3, denied},
	{"States.Permissions", 3, denied},
	{"States.TaskFailed", MaxStrikes, "The role of the state machine has to trust states.amazonaws.com: `slipway bootstrap` restores it. Then deploy again."},
	{"ExecutionLimitExceeded", 3 * MaxStrikes, "The account has reached its quota of open executions. Deploy again when others have ended, or request a higher quota."},
	{"Throttling", 3 * MaxStrikes, "The account starts more executions than its quota allows: deploy again a little later."},
	{"ExecutionAlreadyExists", 1, "It has ended before it did anything: look at that execution in Step Functions, then deploy again."},
	{"StateMachineDeleting", 1, "The control plane is being removed. Install it again with `slipway bootstrap`."},
	{"StateMachineDoesNotExist", 1, "The control plane has been removed. Install it again with `slipway bootstrap`."},
}

// refusalOf returns what is known of the reason that Unstarted has noted, or nil.
func refusalOf(why *runlog.OpError) *knownRefusal {
	if why == nil || why.Code != NotStarted {
		return nil
	}
	name, _, _ := strings.Cut(why.Message, ":")
	for i := range knownRefusals {
		if strings.Contains(name, knownRefusals[i].part) {
			return &knownRefusals[i]
		}
	}
	return nil
}

// Throttled reports whether Step Functions has refused to start an execution only because of a quota. Such starts are not counted
// for two hours (turn.Turn.Strike).
func Throttled(name, cause string) bool {
	name, _, _ = strings.Cut(RefusalText(name, cause), ":")
	return strings.Contains(name, "Throttling") || strings.Contains(name, "ExecutionLimitExceeded")
}

// startsOf is how often an execution is asked for at most that has been refused for this reason, if any is known.
func startsOf(why *runlog.OpError) int {
	if known := refusalOf(why); known != nil {
		return known.starts
	}
	return MaxStrikes
}

// longestCause is how much of a cause is kept, in bytes.
const longestCause = 600

// serviceAnswer is what Step Functions puts behind the message of the service that its task has called: only there stands
// the code of a refusal that the called operation does not list, such as AccessDeniedException.
var serviceAnswer = lazy.Regexp(`\s*\(Service: [^;()]*;.*?Error Code: (\w+)[^()]*\)\s*$`)

// RefusalText is the error as people read it: "StepFunctions.AccessDeniedException: User … is not authorized to perform …". It is
// the same for every refusal of its kind: the request's id is left out.
func RefusalText(name, cause string) string {
	if m := serviceAnswer().FindStringSubmatchIndex(cause); m != nil {
		if name == "StepFunctions.AWSStepFunctionsException" {
			name = "StepFunctions." + cause[m[2]:m[3]]
		}
		cause = cause[:m[0]]
	}
	cause = strings.ToValidUTF8(cause[:min(len(cause), longestCause)], "")
	if cause == "" {
		return name
	}
	return name + ": " + cause
}
