package sim

import (
	"bytes"
	"context"
	"errors"
	"maps"
	"path"
	"slices"
	"strconv"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/aws/acting"
	"github.com/slipway-cdk/slipway/pkg/lib/diag/codes"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/store/layout"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
	"github.com/slipway-cdk/slipway/pkg/store/runlog/objects"
)

// watchObject checks the invariants after each write to the object store. For example, the object must contain no secret.
func (w *world) watchObject(key string, was, body []byte, conditional bool) {
	w.checkForSecrets(key, body)
	if strings.HasPrefix(key, objects.Prefix) {
		w.watchLog(key)
		return
	}
	ofRun := strings.HasPrefix(key, "slipway/runs/") || strings.HasPrefix(key, "slipway/heads/")
	// Content-addressed objects need no conditional write, because every writer writes the same bytes.
	written := body != nil && !ofRun && !strings.HasPrefix(key, "slipway/templates/") && strings.HasSuffix(key, ".json")
	if (written || strings.HasSuffix(key, "/state.json")) && !conditional {
		w.violate("every write of a stack's documents is conditional", "%s is written without a condition", key)
	}
	switch {
	case strings.HasPrefix(key, "slipway/runs/"):
		w.watchRunObject(key, was, body)
	case strings.HasPrefix(key, "slipway/queues/"):
		w.watchQueue(body)
	case strings.HasPrefix(key, "slipway/inbox/notices/") && body != nil:
		w.watchNotice(strings.TrimSuffix(path.Base(key), ".json"))
	case strings.HasSuffix(key, "/lock.json"):
		w.watchLock(key, was, body)
	}
}

// watchRunObject checks a write to one of the S3 objects that belong to a run. Once written, such an object must not change. The exceptions
// are approval.json (the approvers' decisions) and parked.json (the Step Functions task token).
func (w *world) watchRunObject(key string, was, body []byte) {
	runID, name, _ := strings.Cut(strings.TrimPrefix(key, "slipway/runs/"), "/")
	if was != nil && body != nil && !bytes.Equal(was, body) && name != "approval.json" && name != "parked.json" {
		w.violate("what a run decides is decided once", "%s is written again as something else", key)
	}
	switch {
	case name == "approval.json" && was == nil:
		w.review(runID)
	case name == "plan.json" && was == nil && w.incident != nil:
		w.incident.checkPlan(runID)
	case name == "cancel.json":
		w.recordSituation("cancelled run")
	case strings.HasPrefix(name, "vault/"):
		w.watchVault(runID, key, body)
	}
}

// watchChange checks that a run is allowed to change a resource now. It is called before every create, update and delete.
func (w *world) watchChange(ctx context.Context) {
	runID := acting.Of(ctx).RunID
	w.checkApproved(runID)
	w.checkServed(runID)
	w.checkUploadOrder(runID)
	w.checkRaceWrite(ctx)
}

// watchLog is called after a write to the run log, which stores the progress of each run. It calls watchOp for each resource operation that
// the write changed.
func (w *world) watchLog(key string) {
	rest, ok := strings.CutSuffix(strings.TrimPrefix(key, objects.Prefix+"runs/"), "/run.json")
	if !ok {
		return
	}
	ops, err := w.log.Ops(context.Background(), rest)
	if err != nil {
		w.violate("whatever the head of a run names is there", "run %s: %v", rest, err)
	}
	for _, op := range ops {
		if id := rest + "/" + op.OpID; w.seen[id] != op.Version {
			w.seen[id] = op.Version
			w.watchOp(rest, op)
			w.checkResultIsStored(rest, op)
		}
	}
}

// checkResultIsStored checks that a run's head reports the success of a stack only after the result of that stack's run is stored. The
// exception is a run that another process has taken over, whose result is then that process's to write.
func (w *world) checkResultIsStored(runID string, op runlog.Op) {
	if op.ChildRun == "" || op.Status != runlog.OpSucceeded {
		return
	}
	child, err := w.log.Header(context.Background(), op.ChildRun)
	if err != nil || (child.Result == "" && child.Status != runlog.StatusSettling) {
		w.violate("a parent's result follows those of its children", "run %s reports that %s has succeeded, but run %s is %s: %v",
			runID, op.OpID, op.ChildRun, child.Status, err)
	}
}

