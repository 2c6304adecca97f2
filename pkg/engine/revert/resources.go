package revert

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/engine/tasks"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/plan/diff"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/state/restore"
)

// Family holds the state of a stack and the states of its nested stacks, keyed by stack name.
type Family map[string]*state.Record

// Address is a logical ID in a stack or a nested stack.
type Address struct {
	addrs.StackRef
	LogicalID string
}

// AddressIn returns the address of a logical ID in the stack name, which is the outermost stack or is nested in it.
func AddressIn(outermost addrs.StackRef, name, logicalID string) Address {
	outermost.Name = name
	return Address{outermost, logicalID}
}

func (a Address) String() string { return a.Name + "." + a.LogicalID }

// Outermost returns the top-level stack that contains the address.
func (a Address) Outermost() addrs.StackRef { return addrs.Outermost(a.StackRef) }

// Move describes a resource that moves to another stack or logical ID.
type Move struct {
	From, To Address
}

// Task returns the move as a refactor takes it.
func (m Move) Task() tasks.Move {
	return tasks.Move{From: m.From.String(), To: m.To.String(), Account: m.To.Account, Region: m.To.Region}
}

// Retains reports whether a resource's DeletionPolicy or UpdateReplacePolicy can keep it in AWS after it leaves the stack. A later deploy
// reuses only resources that were retained. A resource that was not retained has been deleted, so a resource that has its name later
// belongs to somebody else.
func Retains(r *state.Resource) bool {
	return diff.Retained(r.DeletionPolicy) || r.UpdateReplacePolicy == "Retain"
}

// Replaced returns the last entry of a resource with the policies that have applied when successor replaced it.
func Replaced(r, successor *state.Resource) *state.Resource {
	replaced := *r
	replaced.UpdateReplacePolicy = successor.UpdateReplacePolicy
	if successor.UpdateReplacePolicy != "Retain" {
		replaced.DeletionPolicy = ""
	}
	return &replaced
}

// Stack is an outermost stack that takes part in a revert.
type Stack struct {
	addrs.StackRef
	Family Family
	// Returns is false for a stack that stays as it is, but may have to give resources back. Otherwise Version has the snapshots of its
	// earlier version.
	Returns bool
	Version map[string]restore.Snapshot
}

// Left is the last entry of a resource that may have left a stack.
type Left struct {
	Stack    addrs.StackRef
	Resource *state.Resource
}

// Match says how reverted stacks get back the resources that they had in their earlier versions.
type Match struct {
	// Specs tells the deploy of each stack which existing resources to reuse. Each value goes into that stack's deploy request.
	Specs map[addrs.StackRef]*restore.Spec
	// Moves lists the resources whose stack or logical ID has changed since the earlier version. They are moved back before the deploy, as
	// `slipway refactor` would move them.
	Moves []Move
	// Obstacles describes the resources that can't be moved back.
	Obstacles []string
	// Releases has a command for each obstacle that is an orphan. After it, the revert can use that resource again.
	Releases []diag.Command

	// Wanted has the restore.ID of each resource of the earlier versions. Absent has those that no stack uses now, by canonical type.
	Wanted map[Address]string
	Absent map[string][]string
	had    map[resourceKey]int
}

// orphanAt is a resource that a stack keeps as an orphan.
type orphanAt struct {
	Address
	physicalID string
}

// resourceKey identifies a resource by its account, region and restore.ID.
type resourceKey struct{ account, region, id string }

func keyOf(stack addrs.StackRef, id string) resourceKey {
	return resourceKey{stack.Account, stack.Region, id}
}

// Wants reports whether an earlier version has a resource of a stack's account and region.
func (m Match) Wants(stack addrs.StackRef, id string) bool { return m.had[keyOf(stack, id)] > 0 }

