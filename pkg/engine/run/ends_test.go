package run_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"

	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// same fails unless a test has found what it wants.
func same[T any](t testing.TB, what string, want, got T, options ...cmp.Option) {
	t.Helper()
	if d := cmp.Diff(want, got, options...); d != "" {
		t.Errorf("%s (-want +got):\n%s", what, d)
	}
}

// equal fails unless a value is the one that a test wants; says tells what is so instead, with a verb for the value.
func equal(t testing.TB, want, got any, says string) {
	t.Helper()
	if want != got {
		t.Errorf("%s, want %v", fmt.Sprintf(says, got), want)
	}
}

// empty fails unless a list is empty; says tells what is so instead, with a verb for the list.
func empty[T any](t testing.TB, list []T, says string) {
	t.Helper()
	if len(list) > 0 {
		t.Errorf(says, list)
	}
}

// so is what a test wants to be so at the end of a run: it returns what is wrong, "" for nothing.
type so func(w *world, h runlog.Header) string

func (w *world) succeeded(h runlog.Header, all ...so) runlog.Header {
	w.Helper()
	return w.is(runlog.ResultSucceeded, h, all...)
}

func (w *world) partial(h runlog.Header, all ...so) runlog.Header {
	w.Helper()
	return w.is(runlog.ResultPartial, h, all...)
}

func (w *world) failed(h runlog.Header, all ...so) runlog.Header {
	w.Helper()
	return w.is(runlog.ResultFailed, h, all...)
}

// is ends the test unless the run has this result, and returns its header.
func (w *world) is(result runlog.Result, h runlog.Header, all ...so) runlog.Header {
	w.Helper()
	if h.Result != result {
		w.Fatalf("run %s is %s, want %s: %s", h.RunID, h.Result, result, w.story(h.RunID))
	}
	w.holds(h, all...)
	return h
}

// holds checks what a test wants of a run, whatever its result.
func (w *world) holds(h runlog.Header, all ...so) {
	w.Helper()
	for _, what := range all {
		if wrong := what(w, h); wrong != "" {
			w.Errorf("%s\n%s", wrong, w.story(h.RunID))
		}
	}
}

func unlike[T any](what string, want, got T, options ...cmp.Option) string {
	if d := cmp.Diff(want, got, options...); d != "" {
		return what + " (-want +got):\n" + d
	}
	return ""
}

func told(h runlog.Header, part string) bool {
	return slices.ContainsFunc(h.Diagnostics, func(d diag.Diagnostic) bool { return strings.Contains(d.Error(), part) })
}

func about(h runlog.Header, id string) bool {
	return slices.ContainsFunc(h.Diagnostics, func(d diag.Diagnostic) bool { return d.LogicalID == id })
}

// advises checks that the advice of the diagnostics has all of these texts.
func advises(parts ...string) so {
	return func(_ *world, h runlog.Header) string {
		for _, part := range parts {
			if !slices.ContainsFunc(h.Diagnostics, func(d diag.Diagnostic) bool { return strings.Contains(d.Next, part) }) {
				return fmt.Sprintf("no diagnostic advises %q", part)
			}
		}
		return ""
	}
}

// says: the diagnostics tell all of this.
func says(parts ...string) so {
	return func(_ *world, h runlog.Header) string {
		for _, part := range parts {
			if !told(h, part) {
				return fmt.Sprintf("no diagnostic says %q", part)
			}
		}
		return ""
	}
}

// silent: the diagnostics tell nothing of this.
func silent(parts ...string) so {
	return func(_ *world, h runlog.Header) string {
		for _, part := range parts {
			if told(h, part) {
				return fmt.Sprintf("a diagnostic says %q", part)
			}
		}
		return ""
	}
}

