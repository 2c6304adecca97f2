package planrisk

import (
	"cmp"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/lib/construct"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/plan/constructnames"
	"github.com/slipway-cdk/slipway/pkg/plan/diff"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
)

// Evidence is what the planner knows about a change, beyond what the plan of its stack shows.
type Evidence struct {
	// PhysicalID is that of the deployed resource. ConstructPath is used if the change has none.
	PhysicalID, ConstructPath string
	// Disposable is true for a resource that a preview has created, or creates.
	Disposable bool
	// GuessesOutside is true if a preview only gives outside resources to a handler that we don't know.
	GuessesOutside bool
	// Succeeded is true if the app goes on with another resource in place of a removed one. Instead is plan.Loss.Instead.
	Succeeded bool
	Instead   *diag.Command
	// Emptied is the store in which the handler of a custom resource deletes data.
	Emptied *plan.Store
	// KeepsLogsLong is that of package resourcetype.
	KeepsLogsLong bool
	// SharesGroup is true if the stack of diff.Change.Predecessor is a member of the group that the deploy names.
	SharesGroup bool
	// OfSwitch describes the stores of one of the resource's switches.
	OfSwitch func(diff.Switch) SwitchEvidence
}

// SwitchEvidence is what the planner knows about the two stores of a switch.
type SwitchEvidence struct {
	// Left is the store that the resource switches away from, if a stack is known to have it.
	Left *plan.Store
	// Removed is true if the deployment removes or replaces Left. Destroyed is true unless it is only released from its stack.
	Removed, Destroyed bool
	// ToEmpty is true if the deployment is certain to create the other store, and does not restore its data.
	ToEmpty bool
}

// FindLosses returns the losses of one stack in a deploy. A loss is whatever reaches the level "stateful", unless it is a guess or the app
// asks for it. These are not losses:
//
//   - A custom resource, a distribution, a log stream, or a log group with at most the CDK's default retention is deleted.
//   - The edit itself states the loss, as a shorter retention does, or a new logical ID for an instance.
//   - A removed resource has no successor, and it is retained or its delete fails unless it is empty.
//   - A resource switches between two stores that both exist and stay.
//   - A stack that has left the app seems to be the predecessor of a store, and the two share no named group.
//   - A BucketDeployment prunes a new prefix.
//   - A preview deletes its own resources, or gives an outside resource to a handler that we don't know.
//
// A stack that can't be compared has no losses yet. Its own run finds them.
func FindLosses(v plan.StackView, evidence func(diff.Change) Evidence) (losses []plan.Loss) {
	if v.Duplicate {
		losses = append(losses, lossOfStack(v, plan.LossCopy, "is created a second time, although CloudFormation manages it"))
	}
	if v.Predecessor != "" {
		losses = append(losses, lossOfStack(v, plan.LossNewStack, "starts empty in place of "+v.Predecessor))
	}

	risks := DataRisks(v)
	if len(risks) == 0 {
		return losses
	}
	certain := diff.CertaintyOf(v.Changes)
	for _, risk := range risks {
		r := judgedRisk{DataRisk: risk, Evidence: evidence(risk.Change), view: &v, certain: certain}
		r.Origin.ConstructPath = cmp.Or(r.Origin.ConstructPath, r.ConstructPath)
		losses = append(losses, r.losses()...)
	}
	return losses
}

func lossOfStack(v plan.StackView, kind plan.LossKind, fate string) plan.Loss {
	return plan.Loss{Kind: kind, Summary: "stack " + addrs.Title(v.Stack) + " " + fate, AllowChange: valuePrefix + v.Stack}
}

// judgedRisk is a risk with all that decides whether it is a loss.
type judgedRisk struct {
	DataRisk
	Evidence
	view    *plan.StackView
	certain diff.Certainty
}

func (r judgedRisk) losses() (losses []plan.Loss) {
	if len(r.DeletesOutside) > 0 && !r.GuessesOutside {
		losses = append(losses, r.loss(plan.LossOutside, "deletes data outside its preview"))
	}
	if r.Disposable {
		return losses
	}

	if own, found := r.ownLoss(); found {
		losses = append(losses, own)
	}
	for _, s := range r.Switches {
		if known := r.OfSwitch(s); known.ToEmpty || known.Removed {
			losses = append(losses, r.ofSwitch(s, known))
		}
	}
	return losses
}

