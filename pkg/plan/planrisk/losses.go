package planrisk

import (
	"cmp"
	"slices"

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
	// Left has the stores that the resource switches away from, by diff.Switch.FromID.
	Left map[string]*plan.Store
}

// FindLosses returns the losses of one stack in a deploy. A loss is whatever reaches the level "stateful", with these exceptions:
//
//   - A log group, a log stream or a custom resource is deleted, or an instance is replaced.
//   - The edit itself states the loss, as a shorter retention does.
//   - A removed resource has no successor, and it is retained or its delete fails unless it is empty.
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

	for _, risk := range DataRisks(v) {
		r := judgedRisk{DataRisk: risk, Evidence: evidence(risk.Change), view: &v}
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
	view *plan.StackView
}

func (r judgedRisk) losses() (losses []plan.Loss) {
	if len(r.DeletesOutside) > 0 && !r.GuessesOutside {
		losses = append(losses, r.loss(plan.LossOutside, "deletes data outside its preview", nil))
	}
	if r.Disposable {
		return losses
	}

	if own, found := r.ownLoss(); found {
		losses = append(losses, own)
	}
	for _, s := range r.Switches {
		losses = append(losses, r.ofSwitch(s))
	}
	return losses
}

// ownLoss returns what the change loses apart from its switches.
func (r judgedRisk) ownLoss() (plan.Loss, bool) {
	removes := r.Action == diff.ActionDelete
	leaves := removes || r.Action == diff.ActionReplace || r.MayReplace
	switch {
	case resourcetype.HoldsLogs(cmp.Or(r.OldType, r.Type)):
		return plan.Loss{}, false
	case r.Predecessor != "":
		return r.loss(plan.LossSuccessor, "starts empty in place of "+r.Predecessor, nil), true
	case LosesAddress(r.Change):
		return r.loss(plan.LossDeleted, "is recreated instead of moved, and loses its "+resourcetype.Address(r.Type), nil), true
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
	if r.Deletes || r.OnlyRetains || r.leavesData() {
		return true
	}
	if resourcetype.IsInstance(typeName) {
		return DeleteRisk(r.Change) != "" && r.Action == diff.ActionDelete && r.Leftover == "" && !r.isRenewed()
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
	succeeded := r.Empty || r.Succeeded || (r.Retain && r.Leftover != "")
	switch {
	case r.Retain:
		return r.loss(plan.LossAbandoned, "leaves its stack, and another resource takes its place", nil), succeeded
	case r.OnlyIfEmpty:
		return r.loss(plan.LossDeleted, "is deleted if it is empty, and another resource takes its place", nil), succeeded
	case resourcetype.Of(r.Type).ContentOnly:
		return r.loss(plan.LossDeleted, "is deleted, which empties its bucket or repository", r.Emptied), true
	case r.Leftover != "":
		return r.loss(plan.LossDeleted, "has an old resource that is deleted", nil), true
	}
	return r.loss(plan.LossDeleted, "is deleted", nil), true
}

func (r judgedRisk) ofReplacement() plan.Loss {
	certain := r.Action == diff.ActionReplace && !r.Speculative
	fate := "may be replaced"
	if certain {
		fate = "is replaced"
	}

	loss := r.loss(plan.LossReplaced, fate, nil)
	if certain && len(diff.StatefulReplacements([]diff.Change{r.Change})) > 0 {
		loss.AllowChange = ""
	}
	return loss
}

// ofContent returns the loss of a resource that stays, or is new.
func (r judgedRisk) ofContent() (plan.Loss, bool) {
	if len(r.RebuiltIndexes) > 0 {
		loss := r.loss(plan.LossOverwritten, "has an index that is deleted and rebuilt", nil)
		loss.AllowChange = ""
		return loss, true
	}

	unstated := r.UnstatedLosses()
	fate := "is updated, which deletes or overwrites data"
	if r.Action == diff.ActionCreate {
		fate = "is created, which deletes existing data"
	}

	loss := r.loss(plan.LossOverwritten, fate, r.Emptied)
	loss.Properties = collections.SortUnique(collections.Map(unstated, func(l diff.Loss) string { return l.Property }))
	return loss, len(unstated) > 0
}

func (r judgedRisk) ofSwitch(s diff.Switch) plan.Loss {
	left := r.Left[s.FromID]
	fate := "switches to another stateful resource"
	if left != nil {
		fate = "switches away from " + nameOf(*left)
	}

	loss := r.loss(plan.LossSwitched, fate, left)
	loss.PhysicalID = s.FromID
	loss.Instead = ""
	loss.Advised = nil
	if s.Property != "" {
		loss.Properties = []string{s.Property}
	}
	return loss
}

// loss describes a loss of the change. fate follows the resource's name.
func (r judgedRisk) loss(kind plan.LossKind, fate string, store *plan.Store) plan.Loss {
	changed := plan.Store{Stack: r.view.Stack, LogicalID: r.LogicalID, Type: r.Type, ConstructPath: r.Origin.ConstructPath}
	loss := plan.Loss{
		Kind: kind, LogicalID: r.LogicalID, Type: r.Type, ConstructPath: changed.ConstructPath, PhysicalID: r.PhysicalID, Store: store,
		Summary: nameOf(changed) + " " + fate, AllowChange: valuePrefix + selectable(*cmp.Or(store, &changed)).Selector(),
	}
	if r.Instead != nil {
		loss.SetInstead(*r.Instead)
	}
	return loss
}

func nameOf(s plan.Store) string {
	return constructnames.Resource(s.Stack, s.LogicalID, construct.Origin{ConstructPath: s.ConstructPath})
}
