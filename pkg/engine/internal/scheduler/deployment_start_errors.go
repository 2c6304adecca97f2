package scheduler

import (
	"strings"

	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/lazy"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// NotStarted is the error code of a stack's operation whose execution Step Functions did not start. The operation stays RUNNING and is
// started again until DeploymentTurn.CheckChild gives up.
const NotStarted = "NotStarted"

// NotStartedDiagnostic says which run could not be started, why, and what to do.
func NotStartedDiagnostic(h runlog.Header, why *runlog.OpError) diag.Diagnostic {
	d := diag.Diagnostic{
		Severity: diag.Error, Code: "start_failed", Stack: h.Stack.Name,
		Summary: "the run of stack " + h.Stack.Name + " could not be started; nothing of it was touched",
		Detail:  "its execution was requested several times, and never started",
	}.WithNext("Look at the execution of the deployment, run ", diag.Slipway("doctor"), ", then deploy again.")
	if why == nil || why.Code != NotStarted {
		return d
	}
	d.Detail = "Step Functions returned an error: " + why.Message
	if known := startErrorOf(why); known != nil {
		d = d.WithNext(known.next)
	}
	return d
}

// startError is a known reason why Step Functions does not start an execution.
type startError struct {
	// part is a substring of the error's name.
	part string
	// starts is how many starts are attempted before the run fails: many for a temporary error, and one if a retry can't help. The state
	// machine also retries each of these starts several times.
	starts int
	next   diag.Text
}

var denied = diag.Say("The role of the state machine has to allow states:StartExecution on that state machine, and no boundary or organization policy may deny it: ",
	diag.Slipway("bootstrap"), " restores the role. Then deploy again.")

var startErrors = []startError{
	{"AccessDenied", 3, denied},
	{"States.Permissions", 3, denied},
	{"States.TaskFailed", maxStrikes, diag.Say("The role of the state machine has to trust states.amazonaws.com: ",
		diag.Slipway("bootstrap"), " restores it. Then deploy again.")},
	{"ExecutionLimitExceeded", 3 * maxStrikes, diag.Say("The account has reached its quota of open executions. Deploy again when others have ended, or request a higher quota.")},
	{"Throttling", 3 * maxStrikes, diag.Say("The account starts more executions than its quota allows: deploy again a little later.")},
	{"ExecutionAlreadyExists", 1, diag.Say("It has ended before it did anything: look at that execution in Step Functions, then deploy again.")},
	{"StateMachineDeleting", 1, diag.Say("The control plane is being removed. Install it again with ", diag.Slipway("bootstrap"), ".")},
	{"StateMachineDoesNotExist", 1, diag.Say("The control plane has been removed. Install it again with ", diag.Slipway("bootstrap"), ".")},
}

// startErrorOf returns the entry of startErrors that matches a recorded error, or nil.
func startErrorOf(why *runlog.OpError) *startError {
	if why == nil || why.Code != NotStarted {
		return nil
	}
	name, _, _ := strings.Cut(why.Message, ":")
	for i := range startErrors {
		if strings.Contains(name, startErrors[i].part) {
			return &startErrors[i]
		}
	}
	return nil
}

// Throttled reports whether Step Functions has rejected the start of an execution only because of a quota or a server error.
// Turn.Strike does not count such starts for the duration of startPatience.
func Throttled(name, cause string) bool {
	name, _, _ = strings.Cut(StartErrorText(name, cause), ":")
	serverError := strings.Contains(cause, "Status Code: 5") || strings.Contains(name, "SdkClientException")
	return serverError || strings.Contains(name, "Throttling") || strings.Contains(name, "ExecutionLimitExceeded")
}

// startsOf returns the maximum number of attempts to start an execution after the error why, which may be nil.
func startsOf(why *runlog.OpError) int {
	if known := startErrorOf(why); known != nil {
		return known.starts
	}
	return maxStrikes
}

// longestCause is the length in bytes to which an error's cause is truncated.
const longestCause = 600

// serviceSuffix matches the details that Step Functions appends to the error message of a service that a task has called. If the API does
// not declare the error, as with AccessDeniedException, its code appears only there.
var serviceSuffix = lazy.Regexp(`\s*\(Service: [^;()]*;.*?Error Code: (\w+)[^()]*\)\s*$`)

// StartErrorText formats an error of Step Functions for users: "StepFunctions.AccessDeniedException: User … is not authorized to perform
// …". It omits the request ID, so that repeated errors have the same text.
func StartErrorText(name, cause string) string {
	if m := serviceSuffix().FindStringSubmatchIndex(cause); m != nil {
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
