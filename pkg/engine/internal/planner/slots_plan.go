package planner

import (
	"context"
	"encoding/json"
	"maps"
	"slices"
	"strings"
	"sync"

	"github.com/slipway-cdk/slipway/pkg/engine/internal/nested"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/runstore"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/workingstate"
	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/plan/diff"
	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
	"github.com/slipway-cdk/slipway/pkg/resource/slot"
	"github.com/slipway-cdk/slipway/pkg/state/physical"
	"github.com/slipway-cdk/slipway/pkg/state/restore"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
	"github.com/slipway-cdk/slipway/pkg/store/secret"
	"github.com/slipway-cdk/slipway/pkg/template"
	"github.com/slipway-cdk/slipway/pkg/template/intrinsic"
)

// slotPlan is what the plan of a stack knows about slots.
type slotPlan struct {
	// initial describes the plan before any edit of the state.
	initial *stackSlots
	// unseen is set for a stack that could not be compared. It describes the worst case, in which the stack gives up all that it has.
	unseen *stackSlots
	// between is the value for request.Request.Slots.
	between []request.SlotHolder
	// waits is the value for request.Planned.Waits. Only an outermost stack has it.
	waits map[string][]string
}

// slotSharing is what the first plans of a deployment have shown about slots.
type slotSharing struct {
	// initial describes the slots of those plans.
	initial []*stackSlots
	// changing is true if the deployment changes the owner of a slot that concerns several stacks.
	changing bool
}

// shareSlots is the revision for a slot that moves between two stacks. In the next round, each plan accounts for the others.
func (d *deployment) shareSlots(context.Context) (bool, error) {
	if d.sharing != nil {
		return false, nil
	}
	d.sharing = &slotSharing{initial: d.initialSlots()}
	if d.req.Slots, d.sharing.changing = d.owners.Between(d.sharing.initial); d.sharing.changing {
		d.forgetPrediction()
	}
	return d.sharing.changing, nil
}

// initialSlots describes the slots of all plans before any edit of their state.
func (d *deployment) initialSlots() (initial []*stackSlots) {
	for _, p := range withNested(d.plans) {
		if p.slots.initial != nil {
			initial = append(initial, p.slots.initial)
		}
	}
	return initial
}

func (d *deployment) checkHiddenSlotConflicts() diag.Diagnostics {
	return append(hiddenSlotConflicts(d.sharing.initial), d.refusePossibleMoves()...)
}

// orderSharers makes stacks that create the same shared slot run one after the other.
func orderSharers(req request.Request, plans []*Stack) {
	if len(plans) != len(req.Stacks) {
		return // a stack has errors
	}
	for i, p := range plans {
		for j := range i {
			for _, later := range withNested(plans[i : i+1]) {
				if slices.ContainsFunc(withNested(plans[j:j+1]), func(earlier *Stack) bool {
					return later.slots.initial != nil && earlier.slots.initial != nil && later.slots.initial.Follows(earlier.slots.initial)
				}) {
					p.Reads = append(p.Reads, req.Stacks[j].ID())
				}
			}
		}
	}
}

// decideSlots decides on the slots of one stack. search is nil in the stack's own run. The state of other stacks is read only if the
// plan depends on it, and once in each deployment for the warning about two owners.
func (planner Planner) decideSlots(ctx context.Context, req request.Request, account string, s *stackSlots, search *slotSearch) (slotOutcome, error) {
	looksForNewOwner := planner.owners == nil && s.givesUpAnnouncedLink(req.Slots)
	if !s.NeedsSearch() && !looksForNewOwner && (planner.owners == nil || !s.HoldsForeignSlots()) {
		return s.Decide(nil, req.Slots), nil
	}
	stored, warnings, err := search.Owners(ctx, account)
	if err != nil {
		return slotOutcome{}, err
	}
	outcome := s.Decide(stored, req.Slots)
	outcome.Diags = append(outcome.Diags, warnings...)
	return outcome, nil
}

// slotSearch returns the search of the deployment, or a new one in the stack's own run.
func (planner Planner) slotSearch() *slotSearch {
	if planner.owners != nil {
		return planner.owners
	}
	return planner.newSlotSearch()
}

// slotRounds bounds the comparisons of one stack: as it is, after takeovers, and after slots were left to other owners.
const slotRounds = 3

