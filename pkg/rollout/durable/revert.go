package durable

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/engine/revert"
	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/diag/codes"
	"github.com/slipway-cdk/slipway/pkg/lib/texts"
	"github.com/slipway-cdk/slipway/pkg/plan/planrisk"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/rollout"
	"github.com/slipway-cdk/slipway/pkg/rollout/eventlog"
	"github.com/slipway-cdk/slipway/pkg/rollout/spec"
	"github.com/slipway-cdk/slipway/pkg/rollout/versions"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// A revert returns environments to an earlier version. If a stage with "on_failure: revert" fails, the revert runs after the rollout's
// program. For a revert command, it runs instead of the program. Because the revert is not part of the program, it runs even after a
// failure that aborts the program.

// afterFailure handles a failed stage by marking the versions that it deployed as unhealthy. If the stage is configured to revert on
// failure, afterFailure returns the revert to perform. Otherwise it returns nil.
func (t *turn) afterFailure(ctx context.Context) (*revertProgress, error) {
	failure := t.summary.Failure
	if failure == nil || failure.Stage == "" || t.order.Legacy || !blamesVersion(failure) {
		return nil, nil
	}
	if stop, err := t.Stopped(ctx, t.order.ID); err != nil || stop != nil {
		return nil, err
	}
	stage := failure.Position[:1]
	deployed := t.begunIn(stage[0], spec.DeployType)
	err := t.updateRecords(ctx, stackRefsOf(deployed), func(r *versions.Record) {
		// A newer rollout may have claimed the stack. If that is why the stage has failed, the version is not to blame.
		if r.Rank == t.order.Rank() || !eventlog.HasReason(failure, "stale") {
			r.MarkUnhealthy(t.order.Version())
		}
	})
	if err != nil || !slices.ContainsFunc(t.order.Steps(), func(s spec.Step) bool { return s.Within(stage) && s.RevertsOnFailure }) {
		return nil, err
	}
	for _, target := range t.begunIn(stage[0], spec.DestroyType) {
		t.warn("the revert does not bring back %s, which the stage has begun to destroy", target.Place)
	}
	return t.revertOf(ctx, deployed)
}

// begunIn returns the stacks for which a step of the given type has started within one stage (a group of steps). The most recently started
// stack comes first.
func (t *turn) begunIn(stage int, stepType string) (targets []spec.Target) {
	for _, e := range slices.Backward(t.j.Events) {
		if e.Type == rollout.ServiceStarted && e.Data.StepType == stepType && e.Data.Position[0] == stage {
			if target, err := t.order.Target(e.Data.Environment, e.Data.Service); err == nil && !has(targets, target.Place) {
				targets = append(targets, target)
			}
		}
	}
	return targets
}

// revertOf prepares a revert of this rollout's changes to the given stacks. It skips the environments in which this rollout changed
// nothing.
func (t *turn) revertOf(ctx context.Context, targets []spec.Target) (*revertProgress, error) {
	progress := &revertProgress{}
	var last []spec.Return // These may have to wait for a newer rollout, which must not delay the others.
	for len(targets) > 0 {
		environment := targets[0].Environment
		here := func(target spec.Target) bool { return target.Environment == environment }
		own := slices.DeleteFunc(slices.Clone(targets), func(target spec.Target) bool { return !here(target) })
		targets = slices.DeleteFunc(targets, here)

		stacks, err := t.stacksToRevert(ctx, own)
		if err != nil {
			return nil, err
		}
		moved, err := t.hasMoved(ctx, environment)
		if err != nil {
			return nil, err
		}

		decision := revert.DecideAfterFailure(versions.Histories(stacks), t.order.Version(), moved)
		switch {
		case len(decision.Stacks) == 0 && len(decision.Left) > 0:
			t.warn("%s can't be reverted, because there is no earlier version of %s", environment, stackNames(decision.Left))
		case len(decision.Stacks) == 0:
		case slices.ContainsFunc(stacks, t.hasNewerClaim):
			last = append(last, versions.ReturnOf(stacks, decision))
		default:
			progress.Returns = append(progress.Returns, versions.ReturnOf(stacks, decision))
		}
	}

	progress.Returns = append(progress.Returns, last...)
	return progress, nil
}

