package command

import (
	"cmp"
	"context"
	"reflect"
	"slices"
	"time"

	"github.com/slipway-cdk/slipway/cli/views"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/mode/plane"
	"github.com/slipway-cdk/slipway/pkg/rollout"
	"github.com/slipway-cdk/slipway/pkg/rollout/eventlog"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
	"github.com/slipway-cdk/slipway/pkg/store/standing"
	"github.com/slipway-cdk/slipway/pkg/store/waits"
)

// pollInterval returns the interval at which a rollout is polled.
func pollInterval(p plane.Plane) time.Duration {
	return cmp.Or(p.Capabilities().FollowEvery, 100*time.Millisecond)
}

// followRollout shows a rollout's progress until it ends, and returns an exitError if it failed.
func (rc rolloutClient) followRollout(ctx context.Context, r *views.RolloutDocument, untilApproval bool) error {
	var checked time.Time
	var offered string
	slow := slowOperations{checked: rc.clock.Now()}
	for shown := 0; ; shown = len(r.Events) {
		busy, err := rc.plane.Capabilities().Rollouts.Attend(ctx, r.ID)
		if err == nil {
			err = rc.readNewRolloutEvents(ctx, r)
		}
		if reply := cmp.Or(r.Approval, &rollout.Data{}).Reply; reply != offered {
			// The advice that follows the request's event depends on what the caller can do.
			offered = reply
			r.Plans = nil
			r.Reverted = nil
			r.Actions = standing.Actions{}
			if reply != "" {
				rc.offerPlans(ctx, r)
			}
		}
		rc.streams.RolloutProgress(r, shown)
		if err == nil && !busy && (r.Over() || untilApproval && r.Approval != nil) {
			r.RunWait = nil
			break
		}
		if now := rc.clock.Now(); err == nil && now.Sub(checked) >= runWaitInterval {
			checked = now
			before := r.RunWait
			err = noteRunWait(ctx, rc.plane, r)
			isNew := r.RunWait != nil && (before == nil || !reflect.DeepEqual(before, r.RunWait))
			if r.Approval == nil && (isNew || r.RunWait == nil) {
				r.Actions = standing.Actions{}
				rc.noteFreeze(ctx, r)
			}
			stops := untilApproval && r.RunWait != nil && r.RunWait.Pending() != nil
			if stops && !isNew { // The header of a run that was just approved may lag behind, so the wait must be seen twice.
				break
			}
			if isNew && !stops {
				rc.streams.Notice("%s", r.RunWaitSentence())
			}
			rc.showSlowOperations(ctx, r, &slow)
		}
		if err == nil {
			err = rc.clock.Sleep(ctx, pollInterval(rc.plane))
		}
		if err != nil {
			rc.streams.Notice("No longer following rollout %s, which has not ended. Resume with %s.", r.ID, diag.Slipway("runs watch", r.ID))
			return err
		}
	}
	if r.Over() {
		rc.offerPlans(ctx, r)
	}
	rc.reports.Rollout = r
	switch err := rc.streams.RolloutResult(r, rc.json); {
	case err != nil || !r.Over() && r.Failure == nil:
		return err
	case !r.Over(): // the rollout has failed, and is waiting for approval to revert its changes
		return exitError{ExitFailed}
	}
	return exitOf(runlog.Result(r.Status))
}

// runWaitInterval is the interval at which the runs of a followed rollout are checked for waits.
const runWaitInterval = 3 * time.Second

// slowOperation is the age at which the open operations of a followed rollout are shown, and the interval at which they are read.
const slowOperation = 20 * time.Second

// slowOperations is what showSlowOperations remembers between its calls.
type slowOperations struct {
	checked time.Time
	news    waits.News
}

// showSlowOperations prints the resources that a rollout's current runs wait for, which the rollout's own events don't name.
func (rc rolloutClient) showSlowOperations(ctx context.Context, r *views.RolloutDocument, slow *slowOperations) {
	now := rc.clock.Now()
	if now.Sub(slow.checked) < slowOperation {
		return
	}
	slow.checked = now

	open := eventlog.Log{Store: rc.plane.Log()}.OpenOperations(ctx, r.Events)
	open = slices.DeleteFunc(open, func(w waits.Wait) bool { return now.Sub(w.StartedAt) < slowOperation })
	if text := slow.news.Of(open, now); text.Plain != "" {
		rc.streams.Notice("The rollout waits for %s", text)
	}
}

// offerPlans adds to r the plans that are awaiting approval. If they can't be read, it only prints a warning, because the command can
// continue without them. For a failed rollout, it adds why a retry would be in vain.
func (rc rolloutClient) offerPlans(ctx context.Context, r *views.RolloutDocument) {
	if !rc.json && r.CanBeRetried() {
		// Showing a rollout needs no admission rule, so a query that fails is ignored.
		review, err := rc.plane.Capabilities().RolloutQueries.Plans(ctx, r.ID)
		r.CannotRetry = review.CannotRetry
		r.RetryChecked = err == nil
	}

	if err := readPlans(ctx, rc.plane, r); err != nil {
		rc.streams.Diagnostics(diag.Diagnostics{{
			Severity: diag.Warning, Code: "plan_unreadable", Summary: "the plans of the approval can't be read",
			Detail: err.Error(),
		}})
	}
}

// leaveRollout lets the rollout continue without this process. It prints "Rollout <ID> ", followed by the text in done.
//
// answered identifies the approval request that the user has just approved or rejected, if any. leaveRollout waits up to 30 seconds for
// that request to close, so that the next command does not see it as pending.
func (rc rolloutClient) leaveRollout(ctx context.Context, r *views.RolloutDocument, done, answered string) error {
	if !rc.json {
		rc.streams.Text("Rollout %s %s.", r.ID, done)
	}
	if err := rc.plane.Capabilities().Rollouts.Detach(ctx, r.ID); err != nil {
		return err
	}
	for until := rc.clock.Now().Add(30 * time.Second); ; {
		if err := rc.readNewRolloutEvents(ctx, r); err != nil {
			return err
		}
		if r.Approval == nil || r.Approval.Reply != answered || rc.clock.Now().After(until) {
			break
		}
		if err := rc.clock.Sleep(ctx, pollInterval(rc.plane)); err != nil {
			return err
		}
	}
	if rc.json {
		r.Simulated = rc.streams.Simulated
		return rc.streams.RolloutJSON(r)
	}
	rc.streams.Notice("%s follows it.", diag.Slipway("runs watch", r.ID))
	return nil
}
