package console

import (
	"context"
	"fmt"
	"net/http"
	"slices"
	"strconv"
	"time"

	"github.com/slipway-cdk/slipway/internal/feature/timeline"
	"github.com/slipway-cdk/slipway/internal/model/addrs"
	"github.com/slipway-cdk/slipway/pkg/runlog"
)

// The initial and the maximum number of run headers that are read for the list.
const (
	fewestListed = 100
	mostListed   = 6400
)

// heading is the part of a run's header that the page gets. Times are in Unix milliseconds.
type heading struct {
	ID       string          `json:"id"`
	Parent   string          `json:"parent,omitempty"`
	Command  runlog.Command  `json:"command"`
	Standing string          `json:"standing"`
	Stack    runlog.StackRef `json:"stack"`
	// Label is the stack's name with its account, if the runs that are shown together are in several accounts.
	Label   string          `json:"label,omitempty"`
	Owner   string          `json:"owner"`
	Start   int64           `json:"start"`
	Opened  int64           `json:"opened,omitempty"`
	End     int64           `json:"end,omitempty"`
	Counts  runlog.Counts   `json:"counts"`
	Failure *runlog.Failure `json:"failure,omitempty"`
	// Stacks lists the stacks of a deployment. It is set only in the list of runs.
	Stacks []string `json:"stacks,omitempty"`
}

func headingOf(h *timeline.Run) heading {
	return heading{
		ID: h.RunID, Parent: h.Parent, Command: h.Command, Standing: h.DisplayStatus(), Stack: h.Stack, Owner: h.Owner,
		Start: millis(h.CreatedAt), Opened: millis(h.StartedAt), End: millis(h.FinishedAt), Counts: h.Counts, Failure: h.Failure,
	}
}

func millis(t time.Time) int64 { return max(0, t.UnixMilli()) }

// number returns a query parameter as a count, or 0 if it is missing or not a valid count.
func number(r *http.Request, name string) int {
	n, _ := strconv.Atoi(r.URL.Query().Get(name))
	return max(0, n)
}

// listRuns lists the top-level runs, except for cancellations and plans that did not fail.
func (s *Server) listRuns(ctx context.Context, r *http.Request) (any, error) {
	return s.runsAmong(ctx, max(number(r, "limit"), fewestListed))
}

func (s *Server) runsAmong(ctx context.Context, limit int) (any, error) {
	limit = min(limit, mostListed)
	headers, err := s.plane.Log().ListRuns(ctx, runlog.Filter{Limit: limit})
	if err != nil {
		return nil, fmt.Errorf("listing the runs: %w", err)
	}
	stacks, names := map[string][]string{}, addrs.OfRuns(headers)
	for _, h := range headers {
		stacks[h.Parent] = append(stacks[h.Parent], names.Label(h.Stack))
	}
	list := []heading{}
	for _, h := range headers {
		if h.RunID != h.Root || h.Command == runlog.CommandCancel || h.Command == runlog.CommandPlan && h.Result != runlog.ResultFailed {
			continue
		}
		entry := headingOf(&timeline.Run{Header: h})
		entry.Stacks = slices.Sorted(slices.Values(stacks[h.RunID]))
		list = append(list, entry)
	}
	more := len(headers) == limit && limit < mostListed
	if more && len(list) == 0 { // all headers belong to plans, or to the stacks of one deployment
		return s.runsAmong(ctx, 4*limit)
	}
	return map[string]any{"runs": list, "more": more, "now": s.now()}, nil
}

func (s *Server) cancelRun(ctx context.Context, r *http.Request) (any, error) {
	return struct{}{}, s.plane.Cancel(ctx, r.PathValue("id"), s.options.Caller)
}
