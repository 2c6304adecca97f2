package versions

import (
	"cmp"
	"slices"

	"github.com/slipway-cdk/slipway/pkg/engine/revert"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/rollout/spec"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/state/restore"
)

// Current is a stack's version record, together with the current states of the stack and its nested stacks.
type Current struct {
	Record *Record
	Family revert.Family
}

// Restoration says how reverted stacks get back the resources that they had in the earlier version.
type Restoration struct {
	// Specs and Moves are those of revert.Match.
	Specs map[addrs.StackRef]*restore.Spec
	Moves []revert.Move
	// Givers are the stacks that the revert does not deploy, and that a move takes a resource from.
	Givers []spec.Target
	// Obstacles describes the resources that can't be moved back, and the data that the revert leaves.
	Obstacles []string
	// Switches describes the stateful resources that the reverted rollout has replaced, and to which the revert switches back.
	Switches []string
}

// Restoring works out how to give stacks back the resources that they had in an earlier version, identified by id. returning lists the
// stacks to revert, each of which was once deployed at that version. others lists the stacks that stay unchanged.
func Restoring(id string, returning, others []Current) Restoration {
	var stacks []revert.Stack
	var left []revert.Left
	ranks := map[*state.Resource]string{}
	for i, s := range slices.Concat(returning, others) {
		v, _ := s.Record.Find(id)
		stacks = append(stacks, revert.Stack{StackRef: s.Record.Stack, Family: s.Family, Returns: i < len(returning), Version: v.Stacks})
		for _, e := range s.Record.Entries {
			left = append(left, revert.Left{Stack: s.Record.Stack, Resource: e.Resource})
			ranks[e.Resource] = e.Rank
		}
	}
	slices.SortStableFunc(left, func(a, b revert.Left) int { return cmp.Compare(ranks[a.Resource], ranks[b.Resource]) })

	match := revert.MatchResources(stacks, left)
	out := Restoration{Specs: match.Specs, Moves: match.Moves, Obstacles: match.Obstacles}
	for _, s := range others {
		if len(s.Record.Versions) > 0 && slices.ContainsFunc(out.Moves, func(m revert.Move) bool { return m.From.Outermost() == s.Record.Stack }) {
			giver := s.Record.Versions[0].Target
			_, inVersion := s.Record.Find(id)
			giver.Stack.Removed = !inVersion
			out.Givers = append(out.Givers, giver)
		}
	}
	for _, s := range returning {
		earlier, replacements := s.abandoned(match)
		out.Obstacles = append(out.Obstacles, earlier...)
		out.Switches = append(out.Switches, replacements...)
	}
	return out
}
