package assembly

import (
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
)

// order sorts stacks so that each comes after its dependencies. Independent stacks keep their order. It takes O(stacks × (stacks + edges))
// time, which is acceptable because apps have only tens of stacks.
//
// A stack also comes after the stacks of other accounts whose outputs it reads, unless those references form a cycle.
func order(stacks []*Stack) ([]*Stack, error) {
	placed := make(map[*Stack]bool, len(stacks))
	out := make([]*Stack, 0, len(stacks))
	producers := producersInOtherAccounts(stacks)
	ready := func(s *Stack) bool { return !placed[s] && allPlaced(s.deps, placed) }
	for len(out) < len(stacks) {
		next := slices.IndexFunc(stacks, func(s *Stack) bool { return ready(s) && allPlaced(producers[s], placed) })
		if next < 0 {
			next = slices.IndexFunc(stacks, ready)
		}
		if next < 0 {
			return nil, cycleError(stacks, placed)
		}
		placed[stacks[next]] = true
		out = append(out, stacks[next])
	}
	return out, nil
}

// producersInOtherAccounts returns for each stack the stacks of other accounts whose outputs it reads. These are the only references for
// which the CDK declares no dependency.
func producersInOtherAccounts(stacks []*Stack) map[*Stack][]*Stack {
	ref := func(s *Stack) addrs.StackRef {
		return addrs.StackRef{Account: s.Account, Region: s.Region, Name: s.Name}
	}
	byRef := map[addrs.StackRef]*Stack{}
	for _, s := range stacks {
		byRef[ref(s)] = s
	}
	producers := map[*Stack][]*Stack{}
	for _, s := range stacks {
		for _, source := range OutputSources(s.Template, ref(s)) {
			if p := byRef[source]; p != nil && p.Account != s.Account {
				producers[s] = append(producers[s], p)
			}
		}
	}
	return producers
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
		Code:     "circular_dependency",
		Summary:  "stacks have a circular dependency",
		Detail:   strings.Join(path, " → "),
		Next:     "Move what they share into a stack of its own.",
	}}
}