// compareWithSlots calls compare, and repeats it on an edited copy of the state if resources take over or give up slots.
func (c *comparison) compareWithSlots(ctx context.Context) error {
	loaded := *c.working
	diags := c.diags
	search := c.slotSearch()
	var edits []SlotEdit
	for round := 1; ; round++ {
		if err := c.compare(ctx); err != nil || c.stopped() {
			return err
		}
		s := newStackSlots(c.stack.StackRef, c.working.Persisted, c.wantedSlots(), c.result.Changes)
		if round == 1 {
			c.plan.slots.initial = s
		}
		outcome, err := c.decideSlots(ctx, c.req, c.stack.Account, s, search)
		if err != nil {
			return err
		}
		renamed, err := c.renameParents(ctx)
		if err != nil {
			return err
		}
		outcome.Edits = append(outcome.Edits, renamed...)
		if len(outcome.Edits) == 0 || round == slotRounds {
			c.plan.file.Slots = edits
			c.plan.file.SharedLinks = s.shareUnknownLinks(outcome.Links, c.req.Slots)
			showSlotEdits(&c.result, c.working.Persisted, edits, outcome.HeldBy)
			c.reportSlots(outcome.Diags, c.template)
			return nil
		}
		edits = append(edits, outcome.Edits...)
		*c.working, c.diags = loaded, diags
		c.working.Record, c.working.Masked = workingstate.CopyRecord(loaded.Persisted, c.stack.StackRef), maps.Clone(loaded.Masked)
		ApplySlotEdits(c.working, edits)
		c.working.Persisted = c.working.Record
	}
}

// reportSlots adds the diagnostics of a decision. t is nil for a destroy.
func (c *planning) reportSlots(diags diag.Diagnostics, t *template.Template) {
	for _, d := range diags {
		if d.Severity == diag.Error {
			d.Severity = c.at.severity()
		}
		if d.Severity == diag.Error && c.at.pass == deploymentPass {
			c.holdBack(d, t) // A later stack may give up the slot.
		} else {
			c.diags = append(c.diags, d)
		}
	}
}

// wantedSlots converts the resources of the template for newStackSlots.
func (c *comparison) wantedSlots() map[string]wantedSlot {
	from := &origins{tree: c.stack.Constructs, template: c.template}
	wanted := make(map[string]wantedSlot, len(c.result.Desired))
	recorded := sync.OnceValue(c.recordedSSMValues)
	for id, properties := range wantedIn(c.result) {
		if secret.HasReference(properties) {
			// A parameter that can't be read is taken to be unchanged. Otherwise its resource would seem to give up its slot.
			if was := workingstate.Entry(c.working.Persisted, id); was != nil {
				properties = restore.WithPins(properties, restore.Pins(was.Resolved()))
			}
			properties = restore.WithPins(properties, recorded())
		}

		r := c.template.Resources[id]
		w := wantedSlot{Type: r.Type, Properties: properties, Spelled: redactedIn(c.result, id), Dependencies: c.result.Dependencies[id]}
		if slot.Occupies(r.Type) || resourcetype.OnlyLinks(r.Type) {
			w.Properties, w.ConstructPath = maps.Clone(properties), from.of(id).ConstructPath
			w.ReadsNested = slices.ContainsFunc(w.Dependencies, func(on string) bool {
				return resourcetype.IsStack(workingstate.TypeOf(workingstate.Entry(c.working.Persisted, on)))
			})
			for name, value := range properties {
				w.Properties[name] = c.withPlaceholders(value, r.Properties[name], id+"."+name)
			}
		}
		wanted[id] = w
	}
	return wanted
}

// recordedSSMValues returns the values that the stack's resources were sent, by the string with the dynamic reference.
func (c *comparison) recordedSSMValues() map[string]string {
	values := map[string]string{}
	if rec := c.working.Persisted; rec != nil {
		for _, id := range slices.Sorted(maps.Keys(rec.Resources)) {
			maps.Copy(values, restore.Pins(rec.Resources[id].Resolved()))
		}
	}
	return values
}

// withPlaceholders replaces an unknown value, or the unknown items of a list, with placeholders. Two placeholders are equal if they come
// from the same expression over the same references. If the expression is not known, the placeholder is unique to the property.
func (c *comparison) withPlaceholders(value, expression any, place string) any {
	switch value := value.(type) {
	case intrinsic.Unknown:
		source, err := json.Marshal(expression)
		if err != nil || expression == nil {
			return slot.Placeholder(runstore.Digest(runstore.StackID(c.stack.StackRef), place))
		}
		scope := c.stack.Region
		if slices.ContainsFunc(value.Refs, func(ref string) bool { return !intrinsic.Foreign(ref) }) {
			scope = runstore.StackID(c.stack.StackRef)
		}
		return slot.Placeholder(runstore.Digest(scope, strings.Join(value.Refs, " "), string(source)))
	case []any:
		expressions, _ := expression.([]any)
		if len(expressions) != len(value) {
			expressions = make([]any, len(value))
		}
		items := make([]any, len(value))
		for i := range value {
			items[i] = c.withPlaceholders(value[i], expressions[i], place)
		}
		return items
	}
	return value
}

