package synth

import (
	"slices"

	"github.com/slipway-cdk/slipway/pkg/app/assembly"
	"github.com/slipway-cdk/slipway/pkg/lib/collections"
)

// limitBundling guesses which stacks need their assets bundled, so that the CDK app can skip bundling for the others. The app must be given
// the construct paths of those stacks before it runs. But the paths, and the dependencies between stacks, are known only after it has run.
// The guess is therefore based on the previous synthesis's cloud assembly, or else on the user's patterns. widenBundling checks it afterwards.
func (s *session) limitBundling() {
	if s.opts.Needed == nil || s.opts.BundlesAll {
		return
	}

	previous, err := assembly.ReadPartial(s.outDir)
	if err != nil {
		previous = &assembly.Assembly{}
	}

	stacks, err := s.needed(previous)
	if err == nil {
		s.context.bundled = pathsAmong(previous, stacks)
		return
	}

	for _, pattern := range s.opts.Patterns {
		s.context.bundled = append(s.context.bundled, pattern, pattern+"/**")
	}
}

// pathsAmong returns the construct paths of some stacks of an assembly, or nil if those are all its stacks.
func pathsAmong(asm *assembly.Assembly, stacks []*assembly.Stack) []string {
	if len(stacks) > 0 && len(stacks) == len(asm.Stacks) {
		return nil
	}

	return append([]string{}, collections.Map(stacks, func(s *assembly.Stack) string { return s.DisplayName })...)
}

// widenBundling reports whether the app has to run again, because it has not bundled all assets that the caller needs. It then adds the
// needed stacks. If they were bundled already, they share an asset with another stack, so it adds all.
func (s *session) widenBundling(asm *assembly.Assembly) bool {
	if s.context.bundled == nil || asm.IsWhole() {
		return false
	}

	stacks, err := s.needed(asm)
	if err != nil || asm.Bundled(stacks) {
		return false
	}

	before := s.context.bundled
	s.context.bundled = pathsAmong(asm, stacks)

	if s.widened || !slices.ContainsFunc(s.context.bundled, func(path string) bool { return !slices.Contains(before, path) }) {
		s.context.bundled = nil
	}

	s.widened = true

	return true
}

// lacksNeededContext reports whether a missing lookup concerns a stack that the caller needs.
func (s *session) lacksNeededContext(asm *assembly.Assembly) bool {
	if s.opts.Needed == nil {
		return true
	}

	stacks, err := s.needed(asm)

	return err != nil || slices.ContainsFunc(stacks, asm.LacksContext)
}

// reader returns the function that reads an assembly for the caller. Its result goes to confined.
func (s *session) reader() func(string) (*assembly.Assembly, error) {
	if s.opts.Needed == nil {
		return assembly.Read
	}

	return assembly.ReadPartial
}

// confined returns an assembly if the stacks that the caller needs are complete.
func (s *session) confined(asm *assembly.Assembly) (*assembly.Assembly, error) {
	var err error

	switch {
	case s.opts.Needed == nil:
		err = asm.CheckContext()
	case !asm.IsWhole():
		var stacks []*assembly.Stack
		if stacks, err = s.needed(asm); err == nil {
			err = asm.Confine(stacks)
		}
	}

	if err != nil {
		return nil, err
	}

	return asm, nil
}

// needed returns the stacks that the caller needs, together with their dependencies.
func (s *session) needed(asm *assembly.Assembly) ([]*assembly.Stack, error) {
	stacks, err := s.opts.Needed(asm)

	return assembly.WithDependencies(stacks), err
}
