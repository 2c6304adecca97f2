package planview

import (
	"cmp"
	"fmt"
	"reflect"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/lib/jsonvalue"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/plan/diff"
	"github.com/slipway-cdk/slipway/pkg/plan/plancheck"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// The rollback of several deploys may have several steps for one resource. The plan lists them all, so that levels, approvals and policies
// judge each. A view shows one change, from the current values to the target, with the risks and the notes of all steps.

// CountRows counts the changes that the folded views of some plans show. An output and its export count as one.
func CountRows(list []plan.StackView) plancheck.Counts {
	list = slices.Clone(list)
	for i, v := range list {
		list[i].Changes, _ = mergeSteps(v)
		list[i].Outputs = withoutTheirExports(v.Outputs)
	}
	return plancheck.Count(list)
}

// mergeSteps returns the changes of a plan with one in place of the steps of each resource. steps has what was merged, by logical ID.
func mergeSteps(v plan.StackView) (changes []diff.Change, steps map[string][]diff.Change) {
	if v.Command != string(runlog.CommandRollback) {
		return v.Changes, nil
	}

	// A create is no step, because the resource does not exist before it.
	isStep := func(c diff.Change) bool {
		return c.Leftover == "" && c.Action != diff.ActionCreate && plancheck.Changed(c)
	}
	steps = map[string][]diff.Change{}
	for _, c := range v.Changes {
		if isStep(c) {
			steps[c.LogicalID] = append(steps[c.LogicalID], c)
		}
	}

	merged := map[string]bool{}
	for _, c := range v.Changes {
		switch {
		case !isStep(c) || len(steps[c.LogicalID]) == 1:
			changes = append(changes, c)
		case !merged[c.LogicalID]:
			merged[c.LogicalID] = true
			changes = append(changes, netChange(steps[c.LogicalID]))
		}
	}
	return changes, steps
}

// netChange returns the strongest of a resource's steps, with the properties that differ between the start of the first and the end of
// the last.
func netChange(steps []diff.Change) diff.Change {
	order := []diff.Action{diff.ActionNone, diff.ActionUpdate, diff.ActionReplace, diff.ActionDelete}
	net := slices.MaxFunc(steps, func(a, b diff.Change) int { return slices.Index(order, a.Action) - slices.Index(order, b.Action) })

	net.Changes = nil
	if net.Action == diff.ActionDelete {
		return net
	}
	for _, step := range steps {
		var added []diff.PropertyChange
		for _, next := range step.Changes {
			var absorbed bool
			if net.Changes, next, absorbed = continueChanges(net.Changes, next); !absorbed {
				added = append(added, next)
			}
		}
		net.Changes = append(net.Changes, added...)
	}
	return net
}

// continueChanges combines the changes of earlier steps with one of the next step. If absorbed is false, the caller has to add the returned
// change to the list. Changes that don't fit together stay apart, so no value is lost.
func continueChanges(earlier []diff.PropertyChange, next diff.PropertyChange) (_ []diff.PropertyChange, _ diff.PropertyChange, absorbed bool) {
	var kept []diff.PropertyChange
	for _, pc := range earlier {
		inEarlier, isInEarlier := pathWithin(pc.Path, next.Path)
		inNext, isInNext := pathWithin(next.Path, pc.Path)

		switch {
		case absorbed:
		case !isPlain(pc) || !isPlain(next):
			absorbed = reflect.DeepEqual(pc, next)
		case samePlace(pc, next) && jsonvalue.Equal(pc.New, next.Old):
			absorbed = true
			pc.New = next.New
			if jsonvalue.Equal(pc.Old, pc.New) {
				continue
			}
		case isInEarlier && holds(pc.New, inEarlier, next.Old) && next.New != nil:
			absorbed = true
			pc.New = jsonvalue.Replace(pc.New, inEarlier, next.New)
		case isInNext && holds(next.Old, inNext, pc.New) && pc.Old != nil:
			next.Old = jsonvalue.Replace(next.Old, inNext, pc.Old)
			continue
		}
		kept = append(kept, pc)
	}
	return kept, next, absorbed
}

// isPlain reports whether the two values say all about a change. Those of a redacted one are equal.
func isPlain(pc diff.PropertyChange) bool {
	return !pc.Unknown && !pc.ChangedOutside && !jsonvalue.Equal(pc.Old, pc.New)
}

// samePlace reports whether two changes are about one property, or whether the second removes an item that the first has added to a list.
func samePlace(first, second diff.PropertyChange) bool {
	if first.Item && second.Item && first.New != nil && second.New == nil {
		list := func(path string) string { return path[:max(strings.LastIndexByte(path, '.'), 0)] }
		return list(first.Path) == list(second.Path)
	}
	return cmp.Or(first.Label, first.Path) == cmp.Or(second.Label, second.Path)
}

// pathWithin returns the rest of a path that leads into the value at outer.
func pathWithin(outer, path string) (rest []string, ok bool) {
	suffix, ok := strings.CutPrefix(path, outer+".")
	return strings.Split(suffix, "."), ok
}

func holds(v any, path []string, want any) bool {
	found, ok := jsonvalue.At(v, path)
	return ok && jsonvalue.Equal(found, want)
}

// withSteps adds to the view of a merged change what only its steps show.
func (d describer) withSteps(r Resource) Resource {
	steps := d.steps[r.LogicalID]
	if r.leftover || r.Action == Create || len(steps) < 2 {
		return r
	}

	replacements := 0
	for _, step := range steps {
		r.Destructive = r.Destructive || step.Destructive()
		if step.Action == diff.ActionReplace {
			replacements++
		}
		for _, note := range d.notes(step) {
			if !step.RecordOnly && !slices.Contains(r.Notes, note) {
				r.Notes = append(r.Notes, note)
			}
		}
	}

	if replacements > 1 {
		r.Notes = append(r.Notes, fmt.Sprintf("reverts %d replacements", replacements))
	}
	return r
}
