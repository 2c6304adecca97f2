package diff

import (
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
	"github.com/slipway-cdk/slipway/pkg/resource/schema"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/state/unfinished"
	"github.com/slipway-cdk/slipway/pkg/template"
)

// passes lists every pass that may change the verdict of a [Change], in the order in which they come. To add one, write its function in
// this file, and add a row. A row's comment says why its position matters.
//
// A delete needs no pass, because it is created with its verdict and keeps it.
var passes = []pass{
	// These passes give the first verdict. The later ones of Compute only make it more severe, or more certain.
	{on: isNew, decide: (*decision).create},
	{on: changesType, decide: (*decision).replaceType},
	{on: keepsType | changesCustomType, decide: (*decision).compare},
	{on: changesCustomType, decide: (*decision).updateCustomType},

	// This precedes the other reasons for an update, because it sets Unfinished only if the comparison has found no change.
	{on: keepsType, decide: (*decision).takeOverWait},
	{on: keepsType, decide: (*decision).addUncertain},
	{on: keepsType, decide: (*decision).updateAgain},
	{on: keepsType, decide: (*decision).recreate},
	// This follows recreate, because a certain replacement sends all of its properties anyway.
	{on: keepsType, note: (*decision).followRecreated},
	{on: keepsType, decide: (*decision).updateReader},

	// This follows every reason for an update, because only a resource that changes anyway gets the current values of SSM parameters.
	{on: keepsType | changesCustomType, note: (*decision).showSSMValues},
	{on: isNew | changesType, note: (*decision).showSSMValuesOfNew},
	// This follows showSSMValues, which would take its row for that of a property with the name Type.
	{on: changesCustomType, note: (*decision).showCustomType},
	// This follows showSSMValues, because it judges the values that the update sends.
	{on: keepsType, decide: (*decision).allowReplacement},
	// This precedes followWhole, so a part keeps the note of the update that it would have had.
	{on: keepsType, note: (*decision).noteResetByHandler},

	// This follows allowReplacement, because every attribute of a resource that may be replaced is unknown.
	{on: isNew | isDeployed, note: (*decision).propagate},
	{on: keepsType, note: (*decision).awaitAttributes},
	// This follows propagate, which makes the outputs of an updated nested stack unknown.
	{on: isNew | isDeployed, note: (*decision).predictNested},
	// This overrules all passes above, and what they have propagated.
	{on: isDeployed, decide: (*decision).followWhole},
	// This needs the final action.
	{on: isDeployed, decide: (*decision).conclude},

	// The planner applies each of the other passes with Change.Revise. None of them reaches the resources that refer to the changed one.

	// This comes first, so only an update that Compute has found counts as a possible replacement.
	{on: HandlerDecides, decide: (*decision).trustHandler},
	// This follows the planner's rules for changes, which therefore don't judge a revert. It precedes the building of the operations.
	{on: RevertsDrift, decide: (*decision).revertDrift},
	// This is applied to a copy, because a plan still shows the update.
	{on: WorstCase, decide: (*decision).assumeReplacement},
	// The last two follow the building of the operations, and so change only what the plan shows.
	{on: PredictedToChange, decide: (*decision).confirm},
	{on: WrittenAgain, decide: (*decision).writeAgain},
}

// pass is a row of the table. It has one of the two functions.
type pass struct {
	on Occasion
	// decide may change the verdict.
	decide func(*decision)
	// note may not. It is in the table because it has to run between two passes that do.
	note func(*decision)
}

// Occasion selects the passes that apply to a change.
type Occasion uint

const (
	// Compute finds one of these four for each resource of the template.
	isNew Occasion = 1 << iota
	keepsType
	changesType
	changesCustomType // from one type of custom resource to another

	// HandlerDecides means that the handler of a custom resource gets an update, and may return a new physical ID.
	HandlerDecides
	// RevertsDrift means that the deploy reverts the resource's drift.
	RevertsDrift
	// WorstCase means that the caller has to prepare for every replacement that may happen.
	WorstCase
	// PredictedToChange means that the predicted outputs of a nested stack give a property another value.
	PredictedToChange
	// WrittenAgain means that a rollback, a parent stack or a nested stack recreates a resource that this one refers to.
	WrittenAgain

	isDeployed = keepsType | changesType | changesCustomType
)

// occasionOf says how a resource of the template relates to its entry in the state, which may be nil.
func occasionOf(declared *template.Resource, was *state.Resource) Occasion {
	switch {
	case was == nil:
		return isNew
	case was.ResourceType == declared.Type:
		return keepsType
	case resourcetype.IsCustom(was.ResourceType) && resourcetype.IsCustom(declared.Type):
		return changesCustomType
	}
	return changesType
}

// decision is a change on its way through the passes. In those of [Change.Revise], only Change is set.
type decision struct {
	*Change
	*differ
	declared *template.Resource
	was      *state.Resource // nil for a new resource
	desired  map[string]any
}

func (d *decision) run(occasion Occasion) {
	for _, p := range passes {
		switch {
		case p.on&occasion == 0:
		case p.decide != nil:
			p.decide(d)
		default:
			p.note(d)
		}
	}
}

// Revise adapts the verdict to something that the planner has learned after [Compute].
func (c *Change) Revise(occasion Occasion) {
	(&decision{Change: c}).run(occasion)
}

func (d *decision) create() {
	d.Action = ActionCreate
	d.Changes = d.additions(d.declared, d.desired)
}

func (d *decision) replaceType() {
	d.Action = ActionReplace
	d.OldType = d.was.ResourceType
	d.Changes = []PropertyChange{{Path: "Type", Old: d.OldType, New: d.Type, Replacement: schema.ReplaceAlways}}
}

