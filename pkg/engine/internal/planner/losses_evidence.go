package planner

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/engine/internal/workingstate"
	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/engine/stackgroup"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/plan/diff"
	"github.com/slipway-cdk/slipway/pkg/plan/planrisk"
	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/state/physical"
)

// lossEvidence is what the steps of the planning note about a stack, for planrisk.Evidence.
type lossEvidence struct {
	member stackgroup.Member
	// consentedEarlier are the deletes that earlier deploys had consent for, and have postponed or failed to do.
	consentedEarlier []state.ConsentedDelete
	// awaitingReaders are the deletes that the view lacks, because they wait for stacks outside the deployment.
	awaitingReaders []diff.Change
	// switchEnds has the two stores of each switch of the stack's resources, by keyOfSwitch.
	switchEnds map[string]storeSwitch
	// groupSuccessors has the logical IDs of the new stores whose predecessor is in a stack of the deploy's named group.
	groupSuccessors map[string]bool
	// switchedFrom has the logical IDs of the stack's own stores that its family switches away from, while it removes or replaces them.
	switchedFrom map[string]bool
	// deletesOutside has the logical IDs of the resources that are known to delete data outside their preview.
	deletesOutside map[string]bool
}

// keyOfSwitch identifies a switch by its stores.
func keyOfSwitch(s diff.Switch) string { return strings.Join([]string{s.FromID, s.To, s.ToID}, "\n") }

func storedEvidence(ws *workingstate.State) lossEvidence {
	return lossEvidence{member: ws.Group, consentedEarlier: ws.ConsentedDeletes()}
}

// lossFinder gathers the evidence for the losses of some plans.
type lossFinder struct {
	req request.Request
	// plans are all plans that are known, with those of nested stacks.
	plans []*Stack
	// renames returns the command that keeps each removed resource which seems to have been renamed. It may be nil.
	renames func() map[placedResource]*diag.Command
}

// mark sets the losses of a plan, none of which is allowed yet.
func (f lossFinder) mark(p *Stack) {
	view := p.View
	view.Changes = slices.Concat(view.Changes, p.awaitingReaders)
	p.View.Losses = nil
	if len(planrisk.DataRisks(view)) > 0 {
		p.View.Losses = []plan.Loss{} // Without it, the plan would look like one of release 0.11.0.
	}

	p.View.Losses = append(p.View.Losses, planrisk.FindLosses(view, func(c diff.Change) planrisk.Evidence { return f.evidence(p, c) })...)
	f.markHold(p)
}

func (f lossFinder) evidence(p *Stack, c diff.Change) planrisk.Evidence {
	entry := workingstate.Entry(p.current, c.LogicalID)
	e := planrisk.Evidence{
		PhysicalID: p.physicalID(c), ConstructPath: entry.ConstructPath(), GuessesOutside: !p.deletesOutside[c.LogicalID],
		Emptied: f.emptiedBy(p, c, entry), SharesGroup: p.groupSuccessors[c.LogicalID],
		KeepsLogsLong: entry != nil && resourcetype.KeepsLogsLong(entry.ResourceType, entry.ResolvedProperties()),
		OfSwitch:      func(s diff.Switch) planrisk.SwitchEvidence { return f.ofSwitch(p, s) },
	}

	e.Disposable = p.member.Disposable(stackgroup.Key(cmp.Or(c.OldType, c.Type), e.PhysicalID))
	if c.Action == diff.ActionCreate {
		e.Disposable = f.req.Options.Group.Preview
	}

	if c.Action == diff.ActionDelete && c.Leftover == "" {
		if f.renames != nil {
			e.Instead = f.renames()[placedResource{p.View.Account, p.View.Region, p.resourceOf(c).String()}]
		}
		e.Succeeded = e.Instead != nil || p.switchedFrom[c.LogicalID] || (planrisk.IsStore(c.Type) && createsSuccessor(f.plans, p, c))
	}
	return e
}