// keepHeldSlots changes the plan of a destroy so that it does not empty the slots that other stacks hold.
func (c *planning) keepHeldSlots(ctx context.Context) error {
	p := c.plan
	p.slots.initial = newStackSlots(c.stack.StackRef, p.current, nil, p.View.Changes)
	p.slots.initial.inRollback = situationOf(c.req).command == runlog.CommandRollback || nested.DestroysInRollback(c.req)
	outcome, err := c.decideSlots(ctx, c.req, c.stack.Account, p.slots.initial, c.slotSearch())
	p.file.Slots = outcome.Edits
	p.file.SharedLinks = outcome.Links
	showSlotEdits(&diff.Result{Changes: p.View.Changes}, nil, nil, outcome.HeldBy)
	for i, op := range p.file.Plan.Operations {
		if outcome.HeldBy[op.ID] != "" {
			p.file.Plan.Operations[i].Action = plan.ActionForget
			p.file.Plan.Operations[i].Retain = true
		}
	}
	c.reportSlots(outcome.Diags, nil)
	return err
}

// keepHeldSlotsInReplay keeps a rollback from deleting a new resource, or from removing a link, that another stack declares too.
func (c *planning) keepHeldSlotsInReplay(ctx context.Context) error {
	p := c.plan
	rec := c.working.Persisted
	if rec == nil {
		return nil
	}
	staying := make(map[string]wantedSlot, len(rec.Resources))
	for id, r := range rec.Resources {
		staying[id] = wantedSlot{Type: r.ResourceType, Properties: r.ResolvedProperties()}
	}
	var deletes []diff.Change
	for id, was := range workingstate.Restored(*p.file.Replay) {
		if physical.SameID(was, rec.Resources[id]) && !slot.Occupies(was.ResourceType) {
			staying[id] = wantedSlot{Type: was.ResourceType, Properties: was.ResolvedProperties()}
		}
	}
	for _, op := range p.file.Plan.Operations {
		if undone, ok := p.file.Undone(op); ok && undone.Action == plan.ActionCreate && op.Action == plan.ActionDelete {
			deletes = append(deletes, diff.Change{LogicalID: op.LogicalID, Type: op.Type, Action: diff.ActionDelete})
			delete(staying, op.LogicalID)
		}
	}
	p.slots.initial = newStackSlots(c.stack.StackRef, rec, staying, deletes)
	p.slots.initial.inRollback = true
	outcome, err := c.decideSlots(ctx, c.req, c.stack.Account, p.slots.initial, c.slotSearch())
	if err != nil {
		return err
	}
	p.file.SlotsHeld = slices.Sorted(maps.Keys(outcome.HeldBy))
	showSlotEdits(&diff.Result{Changes: p.View.Changes}, nil, nil, outcome.HeldBy)

	p.file.SharedLinks, err = c.withLinksOfReverted(ctx, outcome.Links)
	return err
}

// withLinksOfReverted adds to File.SharedLinks those of the runs that a replay reverts, so that it leaves what their automatic rollbacks
// would have left. The stack that a link came from may no longer have it in its state.
func (c *planning) withLinksOfReverted(ctx context.Context, shared map[string][]string) (map[string][]string, error) {
	if !slices.ContainsFunc(c.plan.slots.initial.holdings, func(h holding) bool { return h.Inline && h.Change != request.SlotKept }) {
		return shared, nil
	}

	for _, seg := range c.plan.file.Replay.Segments {
		if seg.RunID == "" {
			continue
		}

		var reverted File
		if err := runstore.Get(ctx, c.Objects, runstore.PlanKey(seg.RunID), &reverted); err != nil && !runstore.IsAbsent(err) {
			return nil, err
		}
		for id, keys := range reverted.SharedLinks {
			shared = collections.Merge(shared, map[string][]string{id: collections.SortUnique(slices.Concat(shared[id], keys))})
		}
	}
	return shared, nil
}
