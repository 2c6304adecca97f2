package eventlog

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/texts"
	"github.com/slipway-cdk/slipway/pkg/report/timeline"
	"github.com/slipway-cdk/slipway/pkg/rollout"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
	"github.com/slipway-cdk/slipway/pkg/store/standing"
	"github.com/slipway-cdk/slipway/pkg/store/waits"
)

// RunWait says what a run of a rollout waits for.
type RunWait struct {
	RunID       string `json:"runId"`
	Environment string `json:"environment,omitempty"`
	// For and Reason are those of runlog.Waiting. The reason for an approval has the command that gives it.
	For    string `json:"for"`
	Reason string `json:"reason"`
	// Advised has the commands that Reason advises.
	Advised diag.Advised `json:"advised,omitempty"`
	// approval is set if For is "approval". Its run may be that of one stack of RunID.
	approval standing.Pending
}

// runWaitOf returns the wait of the run that an event has started. waiting is that run, or the run of one of its stacks.
func runWaitOf(started Event, waiting runlog.Header) RunWait {
	w := RunWait{RunID: started.Run, Environment: started.Data.Environment}
	if waiting.Waiting == nil || waiting.Status == runlog.StatusClosed {
		return w
	}

	w.For = waiting.Waiting.Kind()
	w.Reason = waiting.Waiting.Reason
	w.Advised = waiting.Waiting.Advised
	if pending := standing.PendingOf(waiting); pending != nil {
		w.approval = *pending
	}
	return w
}

// Pending returns the approval that the run waits for, or nil.
func (w RunWait) Pending() *standing.Pending {
	if w.For != runlog.ForApproval {
		return nil
	}
	return &standing.Pending{Run: cmp.Or(w.approval.Run, w.RunID), Environment: w.Environment, Reason: w.Reason, Until: w.approval.Until}
}

// Sentence describes the wait for people.
func (w RunWait) Sentence() diag.Text {
	return diag.Say("Run ", texts.JoinNonEmpty(" in ", w.RunID, w.Environment), " waits: ", w.Advised.Of(w.Reason), ".")
}

// RunWait returns what the runs of a rollout's current step or revert wait for, or nil if none waits. An approval comes first, because
// somebody has to act. A rollout has no turn while its runs execute, so its own events don't have these waits.
func (l Log) RunWait(ctx context.Context, events []Event) (found *RunWait, _ error) {
	for _, e := range CurrentRuns(events) {
		h, err := l.waitingRun(ctx, e.Run)
		if err != nil {
			return nil, fmt.Errorf("reading what run %s waits for: %w", e.Run, err)
		}
		if w := runWaitOf(e, h); w.For != "" && (found == nil || w.For == runlog.ForApproval) {
			found = &w
		}
	}
	return found, nil
}

// OpenOperations returns the open operations of the runs of a rollout's current step or revert. It leaves out a run that can't be read.
func (l Log) OpenOperations(ctx context.Context, events []Event) (open []waits.Wait) {
	for _, e := range CurrentRuns(events) {
		more, _ := waits.Of(ctx, l.Store, e.Run)
		open = append(open, more...)
	}
	return open
}

// CurrentRuns returns the events that have started the runs of the current step or revert, the newest first.
func CurrentRuns(events []Event) (started []Event) {
	for _, e := range slices.Backward(events) {
		if slices.Contains([]string{Ended, rollout.StepStarted, rollout.StepFailed}, e.Type) {
			break
		}
		if e.Type == RunStarted {
			started = append(started, e)
		}
	}
	return started
}

// waitingRun returns the header that says what a deployment waits for. It is zero if the run does not exist yet.
func (l Log) waitingRun(ctx context.Context, runID string) (runlog.Header, error) {
	h, err := l.Store.Header(ctx, runID)
	if errors.Is(err, runlog.ErrNotFound) { // The event precedes the run.
		return runlog.Header{}, nil
	}
	if err != nil || h.Status != runlog.StatusOpen {
		return h, err
	}
	stacks, err := l.Store.ListRuns(ctx, runlog.Filter{Root: runID, Open: true})
	return timeline.WaitingRun(h, stacks), err
}
