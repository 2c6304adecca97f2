package planner

import (
	"maps"
	"reflect"
	"slices"

	"github.com/slipway-cdk/slipway/pkg/engine/internal/workingstate"
	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/engine/tasks"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/diag/codes"
	"github.com/slipway-cdk/slipway/pkg/plan/diff"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
	"github.com/slipway-cdk/slipway/pkg/resource/slot"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/state/customresource"
	"github.com/slipway-cdk/slipway/pkg/store/secret"
	"github.com/slipway-cdk/slipway/pkg/template/intrinsic"
)

// slotOutcome is the effect that the owners of slots have on the plan of a stack.
type slotOutcome struct {
	// Edits have to be applied to the state. If there are any, the caller must compare and decide again, and ignore the other fields.
	Edits []SlotEdit
	// HeldBy maps the logical ID of each resource that must not be deleted to the name of its slot's new owner.
	HeldBy map[string]string
	// Links is File.SharedLinks.
	Links map[string][]string
	Diags diag.Diagnostics
}

// decision holds the intermediate results of Decide.
type decision struct {
	*stackSlots
	slotOutcome
	// owners has the holdings of this stack and of the others, by key.
	owners map[string][]holding
	// announced has the keys of the slots that this stack gives up according to the deployment's plan.
	announced map[string]bool
}

// Decide determines what happens to the slots of the stack. stored are the owners that a slotSearch has found, and planned are those from
// the deployment's plan. Either may be empty, and may include owners of this stack.
func (s *stackSlots) Decide(stored, planned []request.SlotHolder) slotOutcome {
	d := &decision{stackSlots: s, slotOutcome: slotOutcome{HeldBy: map[string]string{}}, owners: map[string][]holding{}, announced: map[string]bool{}}
	for _, h := range s.holdings {
		d.owners[h.Key] = append(d.owners[h.Key], h)
	}
	for _, h := range slices.Concat(stored, planned) {
		d.note(holding{SlotHolder: h})
	}
	var resources [][]holding
	for i, h := range s.holdings {
		switch {
		case h.Inline:
		case i > 0 && sameResource(s.holdings[i-1], h):
			resources[len(resources)-1] = append(resources[len(resources)-1], h)
		default:
			resources = append(resources, []holding{h})
		}
	}
	for _, held := range resources {
		d.claim(held)
	}
	if len(d.Edits) > 0 {
		return d.slotOutcome
	}
	for _, held := range resources {
		d.release(held)
		d.warnOfRivals(held)
	}
	d.shareLinks()
	d.refuseUnsafeMoves()
	return d.slotOutcome
}

// note adds an owner of another stack. For a known owner, it merges the planned change with the data from the state.
func (d *decision) note(h holding) {
	if d.has(h.SlotHolder) {
		d.announced[h.Key] = d.announced[h.Key] || h.leaves() || (h.Inline && h.Change == request.SlotEmptied)
		return
	}
	list := d.owners[h.Key]
	i := slices.IndexFunc(list, func(known holding) bool { return sameResource(known, h) })
	if i < 0 {
		d.owners[h.Key] = append(list, h)
		return
	}
	list[i].Change = h.Change
	if list[i].Resource == nil {
		list[i].Resource = h.Resource
	}
}

// rivals returns the other resources that have or want the slot of a holding.
func (d *decision) rivals(h holding) []holding {
	return slices.DeleteFunc(slices.Clone(d.owners[h.Key]), func(other holding) bool {
		return sameResource(h, other) || other.Change == request.SlotEmptied
	})
}

// claim decides on the slots that a resource is about to fill.
func (d *decision) claim(held []holding) {
	id := held[0].LogicalID
	if held[0].Change == request.SlotCreated {
		if from, ok := d.predecessor(held); ok {
			d.takeOver(id, from, held[0].slot.Shared)
			return
		}
	}
	for _, h := range held {
		if c := d.changes[id]; h.Change == request.SlotKept && c.OldType != "" && !h.slot.Secret {
			d.refuse(h, id+" can't change its type while it keeps its slot", "the old and the new resource would both be the "+h.slot.String(), inTwoDeploys(id, id))
			return
		}
		if h.arrives() && (d.refuseSecret(h) || d.refuseRival(h)) {
			return
		}
	}
}

// predecessor returns the owner whose state entry a new resource can take over.
func (d *decision) predecessor(held []holding) (holding, bool) {
	var best holding
	for _, h := range held {
		for _, from := range d.rivals(h) {
			switch {
			case from.Resource == nil || from.Resource.ResourceType != d.wanted[h.LogicalID].Type || d.taken(from):
			case from.Change == request.SlotRemoved && (h.slot.Shared || d.soleSuccessor(held, from)):
				return from, true
			case h.slot.Shared && best.Resource == nil:
				best = from
			}
		}
	}
	return best, best.Resource != nil
}

