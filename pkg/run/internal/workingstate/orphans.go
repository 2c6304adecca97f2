// Package orphans decides what becomes of the resources that a rollback or a replacement has left in AWS.
package workingstate

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/slipway-cdk/slipway/pkg/template"

	"github.com/slipway-cdk/slipway/pkg/diag"
	"github.com/slipway-cdk/slipway/pkg/diff"
	"github.com/slipway-cdk/slipway/pkg/run/request"
	"github.com/slipway-cdk/slipway/pkg/state"
)

// The fates of orphans. One that has none stays what it is.
const (
	Adopted = "adopt"   // it becomes the resource of its logical id again
	Dropped = "drop"    // it does not exist any more, or is recorded as a resource anyway
	Cleaned = "cleanup" // it is deleted
	Swapped = "swap"    // it takes the place of the resource of its logical id, which then awaits deletion
)

// OrphanDecision is what a run does with a resource that a rollback has left standing.
type OrphanDecision struct {
	LogicalID  string `json:"logicalId"`
	Type       string `json:"type"`
	PhysicalID string `json:"physicalId"`
	Fate       string `json:"fate"`
}

func (f OrphanDecision) means(o state.Orphan) bool {
	return o.LogicalID == f.LogicalID && o.Resource.ResourceType == f.Type && o.Resource.PhysicalID == f.PhysicalID
}

func fateOf(o state.Orphan, fate string) OrphanDecision {
	return OrphanDecision{LogicalID: o.LogicalID, Type: o.Resource.ResourceType, PhysicalID: o.Resource.PhysicalID, Fate: fate}
}

// OrphanAdoption is what a deploy does with the orphans of its stack.
type OrphanAdoption struct {
	stack   string
	Fates   []OrphanDecision
	adopted map[string]*state.Resource // by logical id
	// tried are the resources that Swap has considered.
	tried map[*state.Resource]bool
	Diags diag.Diagnostics
}

// keep says that an orphan stays one.
func (a *OrphanAdoption) keep(o state.Orphan, why string) {
	a.Diags = append(a.Diags, stays(a.stack, o, why))
}

// Into returns a copy of a record that holds the adopted resources.
func (a *OrphanAdoption) Into(rec *state.Record) *state.Record {
	if len(a.adopted) == 0 {
		return rec
	}
	with := *rec
	with.Resources = make(map[string]*state.Resource, len(rec.Resources)+len(a.adopted))
	for id, r := range rec.Resources {
		with.Resources[id] = r
	}
	for id, r := range a.adopted {
		with.Resources[id] = r
	}
	return &with
}

// Release gives up adopting what would be replaced at once: the orphan was to be retained, and would be deleted. It
// reports whether there was such a one.
func (a *OrphanAdoption) Release(changes []diff.Change, orphans []state.Orphan) bool {
	released := false
	for _, c := range changes {
		if a.adopted[c.LogicalID] == nil || c.Action != diff.ActionReplace {
			continue
		}
		released = true
		delete(a.adopted, c.LogicalID)
		swapped := func(f OrphanDecision) bool { return f.LogicalID == c.LogicalID && f.Fate == Swapped }
		if slices.ContainsFunc(a.Fates, swapped) {
			a.Fates = slices.DeleteFunc(a.Fates, swapped)
			continue
		}
		for _, o := range orphans {
			if o.LogicalID == c.LogicalID {
				a.Fates = slices.DeleteFunc(a.Fates, func(f OrphanDecision) bool { return f.means(o) })
				a.tried[o.Resource] = true
				a.keep(o, "it can't be updated to match the template")
			}
		}
	}
	return released
}

// Show marks the changes of adopted resources. One that is as it should be becomes a change of the record.
func (a *OrphanAdoption) Show(result *diff.Result, t *template.Template) {
	a.Diags = slices.DeleteFunc(a.Diags, func(d diag.Diagnostic) bool {
		r := a.adopted[d.LogicalID]
		return r != nil && d.Summary == stays(a.stack, state.Orphan{Resource: r}, "").Summary
	})
	for _, id := range slices.Sorted(maps.Keys(a.adopted)) {
		at := slices.IndexFunc(result.Changes, func(c diff.Change) bool { return c.LogicalID == id })
		if at < 0 {
			res := t.Resources[id]
			c := diff.Change{LogicalID: id, Type: res.Type, Action: diff.ActionNone, RecordOnly: true}
			c.DeletionPolicy, _ = res.DeletionPolicy.(string)
			c.UpdateReplacePolicy, _ = res.UpdateReplacePolicy.(string)
			result.Changes = append(result.Changes, c)
			result.Unchanged--
			at = len(result.Changes) - 1
		}
		result.Changes[at].Adopted = true
	}
}

