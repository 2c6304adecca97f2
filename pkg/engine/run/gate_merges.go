package run

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"slices"
	"time"

	"github.com/slipway-cdk/slipway/pkg/engine/approval"
	"github.com/slipway-cdk/slipway/pkg/engine/audit"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/runstore"
	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/engine/step"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/diag/codes"
	"github.com/slipway-cdk/slipway/pkg/lib/format"
	"github.com/slipway-cdk/slipway/pkg/lib/parallel"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// Locks order single stacks, so a deploy of several stacks could be overtaken by the next merge. A caller's deploy with --wait-for-lock
// therefore joins the line of its principal and group when it is admitted. It is planned only when each earlier deploy that shares a stack
// has ended, or can be superseded. Both may change during the planning, so beginTurn checks again.

// takesTurns reports whether a deploy waits for its caller's earlier ones. A bound plan would be stale after such a wait.
func takesTurns(h runlog.Header, req request.Request) bool {
	return competes(h, req) && req.Options.WaitForLock > 0 && req.PlanRun == ""
}

// mayTakeTurns is takesTurns as far as a header shows it.
func mayTakeTurns(h runlog.Header) bool {
	return h.Command == runlog.CommandDeploy && audit.WaitsForLock(h.Audit)
}

// joinLine lists an admitted deploy. It is idempotent.
func (e *Engine) joinLine(ctx context.Context, h runlog.Header, req request.Request) error {
	own := plannedDeploy(h, req)
	return e.updateLatest(ctx, req, func(list *runstore.LatestDeploys) error {
		err := list.Prune(own, func(runID string) (bool, error) { return e.hasEnded(ctx, runID) })
		list.Join(own)
		return err
	})
}

// standing is what an earlier deploy means to a later one.
type standing int

const (
	inTheWay     standing = iota // The later deploy waits for it.
	supersedable                 // It waits for its first approval, and the later deploy has all of its stacks.
	over                         // It changes nothing any more.
)

// standings has the earlier deploys by their IDs.
type standings map[string]standing

func (e *Engine) standingOf(ctx context.Context, d runstore.EarlierDeploy) (standing, error) {
	if ended, err := e.hasEnded(ctx, d.RunID); err != nil || ended {
		return over, err
	}

	asked, err := approval.Read(ctx, e.Objects, d.RunID)
	switch {
	case errors.Is(err, approval.ErrAbsent) || format.IsRefused(err):
		return inTheWay, nil
	case asked.Successor != "":
		return over, err
	case d.Covered && approval.AwaitsFirstReview(asked, e.Clock.Now()):
		return supersedable, err
	}
	return inTheWay, err
}

// readLine returns the standings of the deploys before a run, and those that are in its way, with the nearest one last.
func (e *Engine) readLine(ctx context.Context, req request.Request) (seen standings, ahead []string, err error) {
	var earlier []runstore.EarlierDeploy
	err = e.updateLatest(ctx, req, func(list *runstore.LatestDeploys) error {
		earlier = list.Earlier(req.RunID)
		return nil
	})
	if err != nil {
		return nil, nil, err
	}

	found, err := parallel.Map(earlier, func(d runstore.EarlierDeploy) (standing, error) { return e.standingOf(ctx, d) })
	if err != nil {
		return nil, nil, err
	}

	seen = standings{}
	for i, d := range earlier {
		seen[d.RunID] = found[i]
		if found[i] == inTheWay {
			ahead = append(ahead, d.RunID)
		}
	}
	return seen, ahead, nil
}

// awaitTurn returns the step of a deploy that has to wait, or has waited too long. Otherwise it returns the argument for beginTurn.
func (e *Engine) awaitTurn(ctx context.Context, h runlog.Header, req request.Request) (standings, *step.Step, error) {
	if !takesTurns(h, req) {
		return nil, nil, nil
	}
	seen, ahead, err := e.readLine(ctx, req)
	if err != nil || len(ahead) == 0 {
		return seen, nil, err
	}

	// The caller submits again with the missing assets, but only until the run waits.
	if h.Waiting == nil {
		if missing := e.checkOmitted(ctx, req); missing != nil {
			held, err := e.refuseAtGate(ctx, h, missing)
			return nil, held, err
		}
	}

	nearest := ahead[len(ahead)-1]
	limit := time.Duration(min(req.Options.WaitForLock, MaxWaitForLock)) * time.Second
	left := h.CreatedAt.Add(limit).Sub(e.Clock.Now())
	if left <= 0 {
		held, err := e.refuseAtGate(ctx, h, turnTimedOut(nearest, limit))
		return nil, held, err
	}

	if err := e.stopDeadStacks(ctx, req, nearest); err != nil {
		return nil, nil, err
	}
	held, err := e.awaitRun(ctx, h, req, nearest, len(ahead))
	held = cmp.Or(held, openAgain(h))
	held.Seconds = min(held.Seconds, int(min(left+time.Second, lockCheck)/time.Second))
	return nil, held, err
}

