package console

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/slipway-cdk/slipway/pkg/aws/consolelink"
	"github.com/slipway-cdk/slipway/pkg/engine/freeze"
	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/report/stackview"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/resource/partition"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
	"github.com/slipway-cdk/slipway/pkg/store/standing"
)

const (
	// initialStackRuns is how many runs are read when a stack's page is opened.
	initialStackRuns = 50
	// stackRunsPerPoll is how many runs each later poll reads.
	stackRunsPerPoll = 5
)

// watchedStack is the server's cached data about a stack whose page is open.
type watchedStack struct {
	*activity
	query   cachedQuery
	details *stackview.Stack
	// depth is how many of the stack's newest runs the page has asked to see.
	depth int
	// older is true if the stack's history has more than depth runs.
	older bool
	// reports has the values of the known drift, by the ID of its check.
	reports map[string]driftReport
	// outerDeploy is the last successful deploy of the outermost stack, if this one is nested. outerSearched is true after the first search.
	outerDeploy   *runlog.Header
	outerSearched bool
}

// stackPage is the response for the page of a stack.
type stackPage struct {
	// Digest is a hash of the response's content. It lets the page recognize content that it already has.
	Digest  string           `json:"digest"`
	Row     *row             `json:"row,omitempty"`
	Details *stackview.Stack `json:"details,omitempty"`
	// Links maps each logical ID to the URL of the resource in the AWS console.
	Links map[string]string `json:"links,omitempty"`
	driftTab
	// Rollback is pastRun.Rollback of the last deploy.
	Rollback string `json:"rollback,omitempty"`
	// History has the stack's runs, newest first.
	History []pastRun `json:"history,omitempty"`
	// Older is true if the stack has older runs than those in History.
	Older    bool     `json:"older,omitempty"`
	Problems []string `json:"problems,omitempty"`
	// Freezes are the stack's current and coming freezes.
	Freezes []freeze.Notice `json:"freezes,omitempty"`
}

func stackOf(r *http.Request) addrs.StackRef {
	q := r.URL.Query()
	return addrs.StackRef{Account: q.Get("account"), Region: partition.Region(q.Get("region")), Name: q.Get("name")}
}

func (s *Server) stack(ctx context.Context, r *http.Request) (any, error) {
	ref := stackOf(r)
	if ref.Name == "" || ref.Account == "" || strings.Contains(ref.Account+ref.Region+ref.Name, "/") {
		return nil, clientError{http.StatusNotFound, "That is not a valid stack. Choose one from the list."}
	}
	w, release := s.stacks.acquire(ref.String())
	defer release()
	if w.activity == nil {
		w.activity = newActivity(s.history)
	}
	runsErr := cmp.Or(w.poll(ctx, ref, min(max(number(r, "limit"), initialStackRuns), maxListed)), w.noteChecks(ctx, ref), w.examine(ctx, s.can.Dead, s.now()))
	if s.due(w.query, w.changes, r.URL.Query().Has("refresh")) {
		if response, err := s.sendQuery(ctx, &w.query, w.changes, stackview.Query{Subject: stackview.Details, Stacks: []addrs.StackRef{ref}}); err == nil {
			w.details = response.Details
		} else if s.can.Queries != nil {
			w.details = nil // drop the cached details, because the caller may have lost access to the stack
		}
	}
	if w.details == nil && s.can.Queries != nil {
		return nil, w.query.err
	}
	if runsErr == nil {
		runsErr = cmp.Or(w.readEarlierDeploys(ctx), w.readOuterDeploy(ctx, ref), s.readDriftReports(ctx, w))
	}
	out := s.pageOf(w, ref)
	if out.Row.Status == "not deployed" && len(out.History) == 0 && out.Row.Lock == nil && cmp.Or(runsErr, w.query.err) == nil {
		return nil, clientError{http.StatusNotFound, fmt.Sprintf("There is no stack %s in %s of account %s.", ref.Name, ref.Region, ref.Account)}
	}
	for _, err := range []error{w.query.err, runsErr} {
		if err != nil {
			out.Problems = append(out.Problems, errorText(err))
		}
	}
	body, err := json.Marshal(out)
	if out.Digest = fmt.Sprintf("%x", sha256.Sum256(body)); out.Digest == r.URL.Query().Get("have") {
		out = stackPage{Digest: out.Digest}
	}
	return out, err
}

