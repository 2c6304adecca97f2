package workingstate

import (
	"slices"

	"github.com/slipway-cdk/slipway/pkg/diff"
	"github.com/slipway-cdk/slipway/pkg/state"
)

// keepGenerations notes which generations of names have been used, before a record is saved: those of resources that
// have left, and those that a rollback has gone back from.
func (l *State) keepGenerations() {
	if l.Stands == nil {
		return
	}
	if l.Record.StackInstanceID == "" {
		l.keepRetained()
		return
	}
	for id, was := range l.Stands.Resources {
		now := l.Record.Resources[id]
		if now == was {
			continue
		}
		if now == nil {
			l.Record.Retire(id, was)
			continue
		}
		if high := max(was.NameGeneration, was.NameGenerationHigh); high > max(now.NameGeneration, now.NameGenerationHigh) {
			same := *now
			same.NameGenerationHigh = high
			l.Record.Resources[id] = &same
		}
	}
}

// KeepNames prepares an earlier version of the state for replacing the current one. It copies which generated names have been used since,
// because the resources with those names may still exist.
func (l *State) KeepNames(earlier *state.Record) {
	if l.Stands == nil || l.Stands.StackInstanceID != earlier.StackInstanceID {
		return
	}
	for id, high := range l.Stands.RetiredNameGenerations {
		if r := earlier.Resources[id]; r == nil {
			earlier.Retire(id, &state.Resource{NameGeneration: high})
		} else if high > max(r.NameGeneration, r.NameGenerationHigh) {
			r.NameGenerationHigh = high
		}
	}
	(&State{Stands: l.Stands, Record: earlier, Sidecar: l.Sidecar}).keepGenerations()
}

// keepRetained notes in the sidecar which logical ids a retained resource has had, where the record can't tell generations.
func (l *State) keepRetained() {
	for id, was := range l.Stands.Resources {
		if l.Record.Resources[id] == nil && diff.Retained(was.DeletionPolicy) && !slices.Contains(l.Sidecar.Retained, id) {
			l.Sidecar.Retained = append(slices.Clone(l.Sidecar.Retained), id)
			slices.Sort(l.Sidecar.Retained)
		}
	}
}

// adoptSuperseded takes up the old halves of replacements that cdkd has left to be deleted.
func (l *State) adoptSuperseded() {
	if l.Stands == nil {
		return
	}
	for _, s := range l.Stands.Superseded {
		if !SameResource(l.Stands.Resources[s.LogicalID], s.Resource) {
			changed := l.CleanupChanged
			l.AddOld(s.LogicalID, s.Resource)
			l.CleanupChanged = changed
		}
	}
}

// dropSuperseded takes those out of the record again that wait no more.
func (l *State) dropSuperseded() {
	var waiting []state.Superseded
	for _, s := range l.Record.Superseded {
		for _, old := range l.Cleanup {
			if SameResource(old.Resource, s.Resource) {
				waiting = append(waiting, s)
				break
			}
		}
	}
	if len(waiting) != len(l.Record.Superseded) {
		l.Record.Superseded, l.Changed = waiting, true
	}
}

// withoutHigh is a copy of a resource's record for comparing: how far the generations have come is noted when the record is
// saved, and no operation says it.
func withoutHigh(r *state.Resource) *state.Resource {
	if r == nil || r.NameGenerationHigh == 0 {
		return r
	}
	same := *r
	same.NameGenerationHigh = 0
	return &same
}
