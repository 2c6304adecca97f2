package sim

import (
	"context"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// The invariants about going back. They judge by the tasks that run in the simulated cloud, and not by what an operation has reported.
const (
	runningIsKept     = "nothing that the running tasks of a service use is deleted"
	runningIsTracked  = "a retained store that the running tasks of a service use stays in its stack's files"
	servingIsKept     = "a deploy deletes a service with running tasks only if its successor has some"
	failingIsReported = "no deploy succeeds while the tasks of an earlier deploy or rollback crash"
	sameResources     = "a complete automatic rollback leaves the same resources in the state"
)

// The scenarios that the stories must cover.
const (
	notRolledBack = "a failed deploy is not rolled back, because it changes an unfinished resource"
	rolledBack    = "a deploy is rolled back completely"
)

// checkpoint has the physical IDs in the states when a command began, by stack and logical ID. It has none if a run was open then.
type checkpoint struct {
	at  time.Time
	ids map[string]map[string]string
}

// takeCheckpoint must be called before each command.
func (in *incident) takeCheckpoint() {
	in.checkpoint = checkpoint{at: in.s.time(), ids: map[string]map[string]string{}}
	if len(must(in.log.ListRuns(context.Background(), runlog.Filter{Open: true}))) > 0 {
		return
	}

	for _, s := range in.all() {
		in.checkpoint.ids[s.name] = in.physicalIDs(s.name)
	}
}

func (in *incident) physicalIDs(stack string) map[string]string {
	ids := map[string]string{}
	for id, r := range in.entries(stack) {
		ids[id] = r.PhysicalID
	}
	return ids
}

// entries returns the resources in a stack's state, or nil if it has no state.
func (in *incident) entries(stack string) map[string]*state.Resource {
	rec, _, err := in.states.Load(context.Background(), stack, region)
	if err != nil {
		return nil
	}
	return rec.Resources
}

// checkGoingBack checks a run that has closed.
func (in *incident) checkGoingBack(h runlog.Header) {
	if h.Command != runlog.CommandDeploy {
		return
	}

	in.checkTracked(h)
	in.checkFailingIsReported(h)
	switch {
	case h.Result == runlog.ResultSucceeded && h.Kind == runlog.KindStack && !isNested(h.Stack.Name):
		in.establish(h)
	case h.Rollback == runlog.RollbackComplete:
		in.recordSituation(rolledBack)
		in.checkSameResources(h)
	case h.Result == runlog.ResultFailed && !h.Cancelled() && in.planOf(h.RunID).NoRollback:
		in.recordSituation(notRolledBack)
	}
}

// checkFailingIsReported checks the result of a story's command. After a fault, a deploy may be unable to read the service.
func (in *incident) checkFailingIsReported(h runlog.Header) {
	if in.story == nil || h.RunID != h.Root || h.Result != runlog.ResultSucceeded {
		return
	}

	live := in.clouds[home].live
	for _, key := range slices.Sorted(maps.Keys(live)) {
		t := live[key]
		// A slow deploy may get the lock only after a later one has ended.
		isEarlier := deploymentOf(t.health.writtenBy) < deploymentOf(h.RunID) && !t.health.writtenAt.After(h.FinishedAt)
		if t.health.crashing && isEarlier && in.isCurrent(t) {
			in.violate(failingIsReported, "run %s succeeds, but the tasks of %s (%s) crash", h.RunID, t.id, t.owner)
		}
	}
}

// establish notes that no rollback deletes the resources that a successful deploy has left in its stack.
func (in *incident) establish(h runlog.Header) {
	for _, t := range in.clouds[home].live {
		stack, _, _ := strings.Cut(t.owner, "/")
		if state.OutermostStack(stack) == h.Stack.Name && t.createdBy <= deploymentOf(h.RunID) {
			t.health.established = true
		}
	}
}

// checkSameResources compares a stack's state after a rollback of the latest command with the checkpoint. A rollback recreates what its
// deploy has deleted.
func (in *incident) checkSameResources(h runlog.Header) {
	if h.CreatedAt.Before(in.checkpoint.at) {
		return
	}

	before := in.checkpoint.ids[h.Stack.Name]
	after := in.physicalIDs(h.Stack.Name)
	for _, id := range slices.Sorted(maps.Keys(after)) {
		if was := before[id]; was != "" && was != after[id] && !in.deleted[was] {
			in.violate(sameResources, "after run %s, %s/%s is %s instead of %s", h.RunID, h.Stack.Name, id, after[id], was)
		}
	}
}

// checkUnusedByTasks checks a delete.
func (in *incident) checkUnusedByTasks(runID string, gone *liveResource) {
	if user := in.runningUser(gone); user != nil && !in.leavesWithItsUse(runID, user) {
		in.violate(runningIsKept, "run %s deletes %s, but tasks of %s (%s) use it", runID, gone.id, user.id, user.owner)
	}
}

// checkSuccessorServes checks a deploy's delete of a workload that an earlier deploy has created.
func (in *incident) checkSuccessorServes(runID string, gone *liveResource) {
	now := in.s.time()
	if gone.typ != serviceType || !gone.health.serves(now) {
		return
	}

	for _, t := range in.clouds[home].live {
		if t != gone && isSameWorkload(t, gone) && t.health.serves(now) {
			return
		}
	}
	in.violate(servingIsKept, "run %s deletes %s of %s, and no tasks are left", runID, gone.id, gone.owner)
}

// runningUser returns a service whose running tasks use a resource, or nil.
func (in *incident) runningUser(used *liveResource) *liveResource {
	if used.typ == serviceType {
		return nil
	}

	live := in.clouds[home].live
	for _, key := range slices.Sorted(maps.Keys(live)) {
		t := live[key]
		if t.typ == serviceType && !t.remnant && refersTo(t.health.running(in.s.time()), used) && in.isCurrent(t) {
			return t
		}
	}
	return nil
}

// checkTracked checks that the deploy of a story has not released its retained store while the service is unstable.
func (in *incident) checkTracked(h runlog.Header) {
	if in.story == nil || in.story.config != retainedConfig {
		return
	}

	live := in.clouds[home].live
	for _, key := range slices.Sorted(maps.Keys(live)) {
		store := live[key]
		if !strings.HasPrefix(store.owner, h.Stack.Name+"/"+configID) {
			continue
		}
		if user := in.runningUser(store); user != nil && !user.health.ready(in.s.time()) && !in.isTracked(h.Stack.Name, store) {
			in.violate(runningIsTracked, "after run %s, no file has %s, but tasks of %s use it", h.RunID, store.id, user.id)
		}
	}
}

// isTracked reports whether a stack has a resource in use, as an orphan, or on its cleanup list.
func (in *incident) isTracked(stack string, t *liveResource) bool {
	ctx := context.Background()
	rec, _, err := in.states.Load(ctx, stack, region)
	if err != nil {
		return false
	}
	if in.isCurrent(t) || slices.ContainsFunc(rec.Orphans, func(o state.Orphan) bool { return o.Resource.PhysicalID == t.id }) {
		return true
	}

	sidecar, _, err := in.states.LoadSidecar(ctx, stack, region)
	return err == nil && slices.ContainsFunc(sidecar.Cleanup, func(old state.OldHalf) bool { return old.Resource.PhysicalID == t.id })
}
