package refactoring

import (
	"cmp"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/engine/internal/task"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/workingstate"
	"github.com/slipway-cdk/slipway/pkg/engine/tasks"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/state/moves"
)

// mapping validates the given moves, and returns the source of each destination.
func (r *refactoring) mapping(given []tasks.Move) (map[location]location, error) {
	mapped := map[location]location{}
	taken := map[location]bool{}
	var refused diag.Diagnostics
	for _, m := range given {
		from, problem := r.find(m, m.From)
		to, another := r.find(m, m.To)
		if problem = append(problem, another...); len(problem) > 0 {
			refused = append(refused, problem...)
			continue
		}
		if r.fromFile[m] && r.isUncreated(to) {
			continue
		}
		if from.recorded() == nil && to.recorded() != nil {
			r.done = append(r.done, moves.Use{Stack: from.stack.StackRef, Span: moves.Pair{From: moves.Named(m.From), To: to.deployed()}.Closest()})
			r.warn("already_moved", from, "the state has no "+from.id+", and "+m.To+" is in the state, so it is assumed to have moved already", "")
			continue
		}
		if _, twice := mapped[to]; twice || taken[from] {
			problem = to.stack.Refusal("invalid_move", to.id, "the mapping names "+m.From+" or "+m.To+" twice",
				"Name each source and each target only once.")
		} else {
			problem = r.check(from, to)
		}
		mapped[to] = from
		taken[from] = true
		refused = append(refused, problem...)
	}
	return mapped, refused.Err()
}

// addNamed adds the moves that some entries of the user stand for. Those of optional may stand for none.
func (r *refactoring) addNamed(given []tasks.Move, entries, optional []moves.Entry) ([]tasks.Move, error) {
	if len(entries)+len(optional) == 0 {
		return given, nil
	}
	resolution := r.resolve(slices.Concat(entries, optional))
	named := map[location]bool{}
	for _, m := range given {
		from, _ := r.find(m, m.From)
		to, _ := r.find(m, m.To)
		named[from] = true
		named[to] = true
	}
	effective := map[moves.Entry]bool{}
	sources := r.sourceFinder()
	for _, l := range resolution.Links() {
		from, to, found := sources(l)
		if !found || (l.Expanded && (l.Reused != "" || to.recorded() != nil || from.recorded().ResourceType != l.To.Type)) {
			continue // mapping reports what is wrong with a resource that the entry names itself.
		}
		effective[l.Entry] = true
		if !named[from] && !named[to] {
			named[from] = true
			named[to] = true
			given = append(given, tasks.Move{From: from.String(), To: to.String(), Account: l.Account, Region: l.Region})
		}
	}
	for _, u := range resolution.Uses() {
		if !effective[u.Entry] && slices.Contains(entries, u.Entry) && r.hasArrived(u) {
			r.done = append(r.done, u)
			r.session.Note(diag.Diagnostic{
				Severity: diag.Warning, Code: "already_moved", Stack: u.Span.To.Stack,
				Summary: "the state has nothing to move from " + u.Span.Entry().String() + ", so it is assumed to have moved already",
			})
		}
	}
	var refused diag.Diagnostics
	for _, e := range entries {
		if !effective[e] && !slices.ContainsFunc(r.done, func(u moves.Use) bool { return u.Entry == e }) {
			refused = append(refused, diag.Diagnostic{
				Severity: diag.Error, Code: "resource_not_found", Summary: "no resource moves from " + e.String(),
				Detail: "no deployed resource at or below the source has the same relative path below the target in the app",
			}.WithNext("Give each side as a stack, as STACK.ID, or as a construct path that ", diag.Slipway("diff"), " shows."))
		}
	}
	return given, refused.Err()
}

// hasArrived reports whether the state has something at an entry's target, and the app has left its source.
func (r *refactoring) hasArrived(u moves.Use) bool {
	at := addrs.StackRef{Account: u.Stack.Account, Region: u.Stack.Region}
	inventory := r.inventories()[at]
	if inventory == nil || !u.HasTarget {
		return false
	}
	_, found := moves.NewIndex(inventory.Deployed, "").Find(u.Span.To)
	return found || slices.ContainsFunc(inventory.Deployed, func(one moves.Resource) bool {
		return slices.Contains(slices.Collect(moves.Ancestors(r.locators[at].Address(one))), u.Span.To)
	})
}

