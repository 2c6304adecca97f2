package assembly

import (
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/diag"
)

// order sorts stacks so that each comes after its dependencies. Independent stacks keep their order. It takes O(stacks × (stacks + edges))
// time, which is acceptable because apps have only tens of stacks.
func order(stacks []*Stack) ([]*Stack, error) {
	placed := make(map[*Stack]bool, len(stacks))
	out := make([]*Stack, 0, len(stacks))
	for len(out) < len(stacks) {
		var next *Stack
		for _, s := range stacks {
			if !placed[s] && allPlaced(s.deps, placed) {
				next = s
				break
			}
		}
		if next == nil {
			return nil, cycleError(stacks, placed)
		}
		placed[next] = true
		out = append(out, next)
	}
	return out, nil
}

func allPlaced(stacks []*Stack, placed map[*Stack]bool) bool {
	return !slices.ContainsFunc(stacks, func(s *Stack) bool { return !placed[s] })
}

// cycleError reports a dependency cycle among the stacks that could not be sorted. Each of those stacks depends on another unsorted stack,
// so following the dependencies always leads to a cycle.
func cycleError(stacks []*Stack, placed map[*Stack]bool) error {
	var at *Stack
	for _, s := range stacks {
		if !placed[s] {
			at = s
			break
		}
	}
	seen := map[*Stack]int{}
	var path []string
	for {
		if start, ok := seen[at]; ok {
			path = append(path[start:], at.DisplayName)
			break
		}
		seen[at] = len(path)
		path = append(path, at.DisplayName)
		for _, d := range at.deps {
			if !placed[d] {
				at = d
				break
			}
		}
	}
	return diag.Diagnostics{{
		Severity: diag.Error,
		Summary:  "stacks have a circular dependency",
		Detail:   strings.Join(path, " → "),
		Next:     "Move what they share into a stack of its own.",
	}}
}
