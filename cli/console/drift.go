package console

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/engine/tasks"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/diag/codes"
	"github.com/slipway-cdk/slipway/pkg/lib/texts"
	"github.com/slipway-cdk/slipway/pkg/mode/runchanges"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/report/timeline"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// drift is the result of the last drift check of a stack and of its nested stacks.
type drift struct {
	// Status is "in sync", "drifted", "outdated", "incomplete" or "unknown". It is "outdated" if later runs have written everything that had
	// drifted, "incomplete" if a resource could not be read, and "unknown" if the check failed.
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
	// renewed has the logical IDs of the resources that the run has created, replaced or removed. written has the properties that it has
	// given a value, by logical ID. Neither has what was rolled back.
	renewed map[string]bool
	written map[string][]string
}

// findingsOf returns the findings of a drift check from its events.
func findingsOf(events []runlog.Event) (f findings) {
	resolved := map[string]bool{}
	drifted := map[string]bool{}
	for _, e := range events {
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

// writesOf returns the findings of a run that has changed its stack.
func writesOf(ctx context.Context, log timeline.Log, h runlog.Header) (findings, error) {
	f := findings{renewed: map[string]bool{}, written: map[string][]string{}}
	run, err := timeline.Alone(ctx, log, h)
	if err != nil {
		return f, err
	}

	effects := runchanges.NewEffects(log, run)
	renewing := []plan.Action{plan.ActionCreate, plan.ActionReplace, plan.ActionDelete, plan.ActionForget}
	for _, op := range runchanges.Changes(run) {
		effect, err := effects.Of(ctx, run, op)
		switch {
		case err != nil:
			return f, err
		case effect == runchanges.RolledBack:
			f.written[op.LogicalID] = op.Reverted
		case effect != runchanges.Applied || op.Role().Old:
		case slices.Contains(renewing, op.Action):
			f.renewed[op.LogicalID] = true
		case run.Command == runlog.CommandDeploy || run.Command == runlog.CommandRollback:
			f.written[op.LogicalID] = op.Reverted // A provider sends only what differs, so any other update may leave the drift in place.
		default:
			f.written[op.LogicalID] = runchanges.PropertiesOf(op)
		}
	}
	return f, nil
}

// hasOnDrift reports whether a run is a plan or a deployment with --on-drift.
func hasOnDrift(h runlog.Header) bool {
	return h.Audit != nil && slices.Contains(h.Audit.Options, "onDrift")
}

// checksOf returns the checks among the events of a run with --on-drift, and their findings. A check has no run of its own, so it gets the
// header that a run of `slipway drift` would have. If a stack was checked again after a wait, only that check counts.
func checksOf(root runlog.Header, events []runlog.Event) (checks []runlog.Header, found map[string]findings) {
	last := map[addrs.StackRef]runlog.Event{}
	for _, e := range events {
		if e.Type == runlog.DriftChecked && !e.Time.Before(last[runlog.StackOf(e)].Time) {
			last[runlog.StackOf(e)] = e
		}
	}

	drifted := map[addrs.StackRef][]runlog.Event{}
	for _, e := range events {
		if stack := runlog.StackOf(e); e.Type == runlog.Drifted && e.Subject() == last[stack].Subject() {
			drifted[stack] = append(drifted[stack], e)
		}
	}

	found = map[string]findings{}
	for stack, e := range last {
		h := runlog.Header{
			RunID: root.RunID + "/" + stack.String(), Root: root.RunID, Kind: runlog.KindStack, Command: tasks.Drift, Stack: stack,
			Status: runlog.StatusClosed, Result: runlog.ResultSucceeded, StartedAt: e.Time, FinishedAt: e.Time,
		}
		checks = append(checks, h)
		found[h.RunID] = findings{complete: true, drifted: drifted[stack], skipped: cmp.Or(e.Counts, &runlog.Counts{}).Skipped}
	}
	slices.SortFunc(checks, newestFirst)
	return checks, found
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

func isClosedChange(h runlog.Header) bool {
	return h.Status == runlog.StatusClosed && purposeOf(h) == changing && !isClosedCheck(h)
}

// changesAfter returns the finished runs that have changed the stack of a drift check since that check.
func (s *history) changesAfter(check runlog.Header) []runlog.Header {
	return slices.DeleteFunc(slices.Concat(s.own, s.nested), func(h runlog.Header) bool {
		return h.Stack != check.Stack || !isClosedChange(h) || newestFirst(h, check) >= 0
	})
}

// unreadForDrift returns the runs whose events driftOf needs next: a run with --on-drift that may have a later check, the last checks, and
// then the changes since those that have found drift.
func (a *activity) unreadForDrift(s *history) []runlog.Header {
	checks := s.lastCheck()
	if newer := first(s.plans, func(h runlog.Header) bool {
		_, read := a.planChecks[h.RunID]
		return !read && (len(checks) == 0 || h.FinishedAt.After(checks[0].StartedAt))
	}); newer != nil {
		return []runlog.Header{*newer}
	}

	var needed []runlog.Header
	for _, check := range checks {
		needed = append(needed, check)
		if len(a.findings[check.RunID].drifted) > 0 {
			needed = append(needed, s.changesAfter(check)...)
		}
	}
	return slices.DeleteFunc(needed, func(h runlog.Header) bool {
		_, read := a.findings[h.RunID]
		mayBeRolledBack := isClosedChange(h) && h.Stack != addrs.Outermost(h.Stack) && a.root(h).Status != runlog.StatusClosed
		return read || mayBeRolledBack
	})
}

// stillDrifted returns the findings of a check, without those that later runs have reverted, accepted, replaced or removed.
func (a *activity) stillDrifted(s *history, check runlog.Header) (left []runlog.Event) {
	if len(a.findings[check.RunID].drifted) == 0 {
		return nil
	}

	later := s.changesAfter(check)
	for _, e := range a.findings[check.RunID].drifted {
		renewed := false
		properties := driftedProperties(e)
		for _, h := range later {
			f := a.findings[h.RunID]
			renewed = renewed || f.renewed[e.LogicalID]
			properties = slices.DeleteFunc(properties, func(name string) bool { return slices.Contains(f.written[e.LogicalID], name) })
		}

		if overwritten := e.Message != "" && len(properties) == 0; !renewed && !overwritten {
			e.Message = strings.Join(properties, ", ")
			left = append(left, e)
		}
	}
	return left
}

func isCheck(command runlog.Command) bool {
	return command == tasks.Drift || command == tasks.DriftAccept || command == tasks.DriftRevert
}

func isClosedCheck(h runlog.Header) bool {
	return h.Status == runlog.StatusClosed && isCheck(h.Command)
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
	nested := s.nested
	if len(s.ownChecks) > 0 && (own == nil || newestFirst(s.ownChecks[0], *own) < 0) {
		own = &s.ownChecks[0]
		nested = s.nestedChecks
	}
	if own == nil || s.destroyedSince(*own) {
		return nil
	}
	return append([]runlog.Header{*own}, slices.DeleteFunc(slices.Clone(nested), func(h runlog.Header) bool { return h.Root != own.Root || !isClosedCheck(h) })...)
}

// destroyedSince reports whether the stack that a check has read is gone. A later stack of that name is another one.
func (s *history) destroyedSince(check runlog.Header) bool {
	return slices.ContainsFunc(s.own, func(h runlog.Header) bool {
		return h.Command == runlog.CommandDestroy && h.Result == runlog.ResultSucceeded && newestFirst(h, check) < 0
	})
}

// readFindings loads the findings of some runs from their events.
func (a *activity) readFindings(ctx context.Context, runs []runlog.Header) error {
	byID := map[string]runlog.Header{}
	for _, h := range runs {
		byID[h.RunID] = h
	}

	type result struct {
		checks   []runlog.Header
		findings map[string]findings
	}
	ids := slices.Collect(maps.Keys(byID))
	results, err := readEach(ids, func(id string) (r result, _ error) {
		h := byID[id]
		if !hasOnDrift(h) && !isClosedCheck(h) {
			f, err := writesOf(ctx, a.log, h)
			return result{findings: map[string]findings{id: f}}, err
		}

		events, err := a.log.Events(ctx, id, "")
		if hasOnDrift(h) {
			r.checks, r.findings = checksOf(h, events)
		} else {
			r.findings = map[string]findings{id: findingsOf(events)}
		}
		return r, err
	})
	if err != nil {
		return fmt.Errorf("reading the drift checks: %w", err)
	}

	for i, id := range ids {
		maps.Copy(a.findings, results[i].findings)
		if hasOnDrift(byID[id]) {
			a.planChecks[id] = results[i].checks
		}
	}
	return nil
}

// driftOf returns the result of a stack's last drift check. It returns nil if no check is known, or if the check's events have not been
// read yet.
func (a *activity) driftOf(ref addrs.StackRef, s *history) *drift {
	checks := s.lastCheck()
	failed := first(s.unreached, func(h runlog.Header) bool { return isAttemptedCheck(h) && problemFor(h, ref) != "" })
	if failed != nil && !s.destroyedSince(*failed) && (len(checks) == 0 || newestFirst(*failed, checks[0]) < 0) {
		return &drift{Status: "unknown", Run: failed.RunID, At: millis(failed.FinishedAt), Problem: problemFor(*failed, ref)}
	}
	if len(checks) == 0 {
		return nil
	}
	d := &drift{Status: "in sync", Run: checks[0].Root, At: millis(checks[0].FinishedAt)}
	found := 0
	for _, h := range checks {
		f, read := a.findings[h.RunID]
		if !read {
			return nil
		}
		found += len(f.drifted)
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
	} else if found > 0 {
		d.Status = "outdated"
		d.Problem = "The check found drift in " + texts.Plural(found, "resource") + ", which later runs have reverted or removed."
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
