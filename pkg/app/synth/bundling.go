package synth

import "github.com/slipway-cdk/slipway/pkg/app/assembly"

// limitBundling guesses which stacks need their assets bundled, so that the CDK app can skip bundling for the others. The app must be given
// the construct paths of those stacks before it runs. But the paths, and the dependencies between stacks, are known only after it has run.
// The guess is therefore based on the previous synthesis's cloud assembly. hasNeeded checks the guess afterwards.
func (s *session) limitBundling() {
	if s.opts.Needed == nil {
		return
	}
	previous, err := assembly.ReadPartial(s.outDir)
	if err != nil {
		previous = &assembly.Assembly{}
	}
	stacks, err := s.needed(previous)
	if err != nil || len(stacks) > 0 && len(stacks) == len(previous.Stacks) {
		return
	}
	s.context.bundled = []string{}
	for _, stack := range stacks {
		s.context.bundled = append(s.context.bundled, stack.DisplayName)
	}
}

// hasNeeded reports whether the app has bundled the assets of all stacks that the caller needs.
func (s *session) hasNeeded(asm *assembly.Assembly) bool {
	if s.context.bundled == nil {
		return true
	}
	stacks, err := s.needed(asm)
	return err == nil && asm.Bundled(stacks)
}

// needed returns the stacks that the caller needs, together with their dependencies.
func (s *session) needed(asm *assembly.Assembly) ([]*assembly.Stack, error) {
	open, err := s.opts.Needed(asm)
	var all []*assembly.Stack
	for seen := map[*assembly.Stack]bool{}; len(open) > 0; open = open[1:] {
		if stack := open[0]; !seen[stack] {
			seen[stack] = true
			all = append(all, stack)
			open = append(open, stack.Dependencies()...)
		}
	}
	return all, err
}
