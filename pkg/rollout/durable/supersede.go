package durable

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"time"

	rule "github.com/slipway-cdk/slipway/pkg/engine/approval"
	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/diag/codes"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/rollout"
	"github.com/slipway-cdk/slipway/pkg/rollout/eventlog"
	"github.com/slipway-cdk/slipway/pkg/rollout/spec"
	"github.com/slipway-cdk/slipway/pkg/rollout/versions"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// With "supersede: true" in its flow, the newest rollout wins at each environment. Before it claims an environment's stacks, it looks at
// what older rollouts do there:
//
//   - A deploy that waits for its first review under an admission rule is superseded, if it has no other stack. The conditional write of
//     its approval request decides between that and a review.
//   - For anything else the rollout waits, until the older one has left its stage and has ended that stage's revert. It polls without
//     a claim, because a claim would prevent that revert.
//
// A rollout waits only for older ones, so the waits have no cycle. A revert does not wait, and is never superseded.

// maxOlderPoll is the longest pause between two checks of an older rollout.
const maxOlderPoll = time.Minute

// supersedes reports whether the rollout's flow has "supersede: true", and the rollout is not reverting.
func (f freshness) supersedes() bool {
	return spec.Members(f.order.Flow)["supersede"] == true && f.j.Revert == nil
}

// awaitOlder holds back all jobs of a step while an older rollout is in the way of one. Otherwise the step's first run would keep the state
// machine busy until its approval, and the other environments would be requested only afterwards.
func (t *turn) awaitOlder(ctx context.Context, jobs []job) error {
	if !t.freshness().supersedes() {
		return nil
	}

	var unstarted []Work
	for _, j := range jobs {
		p := cmp.Or(t.begun(j.key), &jobRecord{})
		if p.Run != "" || t.begun(refactorKey(j)) != nil {
			return nil
		}
		if !p.Done {
			unstarted = append(unstarted, j.work)
		}
	}

	for _, w := range unstarted {
		if _, err := t.supersedable(ctx, w); err != nil {
			return err
		}
	}
	return nil
}

// supersedeOlder supersedes the older rollouts' deploys to the stacks of w, in favour of the run successor. While an older rollout is in
// the way, the error is a *step.
func (t *turn) supersedeOlder(ctx context.Context, w Work, successor string) error {
	if !t.freshness().supersedes() {
		return nil
	}
	runs, err := t.supersedable(ctx, w)
	if err != nil {
		return err
	}

	for _, runID := range runs {
		superseded, err := t.Runs.Supersede(ctx, runID, successor)
		if err != nil {
			return err
		}
		if !superseded { // It has just been reviewed.
			return pause(kindPark, time.Second)
		}
	}
	return nil
}

// supersedable returns the older rollouts' runs that must be superseded before w can claim its stacks. While an older rollout is in the
// way, the error is a *step.
func (t *turn) supersedable(ctx context.Context, w Work) ([]string, error) {
	stacks := stackRefsOf(w.Targets)
	records, err := t.recordsOf(ctx, stacks)
	if err != nil {
		return nil, err
	}
	if slices.ContainsFunc(records, func(r *versions.Record) bool { return r.Rank > t.order.Rank() }) {
		return nil, nil // The claim fails.
	}

	var all []string
	var checked [][]string
	for _, r := range records {
		// The stacks of one deploy have the same runs.
		if slices.ContainsFunc(checked, func(runs []string) bool { return slices.Equal(runs, r.Runs) }) {
			continue
		}
		checked = append(checked, r.Runs)

		runs, err := t.checkOlder(ctx, r, stacks)
		if err != nil {
			return nil, t.waitIfHeld(err)
		}
		all = append(all, runs...)
	}
	return collections.SortUnique(all), nil
}

// checkOlder is supersedable for the stack that r describes. A run can be superseded only if all its stacks are among replaced. While an
// older rollout is in the way, the error is a heldError. It changes nothing in t, so it may be called concurrently.
func (t *turn) checkOlder(ctx context.Context, r *versions.Record, replaced []addrs.StackRef) (supersedable []string, _ error) {
	if r.Rollout == t.order.ID || len(r.Runs) == 0 {
		return nil, nil
	}

	lastYields := false
	for _, runID := range r.Runs {
		h, err := t.header(ctx, runID)
		if err != nil {
			return nil, err
		}
		superseded, waits, err := t.standingOf(ctx, h, replaced)
		if err != nil {
			return nil, err
		}

		lastYields = superseded || waits
		switch {
		case waits:
			supersedable = append(supersedable, runID)
		case !superseded && h.RunID != "" && h.Status != runlog.StatusClosed:
			return nil, heldError{older: cmp.Or(cmp.Or(h.Audit, &runlog.Audit{}).Rollout, r.Rollout), stack: r.Stack}
		}
	}

	holds, err := t.holdsStack(ctx, r, lastYields)
	if holds {
		return nil, heldError{older: r.Rollout, stack: r.Stack}
	}
	return supersedable, err
}