// ownLoss returns what the change loses apart from its switches.
func (r judgedRisk) ownLoss() (plan.Loss, bool) {
	typeName := cmp.Or(r.OldType, r.Type)
	removes := r.Action == diff.ActionDelete
	leaves := removes || r.Action == diff.ActionReplace || r.MayReplace
	deletesLongLogs := r.KeepsLogsLong && r.Deletes && r.Leftover == ""

	switch {
	case resourcetype.HoldsLogs(typeName) && !deletesLongLogs:
		return plan.Loss{}, false
	case r.Predecessor != "":
		return r.loss(plan.LossSuccessor, "starts empty in place of "+r.Predecessor), r.SharesGroup
	case LosesAddress(r.Change):
		return r.loss(plan.LossDeleted, "is recreated instead of moved, and loses its "+resourcetype.Address(r.Type)), true
	case removes && resourcetype.Of(typeName).OnlyAddress != "":
		return plan.Loss{}, false
	case removes && r.losesResource():
		return r.ofRemoval()
	case leaves && r.losesResource():
		return r.ofReplacement(), true
	}
	return r.ofContent()
}

// losesResource reports whether the removal or replacement of the resource itself puts data at risk.
func (r judgedRisk) losesResource() bool {
	typeName := cmp.Or(r.OldType, r.Type)
	if r.Deletes || r.OnlyRetains || r.leavesData() || SuccessorRisk(r.Change) != "" {
		return true
	}
	if resourcetype.IsInstance(typeName) {
		return DeleteRisk(r.Change) != "" && r.Leftover == "" && !r.isRenewed()
	}
	return DeleteRisk(r.Change) != "" && !resourcetype.IsCustom(typeName)
}

// leavesData reports whether a stateful resource that stays in AWS is a part of the risk. OnlyRetains says so only if it is the whole risk.
func (r judgedRisk) leavesData() bool {
	bare := r.Change
	bare.Switches = nil
	bare.DeletesOutside = nil
	if bare.Action == diff.ActionDelete {
		return surroundings{}.ofRemoval(bare).OnlyRetains
	}
	return surroundings{}.ofReplacement(bare).OnlyRetains
}

// isRenewed reports whether the stack creates the removed resource again under another logical ID, but at the same construct path. That is
// how the CDK replaces an instance whose user data has changed.
func (r judgedRisk) isRenewed() bool {
	return r.Origin.ConstructPath != "" && slices.ContainsFunc(r.view.Changes, func(c diff.Change) bool {
		return c.Action == diff.ActionCreate && c.Type == r.Type && c.ConstructPath == r.Origin.ConstructPath
	})
}

func (r judgedRisk) ofRemoval() (plan.Loss, bool) {
	// A leftover that is retained counts only because the stack takes an earlier resource back in its place.
	succeeded := r.Empty || r.Succeeded || r.HasSuccessor || (r.Retain && r.Leftover != "")
	switch {
	case r.Retain:
		return r.loss(plan.LossAbandoned, "leaves its stack, and another resource takes its place"), succeeded
	case r.OnlyIfEmpty:
		return r.loss(plan.LossDeleted, "is deleted if it is empty, and another resource takes its place"), succeeded
	case r.HasSuccessor:
		return r.loss(plan.LossDeleted, "is deleted, and "+SuccessorRisk(r.Change)), true
	case resourcetype.Of(r.Type).ContentOnly:
		loss := r.loss(plan.LossDeleted, "is deleted, which empties its bucket or repository")
		loss.Store = r.Emptied
		adviseStore(&loss)
		return loss, true
	case r.Leftover != "":
		return r.loss(plan.LossDeleted, "has an old resource that is deleted"), true
	}
	return r.loss(plan.LossDeleted, "is deleted"), true
}

func (r judgedRisk) ofReplacement() plan.Loss {
	fate := "may be replaced"
	if r.certain.Replaces(r.Change) {
		fate = "is replaced"
	}

	loss := r.loss(plan.LossReplaced, fate)
	// The run can stop before its own replacement, but not before one that a handler decides on.
	loss.Possible = !r.certain.Replaces(r.Change) && !resourcetype.IsCustom(r.Type)
	if len(diff.StatefulReplacements([]diff.Change{r.Change})) > 0 {
		loss.AllowChange = ""
	}
	return loss
}

