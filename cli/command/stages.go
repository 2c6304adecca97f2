package command

import (
	"context"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/assembly"
	"github.com/slipway-cdk/slipway/pkg/diag"
)

// chooseWithStages is chooseStacks with the rules for Stages. In the CDK, --all and '*' mean the top-level stacks. Here they leave out
// only the Stages of pipelines, and each difference is reported. A pipeline's Stage that Slipway has deployed stays in, except in a
// destroy.
func (env *environment) chooseWithStages(ctx context.Context, plane Plane, asm *assembly.Assembly, patterns []string, opts assembly.SelectOptions) ([]*assembly.Stack, error) {
	asm.AssignAccount(env.scope.account)
	implied := impliedStacks(asm, patterns, env.atHome(opts))
	pipelines := asm.PipelineStages()
	ofPipeline := slices.DeleteFunc(slices.Clone(implied), func(s *assembly.Stack) bool { return !slices.Contains(pipelines, s.Stage()) })
	var kept []string
	if len(ofPipeline) > 0 && !opts.Dependents {
		deployed, err := env.deployedWithNames(ctx, plane, ofPipeline)
		if err != nil {
			return nil, err
		}
		kept = stagesOf(ofPipeline, func(s *assembly.Stack) bool { return isAmong(deployed, targetOf(s, env.home)) })
	}
	leftOut := stagesOf(ofPipeline, func(s *assembly.Stack) bool { return !slices.Contains(kept, s.Stage()) })
	patterns = slices.Clone(patterns)
	for _, s := range ofPipeline {
		if slices.Contains(leftOut, s.Stage()) {
			patterns = append(patterns, "!"+s.ID)
		}
	}
	if len(leftOut) > 0 {
		env.streams.Notice("Leaving out the Stages that belong to a pipeline: %s. '**' or '%s/*' selects them.", strings.Join(leftOut, ", "), leftOut[0])
	}
	if len(kept) > 0 {
		env.streams.Diagnostics(diag.Diagnostics{{
			Severity: diag.Warning, Summary: "the selection includes Stages that belong to a pipeline: " + strings.Join(kept, ", "),
			Detail: "Slipway has deployed them before; the cdk command would leave them out", Next: "Add '!" + kept[0] + "/**' to leave a Stage out.",
		}})
	}
	if others := stagesOf(implied, func(s *assembly.Stack) bool { return !slices.Contains(pipelines, s.Stage()) }); len(others) > 0 {
		env.streams.Notice("Including the stacks of these Stages, which the cdk command would leave out: %s. '!%s/**' leaves one out.", strings.Join(others, ", "), others[0])
	}
	return env.chooseStacks(ctx, plane, asm, patterns, opts)
}

// impliedStacks returns the stacks in Stages that are selected only by --all, by '*', or by giving nothing but exclusions. Errors in the
// patterns are left for the selection to report.
func impliedStacks(asm *assembly.Assembly, patterns []string, opts assembly.SelectOptions) []*assembly.Stack {
	named := slices.DeleteFunc(slices.Clone(patterns), func(p string) bool { return p == "*" || strings.HasPrefix(p, "!") })
	if !opts.All && len(patterns) == 0 {
		return nil
	}
	opts.Exclusively = true
	selected, _, _ := assembly.Select(asm, patterns, opts)
	var explicit []*assembly.Stack
	if len(named) > 0 {
		explicit, _, _ = assembly.Select(asm, named, opts)
	}
	return slices.DeleteFunc(selected, func(s *assembly.Stack) bool { return s.Stage() == "" || slices.Contains(explicit, s) })
}

// stagesOf returns the Stages that have a stack which meets the condition.
func stagesOf(stacks []*assembly.Stack, meets func(*assembly.Stack) bool) (stages []string) {
	for _, s := range stacks {
		if meets(s) && !slices.Contains(stages, s.Stage()) {
			stages = append(stages, s.Stage())
		}
	}
	return stages
}