// taken reports whether another resource has taken over an entry of this stack already.
func (d *decision) taken(from holding) bool {
	return d.has(from.SlotHolder) && slices.ContainsFunc(d.Edits, func(e SlotEdit) bool { return e.From == from.LogicalID })
}

// soleSuccessor reports whether the takeover is unambiguous: no third resource wants a slot of the removed resource, or has one of the new
// resource's other slots.
func (d *decision) soleSuccessor(held []holding, from holding) bool {
	inherited := map[string]bool{}
	for _, sl := range slot.Of(from.Region, from.Resource.ResourceType, from.Resource.ResolvedProperties()) {
		key := keyOf(d.ref.Account, sl)
		inherited[key] = true
		if slices.ContainsFunc(d.owners[key], func(other holding) bool { return other.arrives() && !sameResource(other, held[0]) }) {
			return false
		}
	}
	return !slices.ContainsFunc(held, func(h holding) bool { return !inherited[h.Key] && len(d.rivals(h)) > 0 })
}

// takeOver gives a new resource the entry of the owner of its slot.
func (d *decision) takeOver(id string, from holding, shared bool) {
	want := d.wanted[id]
	e := SlotEdit{LogicalID: id, ConstructPath: want.ConstructPath}
	if from.remains() {
		e.Shares = d.name(from)
	} else {
		e.Replaces = d.name(from)
	}
	if d.has(from.SlotHolder) && from.Change == request.SlotRemoved {
		e.From = from.LogicalID
	} else {
		entry := *from.Resource
		entry.Dependencies = slices.DeleteFunc(slices.Clone(want.Dependencies), func(on string) bool { return workingstate.Entry(d.record, on) == nil })
		if resourcetype.IsCustom(entry.ResourceType) && !d.has(from.SlotHolder) {
			customresource.MarkMoved(&entry) // Each stack has its own copy of the handler.
		}
		e.Resource = &entry
	}
	if shared {
		e.Properties = respelled(from.Resource, want, from.remains())
	}
	d.Edits = append(d.Edits, e)
}

// respelled returns the properties of a shared slot as the new owner spells them, so that "6" instead of "tcp" causes no replacement. A
// new Description causes an update, unless the other owner stays, because the two would then overwrite each other.
func respelled(was *state.Resource, want wantedSlot, otherStays bool) map[string]any {
	wanted := want.Properties
	properties := maps.Clone(wanted)
	for _, name := range slices.Concat(slices.Collect(maps.Keys(wanted)), []string{"Description"}) {
		_, pending := wanted[name].(slot.Placeholder)
		sameSpelling := reflect.DeepEqual(want.Spelled[name], was.Properties[name])
		if pending || sameSpelling || intrinsic.HasUnknown(wanted[name]) != nil || wanted[name] == secret.Mask || name == "Description" && !otherStays {
			if properties[name] = was.Properties[name]; properties[name] == nil {
				delete(properties, name)
			}
		}
	}
	return properties
}

// refuseRival reports the error if a slot that a resource is about to fill has another owner.
func (d *decision) refuseRival(h holding) bool {
	id := h.LogicalID
	rivals := d.rivals(h)
	for _, other := range rivals {
		detail := "both would be the " + h.slot.String()
		switch {
		case h.slot.Shared && (h.Change == request.SlotCreated || other.arrives() || other.Inline):
			continue // the run lets identical new resources share the slot
		case h.slot.Shared:
			d.refuse(h, id+" would become identical to "+d.name(other), detail, "Give "+id+" a new logical ID. A new resource can share the slot.")
		case other.leaves():
			d.refuse(h, id+" can't take over a slot of "+d.name(other)+" in one deploy",
				detail+", and a slot is handed over only from one removed resource to one new resource of the same type", inTwoDeploys(d.name(other), id))
		case other.arrives() && len(rivals) == 1 && d.has(other.SlotHolder) && !other.Inline && other.LogicalID > id:
			continue // the other one gets the error
		default:
			next := diag.Say("Merge the two into one resource, or give one of them another name or target.")
			if !d.has(other.SlotHolder) && !other.arrives() {
				next = diag.Say(next, " If the resource has moved, deploy both stacks with one command, or run ",
					diag.Slipway("refactor").Flags("--write"), " first.")
			}
			d.refuse(h, id+" would overwrite "+d.name(other), detail+", and a slot has only one owner", next)
		}
		return true
	}
	return false
}