// ofContent returns the loss of a resource that stays, or is new.
func (r judgedRisk) ofContent() (plan.Loss, bool) {
	if len(r.RebuiltIndexes) > 0 {
		loss := r.loss(plan.LossOverwritten, "has an index that is deleted and rebuilt")
		loss.AllowChange = ""
		return loss, true
	}

	unstated := r.UnstatedLosses()
	possible := r.Action == diff.ActionUpdate && !slices.ContainsFunc(unstated, r.isCertain)
	fate := "is updated, which deletes or overwrites data"
	if r.Action == diff.ActionCreate {
		fate = "is created, which deletes existing data"
	} else if possible {
		fate = "may be updated in a way that deletes or overwrites data"
	}

	loss := r.loss(plan.LossOverwritten, fate)
	loss.Store = r.Emptied
	loss.Possible = possible
	r.limitTo(&loss, collections.Map(unstated, func(l diff.Loss) string { return l.Property }))
	return loss, len(unstated) > 0
}

// isCertain reports whether a loss of an update follows from values that the plan knows to differ. The write can't judge a live value, or
// what a handler finds in another target.
func (r judgedRisk) isCertain(l diff.Loss) bool {
	if slices.Contains(r.LiveLosses, l) || l.Property == resourcetype.HandlerTarget(r.Type) {
		return true
	}
	return slices.ContainsFunc(r.Changes, func(pc diff.PropertyChange) bool { return pc.Property() == l.Property && r.certain.Differs(pc) })
}

func (r judgedRisk) ofSwitch(s diff.Switch, known SwitchEvidence) plan.Loss {
	fate := "switches to another stateful resource"
	if known.Left != nil {
		fate = "switches away from " + nameOf(*known.Left)
	}

	loss := r.loss(plan.LossSwitched, fate)
	loss.Store = known.Left
	loss.PhysicalID = s.FromID
	loss.Instead = ""
	loss.Advised = nil
	if s.Property != "" {
		r.limitTo(&loss, []string{s.Property})
	} else if r.Action == diff.ActionUpdate {
		r.limitTo(&loss, collections.Map(r.Changes, diff.PropertyChange.Property))
	}
	if known.Destroyed {
		adviseStore(&loss)
	}
	return loss
}

// limitTo notes the properties that cause a loss. If the resource has data of its own, the advised value names them, so that it can't allow
// a later delete.
func (r judgedRisk) limitTo(loss *plan.Loss, properties []string) {
	loss.Properties = collections.SortUnique(properties)

	hasData := IsStateful(r.Type) || resourcetype.IsInstance(r.Type) || resourcetype.Of(r.Type).ManagesStore
	switch {
	case !hasData || len(loss.Properties) == 0:
	case len(loss.Properties) == 1:
		loss.AllowChange += "#" + loss.Properties[0]
	default:
		loss.AllowChange += "#{" + strings.Join(loss.Properties, ",") + "}"
	}
}

// adviseStore advises the value of the loss's store, which is deleted or emptied. One value then covers all that belongs to that change.
func adviseStore(loss *plan.Loss) {
	if loss.Store != nil {
		loss.AllowChange = valuePrefix + selectable(*loss.Store).Selector()
	}
}

// loss describes a loss of the change. fate follows the resource's name.
func (r judgedRisk) loss(kind plan.LossKind, fate string) plan.Loss {
	changed := plan.Store{Stack: r.view.Stack, LogicalID: r.LogicalID, Type: r.Type, ConstructPath: r.Origin.ConstructPath}
	loss := plan.Loss{
		Kind: kind, LogicalID: r.LogicalID, Type: r.Type, ConstructPath: changed.ConstructPath, PhysicalID: r.PhysicalID,
		Summary: nameOf(changed) + " " + fate, AllowChange: valuePrefix + selectable(changed).Selector(),
	}
	if r.Instead != nil {
		loss.SetInstead(*r.Instead)
	}
	return loss
}

func nameOf(s plan.Store) string {
	return constructnames.Resource(s.Stack, s.LogicalID, construct.Origin{ConstructPath: s.ConstructPath})
}
