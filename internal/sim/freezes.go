package sim

import (
	"cmp"
	"context"
	"encoding/json"
	"slices"
	"strings"
	"time"

	"github.com/slipway-cdk/slipway/pkg/engine/approval"
	"github.com/slipway-cdk/slipway/pkg/engine/freeze"
	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/lib/diag/codes"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// The invariants of freezes. They use the simulation's own record of what was frozen when, and not the product's matching.
const (
	frozenAtGate        = "no run that is not exempt passes the gate during a freeze"
	frozenApproval      = "no run that is not exempt is approved during a freeze"
	refusedOnlyIfFrozen = "a freeze refuses only the runs that it covers"
)

// The situations that the histories with freezes must cover.
const (
	frozenUpload     = "a freeze refuses an upload to an inbox"
	frozenAfterWait  = "a freeze refuses a run that has waited"
	frozenReview     = "a freeze refuses an approval"
	frozenRollback   = "a rollback passes the gate during a freeze"
	frozenExcepted   = "an excepted requester passes the gate during a freeze"
	frozenFinishes   = "a deployment succeeds during a freeze that began after its gate"
	inboxAsRequester = "inbox/pipeline"
)

// freezes records the freezes that an administrator has stored, and the commands that users have submitted.
type freezes struct {
	all []*storedFreeze
	// orders has each command by deploymentOf(runID). Its caller is the requester or inboxAsRequester.
	orders map[string]order
}

type storedFreeze struct {
	// from is never before the freeze was stored. until is cut short when it is lifted.
	from, until time.Time
	// stack is the frozen stack, or "" for all. except is the exempt requester, or "".
	stack, except string
	lifted        bool
	// lastProcess is the ID of the last process that was created before the freeze was stored.
	lastProcess int
}

// entries returns the freezes as the admission policy has them. Those that have ended stay in it.
func (f *freezes) entries() (list freeze.List) {
	for _, s := range f.all {
		if !s.lifted {
			list = append(list, freeze.Freeze{
				Reason: "a sale", From: s.from.Format(time.RFC3339Nano), Until: s.until.Format(time.RFC3339Nano),
				Stacks: strings.Fields(s.stack), Except: strings.Fields(s.except),
			})
		}
	}
	return list
}

// noteOrder records a command before it is submitted.
func (w *world) noteOrder(runID string, o order) {
	o.caller = cmp.Or(o.caller, requester)
	if w.choosesInbox(runID, o) {
		o.caller = inboxAsRequester
	}

	w.s.mu.Lock()
	defer w.s.mu.Unlock()
	w.freezes.orders[deploymentOf(runID)] = o
}

// ofStacks returns the freezes of any stack of a command.
func (f *freezes) ofStacks(o order) []*storedFreeze {
	names := collections.Map(o.stacks, func(s *stack) string { return s.name })
	return slices.DeleteFunc(slices.Clone(f.all), func(s *storedFreeze) bool { return s.stack != "" && !slices.Contains(names, s.stack) })
}

func (s *storedFreeze) binds(o order) bool {
	return o.command != runlog.CommandRollback && o.caller != s.except
}

// spans reports whether the freeze has been stored and in force since a process was created, by that process's clock.
func (s *storedFreeze) spans(p *process) bool {
	stored := p.id > s.lastProcess && !s.lifted
	return stored && !p.created.Add(p.skew).Before(s.from) && p.Now().Before(s.until)
}

// touches reports whether the freeze was in force at some moment between two times, which any process's clock may have given.
func (s *storedFreeze) touches(first, last time.Time) bool {
	return !s.from.After(last.Add(2*maxSkew)) && !s.until.Before(first.Add(-2*maxSkew))
}

// watchFreezes is called after a write to the object store. A deployment passes the gate by storing its plan. An invocation can't know of a
// freeze that begins between its last read and that write, so only a freeze that spans the whole invocation counts.
func (w *world) watchFreezes(p *process, key string, was, body []byte) {
	rest, ofRun := strings.CutPrefix(key, "slipway/runs/")
	if !ofRun || len(w.freezes.all) == 0 {
		return
	}

	runID, name, _ := strings.Cut(rest, "/")
	passes := name == "plan.json" && was == nil
	approves := name == "approval.json" && approvalsIn(body) > approvalsIn(was)
	h, err := w.log.Header(context.Background(), runID)
	if (!passes && !approves) || err != nil || h.RunID != h.Root || h.Status != runlog.StatusNew {
		return
	}

	o := w.freezes.orders[deploymentOf(runID)]
	for _, s := range w.freezes.ofStacks(o) {
		switch {
		case !s.spans(p):
		case s.binds(o) && passes:
			w.violate(frozenAtGate, "the %s %s of %s passes the gate during the freeze until %s", o.command, runID, o.caller, s.until)
		case s.binds(o):
			w.violate(frozenApproval, "the %s %s of %s is approved during the freeze until %s", o.command, runID, o.caller, s.until)
		case passes && o.command == runlog.CommandRollback:
			w.recordSituation(frozenRollback)
		case passes:
			w.recordSituation(frozenExcepted)
		}
	}
}

func approvalsIn(body []byte) int {
	var asked approval.Request
	_ = json.Unmarshal(body, &asked) // A request that does not exist has no approvals.
	return len(slices.DeleteFunc(asked.Reviews, func(r runlog.Review) bool { return !r.Approved }))
}

// checkFrozenRuns checks that each run which was refused as frozen had a freeze, and so that none was stopped after the gate.
func (w *world) checkFrozenRuns() {
	ctx := context.Background()
	for _, h := range must(w.log.ListRuns(ctx, runlog.Filter{})) {
		o, ordered := w.freezes.orders[deploymentOf(h.RunID)]
		binding := slices.DeleteFunc(w.freezes.ofStacks(o), func(s *storedFreeze) bool { return !s.binds(o) })
		hadFreeze := slices.ContainsFunc(binding, func(s *storedFreeze) bool { return s.touches(h.CreatedAt, h.FinishedAt) })

		switch {
		case !h.Failure.HasCode(codes.Frozen):
			endsInFreeze := slices.ContainsFunc(binding, func(s *storedFreeze) bool {
				return s.from.Before(h.FinishedAt) && h.FinishedAt.Before(s.until)
			})
			if ordered && h.RunID == h.Root && h.Result == runlog.ResultSucceeded && endsInFreeze {
				w.recordSituation(frozenFinishes)
			}
		case !ordered:
			w.recordSituation(frozenReview)
		case h.RunID != h.Root || h.Decision > 0:
			w.violate(refusedOnlyIfFrozen, "run %s is refused after its deployment has passed the gate", h.RunID)
		case !hadFreeze:
			w.violate(refusedOnlyIfFrozen, "the %s %s of %s is refused: %s", o.command, h.RunID, o.caller, failureOf(h))
		case w.hasWaited(h.RunID):
			w.recordSituation(frozenAfterWait)
		case o.caller == inboxAsRequester:
			w.recordSituation(frozenUpload)
		}
	}
}

func (w *world) hasWaited(runID string) bool {
	_, err := w.objects.Get(context.Background(), "slipway/runs/"+runID+"/parked.json")
	return err == nil
}