// standingOf reports whether an older rollout's run is superseded, or is a deploy that waits for its first review and has only stacks among
// replaced. h is empty for a run that has not been submitted.
func (t *turn) standingOf(ctx context.Context, h runlog.Header, replaced []addrs.StackRef) (superseded, waits bool, _ error) {
	isRevert := h.Audit != nil && h.Audit.Revert != nil
	if h.Status != runlog.StatusNew || h.Command != runlog.CommandDeploy || isRevert {
		return wasSuperseded(h), false, nil
	}

	asked, err := rule.Read(ctx, t.Runs.Objects, h.RunID)
	if errors.Is(err, rule.ErrAbsent) {
		return false, false, nil
	}
	if err != nil || !rule.AwaitsFirstReview(asked, t.now()) {
		return asked.Successor != "", false, err
	}

	req, err := t.Runs.Request(ctx, h.RunID)
	if err != nil {
		return false, false, err
	}
	// A pruned stack does not count, because it is not among any rollout's targets. The next prune deletes it.
	hasOthers := slices.ContainsFunc(req.Stacks, func(s request.Stack) bool { return !s.Part.Pruned && !slices.Contains(replaced, s.StackRef) })
	return false, !hasOthers, nil
}

func wasSuperseded(h runlog.Header) bool {
	return h.Result == runlog.ResultPartial && h.Failure.HasCode(codes.Superseded)
}

// holdsStack reports whether the rollout that has last claimed a stack has begun to deploy it, and is still in that stage or its revert.
// lastYields is true if the run of that claim is superseded, or can be.
func (t *turn) holdsStack(ctx context.Context, r *versions.Record, lastYields bool) (bool, error) {
	if open, err := t.IsOpen(ctx, r.Rollout); err != nil || !open {
		return false, err
	}
	j, err := loadReplayLog(ctx, t.Runs.Objects, r.Rollout, "") // It is only read, so it needs no writer.
	if err != nil || (j.ProgramEnded && !j.Revert.Open()) {
		return false, err
	}

	runs := runsOfCurrentStage(j.Events)
	at := slices.IndexFunc(runs, func(e eventlog.Event) bool { return e.Run == r.Runs[len(r.Runs)-1] })
	if at < 0 {
		return false, nil
	}
	begunBefore := slices.ContainsFunc(runs[:at], func(e eventlog.Event) bool { return e.Data.Environment == runs[at].Data.Environment })
	return begunBefore || !lastYields, nil
}

// runsOfCurrentStage returns the events that have started the runs of a rollout's current stage and of its revert. Outside a stage, a
// deploy and the steps that follow it, such as its bake, count as one stage until the next deploy, destroy or approval.
func runsOfCurrentStage(events []eventlog.Event) (runs []eventlog.Event) {
	for _, e := range events {
		changesStacks := e.Type == rollout.StepStarted && (e.Data.StepType == spec.DeployType || e.Data.StepType == spec.DestroyType)
		separates := changesStacks || e.Type == rollout.StageStarted || e.Type == rollout.StageSucceeded || e.Type == rollout.ApprovalRequested
		switch {
		case separates && len(e.Data.Position) == 1:
			runs = nil
		case e.Type == eventlog.RunStarted:
			runs = append(runs, e)
		}
	}
	return runs
}

// heldError means that an older rollout has not finished with a stack.
type heldError struct {
	older string
	stack addrs.StackRef
}

func (e heldError) Error() string {
	return "rollout " + e.older + " has not finished with " + e.stack.String()
}

// waitIfHeld converts a heldError to the *step with which the rollout waits, and returns any other error unchanged. The pauses grow,
// because a bake can last for days.
func (t *turn) waitIfHeld(err error) error {
	held, ok := errors.AsType[heldError](err)
	if !ok {
		return err
	}

	t.warnOnce("the step waits until the older rollout %s has finished with %s; %s ends that rollout without a revert", held.older, held.stack,
		diag.Slipway("cancel", held.older))
	return pause(kindPark, min(t.now().Sub(t.j.Pending.Since)/10, maxOlderPoll))
}

// staleOrSuperseded returns the failure of a rollout that has found the claim of another one in r. That is stale, unless the flow has
// "supersede: true" and the other one is newer and not a revert.
func (f freshness) staleOrSuperseded(ctx context.Context, r *versions.Record, stale error) error {
	if !f.supersedes() {
		return stale
	}
	if superseded, err := f.hasSupersedingClaim(ctx, r); err != nil || !superseded {
		return cmp.Or(err, stale)
	}
	return spec.Failf(codes.Superseded, "the newer rollout %s has taken over %s", r.Rollout, r.Stack)
}

// hasSupersedingClaim reports whether r has the claim of a newer rollout that is not a revert.
func (f freshness) hasSupersedingClaim(ctx context.Context, r *versions.Record) (bool, error) {
	if r.Rank <= f.order.Rank() {
		return false, nil
	}
	newer, err := f.readOrder(ctx, r.Rollout)
	return newer != nil && newer.Revert == nil, err
}

// supersededDeploy returns the failure of a rollout whose deploy in an environment was superseded.
func (t *turn) supersededDeploy(ctx context.Context, environment, runID string) error {
	asked, err := rule.Read(ctx, t.Runs.Objects, runID)
	if err != nil {
		return err
	}
	return spec.Failf(codes.Superseded, "run %s of a newer rollout takes the place of the deploy in %s", asked.Successor, environment)
}
