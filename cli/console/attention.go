package console

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/texts"
	"github.com/slipway-cdk/slipway/pkg/report/stacklist"
	"github.com/slipway-cdk/slipway/pkg/rollout"
	"github.com/slipway-cdk/slipway/pkg/rollout/eventlog"
	"github.com/slipway-cdk/slipway/pkg/store/standing"
)

// concern says why a stack, a run or a rollout is listed under "Needs attention".
type concern struct {
	Status string `json:"status"`
	// Rank orders the list. The most urgent concerns have the lowest.
	Rank int    `json:"rank"`
	Text string `json:"text,omitempty"`
	// Time is when the concern has arisen, in Unix milliseconds.
	Time int64 `json:"time,omitempty"`
	// A stack's concern leads to the page of Run, or else to the stack's tab Tab.
	Run string `json:"run,omitempty"`
	Tab string `json:"tab,omitempty"`
	// Group is set if the stacks with this concern can share one line.
	Group *concernGroup `json:"group,omitempty"`
}

// concernGroup is the line for several stacks with the same status and account. Account is empty if the line spans the accounts.
type concernGroup struct {
	Account string `json:"account,omitempty"`
	// From is the least number of stacks that share the line.
	From int `json:"from"`
	// Text replaces that of the first stack.
	Text string `json:"text,omitempty"`
}

// urgency orders the statuses that need attention: approvals first, then failures, waiting runs and drift.
var urgency = []string{
	wordOf(standing.NeedsApproval), wordOf(standing.Expired), "damaged", "unreadable", "unchecked", wordOf(standing.Interrupted), wordOf(standing.Paused),
	wordOf(standing.Failed), wordOf(standing.Refused), wordOf(standing.Partial), wordOf(standing.Cancelled), wordOf(standing.Rejected),
	"locked", wordOf(standing.Queued), wordOf(standing.Waiting), wordOf(standing.Settling), "drifted",
}

func wordOf(s standing.Standing) string { return strings.ToLower(string(s)) }

func newConcern(status, text string, at int64) concern {
	return concern{Status: status, Rank: slices.Index(urgency, status), Text: text, Time: at}
}

// concernsOfStack returns what needs attention in a stack. An account that can't be reached has the same error for all its stacks.
func concernsOfStack(r row) (list []concern) {
	perAccount := &concernGroup{Account: r.Account, From: 2}
	if r.Problem != "" {
		c := newConcern(r.Status, r.Problem, 0)
		if r.Status != "damaged" {
			c.Group = perAccount
		}
		list = append(list, c)
	}
	if r.Drift != nil && r.Drift.Problem != "" {
		c := newConcern("unchecked", r.Drift.Problem, r.Drift.At)
		c.Group = perAccount
		list = append(list, c)
	}

	ending := standing.Standing(strings.ToUpper(r.Status))
	if ending.Is(standing.Failed, standing.Partial, standing.Cancelled, standing.Interrupted, standing.Expired, standing.Refused) {
		list = append(list, concernOfLastDeploy(r))
	}
	if r.Lock != nil && r.Lock.Expired {
		holder, _, _ := strings.Cut(r.Lock.Owner, ":slipway:")
		list = append(list, newConcern("locked", "The lock of "+holder+" has expired.", r.Lock.Since))
	}
	if r.Drift != nil && r.Drift.Count > 0 {
		c := newConcern(r.Drift.Status, texts.Plural(r.Drift.Count, "resource")+" changed outside Slipway.", r.Drift.At)
		c.Tab = "Drift"
		c.Group = &concernGroup{From: 3, Text: "Resources changed outside Slipway."}
		list = append(list, c)
	}
	return list
}

// noProcess is the text for an interrupted run.
const noProcess = "No process executes its run."

func concernOfLastDeploy(r row) concern {
	last := cmp.Or(r.Last, &heading{})
	c := newConcern(r.Status, "Its last deploy did not finish.", cmp.Or(last.End, last.Start, r.Modified))
	c.Run = last.ID
	if last.Failure != nil {
		c.Text = last.Failure.Summary
	} else if r.Status == stacklist.Interrupted {
		c.Text = noProcess
	}
	return c
}

// concernOfRun describes a deployment that waits, or has ended before it reached its stacks. The page adds the requester of one that has
// no failure, and the expiry of its request.
func concernOfRun(run heading) *concern {
	c := newConcern(wordOf(run.Standing), "", run.Start)
	switch {
	case run.Failure != nil:
		c.Text = run.Failure.Summary
	case run.Standing == standing.Interrupted:
		c.Text = noProcess
	case run.Standing == standing.Queued:
		c.Text = fmt.Sprintf("It is number %d in the queue.", run.Place)
	case run.WaitReason != "":
		c.Text = "It waits: " + run.WaitReason + "."
	case run.Standing == standing.Waiting:
		c.Text = "It waits for a lock."
	}
	return &c
}

// concernOfRollout returns why a rollout needs attention, or nil. One that has ended needs it only until its app has a newer one. The
// approval that one of its runs waits for is listed with that run.
func concernOfRollout(r watchedRollout, newer []watchedRollout) *concern {
	c := newConcern(wordOf(r.Standing), "", millis(r.StartedAt))
	revertFailed := slices.ContainsFunc(r.Reverts, func(result revert) bool { return result.Error != "" })
	unsuccessful := r.Standing.Is(standing.Failed, standing.Refused, standing.Rejected, standing.Expired) || (r.Standing == standing.Cancelled && revertFailed)
	isLatest := !slices.ContainsFunc(newer, func(other watchedRollout) bool { return sameApp(other.Listed, r.Listed) })

	switch {
	case r.Standing == standing.Paused:
		c.Text = "Its process has ended. " + diag.Slipway("runs watch", r.ID).String() + " resumes it."
	case r.Approval != nil:
		c.Text = r.Approval.Reason
	case unsuccessful && isLatest:
		c.Text = cmp.Or(r.Failure, &rollout.Data{}).Error
	default:
		return nil
	}
	return &c
}

// sameApp reports whether two rollouts share a stack. Those of release 0.10.0 name only their flow.
func sameApp(a, b eventlog.Listed) bool {
	if len(a.Stacks) == 0 || len(b.Stacks) == 0 {
		return a.Flow == b.Flow
	}
	return slices.ContainsFunc(a.Stacks, func(stack string) bool { return slices.Contains(b.Stacks, stack) })
}
