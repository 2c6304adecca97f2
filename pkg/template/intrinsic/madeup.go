package intrinsic

import (
	"maps"

	"github.com/slipway-cdk/slipway/pkg/resource/madeup"
)

// failOn is fail for a problem that lies in the value of an operand, and not in how the template is written. If the sandbox has made that
// value up, the function yields another made-up value instead. others are the remaining operands, which distinguish the result.
func (e *evaluation) failOn(operand any, path, summary, detail string, others ...any) any {
	if !e.scope.Pseudo.Simulated || !madeup.In(operand) {
		return e.fail(path, summary, detail)
	}
	if b, stop := blocked(operand, others); stop {
		return b
	}
	return madeup.From(operand, others)
}

// withMadeUpUnknown returns the parameters with an Unknown in place of each made-up value, so that no rule fails on it.
func withMadeUpUnknown(params map[string]any) map[string]any {
	out := maps.Clone(params)
	for name, v := range params {
		if madeup.In(v) {
			out[name] = unknown([]string{name})
		}
	}
	return out
}
