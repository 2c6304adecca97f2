package planrisk

import (
	"cmp"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/plan/diff"
	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// DataRisk is a change through which an app may lose data, or the use of it.
type DataRisk struct {
	StackChange
	// Reason follows the resource's name in a sentence, such as "is deleted with its data". It may quote the template.
	Reason string
	// Deletes is true if a stateful resource, or its content, is or may be deleted from AWS.
	Deletes bool
	// Empty is true if the app moves to an empty resource, or may do so. Reason says that too.
	Empty bool
	// OnlyRetains is true if the whole risk is that a resource leaves the stack, and stays in AWS.
	OnlyRetains bool
}

// MayLoseData reports whether the app may lose data or the use of it. That is the approval level "stateful".
func (r Risks) MayLoseData() bool {
	return len(r.Stateful) > 0 || len(r.Duplicates) > 0 || len(r.Successors) > 0 || r.hidesDeployedStack()
}

// DataRisks returns the changes of one stack through which the app may lose data or the use of it, in the order of the plan.
func DataRisks(v plan.StackView) (risks []DataRisk) {
	around := surroundings{rollback: v.Command == string(runlog.CommandRollback), created: map[string]bool{}, adopted: map[string]bool{}}
	around.rebuilt = v.Command == ""
	around.replay = v.Replay
	for _, c := range v.Changes {
		if c.Adopted {
			around.adopted[c.LogicalID] = true
		} else if c.Action == diff.ActionCreate {
			around.created[resourcetype.Canonical(c.Type)] = true
		}
	}
	for _, c := range v.Changes {
		var risk DataRisk
		switch c.Action {
		case diff.ActionCreate:
			if c.Predecessor != "" {
				risk = DataRisk{Empty: true, Reason: "is a new, empty resource, and seems to take the place of " + c.Predecessor + ", whose stack has left the app"}
			} else if losses := c.Losses(); len(losses) > 0 {
				risk.Reason = "is created, which " + losses[0].Summary
			}
		case diff.ActionDelete:
			risk = around.ofRemoval(c)
		case diff.ActionReplace:
			risk = around.ofReplacement(c)
		case diff.ActionUpdate:
			risk = around.ofUpdate(c)
		}
		if risk.Reason == "" {
			risk = ofLostAddress(c)
		}
		if risk.Reason == "" {
			risk = around.ofSuccessor(c)
		}
		if len(c.Switches) > 0 {
			risk = withSwitches(risk, c)
		}
		risk = withOutside(risk, c)
		if risk.Reason != "" {
			risk.StackChange = StackChange{v.Stack, c}
			risks = append(risks, risk)
		}
	}
	return risks
}

// surroundings is what the rest of a stack's plan means for one change.
type surroundings struct {
	// rollback is true if a replacement switches back to the original resource.
	rollback bool
	replay   []plan.Entry
	// rebuilt is true for a plan that is rebuilt from a past run. It does not say which deletes are harmless.
	rebuilt bool
	// created has the types of the new resources. adopted has the logical IDs that get an earlier resource back.
	created, adopted map[string]bool
}

func (s surroundings) ofRemoval(c diff.Change) DataRisk {
	facts := resourcetype.Of(c.Type)
	// The app has already left the old resource of an earlier replacement, so retaining it changes nothing.
	unused := c.Leftover != "" && !s.adopted[c.LogicalID]
	if !c.Stateful && !facts.ManagesStore {
		return s.ofDelete(c)
	}
	if c.StatefulExempt || c.HeldBy != "" || (c.Retain && unused) {
		return DataRisk{}
	}
	risk := DataRisk{Deletes: !c.Retain, OnlyRetains: c.Retain, Empty: c.Leftover == "" && s.created[resourcetype.Canonical(c.Type)] && s.startsEmpty(c)}
	switch {
	case c.Retain:
		risk.Reason = "leaves the stack and stays in AWS"
	case facts.ContentOnly:
		risk.Reason = "is deleted, which empties its bucket or repository"
	case c.Leftover != "":
		risk.Reason = "is " + deletion(c, cmp.Or(c.UpdateReplacePolicy, c.DeletionPolicy))
	default:
		risk.Reason = "is " + deletion(c, c.DeletionPolicy)
	}
	if risk.Empty {
		risk.Reason += ", and the app may move to a new, empty resource"
	}
	return risk
}

// ofReplacement also describes an update that may turn out to be a replacement.
func (s surroundings) ofReplacement(c diff.Change) DataRisk {
	// The plan of a rollback does not mark a retained resource as stateful.
	if !c.Stateful && !IsStateful(cmp.Or(c.OldType, c.Type)) {
		return s.ofDelete(c)
	}
	if c.StatefulExempt || c.HeldBy != "" {
		return DataRisk{}
	}
	certain := c.Action == diff.ActionReplace && !c.Speculative
	retained := retainsOld(c)
	replaced := "is replaced"
	moves := "moves"
	stays := "stays"
	is := "is"
	if !certain {
		replaced = "may be replaced"
		moves = "would move"
		stays = "would stay"
		is = "would be"
	}
	fate := is + " " + deletion(c, c.UpdateReplacePolicy)
	if retained {
		fate = stays + " in AWS"
	}
	risk := DataRisk{Deletes: !retained, OnlyRetains: retained, Empty: s.startsEmpty(c), Reason: replaced + ", and the old resource " + fate}
	if oldType := cmp.Or(c.OldType, c.Type); retained && resourcetype.Of(oldType).OnlyAddress != "" {
		risk.Reason += " with its " + resourcetype.Content(oldType)
	}
	if risk.Empty {
		successor := "a new, empty resource"
		if source := RestoredFrom(c); source != "" {
			successor = "a new resource that is restored from " + source
			risk.Empty = false
		}
		risk.Reason = replaced + ": the app " + moves + " to " + successor + ", and the old one " + fate
	}
	if s.returnsToOriginal(c) {
		risk.Reason = "is switched back: the app returns to the original resource, and the replacement " + fate
	}
	return risk
}

// returnsToOriginal reports whether a rollback reverts a replacement whose old resource still exists. The entry of one that has to be
// recreated says what is lost.
func (s surroundings) returnsToOriginal(c diff.Change) bool {
	for _, e := range s.replay {
		if e.LogicalID == c.LogicalID && e.Fate == plan.EntryUndone && e.Reason != "" {
			return false
		}
	}
	return s.rollback && !c.DeleteFirst
}

func (s surroundings) ofUpdate(c diff.Change) DataRisk {
	var effects []string
	for _, index := range c.RebuiltIndexes {
		effects = append(effects, "deletes and rebuilds the index "+index)
	}
	for _, loss := range c.Losses() {
		effects = append(effects, loss.Summary)
	}
	var risk DataRisk
	if c.MayReplace {
		risk = s.ofReplacement(c)
	}
	switch {
	case len(effects) == 0:
	case risk.Reason == "":
		risk.Reason = "is updated, which " + strings.Join(effects, " and ")
	default:
		risk.Reason += "; its update " + strings.Join(effects, " and ")
		risk.OnlyRetains = false
	}
	return risk
}

// withSwitches adds that a resource comes to use other stateful resources.
func withSwitches(risk DataRisk, c diff.Change) DataRisk {
	describe := func(name, id string) string {
		if name == "" || id == "" {
			return name + id
		}
		return name + " (" + id + ")"
	}
	var moves []string
	for _, s := range c.Switches {
		to := describe(s.To, s.ToID)
		if s.Restored {
			to = "the restored resource " + to
		} else if s.ToID == "" {
			to = "the new, empty resource " + to
			risk.Empty = true
		}
		if s.ToID == "" && s.From == s.To && !s.ChangedOutside { // The resource is replaced.
			moves = append(moves, "to "+to)
			continue
		}
		moves = append(moves, "from "+describe(s.From, s.FromID)+" to "+to)
	}
	reason := "switches " + strings.Join(moves, ", and ")
	if c.Action == diff.ActionDelete {
		reason = "gives way to a resource that " + reason
	}
	if risk.Reason != "" {
		reason = risk.Reason + "; it " + reason
	}
	risk.Reason = reason
	risk.OnlyRetains = false
	return risk
}

// startsEmpty reports whether a new resource lacks the content of the one whose place it takes.
func (s surroundings) startsEmpty(c diff.Change) bool {
	facts := resourcetype.Of(c.Type)
	stateful := IsStateful(cmp.Or(c.OldType, c.Type)) || facts.ManagesStore
	hasData := stateful && resourcetype.Of(cmp.Or(c.OldType, c.Type)).OnlyAddress == ""
	return hasData && !s.rollback && !facts.ValueInTemplate && !resourcetype.IsStack(c.Type)
}

// deletion says how a stateful resource is deleted under a DeletionPolicy or an UpdateReplacePolicy.
func deletion(c diff.Change, policy string) string {
	if policy == "Snapshot" && !c.SkipsSnapshot && resourcetype.Of(cmp.Or(c.OldType, c.Type)).SnapshotNameLen > 0 {
		if option := resourcetype.BackupsOption(cmp.Or(c.OldType, c.Type)); option != "" {
			return "deleted after a final snapshot, along with its automated backups unless " + option + " is false"
		}
		return "deleted after a final snapshot"
	}
	if c.OnlyIfEmpty {
		return "deleted, which fails unless it is empty"
	}
	if oldType := cmp.Or(c.OldType, c.Type); resourcetype.Of(oldType).OnlyAddress != "" {
		return "deleted, so its " + resourcetype.Content(oldType) + " is lost"
	}
	return "deleted with its data"
}
