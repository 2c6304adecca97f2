package console

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"github.com/slipway-cdk/slipway/pkg/engine/tasks"
	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/diag/codes"
	"github.com/slipway-cdk/slipway/pkg/lib/texts"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// drift is the result of the last drift check of a stack and of its nested stacks.
type drift struct {
	// Status is "in sync", "drifted", "incomplete" or "unknown". It is "incomplete" if a resource could not be read, and "unknown" if the
	// check failed.
	Status string `json:"status"`
	// Count is the number of drifted resources.
	Count int `json:"count,omitempty"`
	// Run is the ID of the top-level run that performed the drift check.
	Run     string `json:"run"`
	At      int64  `json:"at"`
	Problem string `json:"problem,omitempty"`
}

// findings is what the events of one stack's run say about drift. The run is a drift check, or a later run that has changed the stack.
type findings struct {
	// complete is false if the check did not finish, or if its events have expired.
	complete bool
	// drifted holds an event for each resource that still had drift at the end of the run.
	drifted []runlog.Event
	// skipped counts the resources that could not be read.
	skipped int
	// renewed has the logical IDs of the resources that the run has created, replaced or deleted.
	renewed map[string]bool
}

func findingsOf(events []runlog.Event) (f findings) {
	resolved := map[string]bool{}
	drifted := map[string]bool{}
	f.renewed = map[string]bool{}
	for _, e := range events {
		if e.Type == runlog.OpDone && renews(e) {
			f.renewed[e.LogicalID] = true
		}
		f.complete = f.complete || e.Type == runlog.DriftChecked
		resolved[e.LogicalID] = resolved[e.LogicalID] || e.Type == runlog.OpDone
		drifted[e.LogicalID] = drifted[e.LogicalID] || e.Type == runlog.Drifted
	}
	for _, e := range events {
		switch {
		case e.Type == runlog.Drifted && !resolved[e.LogicalID]:
			f.drifted = append(f.drifted, e)
		case e.Type == runlog.OpSkip && !drifted[e.LogicalID]:
			f.skipped++
		}
	}
	return f
}

// renews reports whether an operation creates, replaces or deletes a resource that is in use.
func renews(e runlog.Event) bool {
	actions := []plan.Action{plan.ActionCreate, plan.ActionReplace, plan.ActionDelete}
	return slices.Contains(actions, plan.Action(e.Action)) && !plan.RoleOf(e.Subject()).Old
}

func isClosedChange(h runlog.Header) bool {
	return h.Status == runlog.StatusClosed && purposeOf(h) == changing && !isClosedCheck(h)
}

// changesAfter returns the finished runs that have changed the stack of a drift check since that check.
func (s *history) changesAfter(check runlog.Header) []runlog.Header {
	return slices.DeleteFunc(slices.Concat(s.own, s.nested), func(h runlog.Header) bool {
		return h.Stack != check.Stack || !isClosedChange(h) || newestFirst(h, check) >= 0
	})
}

// unreadForDrift returns the runs whose events driftOf needs next: the last checks, and then the changes since those that have found drift.
func (a *activity) unreadForDrift(s *history) []runlog.Header {
	var needed []runlog.Header
	for _, check := range s.lastCheck() {
		needed = append(needed, check)
		if len(a.findings[check.RunID].drifted) > 0 {
			needed = append(needed, s.changesAfter(check)...)
		}
	}
	return slices.DeleteFunc(needed, func(h runlog.Header) bool {
		_, read := a.findings[h.RunID]
		return read
	})
}

// stillDrifted returns the findings of a check, without those whose resource a later run has created or deleted.
func (a *activity) stillDrifted(s *history, check runlog.Header) []runlog.Event {
	if len(a.findings[check.RunID].drifted) == 0 {
		return nil
	}
	later := s.changesAfter(check)
	return slices.DeleteFunc(slices.Clone(a.findings[check.RunID].drifted), func(e runlog.Event) bool {
		return slices.ContainsFunc(later, func(h runlog.Header) bool { return a.findings[h.RunID].renewed[e.LogicalID] })
	})
}

func isClosedCheck(h runlog.Header) bool {
	return h.Status == runlog.StatusClosed && (h.Command == tasks.Drift || h.Command == tasks.DriftAccept || h.Command == tasks.DriftRevert)
}

// refusals are the codes with which a control plane or an approver ends a request before it has read a stack.
var refusals = []string{codes.NotAdmitted, codes.Frozen, codes.Rejected, codes.ApprovalExpired, codes.StalePlan}

// isAttemptedCheck reports whether h is a finished drift check that was allowed to run. A refused request says nothing about the stack, so
// the result of the check before it still counts.
func isAttemptedCheck(h runlog.Header) bool {
	return isClosedCheck(h) && !slices.ContainsFunc(refusals, h.Failure.HasCode)
}

// lastCheck returns the runs of the stack's last drift check. The stack's own run comes first, followed by the runs of its nested stacks.
func (s *history) lastCheck() []runlog.Header {
	own := first(s.own, isAttemptedCheck)
	if own == nil {
		return nil
	}
	return append([]runlog.Header{*own}, slices.DeleteFunc(slices.Clone(s.nested), func(h runlog.Header) bool { return h.Root != own.Root || !isClosedCheck(h) })...)
}

// readFindings loads the findings of some runs from their events.
func (a *activity) readFindings(ctx context.Context, runs []runlog.Header) error {
	ids := collections.Map(runs, func(h runlog.Header) string { return h.RunID })
	found, err := readEach(ids, func(id string) (findings, error) {
		events, err := a.log.Events(ctx, id, "")
		return findingsOf(events), err
	})
	if err != nil {
		return fmt.Errorf("reading the drift checks: %w", err)
	}
	for i, id := range ids {
		a.findings[id] = found[i]
	}
	return nil
}

// driftOf returns the result of a stack's last drift check. It returns nil if no check is known, or if the check's events have not been
// read yet.
func (a *activity) driftOf(ref addrs.StackRef, s *history) *drift {
	checks := s.lastCheck()
	failed := first(s.unreached, func(h runlog.Header) bool { return isAttemptedCheck(h) && problemFor(h, ref) != "" })
	if failed != nil && (len(checks) == 0 || newestFirst(*failed, checks[0]) < 0) {
		return &drift{Status: "unknown", Run: failed.RunID, At: millis(failed.FinishedAt), Problem: problemFor(*failed, ref)}
	}
	if len(checks) == 0 {
		return nil
	}
	d := &drift{Status: "in sync", Run: checks[0].Root, At: millis(checks[0].FinishedAt)}
	for _, h := range checks {
		f, read := a.findings[h.RunID]
		if !read {
			return nil
		}
		d.Count += len(a.stillDrifted(s, h))
		if f.skipped > 0 || !f.complete || h.Result != runlog.ResultSucceeded && len(f.drifted) == 0 {
			d.Status, d.Problem = "incomplete", cmp.Or(d.Problem, problemFor(h, h.Stack))
		}
		if !f.complete && h.Result == runlog.ResultSucceeded {
			// The events of the drift check have expired, so its result is not known.
			return nil
		}
	}
	if d.Count > 0 {
		d.Status = "drifted"
	}
	return d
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
