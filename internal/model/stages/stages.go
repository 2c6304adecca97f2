// Package stages lets the name of a CDK Stage select its stacks, on the command line and in an upload to an inbox.
package stages

import (
	"strings"

	"github.com/slipway-cdk/slipway/pkg/assembly"
)

// Stacks returns the stacks in the Stage with a path, at any depth. It returns none if the path also names a stack.
func Stacks(app []*assembly.Stack, path string) (inside []*assembly.Stack) {
	for _, s := range app {
		if path == s.Name || path == s.DisplayName || path == s.ID {
			return nil
		}
		if s.Stage() != "" && strings.HasPrefix(s.Stage()+"/", path+"/") {
			inside = append(inside, s)
		}
	}
	return inside
}

// Expand returns the glob for the stacks of a Stage, if a pattern selects or excludes one by its path. It returns any other pattern as it is.
func Expand(app []*assembly.Stack, pattern string) string {
	if len(Stacks(app, strings.TrimPrefix(pattern, "!"))) == 0 {
		return pattern
	}
	return pattern + "/**"
}
