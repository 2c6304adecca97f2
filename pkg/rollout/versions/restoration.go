package versions

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
	"github.com/slipway-cdk/slipway/pkg/rollout/spec"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/state/restore"
)

// Current is a stack's version record, together with the current states of the stack and its nested stacks.
type Current struct {
	Record *Record
	Family Family
}

// Address is a logical ID in a stack or a nested stack.
type Address struct {
	addrs.StackRef
	LogicalID string
}

func (a Address) String() string { return a.Name + "." + a.LogicalID }

// Outermost returns the top-level stack that contains the address.
func (a Address) Outermost() addrs.StackRef {
	return addrs.StackRef{Account: a.Account, Region: a.Region, Name: state.OutermostStack(a.Name)}
}

// Move describes a resource that moves to another stack or logical ID.
type Move struct {
	From, To Address
}

// Restoration says how reverted stacks get back the resources that they had in the earlier version.
type Restoration struct {
	// Specs tells the deploy of each stack which existing resources to reuse. Each value goes into that stack's deploy request.
	Specs map[addrs.StackRef]*restore.Spec
	// Moves lists the resources whose stack or logical ID has changed since the earlier version. They are moved back before the deploy, as
	// `slipway refactor` would move them.
	Moves []Move
	// Givers are the stacks that the revert does not deploy, and that a move takes a resource from.
	Givers []spec.Target
	// Obstacles describes the resources that can't be moved back, and the data that the revert leaves.
	Obstacles []string
	// Switches describes the stateful resources that the reverted rollout has replaced, and to which the revert switches back.
	Switches []string
}

// resourceKey identifies a resource by its account, region and restore.ID.
type resourceKey struct{ account, region, id string }

// Restoring works out how to give stacks back the resources that they had in an earlier version, identified by id. returning lists the
// stacks to revert, each of which was once deployed at that version. others lists the stacks that stay unchanged.
func Restoring(id string, returning, others []Current) Restoration {
	now := map[resourceKey][]Address{}
	had := map[resourceKey]int{}
	retained := map[resourceKey]Entry{}
	resources := map[Address]*state.Resource{}
	wanted := map[Address]string{}
	for _, s := range slices.Concat(returning, others) {
		for name, rec := range s.Family {
			for logicalID, r := range rec.Resources {
				at := s.address(name, logicalID)
				key := s.keyOf(restore.ID(r))
				resources[at] = r
				now[key] = append(now[key], at)
			}
		}
		for _, e := range s.Record.Entries {
			if key := s.keyOf(restore.ID(e.Resource)); retains(e.Resource) && e.Rank >= retained[key].Rank {
				retained[key] = e
			}
		}
	}
	out := Restoration{Specs: map[addrs.StackRef]*restore.Spec{}}
	var addresses []Address
	for _, s := range returning {
		spec := &restore.Spec{Revert: true, Stacks: map[string]restore.Stack{}}
		out.Specs[s.Record.Stack] = spec
		v, _ := s.Record.Find(id)
		for _, name := range slices.Sorted(maps.Keys(v.Stacks)) {
			snapshot := v.Stacks[name]
			spec.Stacks[name] = restore.Stack{Version: &snapshot}
			for _, logicalID := range slices.Sorted(maps.Keys(snapshot.IDs)) {
				at := s.address(name, logicalID)
				addresses = append(addresses, at)
				wanted[at] = snapshot.IDs[logicalID]
				had[s.keyOf(wanted[at])]++
			}
		}
	}
	absent := map[string][]string{}
	for _, to := range addresses {
		key := resourceKey{to.Account, to.Region, wanted[to]}
		found := now[key]
		if len(found) == 0 {
			typeName, _, _ := strings.Cut(wanted[to], " ")
			family := resourcetype.Canonical(typeName)
			absent[family] = append(absent[family], wanted[to])
		}
		switch {
		case len(found) == 0 && retained[key].Resource != nil:
			out.Specs[to.Outermost()].Retain(to.Name, to.LogicalID, retained[key].Resource)
		case len(found) != 1 || had[key] != 1 || found[0] == to:
		case out.Specs[found[0].Outermost()] != nil && !movable(resources[found[0]]):
		case resources[to] != nil || wanted[found[0]] != "":
			out.Obstacles = append(out.Obstacles, fmt.Sprintf("%s has moved to %s and can't move back, because another resource needs one of these logical IDs", to, found[0]))
		default:
			out.Moves = append(out.Moves, Move{From: found[0], To: to})
		}
	}
	for _, s := range others {
		if len(s.Record.Versions) > 0 && slices.ContainsFunc(out.Moves, func(m Move) bool { return m.From.Outermost() == s.Record.Stack }) {
			giver := s.Record.Versions[0].Target
			_, inVersion := s.Record.Find(id)
			giver.Stack.Removed = !inVersion
			out.Givers = append(out.Givers, giver)
		}
	}
	for _, s := range returning {
		earlier, replacements := s.abandoned(wanted, had, absent)
		out.Obstacles = append(out.Obstacles, earlier...)
		out.Switches = append(out.Switches, replacements...)
	}
	return out
}

func (s Current) address(stack, logicalID string) Address {
	return Address{addrs.StackRef{Account: s.Record.Stack.Account, Region: s.Record.Stack.Region, Name: stack}, logicalID}
}

func (s Current) keyOf(id string) resourceKey {
	return resourceKey{s.Record.Stack.Account, s.Record.Stack.Region, id}
}

// movable reports whether a resource needs a refactor (an edit of the state) to move to another stack or logical ID. It is false for a
// resource that is only a setting of another resource, such as an AWS::SQS::QueuePolicy. An ordinary deploy can move such a resource.
func movable(r *state.Resource) bool { return len(resourcetype.Of(r.ResourceType).Slots) == 0 }