// refuseSecret reports the error if a new resource and a removed one may have the same slot, and a secret hides whether they do.
func (d *decision) refuseSecret(h holding) bool {
	if h.Change != request.SlotCreated || h.slot.Pending {
		return false
	}
	for _, other := range d.holdings {
		if other.Change != request.SlotRemoved || other.slot.Kind != h.slot.Kind || d.changes[other.LogicalID].Retain {
			continue
		}

		hiddenBy := "a NoEcho value"
		if !h.slot.Secret && !other.slot.Secret {
			if !h.slot.DiffersOnlyInSecrets(other.slot) {
				continue
			}
			hiddenBy = "a reference to a secret"
		}
		d.refuse(h, "deleting "+other.LogicalID+" might also delete "+h.LogicalID,
			hiddenBy+" hides whether both are the same "+h.slot.Kind, refactorOrSplit(other, h, d.ref.Account))
		return true
	}
	return false
}

func refactorOrSplit(old, h holding, account string) diag.Text {
	stack := func(of holding) addrs.StackRef {
		return addrs.Outermost(addrs.StackRef{Account: account, Region: of.Region, Name: of.Stack})
	}
	move := old.Stack + "." + old.LogicalID + "=" + h.Stack + "." + h.LogicalID
	refactor := diag.Slipway("refactor").Flags("--write").Option("--move", move).On(stack(old), stack(h))
	return diag.Say("If they are the same, run ", refactor, " first. If not, add the new resource in one deploy and remove the old one in the next.")
}

func inTwoDeploys(old, id string) string {
	return "Take the slot away from " + old + " in one deploy, and give it to " + id + " in the next. The slot is empty in between."
}

func (d *decision) refuse(h holding, summary, detail string, next ...any) {
	d.Diags = append(d.Diags, diag.Diagnostic{
		Severity: diag.Error, Code: "slot_conflict", Stack: d.ref.Name, LogicalID: h.LogicalID, Summary: summary, Detail: detail,
	}.WithNext(next...))
}

func (d *decision) warn(code, id, summary, detail string, next ...any) {
	d.Diags = append(d.Diags, diag.Diagnostic{
		Severity: diag.Warning, Code: code, Stack: d.ref.Name, LogicalID: id, Summary: summary, Detail: detail,
	}.WithNext(next...))
}

// successor returns the resource that holds a slot after this stack has given it up. When all owners leave, each deletes the slot.
// An owner in another stack counts as leaving only if the deployment knows that this one leaves too: a nested stack that is destroyed by a
// rollback must not rely on the rest of the deployment.
func (d *decision) successor(h holding) (holding, bool) {
	rivals := d.rivals(h)
	i := slices.IndexFunc(rivals, holding.remains)
	if i < 0 && !d.announced[h.Key] {
		i = slices.IndexFunc(rivals, func(other holding) bool { return !d.has(other.SlotHolder) })
	}
	if i < 0 {
		return holding{}, false
	}
	return rivals[i], true
}

// release decides on the slots that a resource gives up.
func (d *decision) release(held []holding) {
	id := held[0].LogicalID
	change := d.changes[id]
	was := workingstate.Entry(d.record, id)
	replaced := change.Action == diff.ActionReplace
	var kept []slot.Slot
	var by string
	old := 0
	for _, h := range held {
		if h.arrives() {
			continue
		}
		old++
		switch next, ok := d.successor(h); {
		case h.Change == request.SlotKept && replaced && !change.DeleteFirst && !change.Speculative && d.keepsForCertain(id, h):
			kept = append(kept, h.slot)
			by = heldByReplacement
		case !h.leaves() || !ok:
		case h.Change == request.SlotRemoved && next.Change == request.SlotCreated && !next.Inline:
			d.HeldBy[id] = d.name(next) // it takes over the whole entry
			return
		case d.refuseLastingPolicy(h, next, len(held) == 1), d.refuseSplitPolicy(h, next):
			return // An edit would take the slot out of the state, and the next round would miss the error.
		default:
			kept, by = append(kept, h.slot), d.name(next)
			d.restore(h, next)
		}
	}
	if len(kept) == 0 {
		return
	}
	if len(kept) == old && (replaced || change.Action == diff.ActionDelete) {
		d.HeldBy[id] = by
	} else if rest, ok := slot.Without(was.ResolvedProperties(), kept); ok {
		d.Edits = append(d.Edits, SlotEdit{LogicalID: id, Properties: rest})
	}
}

