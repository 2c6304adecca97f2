package planview

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/lib/collections"
)

// fold moves each change that only follows from another one under the change at the start of its chain. Five kinds of change follow:
//
//   - An update or a replacement whose properties change only through references follows the first resource that it refers to.
//   - A new resource follows the new resource whose construct contains it, as a subnet follows its VPC.
//   - An update of a policy that the changes of access describe follows the updated resource whose construct contains it.
//   - A deletion follows the new resource of the same path and type. That is how the CDK renews a version or a deployment.
//   - In a destroy, a deletion without a note follows the deleted resource whose construct contains it.
//
// A change that puts data at risk never follows. The list must be sorted by risk, and the followers then are too.
func fold(list []Resource) []Resource {
	leaders := leadersOf(list)
	roots := make([]int, len(list))
	for i := range roots {
		roots[i] = -1
	}
	var rootOf func(i int) int
	rootOf = func(i int) int {
		if roots[i] < 0 {
			roots[i] = i // This ends a cycle, which a rollback of several deploys can have.
			roots[i] = rootOf(leaders[i])
		}
		return roots[i]
	}
	for i, r := range list {
		if root := rootOf(i); root != i {
			list[root].Followers = append(list[root].Followers, r.asFollower())
		}
	}
	var folded []Resource
	for i, r := range list {
		if roots[i] == i {
			folded = append(folded, r)
		}
	}
	return folded
}

// leadersOf returns for each change the index of the change that it follows, or else its own index.
func leadersOf(list []Resource) []int {
	byID := map[string]int{}
	created := map[string]int{}
	updated := map[string]int{}
	destroyed := map[string]int{}
	for i, r := range list {
		if !r.leftover {
			byID[r.LogicalID] = i
		}
		if r.Action == Create {
			created[r.Name] = i
		}
		if r.destroyed {
			destroyed[r.Name] = i
		}
		if r.Action == Update {
			updated[r.Name] = i
		}
	}
	leaders := make([]int, len(list))
	for i, r := range list {
		var leader int
		var found bool
		switch {
		case r.Risk != "":
		case r.cause != "":
			leader, found = byID[r.cause]
			if !found && r.onlyChangesAccess() {
				leader, found = enclosing(updated, r.Name)
			}
		case r.onlyChangesAccess():
			leader, found = enclosing(updated, r.Name)
		case r.Action == Create && len(r.Notes) == 0:
			leader, found = enclosing(created, r.Name)
		case r.destroyed && len(r.Notes) == 0:
			leader, found = enclosing(destroyed, r.Name)
		case (r.Action == Delete || r.Action == Retain) && !r.leftover:
			leader, found = created[r.Name]
			found = found && list[leader].Type == r.Type
		}
		leaders[i] = i
		if found {
			leaders[i] = leader
		}
	}
	return leaders
}

// enclosing looks up the nearest construct around a path.
func enclosing(byPath map[string]int, path string) (index int, found bool) {
	for !found && strings.Contains(path, "/") {
		path = path[:strings.LastIndexByte(path, '/')]
		index, found = byPath[path]
	}
	return index, found
}

// onlyChangesAccess reports whether the stack's changes of access describe the whole of an update.
func (r Resource) onlyChangesAccess() bool {
	return r.Action == Update && len(r.Properties) > 0 && !slices.ContainsFunc(r.Properties, func(p Property) bool { return !p.InAccess })
}

// asFollower adds the note that says why the change follows.
func (r Resource) asFollower() Resource {
	switch {
	case r.cause != "":
		paths := collections.SortUnique(collections.Map(r.Properties, func(p Property) string { return p.Path }))
		why := "if " + strings.Join(paths[:min(len(paths), namedPaths)], " or ")
		if len(paths) > namedPaths {
			why += " or another property"
		}
		r.Notes = append([]string{why + " changes"}, slices.DeleteFunc(r.Notes, func(note string) bool { return note == speculative })...)
	case r.Action == Delete && !r.destroyed, r.Action == Retain:
		r.Notes = append([]string{"the previous one"}, r.Notes...)
	}
	return r
}

const (
	// namedPaths is the number of properties that the note of a follower names.
	namedPaths = 2
	// namedFollowers is the number of followers of one action up to which they are listed instead of counted.
	namedFollowers = 5
)

// Count stands for the followers of one action that are not listed.
type Count struct {
	Action string
	// Text counts them by type, such as "6 more: 4 EC2::Subnet, 2 EC2::Route".
	Text string
}

// Listed returns the followers that get a line each, and the counts of the others. Only creates, updates and the deletions of a
// destroy are ever counted. An update is listed if it is destructive or changes access.
func (r Resource) Listed() (listed []Resource, counted []Count) {
	minor := func(f Resource) bool {
		return f.Action == Create || f.destroyed || (f.Action == Update && !f.Destructive && !f.changesAccess)
	}
	total := map[string]int{}
	types := map[string]map[string]int{Create: {}, Update: {}, Delete: {}}
	for _, f := range r.Followers {
		if minor(f) {
			total[f.Action]++
			types[f.Action][strings.TrimPrefix(f.Type, "AWS::")]++
		}
	}
	listed = slices.DeleteFunc(slices.Clone(r.Followers), func(f Resource) bool { return minor(f) && total[f.Action] > namedFollowers })
	for _, action := range []string{Delete, Update, Create} {
		if total[action] <= namedFollowers {
			continue
		}
		counts := types[action]
		names := slices.SortedFunc(maps.Keys(counts), func(a, b string) int { return cmp.Or(cmp.Compare(counts[b], counts[a]), cmp.Compare(a, b)) })
		parts := collections.Map(names, func(name string) string { return fmt.Sprint(counts[name], " ", name) })
		counted = append(counted, Count{action, fmt.Sprintf("%d more: %s", total[action], strings.Join(parts, ", "))})
	}
	return listed, counted
}
