package sim

import (
	"context"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/slipway-cdk/slipway/pkg/aws/acting"
	"github.com/slipway-cdk/slipway/pkg/rollout"
	"github.com/slipway-cdk/slipway/pkg/rollout/durable"
	"github.com/slipway-cdk/slipway/pkg/rollout/eventlog"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// This file checks the outcome of simulations in which rollouts compete for one stack. It relies only on the order of the changes to the
// simulated cloud, and on the users' requests. It does not use the engine's own records of which rollout is newer, what the stack looked
// like earlier, or which version is deployed.

// These are the invariants that must hold when several rollouts (staged deploys to several environments) try to deploy the same stack.
const (
	keepsNewerWork = "no rollout writes over a newer rollout, or over a deploy that came after it began"
	staysDeployed  = "once a newer rollout has deployed, no older one writes"
	runsAsPlanned  = "an approved deploy never runs on a stack that somebody else has changed since its plan"
	endsOnNewest   = "the stack ends on the version of the newest rollout that succeeded"
	noFalseAlarm   = "a rollout that nothing has disturbed does not fail as stale"
	endsItsStage   = "with supersede, only a revert keeps an older rollout from testing and reverting its deploy"
)

// deployment is one deploy of the contested stack, requested either by a rollout or directly by a user.
type deployment struct {
	by        *racer
	requested time.Time
	// isRevert is true if the deployment returns the stack to an earlier version.
	isRevert bool
	// plan identifies the list of changes that was computed for this deploy in advance. It is the zero value if there was none.
	plan planned
}

// planned identifies a plan by the run that creates it. It also holds the point in the simulation at which the plan was requested.
type planned struct {
	runID string
	moment
	// optional is true for the plan of a step without a level. It binds the deploy only if the step asks for an approval.
	optional bool
}

// cloudWrite is one create, update or delete of a resource in the fake AWS.
type cloudWrite struct {
	// runID is the run that made the change. before describes all resources as they were just before it.
	runID, before string
	// cleanup is true if the change deletes an old resource that is no longer in the stored state.
	cleanup bool
}

// moment is a point in time in a simulation. It is defined by the number of resource changes so far, and by the set of deploys that have
// ended.
type moment struct {
	writes int
	ended  map[string]bool
	// absent is true if the stack had no state.
	absent bool
}

func (w *world) moment() moment {
	m := moment{writes: len(w.race.writes), ended: map[string]bool{}}
	_, _, err := w.states.Load(context.Background(), w.stacks[0].name, region)
	m.absent = state.IsNotFound(err)
	for id := range w.race.deployments {
		h, err := w.log.Header(context.Background(), id)
		m.ended[id] = err == nil && h.Status == runlog.StatusClosed || strings.HasPrefix(id, otherToolRun) && len(w.otherToolStacks) == 0
	}
	return m
}

// since returns the index in r.writes of the first resource change after the point in time m. If the stack did not exist at m, and was
// later created and destroyed, the changes up to that destroy are skipped.
func (r *race) since(m moment) int {
	for i := len(r.writes) - 1; m.absent && i > m.writes; i-- {
		if r.writes[i].before == "" {
			return i
		}
	}
	return m.writes
}

// noteRequest records a plan or deploy that a rollout (a staged deploy to several environments) is about to start. After a retry, it may be
// called again with the same run ID.
func (w *world) noteRequest(r *racer, work durable.Work, runID string) {
	// Skip a run that is already recorded. Also skip a run that only publishes assets, because it neither plans nor changes resources.
	if w.race.requested[runID] || work.Options.AssetsOnly {
		return
	}
	// A plan without an outline only names the data at risk, and does not bind the run.
	if work.Command == runlog.CommandPlan && !work.Options.Outline && r.stepPlan.runID == "" {
		return
	}
	w.race.requested[runID] = true
	plan := &r.stepPlan
	if work.Returning {
		plan = &r.revertPlan
	}
	if work.Command == runlog.CommandPlan {
		// A plan with warnings is repeated without leniency, to find its errors. The deploy is still bound to the first one.
		if !work.Options.Lenient && plan.runID != "" && !w.race.stepsAsk {
			return
		}
		if h, err := w.log.Header(context.Background(), plan.runID); err == nil && h.Result == runlog.ResultFailed {
			r.planFailed = true
		}
		*plan = planned{runID: runID, moment: w.moment(), optional: work.Options.Lenient && !work.Returning}
		return
	}

	d := deployment{by: r, requested: w.s.time(), isRevert: work.Returning, plan: *plan}
	if plan.optional && !w.hasAskedForApproval(r) {
		d.plan = planned{}
	}
	w.race.deployments[runID] = d
}

func (w *world) hasAskedForApproval(r *racer) bool {
	_, events := w.rolloutEvents(r.id)
	return slices.ContainsFunc(events, func(e eventlog.Event) bool { return e.Type == rollout.ApprovalRequested })
}

// noteCommand records a deploy or destroy that a user is about to start directly, and not through a rollout (a staged deploy to several
// environments). It does nothing unless the simulation has competing rollouts.
func (w *world) noteCommand(runID string) {
	if w.race != nil {
		w.race.deployments[runID] = deployment{by: w.race.hotfix, requested: w.s.time()}
	}
}

// otherToolRun is the prefix of the made-up run IDs under which the simulation records the deploys of cdkd, another CDK deploy tool.
const otherToolRun = "cdkd-"

// noteOtherTool records that cdkd, another deploy tool, is about to change the stack. The checks treat that change like a deploy that a
// user started outside any rollout.
func (w *world) noteOtherTool(p *process) {
	if w.race != nil {
		id := otherToolRun + number(p.id)
		w.race.deployments[id] = deployment{by: w.race.hotfix, requested: w.s.now}
		w.race.writes = append(w.race.writes, cloudWrite{runID: id, before: w.clouds[home].describe()})
	}
}

// describe returns a snapshot of all resources as a string. The string changes whenever a resource changes.
func (c *cloud) describe() string {
	var b strings.Builder
	for _, key := range slices.Sorted(maps.Keys(c.live)) {
		b.WriteString(key + ": " + textOf(c.live[key].typ, c.live[key].props) + "\n")
	}
	return b.String()
}

// checkRaceWrite checks a resource change against the invariants for competing rollouts. It is called before every create, update and delete.
func (w *world) checkRaceWrite(ctx context.Context) {
	if w.race == nil {
		return
	}
	w.access.mu.Lock()
	runID := w.access.requests[acting.Of(ctx).RunID].Root
	w.access.mu.Unlock()
	d, known := w.race.deployments[runID]
	if !known {
		w.violate(keepsNewerWork, "run %q changes a resource, and nobody has requested it", acting.Of(ctx).RunID)
		return
	}
	w.race.writes = append(w.race.writes, cloudWrite{runID: runID, before: w.clouds[home].describe()})
	r := d.by
	if r == w.race.hotfix {
		return
	}
	for _, other := range w.race.racers {
		if other.age > r.age && other.deployed {
			w.violate(staysDeployed, "%s writes in run %s after %s has deployed", r, runID, other)
		}
	}
	if by := w.race.changedBy(0, func(other *racer) bool { return other.age > r.age }); by != nil {
		w.violate(keepsNewerWork, "%s writes in run %s over a change of %s", r, runID, by)
	}
	isHotfix := func(other *racer) bool { return other == w.race.hotfix }
	if r.kind == forcedRetry && w.race.changedBy(r.of.start.writes, func(other *racer) bool { return isHotfix(other) || other.age > r.of.age && other != r }) != nil {
		w.recordSituation("a retry with --allow-stale overwrites newer work")
	}
	if d.isRevert && r.revertApproved {
		if w.race.changedBy(r.start.writes, isHotfix) != nil {
			w.recordSituation("an approved revert discards a hotfix")
		}
		w.race.discarded = len(w.race.writes)
	}
	if by := w.race.changedBy(max(w.race.since(r.start), w.race.discarded), isHotfix); by != nil {
		w.violate(keepsNewerWork, "%s writes in run %s over a change of %s", r, runID, by)
	}
	if d.plan.runID != "" && !w.race.startsAsAt(runID, d.plan.moment) {
		if by := w.race.changedBy(w.race.since(d.plan.moment), func(other *racer) bool { return other != r }); by != nil {
			w.violate(runsAsPlanned, "%s writes in run %s, and %s has changed the stack since plan %s", r, runID, by, d.plan.runID)
		}
	}
}

// startsAsAt reports whether a run that has written found the resources as the runs that had ended at m left them. A revert may
// have restored them meanwhile.
func (r *race) startsAsAt(runID string, m moment) bool {
	first := slices.IndexFunc(r.writes, func(write cloudWrite) bool { return write.runID == runID })
	next := slices.IndexFunc(r.writes, func(write cloudWrite) bool { return !m.ended[write.runID] })
	return r.writes[first].before == r.writes[next].before
}

// noteCleanup is called for a delete. It marks the last recorded change as a cleanup if the stack's metadata file (the sidecar) already
// listed the resource as an old one that awaits deletion.
func (w *world) noteCleanup(deleted *liveResource) {
	if w.race == nil || len(w.race.writes) == 0 {
		return
	}
	name, _, _ := strings.Cut(deleted.owner, "/")
	rec, _, _ := w.states.Load(context.Background(), name, home.region) // ignore errors, because a new stack has neither state nor a sidecar
	sidecar, _, _ := w.states.LoadSidecar(context.Background(), name, home.region)
	w.race.writes[len(w.race.writes)-1].cleanup = slices.ContainsFunc(sidecar.Pending(rec), func(old state.OldHalf) bool {
		return old.Resource.ResourceType == deleted.typ && old.Resource.PhysicalID == deleted.id
	})
}

// changedBy looks in r.writes, from the index from on, for a deploy that changed the stack and whose requester satisfies matches. It
// returns that requester (a rollout or a user's direct deploy), or nil. It ignores a deploy that rolled everything back, or that has since
// only deleted resources that were already replaced. It also ignores the deploy that made the last write.
func (r *race) changedBy(from int, matches func(*racer) bool) *racer {
	first := 0
	for next, write := range r.writes {
		if write.runID == r.writes[first].runID {
			continue
		}
		by := r.deployments[r.writes[first].runID].by
		changes := slices.ContainsFunc(r.writes[min(max(first, from), next):next], func(w cloudWrite) bool { return !w.cleanup })
		if changes && next > from && matches(by) && write.before != r.writes[first].before && write.before != r.writes[max(first, from)].before {
			return by
		}
		first = next
	}
	return nil
}

// checkRace is called after several rollouts (staged deploys) have competed for one stack. It checks how each of them ended, and that the
// stack has the app version of the newest one that succeeded.
func (w *world) checkRace() {
	var newest *racer
	for _, r := range w.race.racers {
		s, events := w.rolloutEvents(r.id)
		if !s.Over() || s.Complete == (s.Failure != nil) {
			w.violate("every rollout ends", "%s is %s", r, s.Status)
		}
		if s.Complete && r.app != nil && (newest == nil || r.age >= newest.age) {
			newest = r
		}
		for _, e := range events {
			w.checkFailureEvent(r, e)
		}
	}
	if newest == nil {
		return
	}
	if w.race.wrote(func(by *racer) bool { return by == w.race.hotfix || by.age >= newest.age && by != newest }, newest.start.writes) {
		// A user's direct deploy, or a rollout that is at least as new, has changed the stack since. The final version may therefore
		// differ. checkRaceWrite has already checked each of those changes.
		return
	}
	marker := w.stacks[0].name + "/" + newest.app.resources[0].id + " v" + number(newest.app.resources[0].text)
	if live := w.clouds[home].describe(); !strings.Contains(live, marker) && !w.touched[ownerOf(marker)] {
		w.violate(endsOnNewest, "%s has succeeded with %q, and the resources are\n%s", newest, marker, live)
	}
}

// wrote reports whether a rollout or hotfix that satisfies the predicate has changed a resource. It searches r.writes from the given index
// on.
func (r *race) wrote(matches func(*racer) bool, from int) bool {
	return slices.ContainsFunc(r.writes[from:], func(write cloudWrite) bool { return matches(r.deployments[write.runID].by) })
}

// checkFailureEvent checks that a rollout's failure event has a legitimate cause. It also records the scenarios that the event covers.
func (w *world) checkFailureEvent(r *racer, e eventlog.Event) {
	kind := r.kind
	reason := e.Data.Reason[strings.LastIndexByte(e.Data.Reason, '.')+1:]
	w.checkStageIsNotCutShort(r, e)
	switch e.Type {
	case rollout.RolloutSucceeded:
		w.s.met[kind+" succeeds"] = true
	case eventlog.RevertSucceeded:
		if r.app != nil {
			w.s.met["a failed stage is reverted"] = true
		}
	case eventlog.Warned:
		if strings.Contains(e.Message, "waits until the older rollout") {
			w.s.met["a step waits for the stage of an older rollout"] = true
		}
		if strings.Contains(e.Message, "waits for the run") {
			w.s.met["a run waits for that of an older rollout"] = true
		}
	case rollout.StepFailed, eventlog.RevertFailed:
		if e.Type == eventlog.RevertFailed && r.app != nil {
			kind = "the revert of a stage"
		}
		w.s.met[kind+" fails: "+reason] = true
		spoiled := slices.ContainsFunc(w.race.racers, func(one *racer) bool {
			return one.app != nil && slices.ContainsFunc(one.app.resources, func(res *resource) bool { return res.bad })
		})
		switch {
		case reason == "stale", reason == "superseded" && w.race.supersede:
			w.checkStaleRollout(r, e)
		case reason == "function_failed" && r.failing, reason == "run_failed" && (spoiled || w.hadFault()):
		case (reason == "run_failed" || reason == "plan_refused") && strings.Contains(e.Data.Error, "can't change from Custom::"):
			// The versions are generated independently, so one may give another type to a custom resource of the other. That is refused.
		default:
			w.violate("a rollout fails for its work alone", "%s: %s: %s", r, reason, e.Data.Error)
		}
	}
}

// checkStageIsNotCutShort checks that no newer rollout, other than a revert, has ended a rollout's test or prevented its revert.
func (w *world) checkStageIsNotCutShort(r *racer, e eventlog.Event) {
	inTest := e.Type == rollout.StepFailed && e.Data.StepType == rollout.StacksSteps+"smoke"
	inRevert := r.app != nil && (e.Type == eventlog.RevertFailed || strings.HasPrefix(e.Message, "the revert of e is skipped"))
	if !w.race.supersede || (!inTest && !inRevert) {
		return
	}

	for _, other := range w.race.racers {
		if other.app != nil && strings.Contains(e.Data.Error+e.Message, "the newer rollout "+other.id) {
			w.violate(endsItsStage, "%s: %s%s", r, e.Data.Error, e.Message)
		}
	}
}

// checkStaleRollout checks a rollout that failed with the result "stale", which means that the stack changed or a newer rollout took over.
// Some other deployment must exist that could have caused this.
func (w *world) checkStaleRollout(r *racer, e eventlog.Event) {
	for _, cause := range []string{"the newer rollout", "after this rollout began", "after the plan"} {
		if strings.Contains(e.Data.Error, cause) {
			w.s.met["stale: "+cause] = true
		}
	}
	for _, other := range w.race.racers {
		if other.age > r.age && strings.Contains(e.Data.Error, other.id) && !w.race.wrote(func(by *racer) bool { return by == other }, 0) {
			w.s.met["stale: a newer rollout that has changed nothing"] = true
		}
	}
	plan := r.stepPlan
	if e.Type == eventlog.RevertFailed || r.app == nil {
		plan = r.revertPlan
	}
	if r.planFailed && strings.Contains(e.Data.Error, "were not known") {
		// This failure is legitimate. The rollout could not compute the changes in advance, so the approver did not see them. A deploy may
		// not delete resources that the approver has not seen listed.
		return
	}
	for id, d := range w.race.deployments {
		newer := d.by.age > r.age || d.by == w.race.hotfix && !r.start.ended[id]
		sincePlan := plan.runID != "" && d.by != r && !plan.ended[id]
		if (newer || sincePlan) && !d.requested.After(e.Time.Add(maxSkew)) {
			return
		}
	}
	w.violate(noFalseAlarm, "%s: %s", r, e.Data.Error)
}
