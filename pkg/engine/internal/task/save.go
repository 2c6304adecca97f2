package task

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"

	"github.com/slipway-cdk/slipway/pkg/engine/internal/runstore"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/workingstate"
	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/engine/stackgroup"
	"github.com/slipway-cdk/slipway/pkg/engine/tasks"
	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/format"
	"github.com/slipway-cdk/slipway/pkg/lib/parallel"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/state/deployed"
	"github.com/slipway-cdk/slipway/pkg/state/driftrecord"
	"github.com/slipway-cdk/slipway/pkg/state/stackstate"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore/ahead"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// change is a pending write or removal of one stack's state files.
type change struct {
	Stack addrs.StateAddress `json:"stack"`
	// From is the ETag of the state that the change is based on.
	From string `json:"from,omitempty"`
	// Record is the new state, or nil if the files are to be removed.
	Record     *state.Record    `json:"record,omitempty"`
	Generation state.Generation `json:"generation"`
	Cleanup    []state.OldHalf  `json:"cleanup,omitempty"`
	Retained   []string         `json:"retained,omitempty"`
	Claimed    bool             `json:"claimed,omitempty"`
	// Unstable is the sidecar's list of the resources that have not been seen stable. If it is empty, the stored list stays.
	Unstable []string `json:"unstable,omitempty"`
	// Preview is set if the change moves resources among the stacks of a preview.
	Preview *stackgroup.Member `json:"preview,omitempty"`
	// TwoPartNames is true if the stack's sidecar is to have that mark, which a new stack gets.
	TwoPartNames bool `json:"twoPartNames,omitempty"`
}

// Checkpoint atomically saves the changed stacks, the memo, the report and the events. It fails if another process has ended the run, or if
// the run has lost a lock.
func (s *Session) Checkpoint(ctx context.Context) error { return s.checkpoint(ctx) }

func (s *Session) checkpoint(ctx context.Context, spent ...addrs.StateAddress) error {
	if err := s.save(ctx, false, spent...); err != nil || s.DryRun {
		return err
	}
	if s.file.Result != "" {
		return s.file.Diagnostics
	}
	return parallel.Each(s.opened, func(st *Stack) error {
		if !st.changed() {
			return nil
		}
		return st.load(ctx)
	})
}

func (st *Stack) changed() bool { return st.Remove || st.Working.Changed || st.Working.CleanupChanged }

// save stores the turn's work. spent has the locks that no later save needs. They stay in the task file's Locks, so they are released even
// if the turn is interrupted.
func (s *Session) save(ctx context.Context, last bool, spent ...addrs.StateAddress) error {
	changes, err := s.changes()
	if err != nil {
		return err
	}
	if err := s.renew(ctx, s.file.Held); err != nil {
		return err
	}
	f := s.file
	f.Held = slices.DeleteFunc(f.Held, func(ref addrs.StateAddress) bool { return slices.Contains(spent, ref) })
	if s.memo != nil {
		if f.Memo, err = format.Marshal(s.memo); err != nil {
			return fmt.Errorf("encoding the memo of run %s: %w", s.header.RunID, err)
		}
	}
	f.Saves++
	if !s.DryRun {
		f.Changes = changes
	}
	s.gatherEvents()
	if last {
		f.Result = f.result()
		f.Memo = nil
	}
	if err := s.report(ctx); err != nil {
		return err
	}
	if err := f.write(ctx, s.Planner.Objects); err != nil {
		return err
	}
	return s.apply(ctx)
}

// changes returns the changes of the opened stacks, with removals last. It refuses a state that could not be decoded again.
func (s *Session) changes() ([]change, error) {
	var saved, removed []change
	for _, st := range s.opened {
		l := st.Working
		if st.Remove {
			removed = append(removed, change{Stack: st.State(), From: l.StateETag})
		}
		if st.Remove || !st.changed() {
			continue
		}
		c := change{Stack: st.State(), From: l.StateETag, Generation: st.Generation, Cleanup: l.Cleanup, Retained: l.Sidecar.Retained, Claimed: l.Claimed}
		c.Generation.Masked = l.Masked
		c.Unstable = l.Sidecar.Extensions.Unstable.Get()
		c.TwoPartNames = l.HasTwoPartNames()
		if s.Request.Options.Group.Preview || (s.Request.Command == tasks.Refactor && l.Group.Preview) {
			c.Preview = &l.Group
		}
		body, err := l.Record.Encode()
		if err == nil {
			c.Record, err = state.Decode(body)
		}
		if err != nil {
			return nil, err
		}
		saved = append(saved, c)
	}
	slices.Reverse(removed) // A nested stack is found through its parent, so it is removed first.
	return append(saved, removed...), nil
}