func turnTimedOut(earlier string, limit time.Duration) diag.Diagnostics {
	return diag.Diagnostics{{
		Severity: diag.Error, Code: codes.StackLocked, Summary: "an earlier deploy has not ended within " + limit.String(),
		Detail: "run " + earlier + " of the same caller has some of these stacks, and --wait-for-lock limits the wait for it",
	}}.WithNext("Nothing was changed. ", diag.Slipway("runs show", earlier), " shows what it does or waits for. Deploy again when it has ended.")
}

// stopDeadStacks recovers those dead runs of an earlier deployment whose stacks a request has too. They end their waits, as they would for
// a run that wants their locks.
func (e *Engine) stopDeadStacks(ctx context.Context, req request.Request, earlier string) error {
	ops, err := e.Log.Ops(ctx, earlier)
	if err != nil {
		return err
	}

	return parallel.Each(openChildren(ops), func(runID string) error {
		child, err := e.runs().Header(ctx, runID)
		shared := slices.ContainsFunc(req.Stacks, func(s request.Stack) bool { return s.StackRef == child.Stack })
		switch {
		case errors.Is(err, runlog.ErrNotFound):
			return nil
		case err == nil && shared && child.Status != runlog.StatusNew && child.Result == "":
			_, _, err = e.recoverIfDead(ctx, child, true)
		}
		return err
	})
}

// beginTurn supersedes the deploys that a planned one has not waited for, and takes it out of the wait. If an earlier deploy may have
// changed a stack since awaitTurn, it returns the step that waits and plans again.
func (e *Engine) beginTurn(ctx context.Context, h runlog.Header, req request.Request, seen standings) (*step.Step, error) {
	if !takesTurns(h, req) {
		return nil, nil
	}

	begun := false
	err := e.updateLatest(ctx, req, func(list *runstore.LatestDeploys) (err error) {
		begun = !slices.ContainsFunc(list.Earlier(h.RunID), func(d runstore.EarlierDeploy) bool { return seen[d.RunID] == inTheWay })
		if begun {
			begun, err = e.supersedeSeen(ctx, h.RunID, seen)
		}
		if begun {
			list.Begin(h.RunID)
		}
		return err
	})
	if err != nil || begun {
		return nil, err
	}
	return openAgain(h), nil
}

// supersedeSeen supersedes the deploys that were supersedable. It returns false if one of them has been reviewed since.
func (e *Engine) supersedeSeen(ctx context.Context, successor string, seen standings) (bool, error) {
	for _, runID := range slices.Sorted(maps.Keys(seen)) {
		if seen[runID] != supersedable {
			continue
		}
		asked, err := approval.Supersede(ctx, e.Objects, e.Clock, runID, successor)
		if err != nil || asked.Successor == "" {
			return false, err
		}
		e.wakeAtGate(ctx, runID)
	}
	return true, nil
}

// stillAwaitsRun reports whether the earlier run that a deployment waits for is still in its way.
func (e *Engine) stillAwaitsRun(ctx context.Context, h runlog.Header) (bool, error) {
	ended, err := e.hasEnded(ctx, h.Waiting.Run)
	if err != nil || ended || !mayTakeTurns(h) {
		return !ended, err
	}

	req, err := e.Request(ctx, h.RunID)
	if err != nil || !takesTurns(h, req) {
		return true, err
	}
	_, ahead, err := e.readLine(ctx, req)
	return slices.Contains(ahead, h.Waiting.Run), err
}

func openAgain(h runlog.Header) *step.Step {
	return &step.Step{RunID: h.RunID, Kind: step.Wait, Decision: h.Decision + 1, Seconds: 1}
}