// stacksToRevert observes the stacks that a failed stage has claimed in one environment. If a newer rollout has deployed one, it leaves
// out all that such a rollout has claimed.
func (t *turn) stacksToRevert(ctx context.Context, targets []spec.Target) ([]versions.Observed, error) {
	environment := targets[0].Environment
	if !slices.ContainsFunc(runsOfCurrentStage(t.j.Events), func(e eventlog.Event) bool { return e.Data.Environment == environment }) {
		return nil, nil
	}

	stacks, err := t.observeStacks(ctx, stackRefsOf(targets))
	if err != nil {
		return nil, err
	}
	for i, s := range stacks { // A newer claim may be for another environment or role.
		if last := s.LastDeploy(); last != nil {
			stacks[i].Deploy = &versions.Deploy{Version: t.order.Version(), Rank: last.Rank, Target: targets[i], Options: last.Options}
		}
	}
	stacks = slices.DeleteFunc(stacks, func(s versions.Observed) bool { return s.Deploy == nil })
	if !slices.ContainsFunc(stacks, t.isTakenOver) {
		return stacks, nil
	}

	claimed := slices.DeleteFunc(slices.Clone(stacks), func(s versions.Observed) bool { return !t.hasNewerClaim(s) })
	return slices.DeleteFunc(stacks, t.hasNewerClaim), t.reportSkippedRevert(ctx, environment, claimed)
}

// reportSkippedRevert reports the stacks of an environment that are not reverted, because a newer rollout has claimed them. If they still
// run the failed version, somebody has to act, and the revert counts as failed.
func (t *turn) reportSkippedRevert(ctx context.Context, environment string, claimed []versions.Observed) error {
	version := t.order.Version()
	changed := slices.ContainsFunc(claimed, func(s versions.Observed) bool {
		return !s.RunsVersion(version, t.order.Start.Baseline[s.Stack.String()])
	})
	decision := revert.DecideAfterFailure(versions.Histories(claimed), version, false)

	newer := claimed[0].Rollout
	why := "the newer rollout " + newer + " has taken over " + stackNames(collections.Map(claimed, func(s versions.Observed) addrs.StackRef { return s.Stack }))
	if changed || len(decision.Stacks) == 0 {
		t.warn("the revert of %s is skipped, because %s", environment, why)
		return nil
	}

	open, err := t.IsOpen(ctx, newer)
	if err != nil {
		return err
	}
	failed := spec.Failf("stale", "the revert is skipped, because %s, although it has changed nothing there", why)
	e := eventlog.Event{
		Type: eventlog.RevertFailed, Version: decision.To, Data: rollout.Data{Environment: environment, Reason: failed.Reason, Error: failed.Message},
	}
	if open {
		note := diag.Say("First run ", diag.Slipway("cancel", newer), ", unless that rollout fixes the failure.")
		e.Message = note.Plain
		e.Advised = note.Advised
	}
	t.emit(e)
	return nil
}

func stackNames(stacks []addrs.StackRef) string {
	return strings.Join(collections.Map(stacks, func(s addrs.StackRef) string { return s.Name }), ", ")
}

// maxCause limits the characters of each text that explains a revert.
const maxCause = 400

// auditOfRevert returns what approvers are told of a revert, or nil for other work. It has no error but an alarm's, because the record is
// published and kept for good.
func (t *turn) auditOfRevert(w Work) *runlog.Revert {
	if !w.Returning {
		return nil
	}

	revert := &runlog.Revert{Version: w.Version}
	failure := t.summary.Failure
	if t.order.Revert != nil || failure == nil {
		return revert
	}

	revert.Stage = texts.Fit(failure.Stage, maxCause)
	if strings.HasSuffix(failure.Reason, "."+alarmFired) {
		revert.Alarm = texts.Fit(failure.Error, maxCause)
	}
	return revert
}

func returnKey(i int) string { return fmt.Sprint("revert/", i) }

// revert advances a revert that is in progress. It returns the state machine's next step, or nil when the revert has ended. If one
// environment fails to revert, the others are still reverted.
func (t *turn) revert(ctx context.Context) (*step, error) {
	r := t.j.Revert
	for r.Open() {
		if t.j.Pending == nil {
			t.j.Pending = &pendingCall{Since: t.now()}
		}
		if t.outOfTime() {
			return &step{Kind: kindAgain}, nil
		}
		if err := t.flush(ctx); err != nil {
			return nil, err
		}
		advance := t.deployReturn
		affected := r.Returns[r.Next : r.Next+1]
		if !r.Planned {
			advance = t.planRevert
			affected = r.Returns
		} else if t.summary.Approval != nil {
			advance = t.awaitRevertApproval
			affected = r.Returns
		}
		err := advance(ctx)
		if next, waits := errors.AsType[*step](err); waits {
			return next, nil
		}
		failed, ok := errors.AsType[*spec.Failure](err)
		if err != nil && !ok {
			return nil, err
		}
		if failed != nil {
			for _, one := range affected {
				t.endReturn(one, failed, nil)
			}
		}
		t.j.Pending = nil
	}
	return nil, nil
}

// maxRevertedStacks limits how many stacks the result of a revert names.
const maxRevertedStacks = 6

