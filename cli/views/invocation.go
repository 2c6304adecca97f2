package views

import (
	"encoding/json"
	"fmt"
	"strings"
)

// InvocationDocument is what `slipway invoke --json` prints.
type InvocationDocument struct {
	// Resource is the address of the invoked resource.
	Resource string `json:"resource"`
	// Target is the name or the ARN of the function or the state machine that has run.
	Target string `json:"target"`
	// ID is the request ID of a function's invocation, or the ARN of a state machine's execution.
	ID        string `json:"id"`
	Succeeded bool   `json:"succeeded"`
	// Failure says why the code has failed.
	Failure string `json:"failure,omitempty"`
	// Result is the function's response or the execution's output. If that is not JSON, it is a string.
	Result any `json:"result"`
	// Log is the last 4 KB of a function's log.
	Log string `json:"log,omitempty"`
}

// Invocation prints the output of an invocation on Out, and its log on Err. It sets the document's Result.
func (s *Streams) Invocation(d InvocationDocument, output []byte, asJSON bool) error {
	if asJSON {
		if json.Valid(output) {
			d.Result = json.RawMessage(output)
		} else if len(output) > 0 {
			d.Result = string(output)
		}

		return WriteJSON(s.Out, d)
	}

	if log := strings.TrimRight(CleanLines(d.Log), "\n"); log != "" && !s.Quiet {
		prefix := s.Err.palette().cyan("["+Clean(d.Resource)+"]") + " "
		fmt.Fprintln(s.Err.Writer, prefix+strings.ReplaceAll(log, "\n", "\n"+prefix))
	}

	if len(output) == 0 {
		return nil
	}

	return s.OutputValue(strings.TrimSuffix(string(output), "\n"))
}