// MatchResources finds the resources of the stacks' earlier versions. If left has a resource several times, the last entry that is
// retained counts.
func MatchResources(stacks []Stack, left []Left) Match {
	now := map[resourceKey][]Address{}
	resources := map[Address]*state.Resource{}
	orphans := map[resourceKey]orphanAt{}
	for _, s := range stacks {
		for name, rec := range s.Family {
			for logicalID, r := range rec.Resources {
				at := AddressIn(s.StackRef, name, logicalID)
				key := keyOf(s.StackRef, restore.ID(r))
				resources[at] = r
				now[key] = append(now[key], at)
			}
			for _, o := range rec.Orphans {
				orphans[keyOf(s.StackRef, restore.ID(o.Resource))] = orphanAt{AddressIn(s.StackRef, name, o.LogicalID), o.Resource.PhysicalID}
			}
		}
	}

	retained := map[resourceKey]*state.Resource{}
	for _, l := range left {
		if Retains(l.Resource) {
			retained[keyOf(l.Stack, restore.ID(l.Resource))] = l.Resource
		}
	}

	m := Match{Specs: map[addrs.StackRef]*restore.Spec{}, Wanted: map[Address]string{}, Absent: map[string][]string{}, had: map[resourceKey]int{}}
	for _, to := range m.addVersions(stacks) {
		key := keyOf(to.StackRef, m.Wanted[to])
		found := now[key]
		if len(found) == 0 {
			typeName, _, _ := strings.Cut(key.id, " ")
			family := resourcetype.Canonical(typeName)
			m.Absent[family] = append(m.Absent[family], key.id)
		}

		switch orphan, isOrphan := orphans[key]; {
		case len(found) == 0 && isOrphan && orphan.Address != to:
			m.Obstacles = append(m.Obstacles, fmt.Sprintf("%s has moved to %s, and was then retained there by a revert or a rollback", to, orphan))
			m.Releases = append(m.Releases, addrs.RemoveCommand(orphan.StackRef, orphan.physicalID))
		case len(found) == 0 && retained[key] != nil:
			m.Specs[to.Outermost()].Retain(to.Name, to.LogicalID, retained[key])
		case len(found) != 1 || m.had[key] != 1 || found[0] == to:
		case m.Specs[found[0].Outermost()] != nil && !movable(resources[found[0]]):
		case resources[to] != nil || m.Wanted[found[0]] != "":
			m.Obstacles = append(m.Obstacles,
				fmt.Sprintf("%s has moved to %s and can't move back, because another resource needs one of these logical IDs", to, found[0]))
		default:
			m.Moves = append(m.Moves, Move{From: found[0], To: to})
		}
	}
	return m
}

// addVersions notes what the returning stacks had, and returns those addresses.
func (m Match) addVersions(stacks []Stack) (addresses []Address) {
	for _, s := range stacks {
		if !s.Returns {
			continue
		}

		spec := &restore.Spec{Revert: true, Stacks: map[string]restore.Stack{}}
		m.Specs[s.StackRef] = spec
		for _, name := range slices.Sorted(maps.Keys(s.Version)) {
			snapshot := s.Version[name]
			spec.Stacks[name] = restore.Stack{Version: &snapshot}
			for _, logicalID := range slices.Sorted(maps.Keys(snapshot.IDs)) {
				at := AddressIn(s.StackRef, name, logicalID)
				addresses = append(addresses, at)
				m.Wanted[at] = snapshot.IDs[logicalID]
				m.had[keyOf(s.StackRef, m.Wanted[at])]++
			}
		}
	}
	return addresses
}

// movable reports whether a resource needs a refactor (an edit of the state) to move to another stack or logical ID. It is false for a
// resource that is only a setting of another resource, such as an AWS::SQS::QueuePolicy. An ordinary deploy can move such a resource.
func movable(r *state.Resource) bool { return len(resourcetype.Of(r.ResourceType).Slots) == 0 }

// lastEntries returns the last entry of each stateful or retained resource of a stack. files has its versions, oldest first, and ends
// with its present state.
func lastEntries(stack addrs.StackRef, files []*File) (left []Left) {
	last := map[string]*state.Resource{}
	for i, f := range files[:len(files)-1] {
		maps.Copy(last, f.Entries) // A converted version also has the entries that had left the stack before it.
		next := files[i+1]
		for name, snapshot := range f.Snapshots {
			for logicalID, id := range snapshot.IDs {
				entry := f.Entries[id]
				successor := next.Snapshots[name].IDs[logicalID]
				switch {
				case entry == nil:
					delete(last, id)
				case successor == "" || successor == id:
					last[id] = entry
				default:
					last[id] = Replaced(entry, cmp.Or(next.Entries[successor], &state.Resource{}))
				}
			}
		}
	}

	for _, id := range slices.Sorted(maps.Keys(last)) {
		left = append(left, Left{stack, last[id]})
	}
	return left
}
