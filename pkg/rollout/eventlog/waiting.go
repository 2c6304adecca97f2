package eventlog

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/slipway-cdk/slipway/pkg/engine/waits"
	"github.com/slipway-cdk/slipway/pkg/lib/texts"
	"github.com/slipway-cdk/slipway/pkg/report/timeline"
	"github.com/slipway-cdk/slipway/pkg/rollout"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// RunWait says what a run of a rollout waits for.
type RunWait struct {
	RunID       string `json:"runId"`
	Environment string `json:"environment,omitempty"`
	// For and Reason are those of runlog.Waiting. The reason for an approval has the command that gives it.
	For    string `json:"for"`
	Reason string `json:"reason"`
}

// Sentence describes the wait for people.
func (w RunWait) Sentence() string {
	return "Run " + texts.JoinNonEmpty(" in ", w.RunID, w.Environment) + " waits: " + w.Reason + "."
}

// RunWait returns what the runs of a rollout's current step or revert wait for, or nil if none waits. An approval comes first, because
// somebody has to act. A rollout has no turn while its runs execute, so its own events don't have these waits.
func (l Log) RunWait(ctx context.Context, events []Event) (found *RunWait, _ error) {
	for _, e := range currentRuns(events) {
		w, err := l.waitOf(ctx, e.Run)
		if err != nil {
			return nil, fmt.Errorf("reading what run %s waits for: %w", e.Run, err)
		}
		if w != nil && (found == nil || w.Kind() == runlog.ForApproval) {
			found = &RunWait{RunID: e.Run, Environment: e.Data.Environment, For: w.Kind(), Reason: w.Reason}
		}
	}
	return found, nil
}

// CurrentRuns returns the runs of a rollout's current step or revert that exist, the newest first. For is empty if a run does not wait.
// Unlike RunWait, it reads only the header of each deployment, and so misses the wait of a single stack.
func (l Log) CurrentRuns(ctx context.Context, events []Event) (runs []RunWait, _ error) {
	for _, e := range currentRuns(events) {
		h, err := l.Store.Header(ctx, e.Run)
		if errors.Is(err, runlog.ErrNotFound) { // The event precedes the run.
			continue
		}
		if err != nil {
			return nil, fmt.Errorf("reading run %s: %w", e.Run, err)
		}

		run := RunWait{RunID: e.Run, Environment: e.Data.Environment}
		if h.Waiting != nil && h.Status != runlog.StatusClosed {
			run.For = h.Waiting.Kind()
			run.Reason = h.Waiting.Reason
		}
		runs = append(runs, run)
	}
	return runs, nil
}

// OpenOperations returns the open operations of the runs of a rollout's current step or revert. It leaves out a run that can't be read.
func (l Log) OpenOperations(ctx context.Context, events []Event) (open []waits.Wait) {
	for _, e := range currentRuns(events) {
		more, _ := waits.Of(ctx, l.Store, e.Run)
		open = append(open, more...)
	}
	return open
}

// currentRuns returns the events that have started the runs of the current step or revert, the newest first.
func currentRuns(events []Event) (started []Event) {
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

func (l Log) waitOf(ctx context.Context, runID string) (*runlog.Waiting, error) {
	h, err := l.Store.Header(ctx, runID)
	if errors.Is(err, runlog.ErrNotFound) { // The event precedes the run.
		return nil, nil
	}
	if err != nil || h.Status != runlog.StatusOpen {
		return h.Waiting, err
	}
	stacks, err := l.Store.ListRuns(ctx, runlog.Filter{Root: runID, Open: true})
	return timeline.WaitingRun(h, stacks).Waiting, err
}
