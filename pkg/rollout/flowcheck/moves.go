package flowcheck

import (
	"fmt"
	"slices"

	"github.com/slipway-cdk/slipway/pkg/app/assembly"
	"github.com/slipway-cdk/slipway/pkg/plan/appmoves"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/rollout"
	"github.com/slipway-cdk/slipway/pkg/rollout/spec"
	"github.com/slipway-cdk/slipway/pkg/state/moves"
)

// SplitMoves finds the moves of the app's file whose two stacks the flow deploys in different steps. A deploy needs both stacks of a move.
// isDue reports whether the state is known to have a link's source, because an entry stays in the file after its move. asm is nil if the
// rollout needs no CDK app.
func SplitMoves(o *spec.Order, asm *assembly.Assembly, isDue func(moves.Link) bool) (problems []rollout.Data) {
	if asm == nil {
		return nil
	}
	entries, _ := appmoves.Entries(asm) // The deploy reports a file that can't be read.
	if len(entries) == 0 {
		return nil
	}
	targets := map[string][]spec.Target{}
	var environments []string
	for _, t := range o.Targets() {
		if targets[t.Environment] == nil {
			environments = append(environments, t.Environment)
		}
		targets[t.Environment] = append(targets[t.Environment], t)
	}
	for _, environment := range environments {
		app, first := firstDeploys(o, asm, targets[environment])
		reported := map[[2]addrs.StackRef]bool{}
		for _, l := range moves.Resolve(entries, app, nil).Links() {
			source, hasSource := first[l.Source()]
			target, hasTarget := first[l.Target()]
			pair := [2]addrs.StackRef{l.Source(), l.Target()}
			if !hasSource || !hasTarget || slices.Equal(source.Position, target.Position) || l.Reused != "" || reported[pair] {
				continue
			}
			earlier := slices.MinFunc([]spec.Step{source, target}, func(a, b spec.Step) int { return slices.Compare(a.Position, b.Position) })
			if earlier.Options["moves"] != nil || !isDue(l) {
				continue
			}
			reported[pair] = true
			failure := spec.Failf("move_needs_stacks", "%s has to move to %s, which needs both stacks in one deploy: merge %s, which deploys %s, and %s, which deploys %s",
				l.From, l.To, nameOf(source), l.Source().Name, nameOf(target), l.Target().Name)
			problems = append(problems, rollout.Data{
				Position: earlier.Position, Stage: earlier.Stage, StepType: earlier.Type, Environment: environment, Reason: failure.Reason, Error: failure.Message,
			})
		}
	}
	return problems
}

// firstDeploys returns the stacks of an environment's targets, and the first step that deploys each.
func firstDeploys(o *spec.Order, asm *assembly.Assembly, targets []spec.Target) ([]moves.Stack, map[addrs.StackRef]spec.Step) {
	places := map[string]addrs.StackRef{}
	first := map[addrs.StackRef]spec.Step{}
	steps := o.Steps()
	for _, t := range targets {
		places[t.Stack.ID] = t.Place
		if i := slices.IndexFunc(steps, func(s spec.Step) bool { return s.Type == spec.DeployType && s.Covers(t) }); i >= 0 {
			first[t.Place] = steps[i]
		}
	}
	return appmoves.Stacks(asm, spec.Among(asm, targets...), func(s *assembly.Stack) addrs.StackRef { return places[s.ID] }), first
}

// nameOf returns the path of a step in the flow, such as steps[1].steps[0].
func nameOf(s spec.Step) string {
	var path string
	for _, index := range s.Position {
		path += fmt.Sprintf(".steps[%d]", index)
	}
	return path[1:]
}
