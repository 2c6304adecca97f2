package views

import (
	"strings"

	"github.com/slipway-cdk/slipway/pkg/diag"
	"github.com/slipway-cdk/slipway/pkg/rollout"
)

// FlowDocument is what rollout validate has found, in the words of a rollout's reports. Problem is the first of Problems.
type FlowDocument struct {
	Valid    bool           `json:"valid"`
	Problem  *rollout.Data  `json:"problem,omitempty"`
	Problems []rollout.Data `json:"problems,omitempty"`
}

// ProgramDocument is what rollout assemble has made.
type ProgramDocument struct {
	Program string `json:"program"`
}

// Flow tells what is wrong with the flow definition in a file.
func (s *Streams) Flow(file string, problems []rollout.Data, asJSON bool) error {
	switch {
	case asJSON && len(problems) == 0:
		return WriteJSON(s.Out, FlowDocument{Valid: true})
	case asJSON:
		return WriteJSON(s.Out, FlowDocument{Problem: &problems[0], Problems: problems})
	case len(problems) == 0:
		s.Notice("%s can be rolled out.", file)
	}
	for _, p := range problems {
		s.flowFailure(file+" can't be rolled out", p)
	}
	return nil
}

func (s *Streams) flowFailure(what string, d rollout.Data) {
	problem := diag.Diagnostic{Severity: diag.Error, Summary: what + ": " + d.Error, Path: d.Path()}
	if code := d.Reason; code != "" {
		if !s.Verbose { // the namespace of a driver says who has failed, and that of the engine says nothing
			code = strings.TrimPrefix(strings.TrimPrefix(code, "com.gitlab.cd.reason."), "com.slipway.reason.")
		}
		problem.Detail = "reason code " + code
	}
	s.Diagnostics(diag.Diagnostics{problem})
}
