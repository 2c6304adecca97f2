package console

import (
	"cmp"
	"time"

	"github.com/slipway-cdk/slipway/pkg/report/stacklist"
	"github.com/slipway-cdk/slipway/pkg/report/stackview"
	"github.com/slipway-cdk/slipway/pkg/report/timeline"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/state/deployed"
	"github.com/slipway-cdk/slipway/pkg/store/layout"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// row is the summary of a stack. It is shown in the list of stacks and at the top of the stack's page.
type row struct {
	addrs.StackRef
	Status string `json:"status"`
	Group  string `json:"group,omitempty"`
	// Problem says why the stack's files can't be used.
	Problem string `json:"problem,omitempty"`
	// Last is the stack's last deploy, destroy or rollback. It is nil if Slipway has no stored summary of that run.
	Last *heading `json:"last,omitempty"`
	// Modified is the time of the last run, or the time at which the state was last written. The page shows it if Last is nil.
	Modified int64  `json:"modified,omitempty"`
	Drift    *drift `json:"drift,omitempty"`
	Lock     *lock  `json:"lock,omitempty"`
	// Attention is set only in the list of stacks.
	Attention []concern `json:"attention,omitempty"`
	// Has is the source of the last successful deploy, and Mark says why the stack may run something else.
	Has  *deployed.Source `json:"has,omitempty"`
	Mark deployed.Mark    `json:"mark,omitempty"`
}

// lock describes a stack's lock. The Run field is set if a Slipway run holds the lock.
type lock struct {
	Owner   string `json:"owner"`
	Run     string `json:"run,omitempty"`
	Since   int64  `json:"since,omitempty"`
	Expired bool   `json:"expired,omitempty"`
}

// lastDeploy returns the newest deploy, destroy or rollback that has begun. If the stack has no such run, it returns the newest run that
// changed the stack in another way, such as an import.
func (a *activity) lastDeploy(s *history) *runlog.Header {
	return cmp.Or(
		first(s.own, func(h runlog.Header) bool { return stacklist.Deploys(h.Command) && h.Status != runlog.StatusNew }),
		first(s.own, func(h runlog.Header) bool {
			return h.Result == runlog.ResultSucceeded && purposeOf(a.root(h)) == changing
		}),
	)
}

// rowOf builds a stack's row in the list of stacks. It combines e, which comes from a listing of the state bucket, with the stack's runs.
// The argument "listed" is the time of that listing. The runs may be newer than the listing.
func (a *activity) rowOf(e stackview.Entry, s *history, listed, now time.Time) row {
	r := row{StackRef: e.StackRef, Group: e.Group, Status: "deployed", Drift: driftOf(e, s), Lock: a.lockOf(e, s, listed, now)}
	last := a.lastDeploy(s)
	if _, known := a.headers[e.LastRun]; last != nil && !known && last.Status == runlog.StatusClosed && timeOfRun(e.LastRun).After(last.FinishedAt) {
		// Another tool that uses the same state format (cdkd) has deployed the stack since, so Slipway's last deploy is not the latest one.
		last = nil
	}
	if last != nil {
		r.Last, r.Status = new(a.headingOf(*last)), a.statusAfter(*last)
	} else {
		r.Modified = millis(cmp.Or(timeOfRun(e.LastRun), e.Modified))
		if e.Journal && r.Lock == nil {
			r.Status = "failed"
		}
	}
	r.describe(e, last, listed)
	if r.Status == "deployed" && e.ETag == "" && (last == nil || last.FinishedAt.Before(listed)) {
		r.Status = "not deployed"
	}
	if e.Problem != nil {
		if r.Status, r.Problem = "unreadable", e.Problem.Text; e.Problem.Damaged {
			r.Status = "damaged"
		}
	}
	return r
}

// describe sets what the stack runs. The row's lock and its last deploy, which may be nil, can be newer than the listing.
func (r *row) describe(e stackview.Entry, last *runlog.Header, listed time.Time) {
	now := deployed.Observed{StateETag: e.ETag, Locked: r.Lock != nil}
	if last != nil && last.FinishedAt.After(listed) {
		now.StateETag = cmp.Or(last.StateETag, e.ETag)
	}

	described := deployed.Describe(e.Record, now)
	r.Has = described.Has()
	if described.Record != nil {
		r.Mark = described.Mark
	}
}

func (a *activity) statusAfter(h runlog.Header) string {
	return stacklist.StatusAfter(h, a.abandoned[h.RunID] || a.abandoned[h.Root])
}

func (a *activity) lockOf(e stackview.Entry, s *history, listed, now time.Time) *lock {
	if h := first(s.own, func(h runlog.Header) bool {
		return stacklist.Deploys(h.Command) && (h.Status == runlog.StatusOpen || h.Status == runlog.StatusSettling)
	}); h != nil {
		return &lock{Owner: h.Owner, Run: h.RunID, Since: millis(h.StartedAt)}
	}
	if e.Lock == nil {
		return nil
	}
	l := &lock{Owner: e.Lock.Owner, Since: millis(e.Lock.Since), Expired: !e.Lock.Expires.IsZero() && now.After(e.Lock.Expires)}
	if id, ours := layout.RunOfOwner(l.Owner); ours {
		l.Run = id
		if a.headers[id].Status == runlog.StatusClosed && a.headers[id].FinishedAt.After(listed.Add(-releaseTime)) {
			return nil
		}
	}
	return l
}

// releaseTime is how long a run may take to release its lock after the run has ended.
const releaseTime = 5 * time.Second

// timeOfRun parses the timestamp prefix of a run ID. It returns the zero time if the prefix is invalid.
func timeOfRun(id string) time.Time {
	const seconds = "20060102T150405"
	t, _ := time.Parse(seconds, id[:min(len(id), len(seconds))]) // Parse returns the zero time on error
	return t
}

// headingOf returns the summary of a run for the web page. It takes the git commit and the label (such as "dry run") from the deployment
// that the run belongs to.
func (a *activity) headingOf(h runlog.Header) heading {
	return headingOf(&timeline.Run{Header: h, Abandoned: a.abandoned[h.RunID]}, a.root(h))
}
