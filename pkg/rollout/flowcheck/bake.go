package flowcheck

import (
	"bytes"
	"slices"

	"github.com/slipway-cdk/slipway/pkg/app/assembly"
	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
	"github.com/slipway-cdk/slipway/pkg/rollout"
	"github.com/slipway-cdk/slipway/pkg/rollout/spec"
)

// mayHaveAlarms reports whether deploying a stack may create alarms. That is the case if its template mentions an alarm, or a nested stack
// or macro that could add one.
func mayHaveAlarms(stack *assembly.Stack) bool {
	return resourcetype.Mentions(stack.Template, func(f *resourcetype.Facts) bool { return f.IsAlarm }) ||
		resourcetype.MentionsStack(stack.Template) || bytes.Contains(stack.Template, []byte(`Transform"`))
}

// Bakes finds the bake steps (steps that watch alarms after a deploy) that have nothing to watch. Such a step lists no alarms, and the
// templates of its stacks define none. asm is nil if the rollout needs no CDK app.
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