// apply writes the changes and events that are pending in the task file. It is idempotent.
func (s *Session) apply(ctx context.Context) error {
	f := s.file
	if len(f.Changes)+len(f.Events) == 0 {
		return nil
	}
	states, err := s.loadUnchanged(ctx)
	if err != nil {
		refused, err := runstore.AsDiagnostics(err)
		if err != nil {
			return err
		}
		s.Note(refused...)
		f.Result = runlog.ResultFailed
		f.Changes = nil
		f.Events = nil
	}
	if err := s.writeAll(ctx, states); err != nil {
		return err
	}
	if err := s.writeEvents(ctx); err != nil {
		return err
	}
	f.Changes = nil
	f.Events = nil
	return f.write(ctx, s.Planner.Objects)
}

// loadUnchanged loads the stacks that have pending changes. It fails if someone has broken a lock and written one of those states.
func (s *Session) loadUnchanged(ctx context.Context) ([]*workingstate.State, error) {
	return parallel.Map(s.file.Changes, func(c change) (*workingstate.State, error) {
		st := &Stack{Stack: request.Stack{StackRef: c.Stack.StackRef, AccountPrefix: c.Stack.AccountPrefix}, session: s, Working: &workingstate.State{}}
		if err := st.load(ctx); err != nil {
			return nil, err
		}
		etag := st.Working.StateETag
		if done := c.Record == nil && etag == "" || c.Record != nil && st.Generation.RunID == s.header.RunID; etag != c.From && !done {
			return nil, st.Refusal("state_conflict", "", "another tool has written the state of stack "+st.Name+" in spite of its lock",
				"Check the state of the run's stacks, beginning with ", diag.Slipway("state show").On(st.StackRef), ", then run the command again.")
		}
		return st.Working, nil
	})
}

// writeAll applies the pending changes to the states that they are based on. The changes that add or remove resources keep their order,
// because a run without the locks can read the states in between. The others are written concurrently.
func (s *Session) writeAll(ctx context.Context, states []*workingstate.State) error {
	changes := s.file.Changes
	var independent, ordered []int
	for i, c := range changes {
		if c.Record != nil && maps.EqualFunc(c.Record.Resources, states[i].Record.Resources, hasSameID) {
			independent = append(independent, i)
		} else {
			ordered = append(ordered, i)
		}
	}

	write := func(i int) error { return s.write(ctx, changes[i], states[i]) }
	if err := parallel.Each(independent, write); err != nil {
		return err
	}
	for _, i := range ordered {
		if err := write(i); err != nil {
			return err
		}
	}

	// The stacks share the index of exports. Few change it, so it is read again only after a write.
	indexing := new(ahead.Shared).In(ctx)
	for i, c := range changes {
		s.updateExports(indexing, c)
		if s.inDeployment() {
			s.file.noteSaved(c, states[i].StateETag)
		}
	}

	s.markOutermost(ctx, states)
	s.carryDrift(ctx)
	return nil
}

// carryDrift lets the known drift follow the resources that the pending changes have moved, removed or accepted.
func (s *Session) carryDrift(ctx context.Context) {
	saved := collections.Map(s.file.Changes, func(c change) driftrecord.Saved {
		return driftrecord.Saved{Stack: c.Stack.StackRef, Entries: cmp.Or(c.Record, &state.Record{}).Resources}
	})
	known := driftrecord.Store{States: s.Planner.States}
	s.Note(driftrecord.NotUpdated(known.Rearranged(ctx, saved))...)
	s.Note(driftrecord.NotUpdated(known.Checked(ctx, s.Request.RunID, s.Clock.Now(), s.Accepted))...)
	s.Accepted = nil
}