// keepsForCertain reports whether a resource is known to want a slot, rather than having a value that is not known yet.
func (d *decision) keepsForCertain(id string, h holding) bool {
	wanted := slot.Of(d.ref.Region, d.wanted[id].Type, d.wanted[id].Properties)
	return slices.ContainsFunc(wanted, h.slot.Same) && !mayMoveUnseen(d.changes[id], h.slot)
}

// mayMoveUnseen reports whether a change may give a resource another slot that looks the same, as all NoEcho values do.
func mayMoveUnseen(change diff.Change, s slot.Slot) bool {
	return s.Secret && slices.ContainsFunc(change.Properties(), func(name string) bool { return slot.Identifies(change.Type, name) })
}

// document is the property with the content of those slots that can have two owners, because their services overwrite without an error.
const document = "PolicyDocument"

// mayOutlast reports whether a slot may keep the content of an owner that leaves it to next. It has that of whichever was deployed last.
func mayOutlast(h, next holding) bool {
	return !h.slot.Shared && !next.arrives() && next.Resource != nil && !reflect.DeepEqual(h.Resource.Properties[document], documentOf(next, h.slot))
}

// canRewrite reports whether this stack's run can send the document of an owner again.
func (d *decision) canRewrite(owner holding) bool { return d.has(owner.SlotHolder) && !owner.Inline }

// refuseLastingPolicy reports the error if a command would forget a policy that may stay in force. A rollback must go on, and a destroy
// leaves a retained policy in force on purpose, so these only get the warning of restore. sole is true if the policy has no other slot.
func (d *decision) refuseLastingPolicy(h, next holding, sole bool) bool {
	destroys := d.wanted == nil
	if d.inRollback || (destroys && d.changes[h.LogicalID].Retain) || !next.remains() || d.canRewrite(next) || !mayOutlast(h, next) {
		return false
	}

	advice := diag.Say("First deploy ", h.LogicalID, " with the same policy document as ", d.name(next), ". Then repeat this command.")
	if destroys && sole {
		advice = diag.Say(advice, " If you no longer have its template, run ", d.revertCommand(next), " and ",
			addrs.RemoveCommand(d.ref, h.LogicalID), " instead of that deploy.")
	}
	d.refuse(h, "the policy of "+h.LogicalID+" might stay in force",
		"the "+h.slot.String()+" would not be deleted, because "+d.name(next)+" holds it too, with another policy", advice)
	return true
}

// revertCommand returns the command that puts the policy of an owner in force again.
func (d *decision) revertCommand(owner holding) diag.Command {
	return tasks.DriftCommand(addrs.StackRef{Account: d.ref.Account, Region: owner.Region, Name: owner.Stack}, "--revert")
}

// restore handles the removal of one of two owners.
func (d *decision) restore(h, next holding) {
	if !mayOutlast(h, next) {
		return
	}
	switch {
	case !d.canRewrite(next):
		d.warn(codes.NotInForce, h.LogicalID, "the policy of "+h.LogicalID+" may stay in force",
			"the "+h.slot.String()+" is not deleted, because "+d.name(next)+" holds it too",
			"Run ", d.revertCommand(next), " afterwards to restore the policy of ", next.LogicalID, ".")
	case !slices.Contains(next.Resource.UnsettledProperties, document):
		d.Edits = append(d.Edits, SlotEdit{LogicalID: next.LogicalID, Rewrite: document})
	}
}

// documentOf returns the content that a deployed owner has declared for a slot.
func documentOf(owner holding, sl slot.Slot) any {
	r := owner.Resource
	for _, l := range slot.LinksAndInline(owner.Region, r.ResourceType, r.PhysicalID, r.Properties) {
		if item, isObject := l.Item.(map[string]any); isObject && l.Same(sl) {
			return item[document]
		}
	}
	return r.Properties[document]
}

// warnOfRivals warns of an exclusive slot that has two deployed owners.
func (d *decision) warnOfRivals(held []holding) {
	for _, h := range held {
		if h.Change != request.SlotKept || h.slot.Shared {
			continue
		}
		for _, other := range d.rivals(h) {
			if other.Change != request.SlotKept || d.has(other.SlotHolder) && !other.Inline && other.LogicalID > h.LogicalID {
				continue
			}
			next := "Give both the same, merged content, and deploy. Then remove one of them, which does not empty the slot."
			if other.Inline && h.slot.Kind == resourcetype.BusStatement {
				next = "Remove " + h.LogicalID + ", and give the statement in the Policy of " + d.name(other) + " another Sid in the same deploy."
			}
			d.warn("slot_shared", h.LogicalID, h.LogicalID+" and "+d.name(other)+" overwrite each other",
				"both are the "+h.slot.String()+", and only the one that was deployed last is in force", next)
			return
		}
	}
}
