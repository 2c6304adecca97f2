package planner

import (
	"slices"

	"github.com/slipway-cdk/slipway/pkg/engine/internal/workingstate"
	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/lib/jsonvalue"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/plan/diff"
	"github.com/slipway-cdk/slipway/pkg/plan/drift"
	"github.com/slipway-cdk/slipway/pkg/state"
)

// Somebody may have changed a resource between a failed deploy and its rollback. This file describes the updates of a rollback, so that
// live_values.go can judge them like those of a deploy.

// startingState returns the state whose resources the plan updates. It is nil for a new stack.
func (p *Stack) startingState() *state.Record {
	if p.file.Replay != nil {
		return p.origins.record
	}
	return p.current
}

// replayedUpdates returns the updates of a rollback. One of several deploys may update a resource more than once. The last update then
// stands for all of them. Those after a replacement are about another resource than the live one.
func (p *Stack) replayedUpdates() (updates []*liveUpdate) {
	byID := map[string]*liveUpdate{}
	replaced := map[string]bool{}
	at := -1
	for _, step := range workingstate.ReplaySteps(p.file.Facts.Types, *p.file.Replay, p.startingState()) {
		id := step.Change.LogicalID
		switch {
		case step.Change.Leftover != "" || step.Change.RecordOnly || replaced[id]:
			continue
		case step.Change.Action != diff.ActionUpdate || step.To == nil:
			replaced[id] = true
			continue
		}
		// The plan shows the steps in this order, but may leave some out.
		later := slices.IndexFunc(p.View.Changes[at+1:], func(c diff.Change) bool { return c.LogicalID == id && c.Action == diff.ActionUpdate })
		if later < 0 {
			continue
		}
		at += later + 1
		if byID[id] == nil {
			byID[id] = &liveUpdate{}
			updates = append(updates, byID[id])
		}
		u := byID[id]
		u.change = at
		u.write.Desired = step.To.ResolvedProperties()
		u.write.Changed = append(u.write.Changed, step.Change.Properties()...)
		u.noteAttempt(step.Undone)
	}
	return updates
}

// noteAttempt adds the properties that a failed update has tried to change. Its rollback writes them, although the state has no other values.
func (u *liveUpdate) noteAttempt(undone plan.Undone) {
	if undone.Attempted == nil || undone.Before == nil {
		return
	}
	for _, name := range (drift.Subject{Resource: undone.Before}).ChangedProperties(undone.Attempted) {
		u.write.Changed = append(u.write.Changed, name)
		u.attempted = collections.Merge(u.attempted, map[string]any{name: undone.Attempted[name]})
	}
}

// isAttempted reports whether a live value is the one that a failed update has written, and so was not changed outside Slipway.
func (u *liveUpdate) isAttempted(name string, live any) bool {
	value, found := u.attempted[name]
	return found && jsonvalue.Equal(value, live)
}

// replayedAccess is diff.LiveAccess for a rollback.
func (p *Stack) replayedAccess(overwrites map[string]diff.Overwrite, updates []*liveUpdate) ([]diff.Broadening, []diff.AccessChange) {
	var changes []diff.Change
	desired := map[string]map[string]any{}
	dependencies := map[string][]string{}
	for _, u := range slices.DeleteFunc(slices.Clone(updates), func(u *liveUpdate) bool { return u.plan != p }) {
		changes = append(changes, p.View.Changes[u.change])
		desired[u.seen.LogicalID] = p.judged(u.seen.LogicalID, u.write.Desired)
		dependencies[u.seen.LogicalID] = u.seen.Subject.Dependencies
	}
	return diff.LiveAccess(overwrites, changes, p.startingState(), desired, dependencies, p.origins.label)
}
