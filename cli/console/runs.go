package console

import (
	"cmp"
	"context"
	"maps"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/slipway-cdk/slipway/pkg/engine/audit"
	"github.com/slipway-cdk/slipway/pkg/engine/tasks"
	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/report/timeline"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
	"github.com/slipway-cdk/slipway/pkg/store/standing"
)

// The list of runs has up to minListed rows at first. To fill it, the console reads up to maxListed run summaries.
const (
	minListed = 100
	maxListed = 6400
)

// heading is the summary of a run in the form that is sent to the web page. It is derived from the stored runlog.Header. Times are in Unix
// milliseconds.
type heading struct {
	ID       string            `json:"id"`
	Parent   string            `json:"parent,omitempty"`
	Command  runlog.Command    `json:"command"`
	Standing standing.Standing `json:"standing"`
	Stack    addrs.StackRef    `json:"stack"`
	// Label is the stack's name together with its account. It is set if the displayed runs span several accounts.
	Label   string          `json:"label,omitempty"`
	Owner   string          `json:"owner"`
	Start   int64           `json:"start"`
	Opened  int64           `json:"opened,omitempty"`
	End     int64           `json:"end,omitempty"`
	Counts  runlog.Counts   `json:"counts"`
	Failure *runlog.Failure `json:"failure,omitempty"`
	// Stacks and Accounts list the stacks and accounts that a deployment covers. They are set only in lists of runs.
	Stacks   []string `json:"stacks,omitempty"`
	Accounts []string `json:"accounts,omitempty"`
	Purpose  purpose  `json:"purpose,omitempty"`
	// Commit is the git commit that was deployed. It comes from the audit record of the deployment that the run belongs to, as do the
	// fields Rollout and Reviews.
	Commit string `json:"commit,omitempty"`
	// Subject is the first line of the commit's message.
	Subject string   `json:"subject,omitempty"`
	Rollout string   `json:"rollout,omitempty"`
	Reviews []review `json:"reviews,omitempty"`
	// Requester is the principal that a control plane has verified, as people know it. Principal is its ID.
	Requester string `json:"requester,omitempty"`
	Principal string `json:"principal,omitempty"`
	// SourceURL is the address of the pull request or job that the requester has reported.
	SourceURL string `json:"sourceUrl,omitempty"`
	// Message is what the requester has said with --message.
	Message string `json:"message,omitempty"`
	// Revert has the version and the cause, if the run is a rollout's revert.
	Revert string `json:"revert,omitempty"`
	// Archive is the key and the version of the upload to an inbox that has started the run.
	Archive string `json:"archive,omitempty"`
	// Pending is the approval that the run waits for. Once a deployment has begun, it is that of one of its stacks.
	Pending *standing.Pending `json:"pending,omitempty"`
	// Attention is set only in the list of the runs that need it.
	Attention *concern `json:"attention,omitempty"`
	// Place is the run's position in the control plane's queue.
	Place int `json:"place,omitempty"`
	// WaitReason says why the run is waiting: for a lock, or for an earlier run.
	WaitReason string `json:"waitReason,omitempty"`
	// WaitsFor identifies the lock's holder or the earlier run.
	WaitsFor string `json:"waitsFor,omitempty"`
	// Absent is true if Slipway has no stored summary of the run. Either the run has expired, or it was performed by cdkd (another tool
	// that uses the same state format).
	Absent bool `json:"absent,omitempty"`
	// Direct is true if the run has bypassed the control plane. It is set only in the history of a stack.
	Direct bool `json:"direct,omitempty"`
}

// review is a decision on a run, or on the rollout that has started it.
type review struct {
	runlog.Review
	// Reviewer is the principal that a control plane has verified, as people know it.
	Reviewer string `json:"reviewer"`
}

func reviewOf(r runlog.Review) review { return review{Review: r, Reviewer: audit.Reviewer(r)} }

