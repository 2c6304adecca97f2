package durable

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/diag/codes"
	"github.com/slipway-cdk/slipway/pkg/lib/parallel"
	"github.com/slipway-cdk/slipway/pkg/lib/texts"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/plan/plancheck"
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
		at := r.Index(t.order.Version())
		if at == 0 || (at > 0 && !eventlog.HasReason(failure, "stale")) {
			r.Versions[at].Unhealthy = true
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
	revert := &revertProgress{}
	var last []spec.Return // These may have to wait for a newer rollout, which must not delay the others.
	for len(targets) > 0 {
		environment := targets[0].Environment
		here := func(target spec.Target) bool { return target.Environment == environment }
		stacks, err := parallel.Map(slices.DeleteFunc(slices.Clone(targets), func(target spec.Target) bool { return !here(target) }),
			func(target spec.Target) (versions.Observed, error) { return t.observeRecord(ctx, target.Place) })
		if err != nil {
			return nil, err
		}
		targets = slices.DeleteFunc(targets, here)
		stacks, onlyClaimed := t.withoutUnusedClaims(stacks)
		if err := t.reportSkippedRevert(ctx, environment, stacks); err != nil {
			return nil, err
		}
		if !slices.ContainsFunc(stacks, func(s versions.Observed) bool { return s.Index(t.order.Version()) == 0 && !s.Versions[0].LeftNothing() }) {
			continue
		}
		returns, left := versions.Undo(stacks, t.order.Version())
		if onlyClaimed {
			last = append(last, returns...)
		} else {
			revert.Returns = append(revert.Returns, returns...)
		}
		if len(returns) == 0 {
			t.warn("%s can't be reverted, because no rollout has deployed an earlier version of %s", environment, stackNames(left))
		}
	}

	revert.Returns = append(revert.Returns, last...)
	return revert, nil
}

// reportSkippedRevert reports the stacks of an environment that are not reverted, because a newer rollout has claimed them. If they still
// run the failed version, somebody has to act, and the revert counts as failed.
func (t *turn) reportSkippedRevert(ctx context.Context, environment string, stacks []versions.Observed) error {
	version := t.order.Version()
	claimed := slices.DeleteFunc(slices.Clone(stacks), func(s versions.Observed) bool { return s.Rank <= t.order.Rank() || s.Index(version) == 0 })
	hasRun := slices.ContainsFunc(runsOfCurrentStage(t.j.Events), func(e eventlog.Event) bool { return e.Data.Environment == environment })
	if len(claimed) == 0 || !hasRun {
		return nil
	}

	var running []versions.Observed
	for _, s := range claimed {
		if at, ok := versions.StillAt(s, version); ok {
			running = append(running, at)
		}
	}
	returns, _ := versions.Undo(running, version)
	newer := claimed[0].Rollout
	why := "the newer rollout " + newer + " has taken over " + stackNames(collections.Map(claimed, func(s versions.Observed) addrs.StackRef { return s.Stack }))
	if len(running) < len(claimed) || len(returns) == 0 {
		t.warn("the revert of %s is skipped, because %s", environment, why)
		return nil
	}

	open, err := t.IsOpen(ctx, newer)
	if err != nil {
		return err
	}
	failed := spec.Failf("stale", "the revert is skipped, because %s, although it has changed nothing there", why)
	e := eventlog.Event{
		Type: eventlog.RevertFailed, Version: returns[0].To, Data: rollout.Data{Environment: environment, Reason: failed.Reason, Error: failed.Message},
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

// returnWork returns the deployment that reverts one environment to an earlier version, as r specifies.
func (e *Engine) returnWork(ctx context.Context, o *spec.Order, r spec.Return) (Work, error) {
	if _, err := versions.StoreOf(e.Runs).Manifest(ctx, r.To); err != nil {
		return Work{}, unavailable(r.To, err)
	}
	source, err := e.Order(ctx, r.To)
	if err != nil {
		return Work{}, asFailure(codes.VersionUnavailable, err)
	}
	source.Origin.Role = o.Origin.Role
	source.Origin.Roles = o.Origin.Roles
	var services []string
	for _, target := range r.Targets {
		services = append(services, target.Service)
	}
	targets, err := source.Services(r.Environment, services)
	if err != nil {
		return Work{}, err
	}
	asVersion := *o
	// Drop this rollout's cdk.json settings. r.Options already includes those of the version that is being restored.
	asVersion.Settings = nil
	w, err := newWork(&asVersion, runlog.CommandDeploy, targets, r.Options)
	w.Version = r.To
	w.Returning = true
	w.Inherits = r.Parameters
	w.Commit = source.Origin.Commit
	w.Subject = source.Origin.Subject
	if o.Revert == nil {
		w.Message = "" // It is about the version that has failed.
	}
	w.Options.Replace = r.Replace
	// Like a rollback, a revert may switch a custom resource back to its earlier handler (ServiceToken), which a deploy normally refuses.
	w.Options.AllowHandlerChange = true
	return w, err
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
				t.endReturn(one, "", failed, nil)
			}
		}
		t.j.Pending = nil
	}
	return nil, nil
}