// returnEvents returns an event for each version that the stacks of an environment have returned to.
func (t *turn) returnEvents(r spec.Return) (events []eventlog.Event) {
	names := map[string][]string{}
	stacks := decisionOf(t.order, r).Stacks
	for _, target := range r.Targets {
		one, returns := stacks[target.Place.String()]
		if !returns {
			continue
		}

		version := cmp.Or(one.Rollout, one.Version)
		if names[version] == nil {
			events = append(events, eventlog.Event{
				Type: eventlog.RevertSucceeded, Data: rollout.Data{Environment: r.Environment}, Version: version, Commit: one.Commit,
			})
		}
		names[version] = append(names[version], target.Place.Name)
	}

	split := slices.ContainsFunc(t.j.Revert.Returns, func(other spec.Return) bool { return other.Environment == r.Environment && other.To != r.To })
	if len(events) > 1 || split {
		for i, e := range events {
			events[i].Data.Service = texts.FirstFew(names[e.Version], maxRevertedStacks)
		}
	}
	return events
}

// endReturn emits the events that say whether one environment was reverted. failed is nil on success. If the user started this rollout only
// to revert, the rollout ends after its last environment.
func (t *turn) endReturn(r spec.Return, failed *spec.Failure, missing []addrs.StackRef) {
	events := t.returnEvents(r)
	if failed != nil {
		data := rollout.Data{Environment: r.Environment, Reason: failed.Reason, Error: failed.Message}
		events = []eventlog.Event{{Type: eventlog.RevertFailed, Data: data, Version: r.To}}
		t.keepAdvice(failed)
	}

	e := &events[len(events)-1]
	if len(r.Left) > 0 {
		e.Message = "These stacks are newer than that version, and stay until you destroy them: " + stackNames(r.Left) + "."
	}
	if len(missing) > 0 {
		e.Code = codes.RevertLacksStacks
		e.Message = texts.JoinNonEmpty(" ", "These stacks of that version are not deployed: "+stackNames(missing)+".", e.Message)
	}

	t.emit(events...)
	t.j.Revert.Next++
	if t.j.Revert.Open() || t.order.Revert == nil {
		return
	}
	if i := slices.IndexFunc(t.j.Events, func(e eventlog.Event) bool { return e.Type == eventlog.RevertFailed }); i >= 0 {
		t.emit(t.summary.CloseOut(t.j.Events[i].Data.Reason, t.j.Events[i].Data.Error)...)
	} else {
		t.emit(eventlog.Event{Type: rollout.RolloutSucceeded})
	}
}

// deployReturn reverts the next environment to its earlier version, by deploying the plan that was made for it. If that plan replaces a
// stateful resource, the replacement has already been approved.
func (t *turn) deployReturn(ctx context.Context) error {
	key := returnKey(t.j.Revert.Next)
	r := t.j.Revert.Returns[t.j.Revert.Next]
	w, err := t.returnWork(ctx, t.order, r)
	if err != nil {
		return err
	}
	made := t.planOf(key)
	if made == nil {
		return spec.Failf(codes.VersionUnavailable, "the version %s could not be planned", r.To)
	}
	if failed := cmp.Or(made.Failure, made.Blocked); failed != nil {
		return failed
	}
	shown, err := t.show(ctx, *made)
	if err != nil {
		return err
	}
	w.Options.ForceStatefulRecreation = planrisk.NeedsForce(shown.Stacks)
	w.Chosen.NeedsApproval = made.ByRule != nil
	if len(t.j.Pending.Jobs) == 0 {
		if err := t.reclaim(ctx, r); err != nil {
			return err
		}
		t.emit(eventlog.Event{Type: eventlog.RevertStarted, Data: rollout.Data{Environment: r.Environment}, Version: r.To})
	}
	if _, err := t.runJob(ctx, job{key: key, work: w, approved: made}); err != nil {
		return err
	}
	missing, err := t.missingAfter(ctx, r)
	if err == nil {
		t.endReturn(r, nil, missing)
	}
	return err
}

// missingAfter returns the stacks that a version has deployed to an environment, and that don't exist after the return to it.
func (t *turn) missingAfter(ctx context.Context, r spec.Return) (missing []addrs.StackRef, _ error) {
	if !spec.ValidID(r.To) { // A plain deploy has made the version.
		return nil, nil
	}
	source, err := t.readOrder(ctx, r.To)
	if source == nil || err != nil {
		return nil, err
	}
	for _, target := range source.Targets() {
		if target.Environment != r.Environment || !source.DeploysFrom(nil, target) {
			continue
		}
		now, err := t.observe(ctx, target.Place)
		if unlessFailure(err) != nil {
			return nil, err
		}
		if now.record == nil {
			missing = append(missing, target.Place)
		}
	}
	return missing, nil
}