// purpose says what a run is for, such as a plan or a dry run. The page shows it as a label. It is empty for a run that changes stacks.
type purpose string

const (
	changing purpose = ""
	planning purpose = "plan"
	dryRun   purpose = "dry run"
	reading  purpose = "read-only"
	// query is the purpose of a request to a control plane that does not itself work on any stack, such as a cancellation or an approval.
	// The page never lists such requests.
	query purpose = "query"
)

// purposeOf says whether a run changes stacks, or is a plan, a dry run, a read-only command or a query. It recognizes a dry run only if h
// summarizes a whole deployment, rather than one of its stacks, and was written by release 0.3.0 or later.
func purposeOf(h runlog.Header) purpose {
	switch audit.CommandOf(h) {
	case runlog.CommandPlan:
		return planning
	case tasks.Drift, tasks.StatePull, tasks.StateVersions, tasks.History:
		return reading
	case runlog.CommandCancel, tasks.Approve, tasks.StateList, tasks.StackView, tasks.Audit, tasks.Doctor:
		return query
	}
	if audit.IsDryRun(h.Audit) {
		return dryRun
	}
	return changing
}

// headingOf returns the summary of the run h for the web page. root describes the deployment that h belongs to.
func headingOf(h *timeline.Run, root runlog.Header) heading {
	out := heading{
		ID: h.RunID, Parent: h.Parent, Command: runlog.Command(audit.CommandName(audit.CommandOf(h.Header), root.Audit)),
		Standing: standing.OfRun(h.Header, h.Abandoned), Stack: h.Stack, Owner: h.Owner, Purpose: purposeOf(root),
		Start: millis(h.CreatedAt), Opened: millis(h.StartedAt), End: millis(h.FinishedAt), Counts: h.Counts, Failure: h.Failure,
	}
	if a := root.Audit; a != nil {
		out.Commit = a.Commit
		out.Subject = a.Subject
		out.Rollout = a.Rollout
		out.Reviews = collections.Map(a.Reviews, reviewOf)
		out.Requester = audit.Requester(a)
		out.Principal = a.Principal
		out.SourceURL = a.SourceURL
		out.Message = a.Message
		out.Archive = audit.Archive(a)
		out.Revert = audit.Revert(a)
		if a.Name != "" && a.Principal != "" && strings.HasPrefix(h.Owner, a.Principal+":") {
			// Show the owner in the same format as the per-stack runs of this deployment do.
			out.Owner = a.Name + " as " + h.Owner
		}
	}
	switch w := h.Waiting; {
	case out.Standing == standing.NeedsApproval:
		out.Pending = standing.PendingOf(h.Header)
	case w != nil && out.Standing.Is(standing.Queued, standing.Waiting):
		out.Place = w.Place
		out.WaitReason = w.Reason
		out.WaitsFor = w.Run
	}
	return out
}

// headingOfDeployment returns the summary of a deployment, which waits for whatever waiter does. That is the deployment itself, or the
// run of one of its stacks.
func headingOfDeployment(root, waiter runlog.Header, abandoned bool) heading {
	root.Waiting = cmp.Or(waiter.Waiting, root.Waiting)
	out := headingOf(&timeline.Run{Header: root, Abandoned: abandoned}, root)
	if out.Pending != nil && waiter.Waiting != nil {
		out.Pending.Run = waiter.RunID
	}
	return out
}

// abandonedAmong returns the IDs of the runs whose process has ended. It asks only if one of the given runs is unfinished.
func (s *Server) abandonedAmong(ctx context.Context, headers []runlog.Header) map[string]bool {
	if s.can.Dead == nil || !slices.ContainsFunc(headers, func(h runlog.Header) bool { return h.Result == "" }) {
		return nil
	}
	dead, _ := s.can.Dead(ctx) // A run that can't be checked is listed as it is stored.
	return collections.Set(collections.Map(dead, func(h runlog.Header) string { return h.RunID }))
}

func millis(t time.Time) int64 { return max(0, t.UnixMilli()) }

