package deployed

import (
	"cmp"

	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// This file decides what a run that has ended does to its stack's record. It does no I/O.

// Concerns reports whether a run with its result may change its stack's record. The runs of nested stacks and of state commands never do,
// and neither does a run that has failed before any operation.
func Concerns(h runlog.Header) bool {
	return h.Provenance != nil && (h.Result != runlog.ResultFailed || h.Footprint.Operated)
}

// after returns the record of a stack after a run that concerns it, or nil if the stack is to have none. was may be nil.
func after(was *Record, h runlog.Header) *Record {
	succeeded := h.Result == runlog.ResultSucceeded
	if h.StateETag == "" || (h.Command == runlog.CommandDestroy && succeeded) {
		return afterRemoval(was, h)
	}

	// A record that has outlived its state describes an earlier stack of this name.
	r := Record{StateETag: h.Footprint.FoundETag}
	if was != nil && (h.Footprint.FoundETag != "" || was.Pruned != nil || h.Provenance.Reversal != nil) {
		r = *was
	}

	source := SourceOf(h)
	source.Created = h.Footprint.FoundETag == "" || (r.Partly != nil && r.Partly.Created)
	overtaken := r.Overtaken(h.Footprint.FoundETag, h.Footprint.FoundInputs)
	source.Overwrote = len(r.Versions) > 0 && (overtaken || (r.Partly != nil && r.Partly.Overwrote))

	// If somebody else has written the state since the record, only a successful deploy shows what the stack runs now.
	accounted := r.StateETag == h.Footprint.FoundETag
	if accounted || deliversAll(h) {
		r.StateETag = h.StateETag
	}
	r.State = h.State()

	switch {
	case h.Provenance.Cleanup:
	case rolledBack(h):
		r.addRolledBack(*source)
	case h.Command == runlog.CommandRollback:
		if succeeded && h.Footprint.Operated && !h.Footprint.LeavesJournal {
			r.rollBack()
		}
	case deliversAll(h):
		r.hold(h)
		r.addVersion(h, *source)
		r.addRepeat(source)
		r.deliver(h, source, accounted)
	default:
		r.hold(h)
		r.leaveIncomplete(h, source)
	}

	if r.Has == nil && r.Partly == nil && r.Pruned == nil {
		return nil
	}
	return &r
}

// afterRemoval returns the record of a stack that a run has destroyed or has left without state. A pruned stack keeps its versions.
func afterRemoval(was *Record, h runlog.Header) *Record {
	switch {
	case was == nil || len(was.Versions) == 0:
		return nil
	case h.Provenance.Pruned:
		return &Record{
			State: was.State, StateETag: h.StateETag, Versions: was.Versions, Pruned: SourceOf(h),
			Stage: was.Stage, Path: was.Path, Environment: was.Environment, App: was.App,
		}
	case h.Command == runlog.CommandDeploy && (was.Pruned != nil || h.Provenance.Reversal != nil):
		return was
	}
	return nil
}

// rollBack records that `slipway rollback` has reverted all deploys of the journal.
func (r *Record) rollBack() {
	if r.Partly != nil && r.Irreversible == nil {
		r.addRolledBack(*r.Partly)
	}
	r.Partly = r.Irreversible
}

// hold records that a person's revert has changed the stack, or that a deploy of the app has ended the hold.
func (r *Record) hold(h runlog.Header) {
	switch {
	case h.Provenance.Reversal != nil && !h.Provenance.Reversal.Automatic && (h.Footprint.Operated || h.Counts.Changes()):
		r.HeldBy = h.Root
	case !h.Provenance.Revert && deliversAll(h):
		r.HeldBy = ""
	}
}

// deliversAll reports whether a run is a deploy after which the stack runs all that its template declares. A deploy that is PARTIAL only
// because it has left an old resource behind does.
func deliversAll(h runlog.Header) bool {
	if h.Command != runlog.CommandDeploy || h.Provenance.Cleanup {
		return false
	}

	unsettled := h.NotAllInForce() || len(h.Unfinished) > 0
	return h.Result == runlog.ResultSucceeded || (h.Result == runlog.ResultPartial && !unsettled)
}

func rolledBack(h runlog.Header) bool {
	return h.Rollback == runlog.RollbackComplete && !h.NotAllRestored()
}

// deliver records a successful deploy. accounted is true if the record described the state that the deploy has found.
func (r *Record) deliver(h runlog.Header, source *Source, accounted bool) {
	r.Inputs = h.Footprint.Inputs
	r.Pruned = nil

	unchanged := !h.Footprint.Operated && h.Footprint.FoundETag == h.StateETag
	stillHas := unchanged && accounted && r.Has != nil && r.Partly == nil
	r.place(h)

	switch {
	case stillHas && r.Has.Run == source.Run: // An earlier attempt has written the record.
		return
	case stillHas && source.Rollout == "":
		// The stack still runs the version that it had, which the newer commit describes just as well.
		if source.Commit != "" && source.Commit != r.Has.Commit {
			has := *r.Has
			has.CommitOf = source.Run
			has.Commit = source.Commit
			has.Subject = source.Subject
			r.Has = &has
		}
		return
	case !h.Provenance.Revert:
		r.Reverted = nil
	case stillHas && r.Has.Rollout == source.Rollout && r.Has.Revert != nil: // The rollout has repeated its interrupted revert.
	case h.Provenance.Reversal != nil:
		r.Reverted = cmp.Or(r.Partly, r.Has)
	case r.Has != nil && r.Has.Version != source.Version:
		r.Reverted = r.Has
	default: // The revert has taken back a deploy that never succeeded here, or changes nothing.
		r.Reverted = cmp.Or(r.Partly, r.Reverted)
	}

	r.Has = source
	r.Partly = nil
	r.Irreversible = nil
}

// leaveIncomplete records a deploy or a destroy that has done only a part of its work.
func (r *Record) leaveIncomplete(h runlog.Header, source *Source) {
	r.Partly = source
	r.Pruned = nil

	// Only a deploy that has failed writes the rollback journal.
	if h.Command != runlog.CommandDeploy || h.Result != runlog.ResultFailed {
		r.Irreversible = r.Partly
	}

	if h.Command == runlog.CommandDeploy {
		r.place(h)
	}
}

// place records the app and the environment that a deploy has put the stack in.
func (r *Record) place(h runlog.Header) {
	r.Stage = h.Provenance.Stage
	r.Path = h.Provenance.Path
	r.App = h.Provenance.App
	r.Preview = h.Provenance.Preview
	r.Environment = cmp.Or(h.Provenance.Environment, r.Environment)
}

// SourceOf returns the source of a stack's run that has a Provenance.
func SourceOf(h runlog.Header) *Source {
	p := h.Provenance
	source := &Source{
		Commit: p.Commit, Subject: p.Subject, SourceURL: p.SourceURL, Run: h.Root, Rollout: p.Rollout, Version: p.Version, Time: h.FinishedAt,
		Revert: p.Reversal,
	}
	if p.Revert && p.Reversal == nil {
		source.Revert = &runlog.Reversal{Version: p.Version, To: p.Version}
	}
	return source
}
