package drift

import (
	"slices"

	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/plan/diff"
	"github.com/slipway-cdk/slipway/pkg/plan/planrisk"
	"github.com/slipway-cdk/slipway/pkg/state"
)

// ToRestore returns the values to which the rollback of an update returns. They are those of WithFirstDeclared, without the declared
// properties that the read wholly lacks, whose names are in absent. AWS may have withheld such a property, so the rollback uses the earlier
// template.
//
// The rollback keeps an absence that somebody has accepted, or that the update's template has too. It also keeps one whose end would put
// data at risk or broaden access, because somebody may have removed the property for that reason.
func (s Subject) ToRestore(w Write, live map[string]any) (values map[string]any, absent []string) {
	values = s.WithFirstDeclared(w, live, s.Overwritten(w, live))
	for name := range values {
		if s.lacks(live, name) && s.shape().normalize([]string{name}, w.Desired[name]) != nil && !s.isRiskyToRestore(name) {
			absent = append(absent, name)
		}
	}
	slices.Sort(absent)
	return collections.Omit(values, absent...), absent
}

// lacks reports whether a read has returned nothing of a declared property, and nobody has accepted that.
func (s Subject) lacks(live map[string]any, name string) bool {
	has := func(properties map[string]any) bool {
		own, _ := s.attached(name, properties[name])
		return s.shape().normalize([]string{name}, own) != nil
	}
	accepted := !has(s.ObservedProperties) && s.hasAccepted(name)
	return live != nil && s.Unread[name] == "" && s.Declared()[name] != nil && !accepted && !has(live)
}

// isRiskyToRestore reports whether a deploy that adds a declared property would reach the level "stateful" or "broadening".
func (s Subject) isRiskyToRestore(name string) bool {
	const id = "Resource"
	without := collections.Omit(s.Declared(), name)
	c := diff.Change{LogicalID: id, Type: s.ResourceType, Action: diff.ActionUpdate}
	_, c.Changes = diff.Reassess(s.shape().Type, s.ResourceType, without, s.Declared())
	v := plan.StackView{Changes: []diff.Change{c}}
	before := &state.Record{Resources: map[string]*state.Resource{id: {ResourceType: s.ResourceType, PhysicalID: s.PhysicalID, Properties: without}}}
	return len(planrisk.DataRisks(v)) > 0 || len(diff.Broadened(v.Changes, before, map[string]map[string]any{id: s.Declared()})) > 0
}
