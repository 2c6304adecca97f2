package durable

import (
	"context"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/diag/codes"
	"github.com/slipway-cdk/slipway/pkg/lib/lazy"
	"github.com/slipway-cdk/slipway/pkg/lib/texts"
	"github.com/slipway-cdk/slipway/pkg/rollout"
	"github.com/slipway-cdk/slipway/pkg/rollout/announce"
	"github.com/slipway-cdk/slipway/pkg/rollout/eventlog"
	"github.com/slipway-cdk/slipway/pkg/rollout/spec"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// The cause of a failed execution begins with one of these words.
const (
	causeFailed    = "failed"
	causeRefused   = "refused"
	causeRejected  = "rejected"
	causeCancelled = "cancelled"
)

// maxCauseName limits each name in a cause, which Step Functions shows on one line.
const maxCauseName = 100

// refusals are the reason codes with which Slipway refuses a step before it changes a stack.
var refusals = []string{
	codes.Frozen, codes.DriftFound, "stale", codes.NotAllowed, "function_not_allowed", "plan_refused", "move_needs_stacks",
	"approval_unavailable", codes.ApprovalExpired, codes.RevertNotApproved, codes.VersionUnavailable, "policy_denied",
	"policy_requires_approval", codes.DataLoss,
}

// ownReason matches the reasons of Slipway and of its engine. A driver's reason can be any text, so it may quote a value.
var ownReason = lazy.Regexp(`^com\.(?:slipway|gitlab\.cd)\.reason\.([a-z_]+)$`)

// ending returns the response that ends the execution of a closed rollout. It only reads, so a repeated request gets the same response.
func (e *Engine) ending(ctx context.Context, id string, events []eventlog.Event) *step {
	var s eventlog.Summary
	s.Add(events...)
	if !s.Over() {
		return &step{Kind: kindEnded}
	}

	end := &step{Kind: kindEnded, Result: s.Status}
	if s.Status == string(runlog.ResultFailed) {
		end.Cause = e.causeOf(ctx, s.Failure, events) + ". Run " + diag.Slipway("runs show", id).Line() + " for the details."
	}
	return end
}

// causeOf returns a text such as "failed: stage canary, environment production, alarm_fired". It has only names and codes, because a
// message can quote a value.
func (e *Engine) causeOf(ctx context.Context, failure *rollout.Data, events []eventlog.Event) string {
	if failure == nil {
		return causeFailed
	}

	var parts []string
	if failure.Stage != "" {
		parts = append(parts, "stage "+texts.Clip(state.Printable(failure.Stage), maxCauseName))
	}
	if failure.Environment != "" {
		parts = append(parts, "environment "+texts.Clip(state.Printable(failure.Environment), maxCauseName))
	}
	code := ""
	if match := ownReason().FindStringSubmatch(failure.Reason); match != nil {
		code = match[1]
		parts = append(parts, code)
	}

	// The events after the failure belong to its revert.
	if at := slices.IndexFunc(events, func(e eventlog.Event) bool { return e.Type == rollout.StepFailed }); at >= 0 {
		events = events[:at]
	}
	return texts.JoinNonEmpty(": ", e.kindOfFailure(ctx, code, events), strings.Join(parts, ", "))
}

// kindOfFailure returns the first word of a cause. events are those before the failure.
func (e *Engine) kindOfFailure(ctx context.Context, code string, events []eventlog.Event) string {
	isRejection := func(e eventlog.Event) bool { return e.Type == eventlog.ApprovalDecided && e.Result == spec.Reject }
	isOfRevert := func(e eventlog.Event) bool {
		return e.Type == eventlog.RevertStarted || e.Type == eventlog.RevertFailed
	}

	switch {
	case code == announce.ReasonCancelled:
		return causeCancelled
	case code == announce.ReasonRejected, slices.ContainsFunc(events, isRejection):
		return causeRejected
	case code == "run_failed":
		return e.kindOfRunFailure(ctx, events)
	case slices.Contains(refusals, code):
		return causeRefused
	case code != "aborted" && !hasBegun(events) && !slices.ContainsFunc(events, isOfRevert): // The checks before the first step have failed.
		return causeRefused
	}
	return causeFailed
}

// kindOfRunFailure is kindOfFailure for a step or a revert whose run has not succeeded. It is "refused" if none of the failed runs
// was opened or interrupted. It is "failed" otherwise, and if a run can't be read.
func (e *Engine) kindOfRunFailure(ctx context.Context, events []eventlog.Event) string {
	kind := causeFailed
	for _, event := range slices.Backward(events) {
		if event.Type == rollout.StepStarted {
			break
		}
		if event.Type != eventlog.RunStarted {
			continue
		}

		h, err := e.header(ctx, event.Run)
		if err != nil {
			return causeFailed
		}
		if h.Result != runlog.ResultFailed {
			continue
		}
		if h.Epoch > 0 || h.Cause != "" {
			return causeFailed
		}
		kind = causeRefused
	}
	return kind
}
