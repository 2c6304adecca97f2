package plan

import (
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/lib/collections"
)

// Awaited returns the groups of running operations that other operations are waiting for. For example, if C waits only for A and B, and
// both are running, one group is [A, B]. Once a whole group has finished, a waiting operation may become ready.
//
// The operations in w.Start count as running. An operation yields no group if it is in the cleanup phase or a later pass, or if it waits
// for one that has not started. Duplicate groups are left out.
func Awaited(p Plan, states map[string]OpState, w Wave) [][]string {
	inFlight := collections.Set(w.Start)
	for id, s := range states {
		inFlight[id] = inFlight[id] || s.Status == StatusRunning
	}
	known := make(map[string]bool, len(p.Operations))
	pass := 0
	for _, op := range p.Operations {
		known[op.ID] = true
		if inFlight[op.ID] {
			pass = max(pass, op.Pass)
		}
	}
	var out [][]string
	seen := map[string]bool{}
	for _, op := range p.Operations {
		if states[op.ID].Status != StatusWaiting || inFlight[op.ID] || op.Phase == PhaseCleanup || op.Pass > pass {
			continue
		}
		notStarted := func(id string) bool { return known[id] && !inFlight[id] && !states[id].Status.Ended() }
		if slices.ContainsFunc(op.DependsOn, notStarted) || slices.ContainsFunc(op.After, notStarted) {
			continue
		}
		group := slices.DeleteFunc(slices.Concat(op.DependsOn, op.After), func(id string) bool { return !inFlight[id] })
		group = collections.SortUnique(group)
		if key := strings.Join(group, "\x00"); len(group) > 0 && !seen[key] {
			out = append(out, group)
			seen[key] = true
		}
	}
	return out
}
