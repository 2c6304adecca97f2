package flowcheck

import (
	"bytes"
	"slices"

	"github.com/slipway-cdk/slipway/internal/feature/rollouts/spec"
	"github.com/slipway-cdk/slipway/internal/model/resourcetype"
	"github.com/slipway-cdk/slipway/pkg/assembly"
	"github.com/slipway-cdk/slipway/pkg/rollout"
)

// mayHaveAlarms reports whether a stack's template mentions an alarm, a nested stack or a macro.
func mayHaveAlarms(stack *assembly.Stack) bool {
	return resourcetype.Mentions(stack.Template, func(f *resourcetype.Facts) bool { return f.IsAlarm }) ||
		resourcetype.MentionsStack(stack.Template) || bytes.Contains(stack.Template, []byte(`Transform"`))
}

// Bakes finds the bake steps that have no alarms to watch, either listed in the step or defined in the templates of its stacks. asm is nil
// if the flow needs no CDK app.
func Bakes(o *spec.Order, asm *assembly.Assembly) []rollout.Data {
	var out []rollout.Data
	for _, s := range stepsOf(o.Flow) {
		if asm == nil || s.StepType != rollout.StacksSteps+"bake" || s.fields["alarms"] != nil {
			continue
		}
		services, chosen := s.fields["services"]
		for _, environment := range s.environments() {
			stacks := spec.Among(asm, slices.DeleteFunc(o.Targets(), func(t spec.Target) bool {
				return t.Environment != environment || chosen && !slices.Contains(list(services), any(t.Service))
			})...)
			if len(stacks) > 0 && !slices.ContainsFunc(stacks, mayHaveAlarms) {
				failure := spec.Failf("alarm_not_found", "the stacks of %s have no alarms: name some in the step's alarms, or use a wait step", environment)
				at := s.eventData(environment)
				at.Reason = failure.Reason
				at.Error = failure.Message
				out = append(out, at)
			}
		}
	}
	return out
}
