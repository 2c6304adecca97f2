package console

import (
	"cmp"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/engine/tasks"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/diag/codes"
	"github.com/slipway-cdk/slipway/pkg/lib/texts"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/report/stackview"
	"github.com/slipway-cdk/slipway/pkg/report/timeline"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// drift is what is known of the drift of a stack and its nested stacks.
type drift struct {
	// Status is a driftrecord.Status, or "unknown" if no drift is known and the last check could not begin.
	Status string `json:"status"`
	// Count is the number of resources that have drifted or may still differ.
	Count int `json:"count,omitempty"`
	// Run is the ID of the top-level run that performed the drift check.
	Run string `json:"run"`
	At  int64  `json:"at"`
	// Problem says why a later check could not begin.
	Problem string `json:"problem,omitempty"`
}

// hasOnDrift reports whether a run is a plan or a deployment with --on-drift.
func hasOnDrift(h runlog.Header) bool {
	return h.Audit != nil && slices.Contains(h.Audit.Options, "onDrift")
}

// driftedProperties returns the top-level properties that an event reports as drifted.
func driftedProperties(e runlog.Event) []string {
	if e.Message == "" {
		return nil
	}
	return strings.Split(e.Message, ", ")
}

// drifted is the status under which the page of a run shows a resource with drift, and the stack that has it.
const drifted timeline.Status = "drifted"

// driftedOps returns an operation for each resource in which a stack's run of `slipway drift` has found drift.
func driftedOps(run *timeline.Run) (ops []timeline.Op) {
	for _, e := range run.Checks {
		if e.Type != runlog.Drifted || run.Command != tasks.Drift || run.Op(e.LogicalID) != nil {
			continue
		}
		ops = append(ops, timeline.Op{
			PlannedOp: runlog.PlannedOp{ID: e.LogicalID, LogicalID: e.LogicalID, Type: e.ResourceType, Action: plan.Action(e.Action), Properties: driftedProperties(e)},
			Run:       run.RunID, Name: e.LogicalID, Status: drifted, PhysicalID: e.PhysicalID, Start: millis(e.Time), End: millis(e.Time),
		})
	}
	return ops
}

func isCheck(command runlog.Command) bool {
	return command == tasks.Drift || command == tasks.DriftAccept || command == tasks.DriftRevert
}

// refusals are the codes with which a control plane or an approver ends a request before it has read a stack.
var refusals = []string{codes.NotAdmitted, codes.Frozen, codes.Rejected, codes.ApprovalExpired, codes.StalePlan}

// isAttemptedCheck reports whether h is a finished drift check that was allowed to run. A refused request says nothing about the stack, so
// the result of the check before it still counts.
func isAttemptedCheck(h runlog.Header) bool {
	return h.Status == runlog.StatusClosed && isCheck(h.Command) && !slices.ContainsFunc(refusals, h.Failure.HasCode)
}

// driftOf returns nil if no check is known. A check that can't reach the stack's account leaves no record, so the runs tell of it.
func driftOf(e stackview.Entry, s *history) *drift {
	var d *drift
	if known := e.Drift.Summary(); known != nil {
		d = &drift{Status: string(known.Status), Count: known.Count, Run: known.Run, At: millis(known.Time)}
	}

	failed := first(s.unreached, func(h runlog.Header) bool { return isAttemptedCheck(h) && problemFor(h, e.StackRef) != "" })
	if failed == nil || (d != nil && millis(failed.FinishedAt) < d.At) {
		return d
	}
	if d == nil || d.Count == 0 {
		d = &drift{Status: "unknown", Run: failed.RunID, At: millis(failed.FinishedAt)}
	}
	d.Problem = problemFor(*failed, e.StackRef)
	return d
}

// changesRecords reports whether a run may have changed what the console reads from the state bucket.
func changesRecords(h runlog.Header) bool {
	return purposeOf(h) == changing || isCheck(h.Command) || hasOnDrift(h)
}

// problemFor returns why the run h did not succeed for the given stack, or "" if the run's summary gives no reason.
func problemFor(h runlog.Header, ref addrs.StackRef) string {
	if h.Result == runlog.ResultSucceeded || h.Cancelled() {
		return ""
	}
	for _, d := range h.Diagnostics {
		if d.Stack == ref.Name && cmp.Or(d.Account, ref.Account) == ref.Account || d.Stack == "" && d.Severity == diag.Error {
			return texts.JoinNonEmpty(": ", d.Summary, d.Detail)
		}
	}
	if h.Result == runlog.ResultFailed && h.Failure != nil {
		return h.Failure.Summary
	}
	return ""
}