// compare decides by the differences between the state and the desired properties.
func (d *decision) compare() {
	d.Action, d.Changes = d.differences(d.declared, d.was.Properties, d.desired)

	isDirect := func(pc PropertyChange) bool { return pc.Cause == "" }
	d.Speculative = len(d.Changes) > 0 && !slices.ContainsFunc(d.Changes, isDirect)
}

// updateCustomType sends the new type of a custom resource to its handler, even if no property changes.
func (d *decision) updateCustomType() {
	d.Action = ActionUpdate
	d.Speculative = false
}

// takeOverWait makes sure that an unfinished resource, or one of Input.Awaited, gets an operation, even if none of its properties turns out
// to change.
func (d *decision) takeOverWait() {
	isFinished := unfinished.Of(d.was) == nil
	switch {
	case isFinished && !d.in.Awaited[d.LogicalID]:
	case d.Action == ActionNone:
		d.Action = ActionUpdate
		d.Unfinished = isFinished || unfinished.Awaits(d.was)
	case d.Action == ActionUpdate:
		d.Speculative = false
	}
}

// addUncertain handles an earlier update that failed partway, and left some properties with unknown values in AWS. It adds a change for
// each of those properties, even if the state matches the template.
func (d *decision) addUncertain() {
	for _, name := range d.was.UnsettledProperties {
		isWithin := func(pc PropertyChange) bool { return pc.Path == name || strings.HasPrefix(pc.Path, name+".") }
		if slices.ContainsFunc(d.Changes, isWithin) {
			continue
		}

		if d.Action == ActionNone {
			d.Action = ActionUpdate
		}
		d.Speculative = false

		old, had := d.was.Properties[name]
		is, has := d.desired[name]
		d.Changes = append(d.Changes, d.comparer(d.declared).display(leaf{path: []string{name}, old: old, new: is, hadOld: had, gone: !has}))
	}
}

// updateAgain updates a resource of Input.Again, unless it is replaced.
func (d *decision) updateAgain() {
	if d.in.Again[d.LogicalID] && d.Action != ActionReplace {
		d.Action = ActionUpdate
		d.Speculative = false
	}
}

// recreate forces the replacement of a resource if it is a key of the Input.Recreate map. The map's value says how to create the
// replacement: through Cloud Control or through the service's own API. "" means the same way as the old resource was created.
func (d *decision) recreate() {
	via, wanted := d.in.Recreate[d.LogicalID]
	if !wanted {
		return
	}

	d.Action = ActionReplace
	d.Speculative = false

	reason := PropertyChange{Path: "provisionedBy", Old: d.was.ProvisionedBy, New: via, Replacement: schema.ReplaceAlways}
	if via == "" {
		reason = PropertyChange{Path: "physicalId", Old: d.was.PhysicalID, Unknown: true, Replacement: schema.ReplaceAlways}
	}
	d.Changes = slices.Insert(d.Changes, 0, reason)
}

// updateReader updates a resource that refers to a recreated one.
func (d *decision) updateReader() {
	if d.Resend != nil && d.Action == ActionNone {
		d.Action = ActionUpdate
		d.Speculative = true
	}
}

// allowReplacement lets an update turn into a replacement, if it may need one and the user has consented to that.
func (d *decision) allowReplacement() {
	d.MayReplace = d.conditional(d.Change, d.was)
}

// followWhole replaces a resource that is a part of one which is deleted first. Its references may stay the same, but it would be gone, or
// would block that delete.
func (d *decision) followWhole() {
	if d.DeletedBefore = d.deletedWholes(d.was); len(d.DeletedBefore) == 0 {
		return
	}

	d.Action = ActionReplace
	d.MayReplace = false
	d.Speculative = false

	d.DeleteFirst = true
	d.Stateful = Stateful(d.was) || Retained(d.was.DeletionPolicy) || d.UpdateReplacePolicy == "Retain"
	d.Changes = slices.Insert(d.Changes, 0, PropertyChange{
		Path: "physicalId", Old: d.was.PhysicalID, Unknown: true, Replacement: schema.ReplaceAlways, Cause: d.DeletedBefore[0],
	})
	d.pending(d.LogicalID, replaced)
}

// conclude sets the parts of the verdict that hold for only one action.
func (d *decision) conclude() {
	d.Unfinished = d.Unfinished && d.Action == ActionUpdate

	d.PolicyChanges = policyChanges(d.was, *d.Change)
	if d.Action == ActionNone {
		d.RecordOnly = len(d.PolicyChanges) > 0 || !sameSet(d.was.Dependencies, d.result.Dependencies[d.LogicalID])
	}
}

// trustHandler accepts a replacement that the handler of a custom resource makes within an update.
func (d *decision) trustHandler() {
	d.MayReplace = true
}

// revertDrift makes an update certain. It leaves a replacement as it is.
func (d *decision) revertDrift() {
	if d.Action == ActionNone || d.Action == ActionUpdate {
		d.Action = ActionUpdate
		d.RecordOnly = false
		d.Speculative = false
	}
}

// assumeReplacement turns an update that may need a new resource into a speculative replacement, for which the scheduler tries the update
// first. It leaves a custom resource as it is, because its handler replaces it within the update.
func (d *decision) assumeReplacement() {
	if d.MayReplace && !provider.IsCustom(d.Type) {
		d.Action = ActionReplace
		d.MayReplace = false
		d.Speculative = true
		d.Retain = d.UpdateReplacePolicy == "Retain" && !d.DeleteFirst
	}
}

// confirm makes a speculative change certain.
func (d *decision) confirm() {
	d.Speculative = false
}

// writeAgain turns a change of only the state into an update.
func (d *decision) writeAgain() {
	if d.RecordOnly {
		d.Action = ActionUpdate
		d.RecordOnly = false
	}
}
