package assembly

import (
	"strings"
)

// This file lets the name of a CDK Stage select its stacks, on the command line and in an upload to an inbox.

// StacksOfStage returns the stacks in the Stage with a path, at any depth. It returns none if the path also names a stack.
func StacksOfStage(app []*Stack, path string) (inside []*Stack) {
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

// ExpandStage returns the glob for the stacks of a Stage, if a pattern selects or excludes one by its path. It returns any other pattern as it is.
func ExpandStage(app []*Stack, pattern string) string {
	if len(StacksOfStage(app, strings.TrimPrefix(pattern, "!"))) == 0 {
		return pattern
	}
	return pattern + "/**"
}