// warns: a diagnostic is about this resource, and says all of this.
func warns(id string, parts ...string) so {
	return func(_ *world, h runlog.Header) string {
		for _, d := range h.Diagnostics {
			lacks := func(part string) bool { return !strings.Contains(d.Error(), part) }
			if d.LogicalID == id && !slices.ContainsFunc(parts, lacks) {
				return ""
			}
		}
		return fmt.Sprintf("no diagnostic is about %s and says %q", id, parts)
	}
}

// because: the failure is that of this resource, and its detail says this. Either may be "".
func because(id, detail string) so {
	return func(_ *world, h runlog.Header) string {
		if f := h.Failure; f == nil || id != "" && f.LogicalID != id || !strings.Contains(f.Detail, detail) {
			return fmt.Sprintf("the failure is %+v, want one of %s with %q", f, id, detail)
		}
		return ""
	}
}

// summary: the failure is summed up so.
func summary(part string) so {
	return func(_ *world, h runlog.Header) string {
		if h.Failure == nil || !strings.Contains(h.Failure.Summary, part) {
			return fmt.Sprintf("the failure is %+v, want %q", h.Failure, part)
		}
		return ""
	}
}

type counts = runlog.Counts

// did: the run has counted this, and nothing else.
func did(want counts) so {
	return func(_ *world, h runlog.Header) string { return unlike("counted", want, h.Counts) }
}

// calls: since the cloud was told to forget, these steps were called, in this order.
func calls(steps ...string) so {
	return func(w *world, _ runlog.Header) string {
		return unlike("calls", steps, stepsOf(w), cmpopts.EquateEmpty())
	}
}

// recorded: the record of App has these resources.
func recorded(ids ...string) so {
	return func(w *world, _ runlog.Header) string {
		return unlike("the record", ids, resourceIDs(w.record("App")), cmpopts.EquateEmpty())
	}
}

// orphans: the record of App has these orphans.
func orphans(ids ...string) so {
	return func(w *world, _ runlog.Header) string {
		var names []string
		if rec := w.record("App"); rec != nil {
			for _, o := range rec.Orphans {
				names = append(names, o.LogicalID)
			}
		}
		return unlike("orphans", ids, names, cmpopts.EquateEmpty())
	}
}

// journaled: so many operations of one run wait to be taken back, for this reason.
func journaled(reason string, operations int) so {
	return func(w *world, _ runlog.Header) string {
		if j := w.journal(); j == nil || len(j.Segments) != 1 || j.Segments[0].Reason != reason || len(j.Segments[0].Operations) != operations {
			return fmt.Sprintf("the journal is %+v, want %d operations, %s", j, operations, reason)
		}
		return ""
	}
}

// lives: so many resources exist.
func lives(n int) so {
	return func(w *world, _ runlog.Header) string {
		return unlike("resources that exist", n, len(w.cloud.exists()))
	}
}

// awaits: so many resources of App wait for their cleanup.
func awaits(n int) so {
	return func(w *world, _ runlog.Header) string {
		return unlike("waiting for their cleanup", n, len(w.pending("App")))
	}
}

// unrecorded: App has no record.
func unrecorded(w *world, _ runlog.Header) string { return unlike("the record", nil, w.record("App")) }

// noJournal: there is nothing to roll back.
func noJournal(w *world, _ runlog.Header) string { return unlike("the journal", nil, w.journal()) }

// asNow: App is recorded, and exists, as it does at this moment. Which generations of names have been used does not count:
// no rollback gives a name back.
func (w *world) asNow() so {
	was, live := w.record("App"), w.cloud.exists()
	return func(w *world, _ runlog.Header) string {
		return unlike("what exists", live, w.cloud.exists()) + unlike("the record", was, w.record("App"), exceptUsedNames)
	}
}

var exceptUsedNames = cmp.Options{
	cmpopts.IgnoreFields(state.Record{}, "RetiredNameGenerations", "LastModified"), cmpopts.IgnoreFields(state.Resource{}, "NameGenerationHigh"),
}

