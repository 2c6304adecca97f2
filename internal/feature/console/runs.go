package console

import (
	"context"
	"fmt"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/slipway-cdk/slipway/internal/core/tasks"
	"github.com/slipway-cdk/slipway/internal/feature/timeline"
	"github.com/slipway-cdk/slipway/internal/util/collections"
	"github.com/slipway-cdk/slipway/pkg/runlog"
)

// These are the initial and the maximum number of run headers that are read to build the list of runs.
const (
	minListed = 100
	maxListed = 6400
)

// heading is the summary of a run that is sent to the web page. It is derived from the run's header. Times are in Unix milliseconds.
type heading struct {
	ID       string          `json:"id"`
	Parent   string          `json:"parent,omitempty"`
	Command  runlog.Command  `json:"command"`
	Standing string          `json:"standing"`
	Stack    runlog.StackRef `json:"stack"`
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
	// Commit is the git commit that was deployed. Like Rollout and Reviews, it comes from the audit record of the run's deployment.
	Commit string `json:"commit,omitempty"`
	// Subject is the first line of the commit's message.
	Subject string          `json:"subject,omitempty"`
	Rollout string          `json:"rollout,omitempty"`
	Reviews []runlog.Review `json:"reviews,omitempty"`
	// Until is when the run's approval request expires.
	Until int64 `json:"until,omitempty"`
	// Place is the run's position in the control plane's queue.
	Place int `json:"place,omitempty"`
	// WaitReason says why the run is waiting: for a lock, or for an earlier run.
	WaitReason string `json:"waitReason,omitempty"`
	// WaitsFor identifies the lock's holder or the earlier run.
	WaitsFor string `json:"waitsFor,omitempty"`
	// Absent is true if the run is not in the run log, either because it was a cdkd run or because it has expired.
	Absent bool `json:"absent,omitempty"`
}

// The page shows these statuses (heading.Standing) for a run that has not begun. Such a run can also have the status WAITING.
const (
	needsApproval = "NEEDS APPROVAL"
	queued        = "QUEUED"
)

// purpose says what a run is for, such as a plan or a dry run. The page shows it as a label. It is empty for a run that changes stacks.
type purpose string

const (
	changing purpose = ""
	planning purpose = "plan"
	dryRun   purpose = "dry run"
	reading  purpose = "read-only"
	// query marks a control plane request that does not itself work on any stack, such as a cancellation or an approval. The page never lists
	// such requests.
	query purpose = "query"
)

// purposeOf says whether a run changes stacks, or is a plan, a dry run, a read or a query. To recognize a dry run, h must be the header of
// the whole deployment and not of one stack's run. It must also have been written by release 0.3.0 or later.
func purposeOf(h runlog.Header) purpose {
	switch h.Command {
	case runlog.CommandPlan:
		return planning
	case tasks.Drift, tasks.StatePull, tasks.StateVersions, tasks.History:
		return reading
	case runlog.CommandCancel, tasks.Approve, tasks.StateList, tasks.StackView, tasks.Audit:
		return query
	}
	if h.Audit != nil && slices.Contains(h.Audit.Options, "dryRun") {
		return dryRun
	}
	return changing
}

// headingOf returns the summary of a run for the page. The root argument is the header of the deployment that the run belongs to.
func headingOf(h *timeline.Run, root runlog.Header) heading {
	out := heading{
		ID: h.RunID, Parent: h.Parent, Command: h.Command, Standing: h.DisplayStatus(), Stack: h.Stack, Owner: h.Owner, Purpose: purposeOf(root),
		Start: millis(h.CreatedAt), Opened: millis(h.StartedAt), End: millis(h.FinishedAt), Counts: h.Counts, Failure: h.Failure,
	}
	if a := root.Audit; a != nil {
		out.Commit = a.Commit
		out.Rollout = a.Rollout
		out.Reviews = a.Reviews
		if a.Name != "" && a.Principal != "" && strings.HasPrefix(h.Owner, a.Principal+":") {
			// This is the format in which the runs of the deployment's individual stacks show their owner.
			out.Owner = a.Name + " as " + h.Owner
		}
	}
	out.describeWait(h.Header)
	return out
}

// describeWait fills in the fields of h that say why the run is waiting. It does nothing if the run is not waiting. The argument is the
// run's own header or, for a deployment of several stacks, the header of one stack's run.
func (h *heading) describeWait(of runlog.Header) {
	w := of.Waiting
	if w == nil || of.Result != "" || of.Status == runlog.StatusSettling {
		return
	}
	h.Standing = queued
	switch w.Kind() {
	case runlog.ForApproval:
		h.Standing = needsApproval
		h.Until = millis(w.ApprovalUntil)
	case runlog.ForQueue:
		h.Place = w.Place
	default:
		h.WaitReason = w.Reason
		h.WaitsFor = w.Run
	}
}

func millis(t time.Time) int64 { return max(0, t.UnixMilli()) }

// number returns a query parameter as a count, or 0 if it is missing or not a valid count.
func number(r *http.Request, name string) int {
	n, _ := strconv.Atoi(r.URL.Query().Get(name))
	return max(0, n)
}

// listRuns lists the top-level runs that change stacks. If the query parameter "all" is set, it also lists plans, dry runs and read-only
// commands.
func (s *Server) listRuns(ctx context.Context, r *http.Request) (any, error) {
	return s.runsAmong(ctx, max(number(r, "limit"), minListed), r.URL.Query().Has("all"))
}

func (s *Server) runsAmong(ctx context.Context, limit int, all bool) (any, error) {
	limit = min(limit, maxListed)
	headers, err := s.plane.Log().ListRuns(ctx, runlog.Filter{Limit: limit})
	if err != nil {
		return nil, fmt.Errorf("listing the runs: %w", err)
	}
	stacks := map[string][]runlog.StackRef{}
	for _, h := range headers {
		stacks[h.Parent] = append(stacks[h.Parent], h.Stack)
		stacks[h.RunID] = append(stacks[h.RunID], requested(h)...)
	}
	list := []*heading{}
	for _, h := range headers {
		if purpose := purposeOf(h); h.RunID != h.Root || purpose == query || purpose != changing && !all {
			continue
		}
		entry := headingOf(&timeline.Run{Header: h}, h)
		entry.describeWait(timeline.WaitingRun(h, headers))
		entry.describeStacks(stacks[h.RunID])
		list = append(list, &entry)
	}
	more := len(headers) == limit && limit < maxListed
	// Nothing read so far can be shown, because the list leaves out hidden commands and the runs of individual stacks. Read more runs.
	if more && len(list) == 0 {
		return s.runsAmong(ctx, 4*limit, all)
	}
	s.commits.describe(ctx, list)
	return map[string]any{"runs": list, "more": more, "now": s.now()}, nil
}

func (h *heading) describeStacks(stacks []runlog.StackRef) {
	h.Stacks = collections.SortUnique(collections.Map(stacks, func(ref runlog.StackRef) string { return ref.Name }))
	h.Accounts = collections.SortUnique(collections.Map(stacks, func(ref runlog.StackRef) string { return ref.Account }))
}

func (s *Server) cancelRun(ctx context.Context, r *http.Request) (any, error) {
	return struct{}{}, s.plane.Cancel(ctx, r.PathValue("id"), s.options.Caller)
}