// sourceFinder returns a function that finds both ends of a link among the stacks of the refactor.
func (r *refactoring) sourceFinder() func(moves.Link) (from, to location, found bool) {
	deployed := map[addrs.StackRef][]moves.Resource{}
	for at, inventory := range r.inventories() {
		for _, one := range inventory.Deployed {
			at.Name = one.Address().Stack
			deployed[at] = append(deployed[at], one)
		}
	}
	indexes := map[indexKey]moves.Index{}
	return func(l moves.Link) (from, to location, found bool) {
		key := indexKey{l.Source(), l.StackPath}
		if _, known := indexes[key]; !known {
			indexes[key] = moves.NewIndex(deployed[key.stack], key.stackPath)
		}
		source, found := indexes[key].Find(l.From)
		to = r.locate(l.Target(), l.To)
		if !found || !l.IsConfirmedBy(source) || r.drafts[to.stack] == nil || r.wanted(to) == nil {
			return from, to, false
		}
		from = r.locate(l.Source(), source)
		return from, to, from != to
	}
}

// find resolves a location of the form "Stack.LogicalID".
func (r *refactoring) find(m tasks.Move, text string) (location, diag.Diagnostics) {
	name, id, _ := strings.Cut(text, ".")
	matching := slices.DeleteFunc(slices.Clone(r.stacks), func(st *task.Stack) bool {
		return st.Name != name || cmp.Or(m.Account, st.Account) != st.Account || cmp.Or(m.Region, st.Region) != st.Region
	})
	if len(matching) == 1 {
		return location{matching[0], id}, nil
	}
	d := diag.Diagnostic{
		Severity: diag.Error, Code: "stack_not_found", Stack: name, LogicalID: id, Summary: "stack " + name + " is not among those that are refactored",
		Next: "Select it too.",
	}
	if len(matching) > 1 {
		var candidates []string
		d.Code = "ambiguous_stack"
		d.Summary = "stack " + name + " is in several regions"
		d.Next = "Select one of them, or name the environment in the mapping."
		for _, st := range matching {
			candidates = append(candidates, "account "+st.Account+" in "+st.Region)
			if st.Account != matching[0].Account {
				d.Summary = "stack " + name + " is in several accounts"
				d.Next = "Choose one with --account, or name the environment in the mapping."
			}
		}
		d.Detail = strings.Join(candidates, ", ")
	}
	return location{}, diag.Diagnostics{d}
}

func (r *refactoring) check(from, to location) diag.Diagnostics {
	was := from.recorded()
	d := r.drafts[to.stack]
	switch {
	case was == nil:
		return from.stack.Refusal("resource_not_found", from.id, "the state has no resource "+from.id,
			diag.Slipway("state show").On(from.stack.StackRef), " lists the logical IDs.")
	case workingstate.IsNested(was):
		return from.stack.Refusal("stack_is_nested", from.id, from.id+" is a nested stack",
			"Move its resources: "+state.NestedStackName(from.stack.Name, from.id)+".ID.")
	case d == nil || d.Wanted[to.id] == nil:
		return to.stack.Refusal("resource_not_found", to.id, "the template has no resource "+to.id, "Change the app first.")
	case to.recorded() != nil:
		return to.stack.Refusal("resource_exists", to.id, to.id+" is "+to.recorded().PhysicalID+" already", "Choose a logical ID that is new.")
	case !r.removedFromApp(from):
		return from.stack.Refusal("resource_owned", from.id, "the template still has "+from.id+", so the resource would have two owners",
			"Take it out of the app there.")
	case was.ResourceType != d.Wanted[to.id].Type:
		return to.stack.Refusal("invalid_move", to.id, "its Type is "+d.Wanted[to.id].Type+", and "+from.String()+" is "+was.ResourceType,
			"Correct the mapping.")
	case from.stack.Account != to.stack.Account || from.stack.Region != to.stack.Region:
		return to.stack.Refusal("invalid_move", to.id, from.String()+" is in another account or region", "Create it again here.")
	}
	return nil
}
