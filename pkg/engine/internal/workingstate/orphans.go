package workingstate

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/engine/stackgroup"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/diag/codes"
	"github.com/slipway-cdk/slipway/pkg/plan/diff"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/state/physical"
	"github.com/slipway-cdk/slipway/pkg/template"
)

// The values of OrphanDecision.Action. An orphan without a decision stays an orphan.
const (
	orphanAdopt   = "adopt"   // it becomes the resource of its logical ID again
	orphanDrop    = "drop"    // it no longer exists, or is already a resource of the state
	orphanCleanup = "cleanup" // it is deleted
	orphanSwap    = "swap"    // it takes the place of the resource of its logical ID, which then awaits deletion
)

// OrphanDecision is what a run does with a resource that a rollback or a replacement has left in AWS.
type OrphanDecision struct {
	LogicalID  string `json:"logicalId"`
	Type       string `json:"type"`
	PhysicalID string `json:"physicalId"`
	Action     string `json:"fate"`
	// Resource is the entry of a Reusable resource, which the state may not have. Displaces is the physical ID of the resource that a
	// rollback switches back to.
	Resource  *state.Resource `json:"resource,omitempty"`
	Displaces string          `json:"displaces,omitempty"`
	// Listed is set if a resource that displaces another was on the cleanup list. A rollback lists it again, instead of making it an orphan.
	Listed listing `json:"listed,omitempty"`
	// Imported is true if the resource has never belonged to the stack. A rollback then releases it.
	Imported bool `json:"imported,omitempty"`
}

func (f OrphanDecision) matches(o state.Orphan) bool {
	return o.LogicalID == f.LogicalID && o.Resource.ResourceType == f.Type && o.Resource.PhysicalID == f.PhysicalID
}

// is reports whether an entry, which may be nil, is that of the decision's resource.
func (f OrphanDecision) is(r *state.Resource) bool {
	return r != nil && f.matches(state.Orphan{LogicalID: f.LogicalID, Resource: r})
}

func decisionFor(o state.Orphan, action string) OrphanDecision {
	return OrphanDecision{LogicalID: o.LogicalID, Type: o.Resource.ResourceType, PhysicalID: o.Resource.PhysicalID, Action: action}
}

// OrphanAdoption is what a deploy does with the orphans of its stack.
type OrphanAdoption struct {
	stack     addrs.StackRef
	Decisions []OrphanDecision
	adopted   map[string]*state.Resource // by logical ID
	// tried are the resources that Swap has considered.
	tried map[*state.Resource]bool
	// spare are the further resources that Swap may consider.
	spare map[string]*state.Resource
	// reported has the reportID of each orphan of which an earlier deploy has warned.
	reported []string
	Diags    diag.Diagnostics
}

// keep adds the warning that an orphan stays an orphan, unless an earlier deploy has reported that.
func (a *OrphanAdoption) keep(o state.Orphan, why string) {
	if !slices.Contains(a.reported, reportID(o)) {
		a.Diags = append(a.Diags, orphanWarning(a.stack, o, why, "; after this deploy, only ", diag.Slipway("state show").On(a.stack), " names it"))
	}
}

// Into returns a state that also has the adopted resources. It does not change rec.
func (a *OrphanAdoption) Into(rec *state.Record, stack addrs.StackRef) *state.Record {
	if len(a.adopted) == 0 {
		return rec
	}
	with := CopyRecord(rec, stack)
	maps.Copy(with.Resources, a.adopted)
	return with
}

// Release cancels the adoption of each resource that the changes would replace, because that would delete a resource which was meant to be
// retained. It reports whether it cancelled any.
func (a *OrphanAdoption) Release(changes []diff.Change, orphans []state.Orphan) bool {
	released := false
	for _, c := range changes {
		if a.adopted[c.LogicalID] == nil || c.Action != diff.ActionReplace {
			continue
		}
		released = true
		delete(a.adopted, c.LogicalID)
		swapped := func(f OrphanDecision) bool {
			return f.LogicalID == c.LogicalID && (f.Action == orphanSwap || f.Resource != nil)
		}
		if slices.ContainsFunc(a.Decisions, swapped) {
			a.Decisions = slices.DeleteFunc(a.Decisions, swapped)
			continue
		}
		for _, o := range orphans {
			if o.LogicalID == c.LogicalID {
				a.Decisions = slices.DeleteFunc(a.Decisions, func(f OrphanDecision) bool { return f.matches(o) })
				a.tried[o.Resource] = true
				a.keep(o, "it can't be updated to match the template")
			}
		}
	}
	return released
}

