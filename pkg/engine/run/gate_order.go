package run

import (
	"cmp"
	"context"
	"errors"
	"time"

	"github.com/slipway-cdk/slipway/pkg/engine/internal/lock"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/runstore"
	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/engine/step"
	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/diag/codes"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// admitToLine records an admitted upload's stacks in the line of its key, and wakes the runs that it supersedes, so that they end. It
// returns the run that supersedes this upload, if there is one.
func (e *Engine) admitToLine(ctx context.Context, req request.Request) (successor string, err error) {
	stacks := collections.Map(req.Stacks, func(s request.Stack) string {
		if req.Options.AssetsOnly { // such an upload can't take the place of a deploy
			return "assets of " + runstore.StackID(s.StackRef)
		}
		return runstore.StackID(s.StackRef)
	})
	if req.Audit.HasFlow() { // Its stacks are not known yet, so all flows count as having the same.
		stacks = []string{"a flow"}
	}
	line, err := runstore.UpdateInboxLine(ctx, e.Objects, e.Clock, req.InboxKey, func(line *runstore.InboxLine) error {
		line.Admit(req.RunID, stacks)
		return nil
	})
	older, own, _ := line.Find(req.RunID)
	if err != nil || own == nil {
		return "", err
	}
	for _, u := range older {
		if u.Successor == req.RunID {
			e.wakeAtGate(ctx, u.RunID)
		}
	}
	return own.Successor, nil
}

// isSuperseded reports whether a newer upload has taken the place of a deployment's upload.
func (e *Engine) isSuperseded(ctx context.Context, h runlog.Header) (bool, error) {
	if h.Audit == nil || h.Audit.Uploader == nil {
		return false, nil
	}
	req, err := e.Request(ctx, h.RunID)
	if err != nil || req.InboxKey == "" {
		return false, err
	}
	successor, err := runstore.SuccessorOf(ctx, e.Objects, req.InboxKey, h.RunID)
	return successor != "", err
}

// awaitEarlier returns nil if it is a deployment's turn. Otherwise it returns the step that waits for an earlier run, or that ends an
// upload which must not be deployed any more. With begin, an upload whose turn it is can no longer be superseded.
func (e *Engine) awaitEarlier(ctx context.Context, h runlog.Header, req request.Request, begin bool) (*step.Step, error) {
	if req.InboxKey == "" {
		return e.awaitRun(ctx, h, req, req.After, 1)
	}
	for {
		var ahead []string
		line, err := runstore.UpdateInboxLine(ctx, e.Objects, e.Clock, req.InboxKey, func(line *runstore.InboxLine) (err error) {
			ahead, err = e.advanceInLine(ctx, line, h.RunID, begin)
			return err
		})
		_, own, _ := line.Find(h.RunID)
		switch overtaker := line.Overtaker(h.RunID); {
		case err != nil:
			return nil, err
		case own == nil || own.Legacy: // an earlier release has written the line
			return e.awaitRun(ctx, h, req, req.After, 1)
		case own.Successor != "":
			s, err := e.closeSuperseded(ctx, h, req.InboxKey, own.Successor)
			return &s, err
		case overtaker != "":
			return e.refuseAtGate(ctx, h, diag.Diagnostics{{
				Severity: diag.Error, Code: codes.Superseded, Summary: "a newer upload has already deployed some of this upload's stacks", Path: req.InboxKey,
				Detail: "the event of this upload arrived after run " + overtaker + " had begun, and that run does not have all of its stacks",
				Next:   "Nothing was changed. Upload the current version of the other stacks again.",
			}})
		case len(ahead) == 0:
			return nil, nil
		}
		if held, err := e.awaitRun(ctx, h, req, ahead[len(ahead)-1], len(ahead)); held != nil || err != nil {
			return held, err
		}
	}
}

// advanceInLine notes which uploads before a run have ended, and returns the runs that it still has to wait for.
func (e *Engine) advanceInLine(ctx context.Context, line *runstore.InboxLine, runID string, begin bool) (ahead []string, err error) {
	older, own, _ := line.Find(runID)
	if own == nil || own.Begun || own.Successor != "" {
		return nil, nil
	}
	now := e.Clock.Now().UTC()
	for i, u := range older {
		if !u.EndedBy.IsZero() {
			continue
		}
		switch ended, err := e.hasEnded(ctx, u.RunID); {
		case err != nil:
			return nil, err
		case ended:
			older[i].EndedBy = now
		case u.Successor == "":
			ahead = append(ahead, u.RunID)
		}
	}
	own.Begun = begin && len(ahead) == 0 && line.Overtaker(runID) == ""
	line.Prune(now)
	return ahead, nil
}

// awaitRun returns the step that waits for an earlier run, or nil if that has ended or runID is empty. It recovers a run that has died.
func (e *Engine) awaitRun(ctx context.Context, h runlog.Header, req request.Request, runID string, place int) (*step.Step, error) {
	if runID == "" {
		return nil, nil
	}
	earlier, err := e.runs().Header(ctx, runID)
	switch {
	case errors.Is(err, runlog.ErrNotFound):
		return nil, nil
	case err != nil || earlier.Status == runlog.StatusClosed:
		return nil, err
	}
	ended, seconds, err := e.recoverIfDead(ctx, earlier, false)
	if err != nil || ended {
		return nil, err
	}
	if seconds == 0 && !e.mode().Distributed { // nothing wakes the run
		waited := e.Clock.Now().Sub(h.CreatedAt)
		seconds = max(lock.PollSeconds(waited), int(waited.Seconds())/20)
	}
	what := "an earlier upload to the same key"
	if req.Audit != nil && req.Audit.Rollout != "" {
		what = "an older rollout"
	} else if takesTurns(h, req) {
		what = "an earlier deploy by the same caller"
	}
	why := runlog.Waiting{For: runlog.ForRun, Run: runID, Place: place, Reason: "run " + runID + " of " + what + " has not ended"}
	return e.waitAtGate(ctx, h, req, why, cmp.Or(time.Duration(seconds)*time.Second, maxGateCheck))
}

// closeSuperseded closes a run that another run takes the place of. The run does nothing, and does not fail. Its request for approval
// ends with it. key is that of an upload to an inbox, or "" for a caller's deploy.
func (e *Engine) closeSuperseded(ctx context.Context, h runlog.Header, key, successor string) (step.Step, error) {
	summary := "the deploy was skipped"
	newer := "a newer deploy of all its stacks"
	if key != "" {
		summary = "the upload was skipped"
		newer = "which has the same or a newer upload of all its stacks"
	}
	h.Diagnostics = diag.Diagnostics{{
		Severity: diag.Warning, Code: codes.Superseded, Summary: summary, Path: key,
		Detail: "it is superseded by run " + successor + ", " + newer,
	}}.WithNext(diag.Slipway("runs show", successor), " shows its result.")
	h.Failure = &runlog.Failure{Code: h.Diagnostics[0].Code, Summary: h.Diagnostics[0].Summary, Detail: h.Diagnostics[0].Detail}
	if h.Waiting == nil {
		e.events().Write(ctx, runstore.RunEvent(h, 0, runlog.RunStarted))
	}
	if err := e.copyReviews(ctx, &h); err != nil {
		return step.Step{}, err
	}
	h, err := e.closeHeader(ctx, h, runlog.ResultPartial)
	if err != nil {
		return step.Step{}, err
	}
	return e.finishClosed(ctx, h)
}