// watchLock checks that a run's lock is released or taken over only after the run is closed.
func (w *world) watchLock(key string, was, body []byte) {
	if was == nil {
		return
	}
	before := ownerIn(was)
	after := ownerIn(body)
	if before == after {
		return
	}
	runID, ours := layout.RunOfOwner(before)
	if !ours {
		if before != after && !strings.HasPrefix(before, "somebody@cdkd") || body != nil {
			w.violate("nobody takes another tool's lock", "the lock of %s becomes %q", before, after)
		}
		return
	}
	if strings.Contains(key, "/_owners/") {
		return // A run needs the lock for imports only until its state lists the resources that it has adopted.
	}
	h, err := w.log.Header(context.Background(), runID)
	if f, _ := parseKey(key); f.prefix != "" && slices.Contains(h.Moving, f.in(f.prefix)) {
		// This lock is under the new S3 keys to which the run is moving a stack's state. The run needs it only during the move, and may
		// release it before the run ends.
		return
	}
	if err == nil && h.Status != runlog.StatusClosed && !w.asksForApproval(h) && !w.yieldsToPredecessor(h) {
		w.violate("a lock is freed after the end of its run has been told", "run %s is %s and its lock goes", runID, h.Status)
	}
}

// yieldsToPredecessor reports whether a run that has no plan yet follows one that still needs the lock to save its results. The run may
// have been aborted meanwhile.
func (w *world) yieldsToPredecessor(h runlog.Header) bool {
	previous := must(w.log.Head(context.Background(), h.Stack))
	_, unplanned := w.objects.Head(context.Background(), "slipway/runs/"+h.RunID+"/plan.json")
	if unplanned == nil || previous == h.RunID {
		return false
	}

	last, err := w.log.Header(context.Background(), previous)
	return err == nil && last.Result == ""
}

func ownerIn(body []byte) string {
	_, after, _ := strings.Cut(string(body), `"owner": "`)
	owner, _, _ := strings.Cut(after, `"`)
	return owner
}

// watchOp checks that a run starts to create, update or delete a resource only while it holds the lock of the resource's stack.
func (w *world) watchOp(runID string, op runlog.Op) {
	h, err := w.log.Header(context.Background(), runID)
	_, lostLock := w.unlocked[runID]
	if err != nil || h.Kind != runlog.KindStack || op.Status != runlog.OpIntent || op.Lease.Holder == "" || lostLock {
		return
	}
	held, err := w.storeAt(h.State()).ReadLock(context.Background(), h.Stack.Name, h.Stack.Region)
	switch {
	case errors.Is(err, state.ErrNotFound):
		w.violate("nobody works on a stack without its lock", "run %s begins %s and there is no lock", h.RunID, op.OpID)
	case err == nil && held.Owner != h.Owner:
		w.violate("nobody works on a stack without its lock", "run %s begins %s under the lock of %s", h.RunID, op.OpID, held.Owner)
	}
}

// checkAfterRecovery checks the invariants that must hold once all runs have ended or been recovered.
func (w *world) checkAfterRecovery(when string) {
	w.s.mu.Lock()
	defer w.s.mu.Unlock()
	w.checkRuns(when)
	w.checkQueue(when)
	w.checkInbox(when)
	w.checkVaults(when)
	for _, env := range w.environments {
		w.checkEnvironment(env, when)
	}
}

// checkEnvironment compares the stored state of an environment's stacks with the resources in that environment's fake cloud.
func (w *world) checkEnvironment(env environment, when string) {
	w.clouds[env].checkTemporaryStacks(when)
	named := map[string]string{}
	for _, s := range stacksIn(env, w.all()) {
		w.checkLocks(s, when)
		w.checkStack(s, when, named)
	}
	for _, key := range slices.Sorted(maps.Keys(w.clouds[env].live)) {
		t := w.clouds[env].live[key]
		if named[key] != "" || t.foreign || w.mayBeRetained(env, t) {
			continue
		}
		w.violate("everything live is named by a record, its orphans or its cleanup list", "%s: %s of %s is live and nothing names it", when, key, env.qualify(t.owner))
	}
}

func (w *world) mayBeRetained(env environment, t *liveResource) bool {
	stackName, id, _ := strings.Cut(t.owner, "/")
	for _, s := range stacksIn(env, w.all()) {
		if s.name == stackName {
			return s.everRetained[id]
		}
	}
	return false
}