// struck: the fault that the test has planted has struck.
func struck(w *world, _ runlog.Header) string {
	return unlike("the fault has struck", true, w.faults.struck)
}

// cut checks that a run has ended because it was cancelled.
func (w *world) cut(h runlog.Header, all ...so) runlog.Header {
	w.Helper()
	w.failed(h, all...)
	if h.Failure == nil || h.Failure.Summary != cancelledByYou {
		w.Errorf("run %s ended with %+v: %s", h.RunID, h.Failure, w.story(h.RunID))
	}
	return h
}

// eachOnce checks that nothing was done under two tokens.
func eachOnce(w *world) {
	w.Helper()
	for step, n := range w.cloud.effects() {
		equal(w, 1, n, step+" was carried out %d times")
	}
}

// sound checks what must hold whenever a run has ended, however it has: it is closed, and so are the runs of its stacks;
// every closed run has told its end once and truly, and has left no lock; and all is accounted for once nothing runs.
func (w *world) sound(runID string) {
	w.Helper()
	for _, h := range must(w.log.ListRuns(w.Context(), runlog.Filter{}))(w) {
		if h.Status != runlog.StatusClosed {
			if h.RunID == runID || h.Root == runID && h.Execution != "" {
				w.Errorf("run %s is %s", h.RunID, h.Status)
			}
			continue
		}
		ends := w.events(h.RunID, runlog.RunFinished)
		if len(ends) != 1 || h.Result == "" || ends[0].Result != h.Result || *ends[0].Counts != h.Counts {
			w.Errorf("run %s is %s %+v and has told its end as %+v", h.RunID, h.Result, h.Counts, ends)
		}
		if lock, err := w.states.ReadLock(w.Context(), h.Stack.Name, region); h.Stack.Name != "" && err == nil && lock.Owner == h.Owner {
			w.Errorf("stack %s is still locked by %s", h.Stack.Name, lock.Owner)
		}
	}
	if len(w.running()) == 0 && !w.strays {
		w.accounted()
	}
	if left := w.queued(); len(w.running()) == 0 && len(left) > 0 {
		w.Errorf("the tickets %v are left", left)
	}
}

// accounted checks that records, cleanup lists and cloud agree on what there is, but for a few resources.
func (w *world) accounted(except ...string) {
	w.Helper()
	stacks, named := map[string]bool{}, map[string]bool{}
	for _, h := range must(w.log.ListRuns(w.Context(), runlog.Filter{}))(w) {
		stacks[h.Stack.Name] = true
	}
	for stack := range stacks {
		rec, _, err := w.states.Load(w.Context(), stack, region)
		if err != nil && !state.IsNotFound(err) {
			return // a test has damaged it
		}
		if rec != nil {
			for id, r := range rec.Resources {
				named[r.PhysicalID] = true
				_, live := w.cloud.live[r.PhysicalID]
				if strings.Contains(r.PhysicalID, ":nested-stack/") {
					live = w.record(state.NestedStackName(stack, id)) != nil
				}
				if !live && !slices.Contains(except, r.PhysicalID) {
					w.Errorf("%s is recorded as %s, which does not exist", id, r.PhysicalID)
				}
			}
			for _, o := range rec.Orphans {
				named[o.Resource.PhysicalID] = true
			}
			for _, s := range rec.Superseded {
				named[s.Resource.PhysicalID] = named[s.Resource.PhysicalID] || s.IsHeld()
			}
		}
		for _, id := range w.pending(stack) {
			named[id] = true
		}
	}
	for _, call := range slices.Concat(w.cloud.steps("update"), w.cloud.steps("delete")) {
		if call.physicalID == "" && len(except) == 0 { // whose record others have removed has no id in the middle of a run
			w.Errorf("%s was called for no resource at all", call.step)
		}
	}
	for _, id := range w.cloud.exists() {
		if !named[id] && !slices.Contains(except, id) {
			w.Errorf("%s exists and nothing names it", id)
		}
	}
}