// poll reads the stack's newest runs, and rereads the runs that had not ended at the last poll.
func (w *watchedStack) poll(ctx context.Context, ref addrs.StackRef, depth int) error {
	ids := collections.Map(w.open(), func(h runlog.Header) string { return h.RunID })
	newest, err := w.list(ctx, runlog.Filter{Stack: ref, Limit: stackRunsPerPoll})
	if err != nil {
		return err
	}
	if len(newest) == stackRunsPerPoll && (depth > w.depth || w.headers[newest[len(newest)-1].RunID].RunID == "") {
		if newest, err = w.list(ctx, runlog.Filter{Stack: ref, Limit: depth}); err != nil {
			return err
		}
		w.depth, w.older = depth, len(newest) == depth && depth < maxListed
	}
	w.add(newest...)
	for _, h := range newest {
		ids = append(ids, h.Root)
	}
	return w.read(ctx, ids)
}

// readEarlierDeploys reads a stack's earlier deploys. They need a separate read because frequent drift checks can fill the list of newest runs.
func (w *watchedStack) readEarlierDeploys(ctx context.Context) error {
	details := cmp.Or(w.details, &stackview.Stack{})
	changes := w.changes
	var ids []string
	for _, past := range details.Past {
		ids = append(ids, past.RunID)
	}
	err := w.fetch(ctx, ids)
	// Avoid reading the stack's details a second time. The fetch above has raised w.changes, which would trigger that read, but the details
	// already reflect the fetched runs.
	w.changes = changes
	return err
}

func (w *watchedStack) historyOf(ref addrs.StackRef) *history {
	return cmp.Or(w.byStack(&ref)[ref], &history{})
}

func (s *Server) pageOf(w *watchedStack, ref addrs.StackRef) stackPage {
	runs := w.historyOf(ref)
	entry := stackview.Entry{StackRef: ref, ETag: unknownETag}
	out := stackPage{driftTab: s.driftTabOf(w, ref), Older: w.older}
	for _, h := range runs.own {
		run := w.headingOf(h)
		run.Direct = s.history.IsDirect(h.RunID)
		out.History = append(out.History, pastRun{heading: run, Rollback: rollbackOf(h, runs)})
	}
	for _, h := range runs.unreached {
		if h.Result == runlog.ResultFailed {
			out.History = append(out.History, pastRun{heading: w.headingOf(h)})
		}
	}
	if w.details != nil {
		details := *w.details
		entry, details.Past, out.Details = details.Entry, nil, &details
		out.Links = s.linksOf(details)
		for _, read := range details.Freezes {
			if notice, applies := read.At(s.time()); applies {
				out.Freezes = append(out.Freezes, notice)
			}
		}
		for _, past := range w.details.Past {
			if _, known := w.headers[past.RunID]; known {
				continue
			}
			start, _ := time.Parse(time.RFC3339, past.StartedAt) // an invalid timestamp parses as the zero time
			end, _ := time.Parse(time.RFC3339, past.FinishedAt)
			out.History = append(out.History, pastRun{heading: heading{
				ID: past.RunID, Command: runlog.Command(past.Command), Standing: standing.OfEnded(runlog.Result(past.Result), nil), Stack: ref, Start: millis(start), End: millis(end), Absent: true,
			}})
		}
	}
	slices.SortStableFunc(out.History, func(a, b pastRun) int { return cmp.Compare(cmp.Or(b.Opened, b.Start), cmp.Or(a.Opened, a.Start)) })
	out.Row = new(w.rowOf(entry, runs, w.query.at, s.time()))
	w.followOuterDeploy(out.Row, entry.ETag != "")
	if last := out.Row.Last; last != nil {
		out.Rollback = rollbackOf(w.headers[last.ID], runs)
	}
	return out
}

func (s *Server) linksOf(stack stackview.Stack) map[string]string {
	if s.can.Simulation != nil {
		return nil // simulated resources have no page in the AWS console
	}
	links := map[string]string{}
	for _, res := range stack.Resources {
		if link := consolelink.Resource(stack.Region, res.Type, res.PhysicalID, res.ARN); link != "" {
			links[res.LogicalID] = link
		}
	}
	return links
}

// stackQueryHandler returns an HTTP handler that serves one kind of information about a stack. The subject argument selects the kind. The
// page requests that information only when the user opens the tab that shows it.
func (s *Server) stackQueryHandler(subject stackview.Subject) jsonHandler {
	return func(ctx context.Context, r *http.Request) (any, error) {
		return s.view(ctx, stackview.Query{Subject: subject, Stacks: []addrs.StackRef{stackOf(r)}})
	}
}
