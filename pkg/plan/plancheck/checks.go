package plancheck

import (
	"cmp"
	"maps"
	"reflect"
	"slices"

	"github.com/slipway-cdk/slipway/pkg/plan/diff"
	"github.com/slipway-cdk/slipway/pkg/plan/planrisk"
	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
)

// pair is the approved plan of a stack and its current plan.
type pair struct {
	Approval
	was, now Stack
	// shown is false if the approved plan lacks the stack. was is then empty.
	shown bool
}

// check returns the first difference of one kind, or nil.
type check func(pair) *Difference

func sameBinding(p pair) *Difference {
	if p.Bound && p.was.Binding != nil && *p.was.Binding != *p.now.Binding {
		return &Difference{Kind: OtherInputs}
	}
	return nil
}

// sameOutsideValues compares the values that both plans have read. A value that a plan showed as known after deploy is not among them.
func sameOutsideValues(p pair) *Difference {
	if !p.Reviewed {
		return nil
	}
	if p.was.Outside != nil {
		for _, key := range slices.Sorted(maps.Keys(p.was.Outside)) {
			if now, read := p.now.Outside[key]; read && now != p.was.Outside[key] {
				return &Difference{Kind: OtherOutsideValue, Value: key}
			}
		}
		return nil
	}
	// Release 0.3.0 stored one digest of all values. It is useful only if no earlier stack of the deployment may have changed one.
	v := p.was.View
	if p.Bound && !p.now.Dependent && v.Outline != nil && v.Undecided == "" && v.Outline.Basis.Outside != p.now.AllOutside {
		return &Difference{Kind: OtherOutsideValue}
	}
	return nil
}

// noFurtherImport does not apply to a plan without a list of deletions, which does not show imports either.
func noFurtherImport(p pair) *Difference {
	if p.was.Deletions == nil {
		return nil
	}
	announced := map[string]string{}
	for _, c := range p.was.View.Changes {
		announced[c.LogicalID] += c.Imported
	}
	for _, c := range p.now.View.Changes {
		if c.Imported != "" && c.Imported != announced[c.LogicalID] {
			return &Difference{Kind: FurtherImport, LogicalID: c.LogicalID}
		}
	}
	return nil
}

func noFurtherDeletion(p pair) *Difference {
	if p.was.Deletions == nil {
		return nil
	}
	known := make(map[Deletion]bool, len(p.was.Deletions))
	for _, d := range p.was.Deletions {
		known[d] = true
	}
	for _, d := range p.now.Deletions {
		if !known[d] {
			return &Difference{Kind: FurtherDeletion, LogicalID: d.LogicalID, PhysicalID: d.PhysicalID}
		}
	}
	return nil
}

func sameBasis(p pair) *Difference {
	switch was, now := p.was.View.Outline.Basis, p.now.View.Outline.Basis; {
	case was.Record != now.Record:
		return &Difference{Kind: OtherState}
	case was.Template != now.Template:
		return &Difference{Kind: OtherTemplate}
	case was.Parameters != now.Parameters:
		return &Difference{Kind: OtherParameters}
	case was.Outside != now.Outside:
		return &Difference{Kind: OtherOutsideValue}
	}
	return nil
}

func sameActions(p pair) *Difference {
	actions := map[[2]string][2]diff.Action{}
	key := func(c diff.Change) [2]string { return [2]string{c.LogicalID, c.Leftover} }
	for i, changes := range [][]diff.Change{p.was.View.Changes, p.now.View.Changes} {
		for _, c := range changes {
			both := actions[key(c)]
			both[i] = c.Action
			actions[key(c)] = both
		}
	}
	for _, c := range p.was.View.Changes {
		// Somebody else has reverted the drift, the resource has become stable, or a later release knows that the values which it refers to stay.
		if (len(c.Reverted) > 0 || c.Unfinished || c.Speculative) && cmp.Or(actions[key(c)][1], diff.ActionNone) == diff.ActionNone {
			delete(actions, key(c))
		}
		if actions[key(c)] == [2]diff.Action{diff.ActionReplace, diff.ActionUpdate} {
			delete(actions, key(c)) // A later release knows that the change can be made in place.
		}
	}
	for _, c := range slices.Concat(p.now.View.Changes, p.was.View.Changes) {
		if both := actions[key(c)]; both[0] != both[1] {
			return &Difference{Kind: OtherAction, LogicalID: c.LogicalID, Approved: cmp.Or(both[0], diff.ActionNone), Now: cmp.Or(both[1], diff.ActionNone)}
		}
	}
	return nil
}

// noFurtherReplacement finds an update that may replace its resource, although the approved plan has a plain update. An earlier release
// may have written that plan. The handler of a custom resource can always return another one.
func noFurtherReplacement(p pair) *Difference {
	plain := map[string]bool{}
	for _, c := range p.was.View.Changes {
		if c.Action == diff.ActionUpdate && !c.MayReplace {
			plain[c.LogicalID] = true
		}
	}

	for _, c := range p.now.View.Changes {
		if c.MayReplace && plain[c.LogicalID] && !resourcetype.IsCustom(c.Type) {
			return &Difference{Kind: UnshownRisk, LogicalID: c.LogicalID, Risk: "may be replaced"}
		}
	}
	return nil
}

