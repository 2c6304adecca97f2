package locate

import (
	"context"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/app/assembly"
	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/texts"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
)

// ExpandStages replaces each name of a Stage with the glob for its stacks, also in an exclusion. A name stays if a stack of the app or a
// deployed stack has it, or if that can't be ruled out.
func (sel *Selector) ExpandStages(ctx context.Context, asm *assembly.Assembly, patterns []string) []string {
	return collections.Map(patterns, func(pattern string) string {
		name := strings.TrimPrefix(pattern, "!")
		if glob := assembly.ExpandStage(asm.Stacks, pattern); glob != pattern && !sel.mayBeDeployed(ctx, addrs.Stack{Name: name}.DefaultName()) {
			return glob
		}
		return pattern
	})
}

// RefuseStage returns the error of a command for one stack, if its argument is a Stage of the app.
func RefuseStage(app []*assembly.Stack, name string) error {
	inside := assembly.StacksOfStage(app, name)
	if len(inside) == 0 {
		return nil
	}

	paths := collections.Map(inside, func(s *assembly.Stack) string { return texts.ForShell(s.DisplayName) })
	return refusal("ambiguous_stack", name+" is a Stage, and this command takes one stack", "Name one of its stacks: "+Abridged(paths)+".")
}

// mayBeDeployed reports whether a stack with a name has state, or the lock of an interrupted first deploy. It is true after an error.
func (sel *Selector) mayBeDeployed(ctx context.Context, name string) bool {
	if sel.Plane == nil {
		return false
	}
	deployed, err := sel.DeployedWithNames(ctx, []*assembly.Stack{{Name: name}})
	if err != nil || len(deployed) > 0 {
		return true
	}
	if sel.Plane.Capabilities().Reports != nil {
		return false
	}
	locked, err := Scope{StateAccount: sel.Scope.StateAccount}.Locks(ctx, StatesOf(sel.Plane), name)
	return err != nil || len(locked) > 0
}

// ChooseWithStages is like ChooseStacks, but also applies the rules for CDK Stages.
//
// In the CDK CLI, --all and '*' select only top-level stacks. Slipway also selects the stacks inside Stages, and tells the user about this
// difference. It leaves out a Stage that belongs to a pipeline, unless Slipway has already deployed that Stage. The destroy command leaves
// it out even then.
func (sel *Selector) ChooseWithStages(ctx context.Context, asm *assembly.Assembly, patterns []string, opts assembly.SelectOptions) ([]*assembly.Stack, error) {
	asm.AssignAccount(sel.Scope.Account)
	implied := impliedStacks(asm, patterns, sel.WithDefaultEnvironment(opts))
	pipelines := asm.PipelineStages()
	ofPipeline := slices.DeleteFunc(slices.Clone(implied), func(s *assembly.Stack) bool { return !slices.Contains(pipelines, s.Stage()) })
	var kept []string
	if len(ofPipeline) > 0 && !opts.Dependents {
		deployed, err := sel.DeployedWithNames(ctx, ofPipeline)
		if err != nil {
			return nil, err
		}
		kept = stagesOf(ofPipeline, func(s *assembly.Stack) bool { return IsAmong(deployed, TargetOf(s, sel.Home)) })
	}
	leftOut := stagesOf(ofPipeline, func(s *assembly.Stack) bool { return !slices.Contains(kept, s.Stage()) })
	patterns = slices.Clone(patterns)
	for _, s := range ofPipeline {
		if slices.Contains(leftOut, s.Stage()) {
			patterns = append(patterns, "!"+s.ID)
		}
	}
	if len(leftOut) > 0 {
		sel.Streams.Notice("Leaving out the Stages that belong to a pipeline: %s. '**' or '%s/*' selects them.", strings.Join(leftOut, ", "), leftOut[0])
	}
	if len(kept) > 0 {
		sel.Streams.Diagnostics(diag.Diagnostics{{
			Severity: diag.Warning, Code: "pipeline_stage_selected", Summary: "the selection includes Stages that belong to a pipeline: " + strings.Join(kept, ", "),
			Detail: "Slipway has deployed them before; the cdk command would leave them out", Next: "Add '!" + kept[0] + "/**' to leave a Stage out.",
		}})
	}
	if others := stagesOf(implied, func(s *assembly.Stack) bool { return !slices.Contains(pipelines, s.Stage()) }); len(others) > 0 {
		sel.Streams.Notice("Including the stacks of these Stages, which the cdk command would leave out: %s. '!%s/**' leaves one out.", strings.Join(others, ", "), others[0])
	}
	return sel.ChooseStacks(ctx, asm, patterns, opts)
}

// impliedStacks returns the stacks inside Stages that are selected only implicitly: by --all, by '*', or by a list of patterns that are
// all exclusions. It ignores invalid patterns, because the actual stack selection reports them.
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

// stagesOf returns the Stages in which at least one stack satisfies the predicate.
func stagesOf(stacks []*assembly.Stack, meets func(*assembly.Stack) bool) (paths []string) {
	for _, s := range stacks {
		if meets(s) && !slices.Contains(paths, s.Stage()) {
			paths = append(paths, s.Stage())
		}
	}
	return paths
}