// number returns a query parameter as a count, or 0 if it is missing or not a valid count.
func number(r *http.Request, name string) int {
	n, _ := strconv.Atoi(r.URL.Query().Get(name))
	return max(0, n)
}

// runList caches the newest runs for the list of runs. Most of them get no row, because a deployment has a run for each of its stacks.
type runList struct {
	mu sync.Mutex
	*activity
	// searched is how many of the newest runs have been listed at once. complete is true if there were fewer.
	searched int
	complete bool
}

// newest returns the cached runs, newest first. It reads older ones until the given number of them have a row.
func (l *runList) newest(ctx context.Context, rows int, hasRow func(runlog.Header) bool) ([]runlog.Header, error) {
	if _, err := l.pollAll(ctx); err != nil {
		return nil, err
	}
	if l.searched == 0 {
		l.searched = initialHeaders
		l.complete = len(l.headers) < initialHeaders
	}

	for {
		headers := slices.Collect(maps.Values(l.headers))
		if !l.hasOlder() || len(slices.DeleteFunc(slices.Clone(headers), func(h runlog.Header) bool { return !hasRow(h) })) >= rows {
			slices.SortFunc(headers, func(a, b runlog.Header) int {
				return cmp.Or(b.CreatedAt.Compare(a.CreatedAt), cmp.Compare(b.RunID, a.RunID))
			})
			return headers, nil
		}

		older, err := l.list(ctx, runlog.Filter{Limit: 4 * l.searched})
		if err != nil {
			return nil, err
		}
		l.add(older...)
		l.searched *= 4
		l.complete = len(older) < l.searched
	}
}

func (l *runList) hasOlder() bool { return !l.complete && l.searched < maxListed }

// listRuns lists the top-level runs that change stacks. If the query parameter "all" is set, it also lists plans, dry runs and read-only
// commands.
func (s *Server) listRuns(ctx context.Context, r *http.Request) (any, error) {
	limit := max(number(r, "limit"), minListed)
	all := r.URL.Query().Has("all")
	hasRow := func(h runlog.Header) bool {
		purpose := purposeOf(h)
		return h.RunID == h.Root && (purpose == changing || (all && purpose != query))
	}

	l := &s.runList
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.activity == nil || len(l.headers) > maxCachedHeaders {
		l.activity = newActivity(s.history)
		l.searched = 0
	}
	// A quarter of the limit fills a screen. More would make each first request read all runs.
	headers, err := l.newest(ctx, limit/4, hasRow)
	if err != nil {
		return nil, err
	}

	stacks := map[string][]addrs.StackRef{}
	for _, h := range headers {
		stacks[h.Parent] = append(stacks[h.Parent], h.Stack)
		stacks[h.RunID] = append(stacks[h.RunID], requested(h)...)
	}

	rows := slices.DeleteFunc(slices.Clone(headers), func(h runlog.Header) bool { return !hasRow(h) })
	abandoned := s.abandonedAmong(ctx, rows)
	list := []heading{}
	for _, h := range rows[:min(len(rows), limit)] {
		entry := headingOfDeployment(h, timeline.WaitingRun(h, headers), abandoned[h.RunID])
		entry.describeStacks(stacks[h.RunID])
		list = append(list, entry)
	}
	return map[string]any{"runs": list, "more": len(rows) > limit || l.hasOlder(), "now": s.now()}, nil
}

func (h *heading) describeStacks(stacks []addrs.StackRef) {
	h.Stacks = collections.SortUnique(collections.Map(stacks, func(ref addrs.StackRef) string { return ref.Name }))
	h.Accounts = collections.SortUnique(collections.Map(stacks, func(ref addrs.StackRef) string { return ref.Account }))
}

func (s *Server) cancelRun(ctx context.Context, r *http.Request) (any, error) {
	return struct{}{}, s.plane.Cancel(ctx, r.PathValue("id"), s.options.Caller)
}
