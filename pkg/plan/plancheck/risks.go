package plancheck

import (
	"cmp"
	"maps"
	"slices"

	"github.com/slipway-cdk/slipway/pkg/lib/jsonvalue"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/plan/diff"
	"github.com/slipway-cdk/slipway/pkg/plan/planrisk"
	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// A run plans each stack again, and may then find a risk to data or wider access that nobody has seen. Such a risk counts if known values
// prove it, and the shown plan has none of its kind for that resource and top-level property. The texts of the two plans are not compared,
// because unknown values have become known since.

// noUnshownRisk compares two plans of the same point of a deployment.
func noUnshownRisk(p pair) *Difference { return p.unshownRisk(false) }

// noRiskOfNewValues compares a plan with one from before a part of the deployment was done. That alone can make a harmless change look
// risky: a bucket that was new exists now, and a firewall's successor is no longer in the plan. So only the changes that differ count.
func noRiskOfNewValues(p pair) *Difference { return p.unshownRisk(true) }

func (p pair) unshownRisk(onlyNewValues bool) *Difference {
	if p.AnyRisk || !areComparable(p.was.View, p.now.View) {
		return nil
	}

	shown := resourcesOf(p.was.View)
	now := resourcesOf(p.now.View)
	for _, id := range slices.Sorted(maps.Keys(now)) {
		r := resourcePair{was: shown[id], now: now[id], onlyNewValues: onlyNewValues, deployment: p.Deployment}
		if risk := r.furtherRisk(); risk != "" {
			return &Difference{Kind: UnshownRisk, LogicalID: id, Risk: risk}
		}
	}
	return nil
}

// areComparable is false for a stack that was shown as not compared, which has counted as every risk.
func areComparable(shown, now plan.StackView) bool {
	return shown.Stack != "" && planrisk.Undecided(shown) == "" && now.Command == string(runlog.CommandDeploy)
}

// NewValues reports whether a plan gives an existing resource a known value that the shown plan lacks. unforeseen is true if the shown plan
// did not even have an unknown value in that property.
func NewValues(shown, now plan.StackView) (found, unforeseen bool) {
	if !areComparable(shown, now) {
		return false, false
	}

	was := resourcesOf(shown)
	for _, c := range now.Changes {
		for _, pc := range c.Changes {
			if c.Action != diff.ActionCreate && pc.Known() && !was[c.LogicalID].has(pc) {
				found = true
				unforeseen = unforeseen || was[c.LogicalID].knows(pc.Property())
			}
		}
	}
	return found, unforeseen
}

// sameSSMValues finds a parameter whose value has changed. Such values are not in plan.Basis, because they matter only in an update.
func sameSSMValues(p pair) *Difference {
	if !areComparable(p.was.View, p.now.View) {
		return nil
	}

	shown := resourcesOf(p.was.View)
	for _, c := range p.now.View.Changes {
		was := shown[c.LogicalID]
		differs := func(pc diff.PropertyChange) bool { return pc.FromSSM && pc.Known() && !was.sends(pc) }
		if slices.ContainsFunc(c.Changes, differs) {
			return &Difference{Kind: OtherOutsideValue, LogicalID: c.LogicalID}
		}
	}
	return nil
}

// resource is the change of one resource, and its risks. It is empty for a resource that the plan does not change.
type resource struct {
	diff.Change
	broadens bool
	// dataRisk is planrisk.DataRisk.Reason, without the switches.
	dataRisk string
	// byPath has the changed values. unknown has the top-level properties with one that is not known.
	byPath  map[string][]diff.PropertyChange
	unknown map[string]bool
}

func resourcesOf(v plan.StackView) map[string]resource {
	broadens := map[string]bool{}
	for _, b := range v.Broadened {
		broadens[b.LogicalID] = true
	}

	all := map[string]resource{}
	for _, c := range v.Changes {
		if c.Leftover != "" || (c.Action == diff.ActionNone && c.TakesOver+c.SharedWith == "") {
			continue
		}
		r := resource{Change: c, broadens: broadens[c.LogicalID], byPath: map[string][]diff.PropertyChange{}, unknown: map[string]bool{}}
		for _, pc := range c.Changes {
			r.byPath[pc.Path] = append(r.byPath[pc.Path], pc)
			if !pc.Known() {
				r.unknown[pc.Property()] = true
			}
		}

		c.Switches = nil
		for _, risk := range planrisk.DataRisks(plan.StackView{Command: v.Command, Changes: []diff.Change{c}}) {
			r.dataRisk = risk.Reason
		}
		all[c.LogicalID] = r
	}
	return all
}

func (r resource) has(pc diff.PropertyChange) bool {
	return slices.ContainsFunc(r.byPath[pc.Path], func(own diff.PropertyChange) bool {
		return !own.Unknown && jsonvalue.Equal([]any{own.Old, own.New}, []any{pc.Old, pc.New})
	})
}

// sends reports whether the resource's change covers a new value. Release 0.8.0 showed the text of a changed reference.
func (r resource) sends(pc diff.PropertyChange) bool {
	return !r.knows(pc.Property()) || slices.ContainsFunc(r.byPath[pc.Path], func(own diff.PropertyChange) bool {
		return jsonvalue.Equal(own.New, pc.New)
	})
}

// knows reports whether all new values of a top-level property are known.
func (r resource) knows(property string) bool { return !r.unknown[property] }

// resourcePair is the shown change of a resource and its current one.
type resourcePair struct {
	was, now      resource
	onlyNewValues bool
	// deployment is Approval.Deployment.
	deployment []plan.StackView
}

// isReplaced reports whether the deployment has created or replaced one of the two resources of a switch. Its plan has judged that.
func (r resourcePair) isReplaced(s diff.Switch) bool {
	for _, v := range r.deployment {
		for _, c := range v.Changes {
			label := v.Stack + "/" + c.Label(c.LogicalID)
			creates := c.Action == diff.ActionCreate || c.Action == diff.ActionReplace || c.MayReplace
			if creates && (label == s.To || label == s.From) {
				return true
			}
		}
	}
	return false
}

// furtherRisk returns a text that follows the resource's name, or "" if the shown change covers the current one.
func (r resourcePair) furtherRisk() string {
	switch {
	case r.was.Action == diff.ActionCreate && r.now.Action != diff.ActionCreate:
		return "" // This deployment or rollout has created the resource.
	case r.now.Action == diff.ActionCreate && r.was.TakesOver+r.was.SharedWith != "":
		return "" // The plan has compared it with the earlier owner of its slot, which is gone by now.
	case r.was.Action == "" && r.now.Speculative:
		return "" // Only unknown values cause the change.
	case r.now.Action == diff.ActionCreate, r.now.Action == diff.ActionDelete:
		return r.ofWholeResource()
	}
	return cmp.Or(r.replacement(), r.loss(), r.switchedStore(), r.broadening())
}

// counts reports whether a changed value can prove a risk.
func (r resourcePair) counts(pc diff.PropertyChange) bool {
	if !r.onlyNewValues {
		return true
	}

	// If the target of a handler or a firewall was unknown, the deployment has created it since.
	name := pc.Property()
	isTarget := name == resourcetype.HandlerTarget(r.now.Type) || name == resourcetype.FirewallTarget(r.now.Type)
	return !r.was.has(pc) && (r.was.knows(name) || !isTarget)
}

// changes reports whether a value that counts is in a top-level property.
func (r resourcePair) changes(property string) bool {
	return slices.ContainsFunc(r.now.Changes, func(pc diff.PropertyChange) bool { return pc.Property() == property && r.counts(pc) })
}

func (r resourcePair) ofWholeResource() string {
	// The rest of an interrupted replacement is a create.
	announced := r.was.Action == r.now.Action || r.was.Action == diff.ActionReplace
	hasNewValue := slices.ContainsFunc(r.now.Changes, func(pc diff.PropertyChange) bool {
		return pc.Known() && r.was.knows(pc.Property()) && r.counts(pc)
	})
	switch {
	case r.onlyNewValues && announced && !hasNewValue:
	case r.now.dataRisk != "" && r.was.dataRisk == "":
		return r.now.dataRisk
	case r.now.broadens && !r.was.broadens:
		return "broadens access"
	}
	return ""
}

// mayBeReplaced reports whether the shown plan has announced that the resource may lose everything.
func (r resourcePair) mayBeReplaced() bool {
	return r.was.Action == diff.ActionReplace || r.was.MayReplace
}

func (r resourcePair) replacement() string {
	if r.now.Action != diff.ActionReplace || r.now.Speculative || r.mayBeReplaced() {
		return ""
	}
	return r.now.dataRisk
}

func (r resourcePair) loss() string {
	if r.was.Action == diff.ActionReplace && r.was.dataRisk != "" {
		return ""
	}

	// A loss may follow from a whole property, so all of its changes must be known. noFurtherRisk judges the live values.
	proven := r.now.Change
	proven.LiveLosses = nil
	proven.Changes = slices.DeleteFunc(slices.Clone(proven.Changes), func(pc diff.PropertyChange) bool { return !r.now.knows(pc.Property()) })
	shown := r.was.Losses()
	for _, loss := range proven.Losses() {
		if r.changes(loss.Property) && !slices.ContainsFunc(shown, func(other diff.Loss) bool { return other.Property == loss.Property }) {
			return "is updated, which " + loss.Summary
		}
	}
	return ""
}

func (r resourcePair) switchedStore() string {
	for _, s := range r.now.Switches {
		covers := func(shown diff.Switch) bool {
			return shown.Property == s.Property || shown.Property == "" || s.Property == ""
		}
		proven := s.ToID != "" && !r.isReplaced(s) && slices.ContainsFunc(r.now.Changes, func(pc diff.PropertyChange) bool {
			return pc.Known() && r.counts(pc) && cmp.Or(s.Property, pc.Property()) == pc.Property()
		})
		if proven && !s.ChangedOutside && !slices.ContainsFunc(r.was.Switches, covers) {
			return "switches from " + cmp.Or(s.From, s.FromID) + " to " + cmp.Or(s.To, s.ToID)
		}
	}
	return ""
}

func (r resourcePair) broadening() string {
	if r.was.broadens && r.was.Broadens == nil { // Release 0.8.0 did not name the properties.
		return ""
	}
	for _, name := range slices.Sorted(maps.Keys(r.now.Broadens)) {
		if _, shown := r.was.Broadens[name]; !shown && r.now.Broadens[name] && r.changes(name) {
			return "broadens access in " + name
		}
	}
	return ""
}
