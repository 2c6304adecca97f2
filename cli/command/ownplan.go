package command

import (
	"context"
	"slices"
	"time"

	"github.com/slipway-cdk/slipway/pkg/app/assembly"
	"github.com/slipway-cdk/slipway/pkg/engine/run"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// needsNoPlanRun reports whether a deploy can start at once, without first computing its plan in a separate run. That is possible if the
// deploy needs no approval. The command then shows the plan that the deploy computes for itself. Stacks with container images are always
// planned first, because starting the deploy builds the images.
func (c *change) needsNoPlanRun() bool {
	decided := c.flags.Yes && !c.flags.DryRun && c.flags.keepsStateful == "" && c.checkSavedPlan == nil
	hasImages := slices.ContainsFunc(c.stacks, func(s *assembly.Stack) bool {
		return slices.ContainsFunc(s.Assets, func(a assembly.Asset) bool { return a.Kind == assembly.AssetImage })
	})
	return decided && c.command == runlog.CommandDeploy && c.plane.Capabilities().OwnPlan != nil && !hasImages
}

// submitAndPlan starts a deploy, and returns the plan that the deploy computes before it changes anything. Planning errors are reported as
// if the plan had been requested separately. If the user presses Ctrl-C during the wait, the result contains no plans. The caller must
// still follow the run, because the code that follows a run also cancels it.
func (c *change) submitAndPlan(ctx context.Context, sub run.Submission) (planned, error) {
	c.Streams.Working("Planning " + subject(c.stacks))
	sub.ShowPlan = true
	runID, err := c.plane.Submit(ctx, c.asm, c.stacks, sub)
	if err != nil {
		return planned{}, err
	}
	c.requests.Save(runID)
	if c.options.WaitForLock > 0 && c.awaitTurn(ctx, runID) {
		return planned{runID: runID}, nil
	}

	header, list, err := c.plane.Capabilities().OwnPlan(ctx, runID)
	if err == nil {
		c.showDriftOf(ctx, runID)
	}
	switch {
	case ctx.Err() != nil:
	case err != nil:
		c.Streams.Notice("The plan of run %s can't be shown: %v", runID, err)
	case list == nil:
		return planned{}, planFailureReason(header, c.stacks, sub.Parameters, c.selector.Home)
	default:
		_ = c.showPlanWarnings(header, list)
		if c.reports.wanted {
			c.reports.Plans = list
		}
	}
	return planned{runID: runID, views: list}, nil
}

// turnPoll is the longest pause between two reads of a deploy that waits for an earlier one.
const turnPoll = 2 * time.Second

// awaitTurn names the earlier deploys that a run waits for, until it is planned. With --detach it returns true at the first of them.
// It leaves errors to the next read of the run.
func (c *change) awaitTurn(ctx context.Context, runID string) (detached bool) {
	for began := c.Clock.Now(); ; {
		h, err := c.plane.Log().Header(ctx, runID)
		inLine := h.Waiting.Kind() == runlog.ForRun
		switch {
		case err != nil || h.Status != runlog.StatusNew || (h.Waiting != nil && !inLine):
			return false
		case inLine && c.flags.Detach:
			return true
		case inLine && !slices.Contains(c.waitsShown, h.Waiting.Reason):
			c.waitsShown = append(c.waitsShown, h.Waiting.Reason)
			c.noticeEarlierRun(h)
		}

		if c.Clock.Sleep(ctx, min(max(c.Clock.Now().Sub(began)/20, approvalPoll/5), turnPoll)) != nil {
			return false
		}
	}
}

func (c *change) noticeEarlierRun(h runlog.Header) {
	c.Streams.Notice("Run %s waits, because %s. It is planned afterwards, and may then need an approval.", h.RunID, h.Waiting.Advised.Of(h.Waiting.Reason))
}