// Adoptable finds out which orphans a deploy takes back: those whose logical id the template has again, with
// the same type, and which still exist. The plan then starts from their record, as if they had never left it: creating
// them again would collide with their names. One that has gone is dropped, and the resource is created.
func (live LiveReader) Adoptable(ctx context.Context, s request.Stack, t *template.Template, conditions map[string]bool, l *State) (OrphanAdoption, error) {
	a := OrphanAdoption{stack: s.Name, adopted: map[string]*state.Resource{}, tried: map[*state.Resource]bool{}}
	if l.Stands == nil {
		return a, nil
	}
	for _, o := range l.Stands.Orphans {
		wanted, recorded := t.Resources[o.LogicalID], l.Stands.Resources[o.LogicalID]
		switch {
		case SameResource(recorded, o.Resource):
			a.Fates = append(a.Fates, fateOf(o, Dropped))
			continue
		case !t.Live(o.LogicalID, conditions) || recorded != nil:
			a.keep(o, "the template has nothing to take its place")
			continue
		case wanted.Type != o.Resource.ResourceType:
			a.keep(o, "the template has a "+wanted.Type+" in its place")
			continue
		}
		now, err := live.Look(ctx, s.StackRef, o.Resource)
		if err != nil {
			return a, err
		}
		if now.Exists {
			a.Fates = append(a.Fates, fateOf(o, Adopted))
			a.adopted[o.LogicalID] = o.Resource
			continue
		}
		a.Fates = append(a.Fates, fateOf(o, Dropped))
		a.Diags = append(a.Diags, diag.Diagnostic{
			Severity: diag.Warning, LogicalID: o.LogicalID,
			Summary: "an orphan of " + o.LogicalID + " is gone",
			Detail:  fmt.Sprintf("a rollback had left %s %s in AWS; it does not exist any more and is recreated", o.Resource.ResourceType, o.Resource.PhysicalID),
		})
	}
	return a, nil
}

func stays(stack string, o state.Orphan, why string) diag.Diagnostic {
	return diag.Diagnostic{
		Severity: diag.Warning, LogicalID: o.LogicalID,
		Summary: fmt.Sprintf("%s %s, which a rollback has left, stays in AWS as an orphan", o.Resource.ResourceType, o.Resource.PhysicalID),
		Detail:  why, Next: "If you don't need it, delete it by hand and release it with `slipway state rm " + stack + " " + o.Resource.PhysicalID + "`.",
	}
}

// ApplyOrphanDecisions does what was planned for orphans, before anything else is folded. It may be repeated.
func ApplyOrphanDecisions(l *State, fates []OrphanDecision) {
	for _, f := range fates {
		if f.Fate == Swapped {
			swap(l, f)
			continue
		}
		at := slices.IndexFunc(l.Record.Orphans, f.means)
		if at < 0 {
			continue
		}
		o := l.Record.Orphans[at]
		switch f.Fate {
		case Adopted:
			if l.Record.Resources[f.LogicalID] != nil {
				continue // another tool has put something there
			}
			l.Record.Resources[f.LogicalID] = o.Resource
		case Cleaned:
			l.AddOld(f.LogicalID, o.Resource)
		}
		l.Record.Orphans = slices.Delete(slices.Clone(l.Record.Orphans), at, at+1)
		l.Changed = true
	}
}

// RevertAdoptions makes the resources that a deploy has adopted orphans again, once the rest of that deploy is rolled back. It is idempotent,
// and reports whether it has changed the state.
func RevertAdoptions(l *State, fates []OrphanDecision, now time.Time) (changed bool) {
	for _, f := range fates {
		r := l.Record.Resources[f.LogicalID]
		if f.Fate == Adopted && r != nil && f.means(state.Orphan{LogicalID: f.LogicalID, Resource: r}) {
			l.Orphan(f.LogicalID, now)
			changed = true
		}
	}
	return changed
}

// OrphansOfDestroy says what a destroy does with orphans: they stay, unless what is retained is to be deleted as well.
func OrphansOfDestroy(l *State, deleteRetained bool) (fates []OrphanDecision, deleted []state.OldHalf, diags diag.Diagnostics) {
	if l.Stands == nil {
		return nil, nil, nil
	}
	for _, o := range l.Stands.Orphans {
		if !deleteRetained {
			diags = append(diags, stays(l.Stands.StackName, o, "its policy is Retain; the stack's state is kept too, because it names the resource"))
			continue
		}
		fates, deleted = append(fates, fateOf(o, Cleaned)), append(deleted, state.OldHalf{LogicalID: o.LogicalID, Resource: o.Resource})
	}
	return fates, deleted, diags
}