func (w *world) checkRuns(when string) {
	ctx := context.Background()
	list, err := w.log.ListRuns(ctx, runlog.Filter{})
	if err != nil {
		panic(err) // the in-memory store never fails
	}
	for _, h := range list {
		if h.Status != runlog.StatusClosed {
			w.violate("every run is closed", "%s: run %s (%s %s) is %s", when, h.RunID, h.Command, h.Stack.Name, h.Status)
			continue
		}
		events, err := w.log.Events(ctx, h.RunID, "")
		if err != nil {
			panic(err) // the in-memory store never fails
		}
		events = slices.DeleteFunc(events, func(ev runlog.Event) bool { return ev.Type != runlog.RunFinished })
		for _, ev := range events {
			if ev.Result != h.Result || ev.Counts == nil || *ev.Counts != h.Counts {
				w.violate("the terminal event agrees with the header", "%s: run %s is %s and has told %s", when, h.RunID, h.Result, ev.Result)
			}
		}
		if n := len(events); n != 1 {
			w.violate("a run has exactly one terminal event", "%s: run %s has told its end %d times", when, h.RunID, n)
		}
	}
}

// checkLocks checks a stack's locks in both places where its state can be stored: with and without an account prefix.
func (w *world) checkLocks(s *stack, when string) {
	for _, store := range []*state.Store{w.states, w.states.OfAccount(s.env.account)} {
		if lock, err := store.ReadLock(context.Background(), s.name, s.env.region); err == nil && !w.leftByDeadProcess(lock) {
			w.violate("no lock is left", "%s: %s is held by %s", when, store.LockKey(s.name, s.env.region), lock.Owner)
		}
	}
}

// checkStack checks a stack's files in the state store. Every resource that the files mention is added to the given map.
func (w *world) checkStack(s *stack, when string, named map[string]string) {
	ctx := context.Background()
	store := w.storeOf(s)
	rec, _, err := store.Load(ctx, s.name, s.env.region)
	if err != nil && !state.IsNotFound(err) {
		w.violate("every file loads", "%s: %v", when, err)
		return
	}
	sidecar, _, err := store.LoadSidecar(ctx, s.name, s.env.region)
	if err != nil && !state.IsNotFound(err) {
		w.violate("every file loads", "%s: %v", when, err)
		return
	}
	if _, _, err := store.LoadJournal(ctx, s.name, s.env.region); err != nil && !state.IsNotFound(err) {
		w.violate("every file loads", "%s: %v", when, err)
	}
	for _, old := range sidecar.Pending(rec) {
		named[old.Resource.ResourceType+" "+old.Resource.PhysicalID] = "cleanup"
	}
	if rec == nil {
		return
	}
	for _, o := range rec.Orphans {
		named[o.Resource.ResourceType+" "+o.Resource.PhysicalID] = "orphans"
	}
	for _, id := range slices.Sorted(maps.Keys(rec.Resources)) {
		r := rec.Resources[id]
		key := r.ResourceType + " " + r.PhysicalID
		if r.ResourceType == nestedStack {
			if _, _, err := store.Load(ctx, state.NestedStackName(s.name, id), s.env.region); err != nil {
				w.violate("everything recorded is live", "%s: nested stack %s of %s: %v", when, id, s.id(), err)
			}
			continue
		}
		if named[key] == "record" {
			w.violate("a resource is recorded once", "%s: %s is recorded twice", when, key)
		}
		named[key] = "record"
		t := w.clouds[s.env].live[key]
		owner := s.id() + "/" + id
		switch {
		case w.touched[owner] || w.undetectablyDeleted(s, id, r.ResourceType):
		case t == nil && w.deleteOutlivedItsLock(r.PhysicalID):
		case t == nil && kindOf(r.ResourceType).custom:
			w.violate(handlersKeepResources, "%s: the state has %s as %s, which its handler has deleted", when, owner, key)
		case t == nil:
			w.violate("everything recorded is live", "%s: %s is recorded as %s and does not exist", when, owner, key)
		}
	}
}

// undetectablyDeleted reports whether a custom resource may have been deleted without the state showing it. Another tool may have deleted
// it, or a concurrent run after a forced unlock. The engine can't read a custom resource, so it can't notice the deletion.
func (w *world) undetectablyDeleted(s *stack, id, typ string) bool {
	return kindOf(typ).custom && (w.forced[s.id()] || w.touched[s.id()+"/"+id])
}

// deleteOutlivedItsLock reports whether a run has sent the delete of a resource, and has lost its lock by force before it learned the
// outcome. Such a request can reach AWS after any later deploy, so the run can only report that the outcome is unknown. It counts only
// after the last late call, or if it has arrived after the recovery, so that a resource which recovery has missed is still a violation.
func (w *world) deleteOutlivedItsLock(physicalID string) bool {
	if w.s.phase < phaseRedeployed && !slices.Contains(w.changedAfterRecovery, physicalID) {
		return false
	}
	for runID := range w.unlocked {
		ops, _ := w.log.Ops(context.Background(), runID) // The in-memory store never fails.
		for _, op := range ops {
			if op.Code == codes.NotRepeated && op.Action == "delete" && strings.Contains(op.Before.String(), strconv.Quote(physicalID)) {
				return true
			}
		}
	}
	return false
}

