package sim

import (
	"context"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/slipway-cdk/slipway/pkg/aws/acting"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// The invariants about unfinished resources.
const (
	successIsStable  = "no deploy succeeds over an unfinished resource, unless it has --no-wait and names it"
	rollbackReverts  = "a rollback that succeeds leaves no unfinished resource of a failed deploy"
	dependentsWait   = "no dependent of an unfinished resource starts"
	usedIsKept       = "nothing that an unfinished resource uses is deleted"
	workloadsAreKept = "a deploy deletes an earlier workload only after its replacement has finished"
	onlyTargetIsSent = "a rollback of several updates sends only the version from before the oldest"
)

// The scenarios that the incidents must cover, apart from the reasons to stop.
const (
	createHangs   = "a create hangs"
	updateHangs   = "an update hangs"
	revertHangs   = "a revert hangs"
	nestedHangs   = "a nested stack hangs"
	rollingHangs  = "a rolling update hangs"
	takeoverHangs = "a deploy takes over a wait"
	updateBlocked = "an update waits until its resource accepts writes"
	waitSkipped   = "--no-wait skips an unfinished resource"
	updatesMerged = "a rollback reverts several updates of a resource"
)

// samplePause is the shortest time between two reads of the runs.
const samplePause = 2 * time.Second

// sample reads the runs, and checks those that have closed or are stopping.
func (in *incident) sample() {
	elapsed := in.s.now.Sub(in.sampledAt)
	if elapsed < samplePause {
		return
	}

	in.open = nil
	for _, id := range slices.Sorted(maps.Keys(in.access.requests)) {
		if in.closed[id] {
			continue
		}
		h, err := in.log.Header(context.Background(), id)
		switch {
		case err != nil: // The request is stored before the header.
		case h.Status == runlog.StatusClosed:
			in.closed[id] = true
			in.checkResult(h)
			in.checkGoingBack(h)
		case h.Command != runlog.CommandCancel:
			in.open = append(in.open, h)
		}
	}

	in.checkStops()
	in.sampledAt = in.s.now
}

// hanging returns the workloads that are unfinished and not stable.
func (in *incident) hanging() (list []*liveResource) {
	live := in.clouds[home].live
	for _, key := range slices.Sorted(maps.Keys(live)) {
		if t := live[key]; !t.remnant && t.health.hangs(in.s.time()) {
			list = append(list, t)
		}
	}
	return list
}

// isCurrent reports whether a resource has an entry in its stack's state. One that only awaits its deletion has none.
func (in *incident) isCurrent(t *liveResource) bool {
	stack, id, _ := strings.Cut(t.owner, "/")
	rec, _, err := in.states.Load(context.Background(), stack, region)
	return err == nil && rec.Resources[id] != nil && rec.Resources[id].PhysicalID == t.id
}

func (in *incident) requestOf(runID string) runRequest {
	in.access.mu.Lock()
	defer in.access.mu.Unlock()
	return in.access.requests[runID]
}

// checkResult compares the success of a deployment or of an outermost stack with its workloads. A partial deploy claims no success, but it
// can skip a wait and discard the journal like a successful one.
func (in *incident) checkResult(h runlog.Header) {
	succeeded := h.Result == runlog.ResultSucceeded
	partialDeploy := h.Result == runlog.ResultPartial && h.Command == runlog.CommandDeploy && h.Kind == runlog.KindStack
	if !succeeded && !partialDeploy || isNested(h.Stack.Name) {
		return
	}

	for _, t := range in.hanging() {
		stack, id, _ := strings.Cut(t.owner, "/")
		covered := h.Kind == runlog.KindDeployment || h.Stack.Name == state.OutermostStack(stack)
		if !covered || !in.isCurrent(t) || in.isOvertaken(h, t) {
			continue
		}

		noWait := in.requestOf(h.RunID).Options.Wait == provider.WaitNone
		switch {
		case h.Command == runlog.CommandRollback && !t.health.accepted:
			in.violate(rollbackReverts, "run %s leaves %s as %q", h.RunID, t.id, textOf(t.typ, t.props))
		case h.Command != runlog.CommandDeploy, in.hasNewID(t):
		case noWait && in.isNamedByStack(h, stack, id):
			t.health.accepted = true
			in.recordSituation(waitSkipped)
		case succeeded:
			in.violate(successIsStable, "run %s succeeds, but %s of %s is not stable", h.RunID, t.id, t.owner)
		}
	}
}

// isOvertaken reports whether another deployment has written a workload since a run began. A deployment holds no lock, and a stack's run
// may have released its lock just before the sample.
func (in *incident) isOvertaken(h runlog.Header, t *liveResource) bool {
	return t.health.writtenBy != h.Root && t.health.writtenAt.After(h.CreatedAt.Add(-maxSkew))
}

// isNamedByStack reports whether the run of one of a deployment's stacks lists a resource as unstable.
func (in *incident) isNamedByStack(h runlog.Header, stack, id string) bool {
	for _, child := range must(in.log.ListRuns(context.Background(), runlog.Filter{Root: h.Root})) {
		named := slices.ContainsFunc(child.Unstable, func(u runlog.Unstable) bool { return u.Stack == stack && u.LogicalID == id })
		if named && !isNested(child.Stack.Name) {
			return true
		}
	}
	return false
}

func isNested(stack string) bool { return stack != state.OutermostStack(stack) }

func refersTo(text string, t *liveResource) bool { return slices.Contains(strings.Fields(text), t.id) }

// checkStart checks the first request of a create or an update.
func (in *incident) checkStart(ctx context.Context, req provider.Request) {
	runID := acting.Of(ctx).RunID
	if req.Undoing || req.Repeat || ctx.Err() != nil {
		return
	}

	for _, t := range in.hanging() {
		skipped := in.requestOf(runID).Options.Wait == provider.WaitNone && t.health.usable
		if refersTo(textOf(req.Type, req.Properties), t) && !skipped {
			in.violate(dependentsWait, "run %s writes %s/%s, but %s is not stable", runID, req.Stack, req.LogicalID, t.id)
		}
	}
}

// checkRevert checks an update that the rollback command sends. The journal keeps its segments until that run closes.
func (in *incident) checkRevert(ctx context.Context, req provider.Request) {
	runID := acting.Of(ctx).RunID
	if !req.Undoing || ctx.Err() != nil || in.requestOf(in.requestOf(runID).Root).Command != runlog.CommandRollback {
		return
	}

	versions := in.versionsBeforeUpdates(req)
	if len(versions) < 2 || in.refersToDeleted(versions[0]) { // What the oldest version uses has to be recreated first.
		return
	}

	in.recordSituation(updatesMerged)
	if sent := textOf(req.Type, req.Properties); sent != versions[0] {
		in.violate(onlyTargetIsSent, "run %s sends %q instead of %q", runID, sent, versions[0])
	}
}

// versionsBeforeUpdates returns the texts that a resource had before each of its updates in the journal, oldest first. It returns nil if
// the journal has another change of its logical ID.
func (in *incident) versionsBeforeUpdates(req provider.Request) (texts []string) {
	journal, _, err := in.states.LoadJournal(context.Background(), req.Stack, region)
	if err != nil {
		return nil
	}

	for _, seg := range journal.Segments {
		for _, op := range seg.Operations {
			if op.LogicalID != req.LogicalID {
				continue
			}
			if op.ChangeType != state.ChangeUpdate || op.PreviousState.PhysicalID != op.PhysicalID {
				return nil
			}
			texts = append(texts, textOf(req.Type, op.PreviousState.Properties))
		}
	}
	return texts
}

// refersToDeleted reports whether a text names a resource that has been deleted.
func (in *incident) refersToDeleted(text string) bool {
	return slices.ContainsFunc(strings.Fields(text), func(id string) bool { return in.deleted[id] })
}

func (in *incident) checkDelete(runID string, gone *liveResource) {
	in.deleted[gone.id] = true
	if gone.typ == definitionKind.name {
		return // Running tasks outlive their definition.
	}
	if gone.remnant && gone.createdBy == deploymentOf(runID) {
		return // Its own failed create removes it, so no version of the app has had it.
	}
	in.checkUnusedByTasks(runID, gone)
	for _, t := range in.hanging() {
		if refersTo(t.health.served+" "+textOf(t.typ, t.props), gone) && in.isCurrent(t) && !in.leavesWithItsUse(runID, t) {
			in.violate(usedIsKept, "run %s deletes %s, but %s of %s is not stable", runID, gone.id, t.id, t.owner)
		}
	}

	if in.requestOf(runID).Command == runlog.CommandDestroy {
		for _, t := range in.clouds[home].live {
			t.health.destroyed = t.health.destroyed || isSameWorkload(t, gone)
		}
	}

	earlier := gone.health.writtenBy != "" && !gone.remnant && !gone.health.destroyed && gone.createdBy != deploymentOf(runID)
	if !earlier || in.requestOf(runID).Command != runlog.CommandDeploy {
		return
	}

	in.checkSuccessorServes(runID, gone)
	for _, t := range in.clouds[home].live {
		if t != gone && isSameWorkload(t, gone) && t.health.served != "" {
			return
		}
	}
	in.violate(workloadsAreKept, "run %s deletes %s of %s", runID, gone.id, gone.owner)
}

// noteWait records the scenarios of a wait that lasts longer than that for a healthy workload.
func (in *incident) noteWait(req provider.Request, wait workloadWait) {
	if !wait.Blocked && wait.Deadline.Sub(in.s.time()) > workloadTimeout-workloadStart {
		return
	}

	in.waiting = true
	for scenario, met := range map[string]bool{
		createHangs: wait.Creates, updateHangs: !wait.Creates && wait.Wrote, revertHangs: req.Undoing, nestedHangs: isNested(req.Stack),
		rollingHangs: wait.Rolls, takeoverHangs: !wait.Wrote, updateBlocked: wait.Blocked,
	} {
		if met {
			in.recordSituation(scenario)
		}
	}
}

// judged shows the creates and updates of a provider to an incident's invariants.
type judged struct {
	provider.Provider
	in *incident
}

// Create implements provider.Provider.
func (j judged) Create(ctx context.Context, req provider.Request) (provider.Progress, error) {
	j.in.checkStart(ctx, req)
	progress, err := j.Provider.Create(ctx, req)
	j.in.noteFailure(ctx, req, err)
	return progress, err
}

// Update implements provider.Provider.
func (j judged) Update(ctx context.Context, req provider.Request) (provider.Progress, error) {
	j.in.checkStart(ctx, req)
	j.in.checkRevert(ctx, req)
	j.in.checkRollbackIsOff(ctx, req)
	progress, err := j.Provider.Update(ctx, req)
	j.in.noteFailure(ctx, req, err)
	return progress, err
}
