package flowcheck

import (
	"slices"

	"github.com/slipway-cdk/slipway/internal/feature/rollouts/spec"
	"github.com/slipway-cdk/slipway/internal/util/lazy"
	"github.com/slipway-cdk/slipway/pkg/assembly"
	"github.com/slipway-cdk/slipway/pkg/rollout"
)

// mayHaveAlarms matches a template with an alarm, a nested stack or a macro.
var mayHaveAlarms = lazy.Regexp(`AWS::CloudWatch::(Composite)?Alarm|AWS::CloudFormation::Stack"|Transform"`)

// Bakes finds the bake steps that would have nothing to watch: they name no alarms, and the templates of their stacks have none. asm is nil
// if the flow needs no app.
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
			if len(stacks) > 0 && !slices.ContainsFunc(stacks, func(stack *assembly.Stack) bool { return mayHaveAlarms().Match(stack.Template) }) {
				failure := spec.Failf("alarm_not_found", "the stacks of %s have no alarms: name some in the step's alarms, or use a wait step", environment)
				at := s.in(environment)
				at.Reason = failure.Reason
				at.Error = failure.Message
				out = append(out, at)
			}
		}
	}
	return out
}