// ofSwitch says what the deployment does with the two stores of a switch.
func (f lossFinder) ofSwitch(reader *Stack, s diff.Switch) planrisk.SwitchEvidence {
	ends := reader.switchEnds[keyOfSwitch(s)]
	e := planrisk.SwitchEvidence{Left: ends.from.inPlan()}

	// The replacement of a store is judged at its own write, if it is not certain.
	isCreated := s.ToID == "" && !s.Restored && !ends.to.uncertain
	e.ToEmpty = isCreated || (ends.to.entry != nil && f.hasCreated(ends.to, reader))

	owner := slices.IndexFunc(f.plans, func(p *Stack) bool { return p.ref() == ends.from.stack })
	if owner < 0 {
		return e
	}
	changes := slices.Concat(f.plans[owner].View.Changes, f.plans[owner].awaitingReaders)
	for _, c := range changes {
		if c.LogicalID != ends.from.logicalID || c.Leftover != "" || c.HeldBy != "" {
			continue
		}
		replaced := diff.CertaintyOf(changes).Replaces(c)
		e.Removed = replaced || c.Action == diff.ActionDelete
		e.Destroyed = replaced || (e.Removed && !c.Retain)
	}
	return e
}

// hasCreated reports whether an existing store is new: an earlier run of the deployment has created it, or a deployment that this one continues.
func (f lossFinder) hasCreated(s store, reader *Stack) bool {
	return slices.ContainsFunc(slices.Concat(f.req.CreatedBefore, f.req.Created), func(created plan.NewStore) bool {
		if created.LogicalID != "" {
			return created == plan.NewStore{Stack: s.stack, LogicalID: s.logicalID}
		}
		within := s.stack.Name == created.Stack.Name || strings.HasPrefix(s.stack.Name, state.NestedStackName(created.Stack.Name, ""))
		return within && environmentOf(s.stack) == environmentOf(created.Stack) && s.stack != reader.ref()
	})
}

// markSucceeded sets diff.Change.HasSuccessor in some plans, which include those of the nested stacks.
func markSucceeded(plans []*Stack) {
	for _, p := range plans {
		for i, c := range p.View.Changes {
			if c.Action == diff.ActionDelete && c.Leftover == "" && resourcetype.SuccessorRisk(c.Type) != "" {
				p.View.Changes[i].HasSuccessor = c.HasSuccessor || createsSuccessor(plans, p, c)
			}
		}
	}
}

// createsSuccessor reports whether a new resource is likely to take the place of one that p removes. It has the same type, and is in the
// same family of stacks, or else has the same logical ID in the same account and region.
func createsSuccessor(plans []*Stack, p *Stack, removed diff.Change) bool {
	return slices.ContainsFunc(plans, func(other *Stack) bool {
		sameFamily := other.outermost() == p.outermost()
		return environmentOf(other.ref()) == environmentOf(p.ref()) && slices.ContainsFunc(other.View.Changes, func(c diff.Change) bool {
			sameType := resourcetype.Canonical(c.Type) == resourcetype.Canonical(removed.Type)
			return c.Action == diff.ActionCreate && startsEmpty(c) && sameType && (sameFamily || c.LogicalID == removed.LogicalID)
		})
	})
}

// emptiedBy returns the store in which the handler of a custom resource deletes data, or nil if no plan has it. A handler whose target
// changes may delete data in two stores, so neither stands for its change.
func (f lossFinder) emptiedBy(p *Stack, c diff.Change, entry *state.Resource) *plan.Store {
	if !resourcetype.Of(c.Type).ContentOnly {
		return nil
	}

	target := resourcetype.HandlerTarget(c.Type)
	handler := entry
	switch {
	case c.Action == diff.ActionCreate:
		handler = &state.Resource{ResourceType: c.Type, Properties: p.wanted[c.LogicalID]}
	case entry == nil || slices.ContainsFunc(c.Changes, func(pc diff.PropertyChange) bool { return pc.Path == target }):
		return nil
	}

	typeName, name := physical.StoreOf(handler)
	for _, other := range f.plans {
		if other.current == nil || environmentOf(other.ref()) != environmentOf(p.ref()) {
			continue
		}
		for _, id := range slices.Sorted(maps.Keys(other.current.Resources)) {
			if r := other.current.Resources[id]; r.ResourceType == typeName && r.PhysicalID == name {
				return existingStore(other.ref(), id, r).inPlan()
			}
		}
	}
	return nil
}

// inPlan describes a store for a loss. It returns nil if no state is known to have the store.
func (s store) inPlan() *plan.Store {
	if s.entry == nil {
		return nil
	}
	return &plan.Store{Stack: s.stack.Name, LogicalID: s.logicalID, Type: s.typeName, ConstructPath: s.entry.ConstructPath()}
}