// maxRevertedStacks limits how many stacks the result of a revert names.
const maxRevertedStacks = 6

// endReturn emits the event that says whether one environment was reverted. failed is nil on success. If the user started this rollout only
// to revert, the rollout ends after its last environment.
func (t *turn) endReturn(r spec.Return, commit string, failed *spec.Failure, missing []addrs.StackRef) {
	e := eventlog.Event{Type: eventlog.RevertSucceeded, Data: rollout.Data{Environment: r.Environment}, Version: r.To, Commit: commit}
	if slices.ContainsFunc(t.j.Revert.Returns, func(other spec.Return) bool { return other.Environment == r.Environment && other.To != r.To }) {
		e.Data.Service = texts.FirstFew(collections.Map(r.Targets, func(target spec.Target) string { return target.Place.Name }), maxRevertedStacks)
	}
	if len(r.Left) > 0 {
		e.Message = "These stacks are newer than that version, and stay until you destroy them: " + stackNames(r.Left) + "."
	}
	if len(missing) > 0 {
		e.Code = codes.RevertLacksStacks
		e.Message = texts.JoinNonEmpty(" ", "These stacks of that version are not deployed: "+stackNames(missing)+".", e.Message)
	}
	if failed != nil {
		e.Type = eventlog.RevertFailed
		e.Data.Reason = failed.Reason
		e.Data.Error = failed.Message
		t.keepAdvice(failed)
	}
	t.emit(e)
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

// planRevert plans the revert of each environment. It requests an approval if any of the reverts puts data at risk, discards a change that was
// made outside a rollout, skips a version, or can't restore the earlier version.
func (t *turn) planRevert(ctx context.Context) error {
	var previews []preview
	for i, r := range t.j.Revert.Returns {
		w, err := t.returnWork(ctx, t.order, r)
		if unlessFailure(err) != nil {
			return err
		}
		if err == nil { // An environment that can't be reverted gets no plan. deployReturn reports its failure later.
			w.Options.Outline = true
			previews = append(previews, preview{
				job: job{key: returnKey(i), work: w.Preview(), preview: true}, step: rollout.Data{Environment: r.Environment}, own: w.Targets,
			})
		}
	}
	if err := t.makePlans(ctx, previews, eventlog.RevertReply); err != nil {
		return err
	}
	var reasons []string
	deployable := false
	for i, r := range t.j.Revert.Returns {
		made := t.planOf(returnKey(i))
		if made == nil || made.Failure != nil || made.Blocked != nil {
			continue
		}
		deployable = true
		more, err := t.approvalReasons(ctx, r, *made)
		if err != nil {
			return err
		}
		// Several deployments to one environment have the same caution if the revert skips a version.
		reasons = append(reasons, slices.DeleteFunc(more, func(reason string) bool { return slices.Contains(reasons, reason) })...)
	}
	t.j.Revert.Planned = true
	if len(reasons) > 0 || deployable && t.order.Revert != nil && t.order.Revert.Review {
		reason := strings.Join(append([]string{"Approve the revert"}, reasons...), ". ") + "."
		t.requestApproval(rollout.Data{Position: []int{}, Reply: eventlog.RevertReply, Reason: reason})
	}
	return nil
}

// approvalReasons returns the reasons why reverting an environment needs an approval. Each reason is a sentence without a final period.
func (t *turn) approvalReasons(ctx context.Context, r spec.Return, made stepPlan) ([]string, error) {
	shown, err := t.show(ctx, made)
	if err != nil {
		return nil, err
	}
	lostSecrets, err := t.lostSecrets(ctx, r)
	if err != nil {
		return nil, err
	}
	w, err := t.returnWork(ctx, t.order, r)
	if err != nil {
		return nil, err
	}
	restoration, err := t.restoration(ctx, w)

	risks, minor := plancheck.DataAtRiskInRevert(shown.Stacks)
	if t.order.Revert != nil {
		risks = append(risks, minor...)
	} else if len(minor) > 0 {
		t.warnOnce("in %s, the revert may lose data: %s", r.Environment, strings.Join(minor, ", "))
	}
	var loss []string
	if len(risks) > 0 {
		loss = []string{"In " + r.Environment + " it may lose data: " + strings.Join(risks, ", ")}
	}
	switches := slices.Concat(restoration.Switches, readerSwitches(shown.Stacks, slices.Concat(restoration.Switches, restoration.Obstacles)))
	if t.order.Revert != nil {
		loss = append(loss, switches...)
	} else {
		// The replacement has only served the stage that has just failed, and the environment must not stay broken for it.
		for _, switched := range switches {
			t.warnOnce("in %s, %s", r.Environment, switched)
		}
	}
	t.j.Advised = t.j.Advised.And(shown.Warnings.AdvisedCommands()) // The request for approval quotes the differences.
	return slices.Concat(loss, r.Cautions, restoration.Obstacles, spec.Differences(shown), lostSecrets), err
}

// readerSwitches describes the resources that switch to another stateful resource. The one that they leave may be in a stack that the
// revert does not change, or in none. A switch is left out if one of the other reasons names that resource.
func readerSwitches(plans []plan.StackView, reasons []string) (found []string) {
	for _, risk := range planrisk.Of(plans).Stateful {
		for _, s := range risk.Switches {
			if !slices.ContainsFunc(reasons, func(reason string) bool { return strings.Contains(reason, " "+s.FromID+",") }) {
				found = append(found, fmt.Sprintf("%s/%s switches from %s to %s", risk.Stack, risk.Label(risk.LogicalID), s.FromID, cmp.Or(s.ToID, s.To)))
			}
		}
	}
	return found
}

// lostSecrets describes the NoEcho parameters that a revert can't restore. That happens if the earlier version did not supply a value but
// kept the one that the stack already had, so the value was never stored with the version. It matters only if the value has changed since
// then.
func (t *turn) lostSecrets(ctx context.Context, r spec.Return) (lost []string, _ error) {
	given, err := versions.StoreOf(t.Runs).Parameters(ctx, r.To)
	if err != nil {
		return nil, unavailable(r.To, err)
	}
	for _, target := range r.Targets {
		now, err := t.observe(ctx, target.Place)
		if err != nil {
			return nil, err
		}
		was := cmp.Or(r.Parameters[target.Place.String()], &request.Inherited{})
		is := cmp.Or(now.parameters, &request.Inherited{})
		for _, name := range slices.Sorted(maps.Keys(was.NoEcho)) {
			if _, known := given.Parameters[r.Environment][target.Stack.ID][name]; !known && was.NoEcho[name] != is.NoEcho[name] {
				lost = append(lost, fmt.Sprintf("The parameter %s of %s does not get its earlier value back, because that rollout was not given it", name, target.Place))
			}
		}
	}
	return lost, nil
}

func (t *turn) awaitRevertApproval(ctx context.Context) error {
	if stop, err := t.Stopped(ctx, t.order.ID); err != nil || stop != nil {
		return cmp.Or[error](err, stop)
	}
	switch d, err := t.decision(ctx); {
	case err != nil:
		return err
	case d.Result == expired:
		return spec.Failf(codes.RevertNotApproved, "nobody has approved the revert within %d seconds", t.order.ApprovalTimeout)
	case d.Result != spec.Approve:
		return spec.Failf(codes.RevertNotApproved, "%s has rejected the revert", approverOf(d))
	}
	return nil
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
	if len(t.j.Pending.Jobs) == 0 {
		if err := t.reclaim(ctx, r); err != nil {
			return err
		}
		t.emit(eventlog.Event{Type: eventlog.RevertStarted, Data: rollout.Data{Environment: r.Environment}, Version: r.To})
	}
	if _, err := t.runJob(ctx, job{key: key, work: w, approved: made}); err != nil {
		return err
	}
	err = t.updateRecords(ctx, r.Left, func(record *versions.Record) {
		if len(record.Versions) > 0 && record.Rank <= t.order.Rank() {
			record.Versions[0].Left = true
		}
	})
	if err != nil {
		return err
	}
	missing, err := t.missingAfter(ctx, r)
	if err == nil {
		t.endReturn(r, w.Commit, nil, missing)
	}
	return err
}

// missingAfter returns the stacks that a version has deployed to an environment, and that don't exist after the return to it.
func (t *turn) missingAfter(ctx context.Context, r spec.Return) (missing []addrs.StackRef, _ error) {
	source, err := t.Order(ctx, r.To)
	if err != nil {
		return nil, err
	}
	for _, target := range source.Targets() {
		if target.Environment != r.Environment || has(r.Targets, target.Place) || !source.DeploysFrom(nil, target) {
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