// markOutermost marks the stacks as changed of which the pending changes have written only nested stacks. The record of what a stack runs
// reveals a write of the outermost state by itself. states are those after the changes.
func (s *Session) markOutermost(ctx context.Context, states []*workingstate.State) {
	written := map[addrs.StackRef]bool{}
	for i, c := range s.file.Changes {
		if c.Record == nil || states[i].StateETag != c.From {
			written[c.Stack.StackRef] = true
		}
	}

	var unmarked []addrs.StackRef
	for stack := range written {
		if outermost := addrs.Outermost(stack); !written[outermost] && !slices.Contains(unmarked, outermost) {
			unmarked = append(unmarked, outermost)
		}
	}
	slices.SortFunc(unmarked, stackgroup.Compare)

	records := deployed.Store{States: s.Planner.States}
	failures, _ := parallel.Map(unmarked, func(stack addrs.StackRef) (failure, _ error) { return records.MarkChanged(ctx, stack), nil })
	for i, failure := range failures {
		if failure != nil {
			s.Note(deployed.NotUpdated(unmarked[i], failure))
		}
	}
}

func hasSameID(a, b *state.Resource) bool { return a.PhysicalID == b.PhysicalID }

// write applies a change, or the part of it that an interrupted turn has left. It does not change the session.
func (s *Session) write(ctx context.Context, c change, l *workingstate.State) error {
	files, err := s.pendingWriter(ctx, c.Stack)
	if err != nil {
		return err
	}
	if c.Record == nil {
		err = remove(ctx, s.Planner.Objects, files, l)
	} else if l.StateETag == c.From {
		err = s.saveChange(ctx, c, l, files)
	}
	if err == nil && c.Claimed {
		err = files.DeleteInstance(ctx)
	}
	return err
}

// updateExports gives the index the exports that a stack has after a change.
func (s *Session) updateExports(ctx context.Context, c change) {
	var exports map[string]any
	if c.Record != nil {
		exports = c.Record.ResolvedExports()
	}
	if err := s.Planner.States.Of(c.Stack).UpdateExports(ctx, s.Request.Region, exports); err != nil {
		s.Note(diag.Diagnostic{
			Severity: diag.Warning, Code: "exports_index_outdated", Stack: c.Stack.Name, Summary: "the exports index was not updated", Detail: err.Error(),
		})
	}
}

// saveChange saves the new state of a change over the one that it is based on.
func (s *Session) saveChange(ctx context.Context, c change, l *workingstate.State, files stackstate.Writer) error {
	c.Record.StackName = c.Stack.Name
	c.Record.Region = c.Stack.Region
	c.Record.LegacyETag = l.Record.LegacyETag
	l.Record = c.Record
	l.Masked = c.Generation.Masked
	l.Cleanup = c.Cleanup
	l.Sidecar.Retained = c.Retained
	l.Changed = true
	if len(c.Unstable) > 0 {
		l.Sidecar.Extensions.Unstable.Set(c.Unstable)
	}
	if c.Preview != nil {
		l.SetMember(*c.Preview)
	}
	if c.TwoPartNames {
		l.MarkTwoPartNames()
	}
	_, err := l.Save(ctx, files, s.Clock.Now(), s.header.RunID, c.Generation)
	return err
}

// remove deletes the files of a stack, except for its history.
func remove(ctx context.Context, objects objectstore.Store, files stackstate.Writer, l *workingstate.State) error {
	if err := l.SaveRetainedAssets(ctx, files); err != nil {
		return err
	}
	err := errors.Join(
		runstore.Delete(ctx, objects, files.JournalKey()),
		files.DeleteTokens(ctx), files.DeleteInstance(ctx),
	)
	if err == nil {
		err = files.Delete(ctx, l.StateETag)
	}
	if err == nil && l.SidecarETag != "" {
		err = files.DeleteSidecar(ctx, l.SidecarETag)
	}
	if err != nil {
		return err
	}
	return files.Unregister(ctx)
}
