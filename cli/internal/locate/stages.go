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
// In the CDK CLI, --all and '*' select only top-level stacks. Slipway also selects the stacks inside Stages, as far as rule allows that. It
// leaves out a Stage that belongs to a pipeline, unless Slipway has already deployed that Stage. The destroy command leaves it out even then.
func (sel *Selector) ChooseWithStages(
	ctx context.Context, asm *assembly.Assembly, patterns []string, opts assembly.SelectOptions, rule assembly.StageRule,
) ([]*assembly.Stack, error) {
	asm.AssignAccount(sel.Scope.Account)
	leftOut, err := sel.leftToPipelines(ctx, asm, patterns, opts)
	if err != nil {
		return nil, err
	}
	patterns = slices.Concat(patterns, assembly.Excluding(asm, leftOut))

	inAccount := sel.WithDefaultEnvironment(opts)
	inAccount.Account = sel.Scope.Account
	if refused, explicit := rule.Check(asm, patterns, inAccount); refused != nil {
		refused.Next = adviceForStages(topLevelOf(asm, explicit, inAccount), explicit)
		return nil, diag.Diagnostics{*refused}
	}

	if stages := assembly.StagesOf(leftOut); len(stages) > 0 {
		sel.Streams.Notice("Leaving out the Stages that belong to a pipeline: %s. '**' or '%s/*' selects them.", strings.Join(stages, ", "), stages[0])
	}
	return sel.ChooseStacks(ctx, asm, patterns, opts)
}

// maxTopLevelNames is the number of top-level stacks up to which an advice names each.
const maxTopLevelNames = 6

// topLevelOf returns the patterns for those of the selected stacks that are in no Stage, or nil if there are none.
func topLevelOf(asm *assembly.Assembly, patterns []string, opts assembly.SelectOptions) []string {
	opts.All = false
	opts.Exclusively = true
	selected, _, _ := assembly.Select(asm, patterns, opts)

	if names := namesOfTopLevel(selected); len(names) <= maxTopLevelNames {
		return names
	}
	inStages := slices.DeleteFunc(selected, func(s *assembly.Stack) bool { return s.Stage() == "" })
	return slices.Concat(patterns, assembly.Excluding(asm, inStages))
}

func namesOfTopLevel(stacks []*assembly.Stack) (names []string) {
	for _, s := range stacks {
		if s.Stage() == "" {
			names = append(names, s.DisplayName)
		}
	}
	return names
}

// adviceForStages begins with the selection of the CDK CLI, which has only the top-level stacks.
func adviceForStages(topLevel, all []string) string {
	pass := func(patterns []string) string {
		return "pass " + strings.Join(collections.Map(patterns, texts.ForShell), " ")
	}
	if len(topLevel) == 0 {
		return "Name the Stages or stacks that you mean. To select all of these, " + pass(all) + " in place of --all or '*'."
	}
	return "To select the top-level stacks, as cdk does, " + pass(topLevel) + " in place of --all or '*'. To select the Stages too, " + pass(all) + "."
}

// leftToPipelines returns the stacks that an implicit selection leaves out, because their Stage belongs to a pipeline.
func (sel *Selector) leftToPipelines(ctx context.Context, asm *assembly.Assembly, patterns []string, opts assembly.SelectOptions) ([]*assembly.Stack, error) {
	pipelines := asm.PipelineStages()
	implied := assembly.ImpliedStacks(asm, patterns, sel.WithDefaultEnvironment(opts))
	ofPipeline := slices.DeleteFunc(implied, func(s *assembly.Stack) bool { return !slices.Contains(pipelines, s.Stage()) })
	if len(ofPipeline) == 0 || opts.Dependents {
		return ofPipeline, nil
	}

	deployed, err := sel.DeployedWithNames(ctx, ofPipeline)
	if err != nil {
		return nil, err
	}
	kept := assembly.StagesOf(slices.DeleteFunc(slices.Clone(ofPipeline), func(s *assembly.Stack) bool { return !IsAmong(deployed, TargetOf(s, sel.Home)) }))
	return slices.DeleteFunc(ofPipeline, func(s *assembly.Stack) bool { return slices.Contains(kept, s.Stage()) }), nil
}

// RefuseSeveralStages applies assembly.OneStage to the stacks that --all has selected for a command that finds them in the state. Its advice
// names each stack, because a glob would also match those of other apps. It refuses nothing if the command has not run the app.
func (book *Addresses) RefuseSeveralStages(stacks []*assembly.Stack) error {
	if book.addressed == nil {
		return nil
	}

	targets := collections.Map(stacks, func(s *assembly.Stack) addrs.StackRef { return TargetOf(s, book.Home) })
	declared := slices.DeleteFunc(slices.Clone(book.addressed.stacks), func(s *assembly.Stack) bool { return !IsAmong(targets, TargetOf(s, book.Home)) })
	return RefuseSeveralStages(declared)
}

// RefuseSeveralStages is like Addresses.RefuseSeveralStages, for stacks of the app.
func RefuseSeveralStages(stacks []*assembly.Stack) error {
	refused, _ := assembly.OneStage.Check(&assembly.Assembly{Stacks: stacks}, nil, assembly.SelectOptions{All: true})
	if refused == nil {
		return nil
	}
	refused.Next = adviceForStages(namesOfTopLevel(stacks), collections.Map(stacks, func(s *assembly.Stack) string { return s.DisplayName }))
	return diag.Diagnostics{*refused}
}
