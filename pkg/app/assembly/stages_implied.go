package assembly

import (
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/lib/diag"
)

// Everything is the pattern for all stacks, including those of every Stage.
const Everything = "**"

// ImpliedStacks returns the stacks inside Stages that are selected only implicitly: by --all, by '*', or by a list of patterns that are
// all exclusions. It ignores invalid patterns, because the actual stack selection reports them.
func ImpliedStacks(asm *Assembly, patterns []string, opts SelectOptions) []*Stack {
	if !opts.All && len(patterns) == 0 {
		return nil
	}

	opts.Exclusively = true
	selected, _, _ := Select(asm, patterns, opts)
	var explicit []*Stack
	if named := slices.DeleteFunc(slices.Clone(patterns), func(p string) bool { return p == "*" || isExclusion(p) }); len(named) > 0 {
		explicit, _, _ = Select(asm, named, opts)
	}
	return slices.DeleteFunc(selected, func(s *Stack) bool { return s.stage == "" || slices.Contains(explicit, s) })
}

func isExclusion(pattern string) bool { return strings.HasPrefix(pattern, "!") }

// StageRule says which selections --all and '*' may make. The CDK CLI leaves Stages alone there, so its scripts would reach production.
type StageRule int

const (
	// AnyStages allows every selection. It is for commands that change no stack, and for previews.
	AnyStages StageRule = iota
	// OneStage allows the stacks of one Stage, if nothing else is selected.
	OneStage
	// NoStage allows only top-level stacks. It is for a destroy.
	NoStage
)

// Check returns an error if --all or '*' selects Stages against the rule, together with the patterns that select the same stacks
// explicitly. The caller adds the advice, because that depends on where the patterns are written.
func (rule StageRule) Check(asm *Assembly, patterns []string, opts SelectOptions) (refusal *diag.Diagnostic, explicit []string) {
	if rule == AnyStages || !(opts.All || slices.Contains(patterns, "*")) {
		return nil, nil
	}

	opts.Exclusively = true
	selected, _, _ := Select(asm, patterns, opts)
	stages := StagesOf(selected)
	hasTopLevel := slices.ContainsFunc(selected, func(s *Stack) bool { return s.stage == "" })
	onlyOneStage := len(stages) == 1 && !hasTopLevel
	if len(ImpliedStacks(asm, patterns, opts)) == 0 || (rule == OneStage && onlyOneStage) {
		return nil, nil
	}

	reached := "the Stage "
	if len(stages) > 1 {
		reached = "the Stages "
	}
	reached += strings.Join(stages, ", ")
	if hasTopLevel {
		reached = "top-level stacks and " + reached
	}
	exclusions := slices.DeleteFunc(slices.Clone(patterns), func(p string) bool { return !isExclusion(p) })
	return &diag.Diagnostic{
		Severity: diag.Error, Code: "stages_not_named", Summary: "selecting all stacks would reach " + reached,
		Detail: "in the CDK CLI, --all and '*' leave Stages alone, so they must be selected explicitly",
	}, append([]string{Everything}, exclusions...)
}

// StagesOf returns the Stages of some stacks, each once.
func StagesOf(stacks []*Stack) (paths []string) {
	for _, s := range stacks {
		if s.stage != "" && !slices.Contains(paths, s.stage) {
			paths = append(paths, s.stage)
		}
	}
	return paths
}

// Excluding returns the patterns that exclude exactly some stacks. A Stage of which no other stack remains gets a single pattern.
func Excluding(asm *Assembly, stacks []*Stack) (patterns []string) {
	for _, s := range stacks {
		pattern := s.stage + "/**"
		matched, _ := SelectOptions{}.match(asm, pattern)
		if !slices.Contains(matched, s) || slices.ContainsFunc(matched, func(m *Stack) bool { return !slices.Contains(stacks, m) }) {
			pattern = s.ID
		}
		if !slices.Contains(patterns, "!"+pattern) {
			patterns = append(patterns, "!"+pattern)
		}
	}
	return patterns
}

// IsEverything reports whether patterns are Everything, with or without exclusions.
func IsEverything(patterns []string) bool {
	return slices.Contains(patterns, Everything) && !slices.ContainsFunc(patterns, func(p string) bool { return p != Everything && !isExclusion(p) })
}

// ExcludesOnlyPipelines reports whether each stack that the patterns exclude is in a Stage that belongs to a pipeline.
func ExcludesOnlyPipelines(asm *Assembly, patterns []string, opts SelectOptions) bool {
	_, excluded, err := opts.exclusions(asm, patterns)
	pipelines := asm.PipelineStages()
	return err == nil && !slices.ContainsFunc(excluded, func(s *Stack) bool { return !slices.Contains(pipelines, s.stage) })
}
