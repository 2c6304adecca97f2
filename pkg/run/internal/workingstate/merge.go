package workingstate

import (
	"context"
	"maps"
	"reflect"
	"slices"

	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/runlog"
	"github.com/slipway-cdk/slipway/pkg/state"
)

// Fold folds what has ended since into the ledger, and reports whether there was anything. With foreign
// another tool has written the record since this run saved it last: then what was folded before is looked at again.
//
// Where the record says neither what it did before an operation nor what it shall say after, the live resources
// decide. Folding itself asks nobody: it runs over a copy, notes what it would have to know, and runs again once that
// has been read. A read that fails is an error of the step, which is repeated; nothing is guessed.
func (l *State) Fold(ctx context.Context, look func(context.Context, *state.Resource) (Live, error), w Work, foreign bool) (bool, error) {
	if !foreign && !slices.ContainsFunc(w.Recent, func(op runlog.Op) bool { return op.Status.Ended() && !l.Results.has(op) }) {
		return false, nil
	}
	answers := map[string]Live{}
	for {
		try := l.clone()
		try.answers = answers
		folded, err := try.foldAll(w, foreign)
		if err != nil {
			return false, err
		}
		if len(try.asked) == 0 {
			*l = *try
			l.Results.add(folded)
			return len(folded) > 0, nil
		}
		for _, id := range slices.Sorted(maps.Keys(try.asked)) {
			if answers[id], err = look(ctx, try.asked[id]); err != nil {
				return false, err
			}
		}
	}
}

// Live is what reading a live resource has told.
type Live struct {
	Exists bool
	// Unread: nobody can tell, and it is taken to exist.
	Unread bool
	// Properties are those that the service reports, nil where it can't be asked.
	Properties map[string]any
}

// clone copies what folding changes.
func (l *State) clone() *State {
	c := *l
	c.Record = CopyRecord(l.Record, runlog.StackRef{})
	c.Cleanup, c.Conflicts = slices.Clone(l.Cleanup), slices.Clone(l.Conflicts)
	c.Masked = maps.Clone(l.Masked)
	c.asked = map[string]*state.Resource{}
	return &c
}

// ask returns what is known of a live resource. What is not known yet is noted as a question, and taken to exist.
func (l *State) ask(r *state.Resource) Live {
	if r == nil {
		return Live{}
	}
	id := r.ResourceType + " " + r.PhysicalID
	a, known := l.answers[id]
	if !known {
		l.asked[id] = r
		return Live{Exists: true}
	}
	return a
}

// lastWords are the operations of a run after which nothing more was done to their resource, by Key: only they
// tell how it shall stand.
func lastWords(ended []runlog.Op) map[string]bool {
	last := map[string]string{}
	for _, op := range ended {
		if !plan.RoleOf(op.OpID).Old {
			last[op.LogicalID] = AttemptKey(op)
		}
	}
	words := map[string]bool{}
	for _, key := range last {
		words[key] = true
	}
	return words
}

// decide merges the outcome of an operation, ours, into a record in which another tool has written, theirs.
//
//   - Ours lives and theirs does not: ours is recorded. Theirs lives and ours does not: it stays. Neither: no record.
//   - Both live. If theirs is the resource from before the operation, it has been superseded all the same. If it is
//     another one it stays in the record, and ours waits for its cleanup: nothing loses its name.
//   - They are one resource: what it is like says whose properties are true.
func (l *State) decide(op runlog.Op, planned plan.Operation, before, ours *state.Resource) {
	id := op.LogicalID
	theirs := l.Record.Resources[id]
	l.Conflicts = append(l.Conflicts, id)
	oursLives, theirsLives := l.ask(ours), l.ask(theirs)
	switch {
	case SameResource(ours, theirs):
		if !oursLives.Exists {
			l.set(op, nil)
			return
		}
		l.set(op, merged(ours, theirs, oursLives.Properties))
	case oursLives.Exists && theirsLives.Exists && !SameResource(theirs, before):
		l.addRemnant(id, ours)
	case oursLives.Exists:
		if theirsLives.Exists && leavesOld(planned, op, ours) {
			l.AddOld(id, theirs)
		}
		l.set(op, ours)
	case !theirsLives.Exists:
		l.set(op, nil)
	}
}

// set puts the record of an operation's resource in place; nil takes it out.
func (l *State) set(op runlog.Op, r *state.Resource) {
	id := op.LogicalID
	switch {
	case r != nil:
		l.Record.Resources[id] = r
		l.DropOld(r)
	case l.Record.Resources[id] == nil:
		return
	default:
		delete(l.Record.Resources, id)
	}
	l.Changed = true
	l.Mask(id, nil)
}

// merged is the record of a resource that both this run and another tool have written. Where the properties differ, ours
// are true unless the service says that theirs are: also those from before the operation, which may be a copy from that
// time, or what somebody has put back since.
func merged(ours, theirs *state.Resource, live map[string]any) *state.Resource {
	if reflect.DeepEqual(ours.Properties, theirs.Properties) {
		// What they have added to it stays.
		both := *theirs
		both.Dependencies, both.DeletionPolicy, both.UpdateReplacePolicy = ours.Dependencies, ours.DeletionPolicy, ours.UpdateReplacePolicy
		return &both
	}
	for name, value := range theirs.Properties {
		if now, known := live[name]; known && !reflect.DeepEqual(value, ours.Properties[name]) && reflect.DeepEqual(now, value) {
			return theirs
		}
	}
	return ours
}
