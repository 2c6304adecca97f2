package console

import (
	"cmp"
	"context"
	"slices"
	"strings"
	"time"

	"github.com/slipway-cdk/slipway/pkg/engine/tasks"
	"github.com/slipway-cdk/slipway/pkg/lib/format"
	"github.com/slipway-cdk/slipway/pkg/report/stackview"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// maxNested is how many nested stacks are searched for the results of a drift check.
const maxNested = 50

// watchedDrift is what the page of a stack has read for its tab Drift.
type watchedDrift struct {
	// newestRun is the ID of the newest run of any stack that has been searched for --on-drift.
	newestRun string
	// nestedAsOf is the ID of the stack's newest finished run at the time when those of its nested stacks were listed.
	nestedAsOf string
	// report is that of the run reportOf.
	report   driftReport
	reportOf string
}

// driftTab is the part of a stack's page that says what the last drift check has found.
type driftTab struct {
	Drifted []driftedResource `json:"drifted,omitempty"`
	// DriftNotes explain the values, and say what to do about deleted resources.
	DriftNotes []string `json:"driftNotes,omitempty"`
}

// driftedResource is a resource that differed in the last drift check.
type driftedResource struct {
	Stack     string `json:"stack"`
	LogicalID string `json:"logicalId"`
	// Name is the construct path within the stack, if it is known.
	Name   string `json:"name,omitempty"`
	Type   string `json:"type"`
	Status string `json:"status"`
	// Properties lists the drifted properties. Their values are included only if the caller can read the drift check's report.
	Properties []difference `json:"properties,omitempty"`
}

// readDrift reads the stack's last drift check, and what later runs have done to the resources that it has found.
func (s *Server) readDrift(ctx context.Context, w *watchedStack, ref addrs.StackRef) error {
	// The runs that are found here are no reason to read the stack's details again.
	defer func(changes int) { w.changes = changes }(w.changes)

	if err := w.findPlansWithChecks(ctx, ref); err != nil {
		return err
	}
	for {
		if err := w.findNestedRuns(ctx, ref); err != nil {
			return err
		}
		unread := w.unreadForDrift(w.historyOf(ref))
		if len(unread) == 0 {
			break
		}
		if err := w.readFindings(ctx, unread); err != nil {
			return err
		}
	}

	if checks := w.historyOf(ref).lastCheck(); len(checks) > 0 && checks[0].Root != w.drift.reportOf {
		w.drift.report = s.driftReport(ctx, w.root(checks[0]))
		w.drift.reportOf = checks[0].Root
	}
	return nil
}

// findPlansWithChecks adds the plans and deployments with --on-drift. They are not among the runs of the stack, so it searches the newest
// runs of all stacks: at first back to the stack's last own check, and then as far as they are new.
func (w *watchedStack) findPlansWithChecks(ctx context.Context, ref addrs.StackRef) error {
	var since time.Time
	if check := first(w.historyOf(ref).own, isAttemptedCheck); check != nil {
		since = check.CreatedAt
	}

	var listed []runlog.Header
	for _, limit := range []int{newestPerPoll, minSearched} {
		var err error
		if listed, err = w.list(ctx, runlog.Filter{Limit: limit, Since: since}); err != nil {
			return err
		}
		if len(listed) < limit || slices.ContainsFunc(listed, func(h runlog.Header) bool { return h.RunID == w.drift.newestRun }) {
			break
		}
	}
	if len(listed) == 0 {
		return nil
	}

	w.drift.newestRun = listed[0].RunID
	w.add(slices.DeleteFunc(listed, func(h runlog.Header) bool {
		return !hasOnDrift(h) || !slices.Contains(requested(h), addrs.Outermost(ref))
	})...)
	return nil
}

// findNestedRuns adds the finished checks and changes of the nested stacks, if the stack has a check and has had a run since the last call.
func (w *watchedStack) findNestedRuns(ctx context.Context, ref addrs.StackRef) error {
	matters := func(h runlog.Header) bool { return isClosedCheck(h) || isClosedChange(h) }
	runs := w.historyOf(ref)
	newest := first(runs.own, matters)
	if len(runs.lastCheck()) == 0 || newest == nil || newest.RunID == w.drift.nestedAsOf {
		return nil
	}

	names := cmp.Or(w.details, &stackview.Stack{}).Nested
	nested, err := readEach(names[:min(len(names), maxNested)], func(name string) ([]runlog.Header, error) {
		return w.list(ctx, runlog.Filter{Stack: addrs.StackRef{Account: ref.Account, Region: ref.Region, Name: name}, Limit: initialStackRuns})
	})
	w.add(slices.DeleteFunc(slices.Concat(nested...), func(h runlog.Header) bool { return !matters(h) })...)
	if err == nil {
		w.drift.nestedAsOf = newest.RunID
	}
	return err
}

// driftTabOf lists the resources that still have the drift of the last check.
func (s *Server) driftTabOf(w *watchedStack, runs *history) (tab driftTab) {
	var shown, withheld bool
	var advice []string
	for _, check := range runs.lastCheck() {
		var deleted []tasks.Finding
		for _, e := range w.stillDrifted(runs, check) {
			reported := w.drift.report[resourceKey{check.Stack, e.LogicalID}]
			res := driftedResource{Stack: check.Stack.Name, LogicalID: e.LogicalID, Name: reported.name, Type: e.ResourceType, Status: e.Action}
			if e.ConstructPath != "" {
				res.Name = addrs.InStack(check.Stack.Name, e.LogicalID, e.ConstructPath)
			}

			for _, name := range driftedProperties(e) {
				values := slices.DeleteFunc(slices.Clone(reported.differences), func(d difference) bool { return topLevel(d.Path) != name })
				if len(values) == 0 {
					values = []difference{{Path: name}}
					withheld = withheld || w.drift.report == nil
				} else {
					shown = true
				}
				res.Properties = append(res.Properties, values...)
			}

			tab.Drifted = append(tab.Drifted, res)
			if e.Action == tasks.Deleted {
				deleted = append(deleted, tasks.Finding{LogicalID: e.LogicalID, Type: e.ResourceType, PhysicalID: e.PhysicalID, Status: e.Action})
			}
		}
		if len(deleted) > 0 {
			advice = append(advice, tasks.AdviceForDeleted(check.Stack, deleted...).Complete(s.options.Complete).Plain)
		}
	}

	if shown {
		tab.DriftNotes = append(tab.DriftNotes, "The expected value is on the left, and the value in AWS on the right.")
	}
	if withheld {
		tab.DriftNotes = append(tab.DriftNotes, driftWithheld)
	}
	tab.DriftNotes = append(tab.DriftNotes, advice...)
	return tab
}

// driftReport has the findings of a drift check with their values. It is nil if the report can't be read.
type driftReport map[resourceKey]reportedDrift

type reportedDrift struct {
	// name is empty if the state has no construct path.
	name        string
	differences []difference
}

// driftReport reads the report of a top-level run. A control plane gives it only to the caller who has started that run. Errors are
// ignored, because the events have everything but the values.
func (s *Server) driftReport(ctx context.Context, root runlog.Header) driftReport {
	var body []byte
	switch {
	case hasOnDrift(root) && s.can.DriftReport != nil:
		body, _ = s.can.DriftReport(ctx, root.Root)
	case s.can.TaskReport != nil:
		report, _ := s.can.TaskReport(ctx, root.Root)
		body = report.Body
	}
	var report tasks.DriftReport
	if format.Unmarshal(body, &report) != nil {
		return nil
	}

	found := driftReport{}
	for _, stack := range report.Masked().Stacks {
		ref := addrs.StackRef{Account: stack.Account, Region: stack.Region, Name: stack.Stack}
		for _, f := range stack.Resources {
			reported := reportedDrift{differences: driftDifferences(f)}
			if stack.ConstructPaths[f.LogicalID] != "" {
				reported.name = stack.Label(f.LogicalID)
			}
			found[resourceKey{ref, f.LogicalID}] = reported
		}
	}
	return found
}

// driftDifferences converts a drift finding to the differences that the page shows. In each difference, Old is the expected value and New
// is the actual value.
func driftDifferences(f tasks.Finding) (list []difference) {
	for _, d := range f.Differences {
		list = append(list, difference{Path: d.Path, Old: valueText(d.Expected), New: valueText(d.Actual)})
	}
	return list
}

// topLevel returns the name of the top-level property in a path.
func topLevel(path string) string {
	return path[:strings.IndexAny(path+".", ".[")]
}
