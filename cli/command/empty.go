package command

import (
	"slices"

	"github.com/slipway-cdk/slipway/pkg/assembly"
	"github.com/slipway-cdk/slipway/pkg/template"
)

// withoutEmpty leaves out the stacks that have no resources, for a command that needs the template of each stack. If all are empty, it
// keeps them, so that the command reports that.
func (env *environment) withoutEmpty(stacks []*assembly.Stack) []*assembly.Stack {
	rest := slices.DeleteFunc(slices.Clone(stacks), func(s *assembly.Stack) bool { return template.IsEmpty(s.Template) })
	if len(rest) == 0 {
		return stacks
	}
	for _, s := range stacks {
		if !slices.Contains(rest, s) {
			env.streams.Notice("Leaving out %s, which has no resources.", s.DisplayName)
		}
	}
	return rest
}
