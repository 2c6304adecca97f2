package console

import (
	"context"
	"crypto/rand"
	"crypto/sha256"
	"errors"
	"net/http"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/asset/assetname"
	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/lib/diag/codes"
	"github.com/slipway-cdk/slipway/pkg/mode/plane"
	"github.com/slipway-cdk/slipway/pkg/mode/runchanges"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/report/diagnosis"
	"github.com/slipway-cdk/slipway/pkg/report/timeline"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// causesSent is the maximum number of failures shown at the top of the page. The page's table lists all failures.
const causesSent = 20

// routineAttempts is how many attempts an operation may make before the retries are reported as a problem. A few retries are normal: IAM
// is eventually consistent, so AWS usually rejects the first use of a new role.
const routineAttempts = 3

// examineEvery is the interval, in milliseconds, between checks for unfinished runs whose process has died.
const examineEvery = 10_000

type watchedRun struct {
	*timeline.Timeline
	// reading is a random ID for this in-memory copy of the run's progress. The page polls with the last revision number that it has seen,
	// but each copy numbers its revisions separately. The ID shows whether the page's number refers to this copy.
	reading string
	// sources caches source code locations after they have been resolved against the user's git checkout.
	sources map[string]string
	// examined is the time of the last check for unfinished runs whose process has died.
	examined int64
	// root is the summary of the deployment that the watched run belongs to. It is set only if the watched run covers a single stack of
	// that deployment.
	root runlog.Header
	// changes caches the property changes that were fetched from a control plane, by run ID. An entry is nil if the control plane returned
	// none.
	changes runchanges.Values
}

// update is the response when the page polls a run's progress. It normally holds only what has changed since the revision number that the
// page has sent. If the server has reloaded the run since then, its revision numbers have started over, so the response holds the whole
// run.
type update struct {
	Reading  string `json:"reading"`
	Revision int    `json:"revision"`
	Now      int64  `json:"now"`
	Over     bool   `json:"over"`
	// Problem is the error message if the run could not be read. The update may then be out of date.
	Problem string            `json:"problem,omitempty"`
	Links   plane.RunLinks    `json:"links,omitzero"`
	Runs    []heading         `json:"runs,omitempty"`
	Ops     []timeline.Op     `json:"ops,omitempty"`
	Report  *diagnosis.Report `json:"report,omitempty"`
	// Events holds the run's new events. It is set only if the request says how many events the page already has.
	Events []line `json:"events,omitempty"`
}

// line is one entry in the page's list of events.
type line struct {
	Time int64            `json:"time"`
	Type runlog.EventType `json:"type"`
	Run  string           `json:"run"`
	Op   string           `json:"op"`
	Text string           `json:"text"`
}

func lineOf(e runlog.Event) line {
	parts := []string{e.Action, string(e.Result), e.Message}
	switch {
	case e.Error != nil && codes.IsStop(e.Code):
		parts = append(parts, e.Code+":", e.Error.Message)
	case e.Error != nil:
		parts = append(parts, e.Error.Code, e.Error.Message)
	case e.Failure != nil:
		parts = append(parts, e.Failure.Summary)
	default:
		parts = append(parts, e.PhysicalID)
	}
	return line{Time: millis(e.Time), Type: e.Type, Run: e.RunID, Op: e.Subject(), Text: strings.TrimSpace(strings.Join(parts, " "))}
}

// watch refreshes and returns the timeline of a run. The caller must call release, even after an error.
func (s *Server) watch(ctx context.Context, id string) (w *watchedRun, release func(), err error) {
	w, release = s.runs.acquire(id)
	if w.Timeline == nil {
		*w = watchedRun{Timeline: timeline.New(id), reading: rand.Text(), sources: map[string]string{}, changes: runchanges.Values{}}
	}
	if err = w.Refresh(ctx, s.history); errors.Is(err, runlog.ErrNotFound) {
		if _, err = s.history.Find(ctx, []string{id}); err == nil {
			err = w.Refresh(ctx, s.history)
		}
	}
	if errors.Is(err, runlog.ErrNotFound) {
		err = clientError{http.StatusNotFound, "There is no run " + id + " here."}
	}
	if top := w.Runs[0]; top.Root == top.RunID {
		w.root = top.Header
	} else if err == nil && w.root.RunID == "" {
		// The error is ignored, because the parent deployment's summary supplies only the commit and the label, and the next poll tries
		// again.
		w.root, _ = s.history.Header(ctx, top.Root)
	}
	if now := s.now(); err == nil && now-w.examined > examineEvery {
		w.examined, err = now, w.FindAbandoned(ctx, s.can.Dead)
	}
	return w, release, err
}

func (s *Server) run(ctx context.Context, r *http.Request) (any, error) {
	w, release, err := s.watch(ctx, r.PathValue("id"))
	defer release()
	if w.Revision == 0 {
		return nil, err
	}
	n := update{Reading: w.reading, Revision: w.Revision, Now: s.now(), Over: w.Finished()}
	if err != nil {
		n.Problem = errorText(err)
	}
	since := 0
	events := 0
	if r.URL.Query().Get("reading") == w.reading {
		since, events = number(r, "since"), min(number(r, "events"), len(w.Events))
	}
	if r.URL.Query().Has("events") {
		for _, e := range w.Events[events:] {
			n.Events = append(n.Events, lineOf(e))
		}
	}
	if since < w.Revision {
		s.changes(ctx, &n, w, since)
	}
	return n, nil
}

func (s *Server) changes(ctx context.Context, n *update, w *watchedRun, since int) {
	report := s.options.Reader.Diagnose(w.Timeline)
	report.Causes = slices.DeleteFunc(report.Causes, func(c diagnosis.Cause) bool { return c.Retrying && c.Attempts <= routineAttempts })
	report.Causes = report.Causes[:min(len(report.Causes), causesSent)]
	s.options.Reader.AddEvidence(ctx, report.Causes)
	n.Report = &report
	if s.can.RunLinks != nil {
		n.Links = s.can.RunLinks(w.Runs[0].Header)
	}
	names := w.Stacks()
	hasDrift := map[string]bool{}
	for _, run := range w.Runs {
		found := driftedOps(run)
		n.Ops = append(n.Ops, found...)
		hasDrift[run.RunID] = len(found) > 0
	}
	for _, run := range w.Runs {
		if run.Status != "" {
			h := headingOf(run, w.root)
			if run.RunID == run.Root {
				headers := collections.Map(w.Runs, func(r *timeline.Run) runlog.Header { return r.Header })
				h = headingOfDeployment(run.Header, timeline.WaitingRun(run.Header, headers), run.Abandoned)
			}
			h.describeStacks(requested(run.Header))
			if names.SeveralAccounts() {
				h.Label = names.Label(run.Stack)
			}
			n.Runs = append(n.Runs, h)
		}
		for _, op := range run.Ops {
			if op.Revision <= since && !hasDrift[op.Child] && !run.Abandoned {
				continue
			}
			if _, known := w.sources[op.Source]; !known {
				w.sources[op.Source] = s.options.Reader.Source(op.Origin)
			}
			sent := *op
			if hash := assetname.Key(op.Name); op.Action == plan.ActionPublish && len(hash) == sha256.Size*2 {
				sent.Name = "asset " + hash[:8] // The app has given it no name.
			}
			if hasDrift[op.Child] && op.Status == timeline.Succeeded {
				sent.Status = drifted
			}
			if run.Abandoned && op.Start != 0 && op.End == 0 { // No event ends the operation of a process that has died.
				sent.Status, sent.End = timeline.Unfinished, max(op.Start, millis(w.Events[len(w.Events)-1].Time))
			}
			sent.Source = w.sources[op.Source]
			n.Ops = append(n.Ops, sent)
		}
	}
}
