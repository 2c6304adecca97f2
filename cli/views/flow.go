package views

import (
	"strings"

	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/diag/codes"
	"github.com/slipway-cdk/slipway/pkg/rollout"
	"github.com/slipway-cdk/slipway/pkg/rollout/spec"
)

// FlowDocument is the JSON output of `slipway rollout validate`, which checks a flow (a file that lists a rollout's steps). Problems lists
// the errors, in the same format as a rollout's events. The field Problem repeats the first of them.
type FlowDocument struct {
	Valid    bool           `json:"valid"`
	Problem  *rollout.Data  `json:"problem,omitempty"`
	Problems []rollout.Data `json:"problems,omitempty"`
}

// ProgramDocument is the JSON output of `slipway rollout assemble`.
type ProgramDocument struct {
	Program string `json:"program"`
}

// Flow prints the result of validating a flow (a file that lists a rollout's steps).
func (s *Streams) Flow(file string, problems []rollout.Data, asJSON bool) error {
	switch {
	case asJSON && len(problems) == 0:
		return WriteJSON(s.Out, FlowDocument{Valid: true})
	case asJSON:
		return WriteJSON(s.Out, FlowDocument{Problem: &problems[0], Problems: problems})
	case len(problems) == 0:
		s.Notice("%s can be rolled out.", file)
	}
	s.Diagnostics(s.FlowRefusal(file, problems))
	return nil
}

// FlowRefusal converts the problems that were found in a flow definition file to diagnostics.
func (s *Streams) FlowRefusal(file string, problems []rollout.Data) diag.Diagnostics {
	var list diag.Diagnostics
	for _, p := range problems {
		list = append(list, s.flowDiagnostic("invalid_flow", file+" can't be rolled out", p))
	}
	return list
}

func (s *Streams) flowDiagnostic(code, what string, d rollout.Data) diag.Diagnostic {
	problem := diag.Diagnostic{Severity: diag.Error, Code: code, Summary: what + ": " + d.Error, Path: d.Path()}
	problem.Summary = strings.ReplaceAll(problem.Summary, " is a NoneType:", " is empty:") // That is Starlark's name for the type of null.
	if reason := d.Reason; reason != "" {
		// Shorten a built-in reason code by removing a prefix such as "com.slipway.reason.". A code from a driver (a plug-in that adds step
		// types) has a different prefix. That prefix stays, because it shows which driver failed.
		if !s.Verbose {
			reason = strings.TrimPrefix(strings.TrimPrefix(reason, "com.gitlab.cd.reason."), spec.ReasonPrefix)
		}
		problem.Detail = "reason code " + reason
	}
	problem.Next = nextForReason[d.Reason]
	return problem
}

// nextForReason has the next step for those problems of a flow whose message does not imply it.
var nextForReason = map[string]string{
	"com.gitlab.cd.reason.environment_not_found":         "Correct the name, or define the environment in the file of --environments.",
	"com.gitlab.cd.reason.service_environment_not_found": "Add the environment to the environments that the flow lists.",

	spec.ReasonPrefix + codes.Frozen: "The rollout does not continue by itself. Start it again after the freeze, " +
		"or ask an administrator of the control plane for an exception.",
}