// noEarlierDelete finds a replacement that deletes the old resource first, although the approved plan keeps that until the cleanup. An
// earlier release may not have known that the two can't coexist.
func noEarlierDelete(p pair) *Difference {
	createsFirst := map[string]bool{}
	for _, c := range p.was.View.Changes {
		if (c.Action == diff.ActionReplace || c.MayReplace) && !c.DeleteFirst {
			createsFirst[c.LogicalID] = true
		}
	}

	for _, c := range p.now.View.Changes {
		if c.DeleteFirst && c.Action != diff.ActionDelete && createsFirst[c.LogicalID] {
			return &Difference{Kind: UnshownRisk, LogicalID: c.LogicalID, Risk: "is deleted before its replacement is created"}
		}
	}
	return nil
}

// noFurtherRisk does not apply to a stack that could not be compared, whose plan has counted as every risk.
func noFurtherRisk(p pair) *Difference {
	was := p.was.View
	if p.now.View.RevertsDrift && !was.RevertsDrift && !p.AnyRevert {
		return &Difference{Kind: FurtherRisk}
	}
	if was.Stack == "" || planrisk.Undecided(was) != "" {
		return nil
	}
	for _, b := range p.now.View.Broadened {
		same := func(shown diff.Broadening) bool {
			shown.Note = b.Note
			return shown == b
		}
		if b.Note != "" && !slices.ContainsFunc(was.Broadened, same) {
			return &Difference{Kind: FurtherRisk, LogicalID: b.LogicalID}
		}
	}
	shown := map[string]diff.Change{}
	for _, c := range was.Changes {
		if c.Leftover == "" {
			shown[c.LogicalID] = c
		}
	}
	for _, c := range p.now.View.Changes {
		if hasNewRisk(shown[c.LogicalID], c, p.AnyRevert) {
			return &Difference{Kind: FurtherRisk, LogicalID: c.LogicalID}
		}
	}
	return nil
}

func hasNewRisk(was, now diff.Change, anyRevert bool) bool {
	newLoss := func(l diff.Loss) bool {
		return !slices.ContainsFunc(was.Losses(), func(shown diff.Loss) bool { return shown.Property == l.Property })
	}
	newSwitch := func(s diff.Switch) bool { return s.ChangedOutside && !slices.ContainsFunc(was.Switches, s.LeadsToSame) }
	newRevert := func(name string) bool { return !anyRevert && !slices.Contains(was.Reverted, name) }
	return slices.ContainsFunc(now.LiveLosses, newLoss) || slices.ContainsFunc(now.Switches, newSwitch) || slices.ContainsFunc(now.Reverted, newRevert)
}

// ownState demands the state that an interrupted run has saved, or that of the approved plan if the stack's run had not begun.
func ownState(p pair) *Difference {
	own, begun := p.OwnStates[p.now.Ref]
	if !begun {
		own = []string{p.was.View.StateETag}
	}
	if p.now.View.Nested == nil && (begun || p.Bound) && !slices.Contains(own, p.now.View.StateETag) {
		return &Difference{Kind: OtherState}
	}
	return nil
}

func noFurtherChange(p pair) *Difference {
	was := p.was.View
	// The approval of a stack that could not be compared covers any change, also of the nested stacks that only appear now.
	undecided := planrisk.Undecided(was) != "" || (!p.shown && p.now.View.Nested != nil)
	if !p.Bound || undecided {
		return nil
	}
	byID := map[string][]diff.Change{}
	for _, c := range was.Changes {
		byID[c.LogicalID] = append(byID[c.LogicalID], c)
	}
	for _, c := range p.now.View.Changes {
		if c.Action != diff.ActionNone && !slices.ContainsFunc(byID[c.LogicalID], func(was diff.Change) bool { return covers(was, c) }) {
			return &Difference{Kind: FurtherChange, LogicalID: c.LogicalID}
		}
	}
	return nil
}

// covers reports whether a change is an approved one, or what is left of it.
func covers(was, now diff.Change) bool {
	for _, p := range now.Changes {
		if p.ChangedOutside && reflect.DeepEqual(p.Old, p.New) {
			continue // The template does not change it.
		}
		// A list can lose an item and gain another at the same position, so a path can occur twice.
		approved := slices.DeleteFunc(slices.Clone(was.Changes), func(q diff.PropertyChange) bool { return q.Path != p.Path })
		same := func(q diff.PropertyChange) bool {
			readSince := p.FromSSM && !q.Known()
			return q.Unknown || p.Unknown || readSince || reflect.DeepEqual(q.New, p.New)
		}
		if len(approved) > 0 && !slices.ContainsFunc(approved, same) {
			return false
		}
	}
	replaces := was.Action == diff.ActionReplace || was.MayReplace
	switch now.Action {
	case was.Action:
		return now.Retain || !was.Retain
	case diff.ActionDelete: // It is the old resource of a replacement, or what a failed create has left.
		return now.Leftover != "" && (replaces || was.Action == diff.ActionCreate)
	case diff.ActionUpdate:
		return replaces || was.Action == diff.ActionCreate
	}
	return replaces
}

func sameContent(p pair) *Difference {
	if p.was.Content != p.now.Content {
		return &Difference{Kind: OtherInputs}
	}
	return nil
}