// Show marks the changes of adopted resources in a diff. An adopted resource that already matches the template gets a change that only
// updates the state.
func (a *OrphanAdoption) Show(result *diff.Result, t *template.Template) {
	a.Diags = slices.DeleteFunc(a.Diags, func(d diag.Diagnostic) bool {
		r := a.adopted[d.LogicalID]
		return r != nil && d.Summary == orphanWarning(a.stack, state.Orphan{Resource: r}, "").Summary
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
		if slices.ContainsFunc(a.Decisions, func(f OrphanDecision) bool { return f.Imported && f.LogicalID == id }) {
			result.Changes[at].Imported = a.adopted[id].PhysicalID
		} else {
			result.Changes[at].Adopted = true
		}
	}
}

// Adoptable finds the orphans that a deploy adopts: those that still exist, and whose logical ID is in the template with the same type. The
// plan then starts from their entries as if they had never left the state, because creating them again would collide with their names. An
// orphan that no longer exists is dropped, and the resource is created.
func (live LiveReader) Adoptable(ctx context.Context, s request.Stack, t *template.Template, conditions map[string]bool, ws *State, reusable Reusable) (OrphanAdoption, error) {
	a := OrphanAdoption{stack: s.StackRef, adopted: map[string]*state.Resource{}, tried: map[*state.Resource]bool{}, reported: ws.reportedOrphans()}
	if reusable.Required {
		for _, id := range slices.Sorted(maps.Keys(reusable.Entries)) {
			a.require(ws, id, reusable.Entries[id])
		}
	} else {
		a.spare = reusable.Entries
	}
	if ws.Persisted == nil {
		return a, nil
	}
	for _, o := range ws.Persisted.Orphans {
		wanted := t.Resources[o.LogicalID]
		recorded := cmp.Or(ws.Persisted.Resources[o.LogicalID], a.adopted[o.LogicalID])
		switch {
		case physical.SameID(a.adopted[o.LogicalID], o.Resource):
			continue
		case physical.SameID(recorded, o.Resource):
			a.Decisions = append(a.Decisions, decisionFor(o, orphanDrop))
			continue
		case !t.Live(o.LogicalID, conditions) || recorded != nil:
			a.keep(o, "the template has nothing to take its place")
			continue
		case wanted.Type != o.Resource.ResourceType:
			a.keep(o, "the template has a "+wanted.Type+" in its place")
			continue
		}
		now, err := live.Probe(ctx, s.StackRef, o.Resource)
		if err != nil {
			return a, err
		}
		if now.Exists {
			a.Decisions = append(a.Decisions, decisionFor(o, orphanAdopt))
			a.adopted[o.LogicalID] = o.Resource
			continue
		}
		a.Decisions = append(a.Decisions, decisionFor(o, orphanDrop))
		a.Diags = append(a.Diags, diag.Diagnostic{
			Severity: diag.Warning, Code: "orphan_gone", LogicalID: o.LogicalID,
			Summary: "an orphan of " + o.LogicalID + " is gone",
			Detail:  fmt.Sprintf("a rollback had left %s %s in AWS; it does not exist any more and is recreated", o.Resource.ResourceType, o.Resource.PhysicalID),
		})
	}
	return a, nil
}

func orphanWarning(stack addrs.StackRef, o state.Orphan, why ...any) diag.Diagnostic {
	return diag.Diagnostic{
		Severity: diag.Warning, Code: codes.OrphanRetained, LogicalID: o.LogicalID,
		Summary: fmt.Sprintf("%s %s, which a rollback has left, stays in AWS as an orphan", o.Resource.ResourceType, o.Resource.PhysicalID),
	}.WithDetail(why...).WithNext("If you don't need it, delete it by hand and release it with ", addrs.RemoveCommand(stack, o.Resource.PhysicalID), ".")
}

// ApplyOrphanDecisions applies a plan's decisions about orphans. It must be called before any result is applied, and is idempotent.
func ApplyOrphanDecisions(ws *State, decisions []OrphanDecision) {
	for _, f := range decisions {
		ws.track(f)
		if f.Action == orphanSwap {
			swap(ws, f)
			continue
		}
		at := slices.IndexFunc(ws.Record.Orphans, f.matches)
		if at < 0 {
			continue
		}
		o := ws.Record.Orphans[at]
		switch f.Action {
		case orphanAdopt:
			if ws.Record.Resources[f.LogicalID] != nil {
				continue // another tool has added a resource with this logical ID
			}
			ws.Record.Resources[f.LogicalID] = o.Resource
		case orphanCleanup:
			ws.AddCleanup(f.LogicalID, o.Resource)
		}
		ws.Record.Orphans = slices.Delete(slices.Clone(ws.Record.Orphans), at, at+1)
		ws.Changed = true
	}
}

// RevertAdoptions makes the resources that a deploy has adopted orphans again, and reverts its reuses, once the rest of that deploy is rolled
// back. It is idempotent, and reports whether it has changed the state.
func RevertAdoptions(ws *State, decisions []OrphanDecision, now time.Time) (changed bool) {
	for _, f := range decisions {
		if !f.is(ws.Record.Resources[f.LogicalID]) {
			continue
		}

		switch {
		case f.Displaces != "":
			changed = ws.revertReuse(f, now) || changed
		case f.Imported:
			ws.Forget(f.LogicalID)
			changed = true
		case f.Action == orphanAdopt:
			ws.Orphan(f.LogicalID, now)
			changed = true
		}
	}
	return changed
}

// OrphansOfDestroy decides what a destroy does with orphans. They stay, unless deleteRetained is true.
func OrphansOfDestroy(stack addrs.StackRef, ws *State, deleteRetained bool) (decisions []OrphanDecision, deleted []state.OldHalf, diags diag.Diagnostics) {
	if ws.Persisted == nil {
		return nil, nil, nil
	}
	for _, o := range ws.Persisted.Orphans {
		if !deleteRetained && !ws.Group.Disposable(stackgroup.KeyOf(o.Resource)) {
			diags = append(diags, orphanWarning(stack, o, "its policy is Retain; the stack's state is kept too, because it names the resource"))
			continue
		}
		decisions = append(decisions, decisionFor(o, orphanCleanup))
		deleted = append(deleted, state.OldHalf{LogicalID: o.LogicalID, Resource: o.Resource})
	}
	return decisions, deleted, diags
}