// leftByDeadProcess reports whether a lock's holder died after finishing its run but before releasing the lock. With --local and --direct,
// no scheduled job removes such a lock. The next run takes it over instead.
func (w *world) leftByDeadProcess(lock state.StandingLock) bool {
	runID, ours := layout.RunOfOwner(lock.Owner)
	if !ours || !w.local || w.s.phase != phaseFaults {
		return false
	}
	h, err := w.log.Header(context.Background(), runID)
	return err == nil && h.Status == runlog.StatusClosed
}

// checkConverged checks that the redeploy succeeded, that the state matches the live resources, and that another deploy has no changes.
func (w *world) checkConverged(runID string) {
	ctx := context.Background()
	w.s.mu.Lock()
	h, err := w.log.Header(ctx, runID)
	if err != nil || h.Result != runlog.ResultSucceeded {
		w.violate("the last version can be deployed again", "run %s is %s: %s", runID, h.Result, failureOf(h))
	}
	for _, s := range w.all() {
		rec, _, err := w.storeOf(s).Load(ctx, s.name, s.env.region)
		if err != nil {
			w.violate("the last version can be deployed again", "%v", err)
			break
		}
		for _, r := range s.resources {
			is := rec.Resources[r.id]
			if is == nil || is.ResourceType != r.typ {
				w.violate("the record holds the last version", "%s/%s is recorded as %v", s.id(), r.id, is)
				continue
			}
			t := w.clouds[s.env].live[is.ResourceType+" "+is.PhysicalID]
			if t == nil && (w.undetectablyDeleted(s, r.id, is.ResourceType) || w.deleteOutlivedItsLock(is.PhysicalID)) {
				continue
			}
			if t == nil {
				w.violate("everything recorded is live", "%s/%s is recorded as %s and does not exist", s.id(), r.id, is.PhysicalID)
				continue
			}
			w.checkLiveSecret(s, r, t, rec)
			recorded := textOf(is.ResourceType, is.Properties)
			live := textOf(t.typ, t.props)
			if recorded != live && !w.touched[s.id()+"/"+r.id] {
				w.violate("what is recorded is what is live", "%s/%s is recorded as %q and is %q", s.id(), r.id, recorded, live)
			}
		}
	}
	w.checkMoved()
	before := w.mutations()
	w.s.mu.Unlock()
	again := w.redeploy("again")
	w.quiesce()
	w.s.mu.Lock()
	h, err = w.log.Header(ctx, again)
	counts := h.Counts
	counts.Unchanged = 0
	if err != nil || h.Result != runlog.ResultSucceeded || counts != (runlog.Counts{}) || w.mutations() != before {
		w.violate("deployed again, nothing changes", "run %s is %s %+v, %d changes: %s", again, h.Result, h.Counts, w.mutations()-before, failureOf(h))
	}
	w.s.mu.Unlock()
	w.checkAfterRecovery("after the second deploy")
}

func failureOf(h runlog.Header) string {
	if h.Failure == nil {
		return ""
	}
	return h.Failure.Summary + ": " + h.Failure.Detail
}

// checkDestroyed checks that a destroy has left only retained resources, and the orphans that a rollback has kept for them. The state must
// list such an orphan, and the cloud must have refused to delete it because it was in use.
func (w *world) checkDestroyed() {
	w.s.mu.Lock()
	defer w.s.mu.Unlock()
	needed := map[*liveResource]bool{}
	for _, s := range w.all() {
		rec, _, err := w.storeOf(s).Load(context.Background(), s.name, s.env.region)
		// The state file remains if it lists orphans (resources that a rollback retained).
		if !state.IsNotFound(err) && (err != nil || len(rec.Resources) > 0 || len(rec.Orphans) == 0) {
			w.violate("a destroy leaves nothing", "stack %s still has a record: %v", s.id(), err)
		}
		if err != nil {
			continue
		}
		for _, o := range rec.Orphans {
			key := o.Resource.ResourceType + " " + o.Resource.PhysicalID
			if _, refused := w.clouds[s.env].rejectedSince[key]; refused {
				needed[w.clouds[s.env].live[key]] = true
			}
		}
	}
	for _, env := range w.environments {
		for _, key := range slices.Sorted(maps.Keys(w.clouds[env].live)) {
			if t := w.clouds[env].live[key]; !t.foreign && !needed[t] && !w.mayBeRetained(env, t) {
				w.violate("a destroy leaves nothing", "%s of %s is still live", key, env.qualify(t.owner))
			}
		}
	}
}
