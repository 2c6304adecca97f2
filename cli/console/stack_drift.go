package console

import (
	"context"
	"maps"
	"slices"

	"github.com/slipway-cdk/slipway/pkg/engine/tasks"
	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/lib/format"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/state/driftrecord"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// maxReports is for how many checks the page of a stack reads the values.
const maxReports = 5

// driftTab is the part of a stack's page that lists its known drift.
type driftTab struct {
	Drifted []driftedResource `json:"drifted,omitempty"`
	// DriftNotes explain the values, and say what to do about deleted resources.
	DriftNotes []string `json:"driftNotes,omitempty"`
}

// driftedResource is a resource that differed when it was last read.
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

// findings returns the stack's known drift.
func (w *watchedStack) findings() []driftrecord.Finding {
	if w.details == nil || w.details.Drift == nil {
		return nil
	}
	return w.details.Drift.Findings
}

// readDriftReports reads the reports of the checks that have made the stack's findings.
func (s *Server) readDriftReports(ctx context.Context, w *watchedStack) error {
	// The runs that are found here are no reason to read the stack's details again.
	defer func(changes int) { w.changes = changes }(w.changes)

	runs := collections.SortUnique(collections.Map(w.findings(), func(f driftrecord.Finding) string { return f.Run }))
	runs = runs[max(0, len(runs)-maxReports):]
	if err := w.read(ctx, runs); err != nil {
		return err
	}

	reports := map[string]driftReport{}
	for _, id := range runs {
		if report, read := w.reports[id]; read {
			reports[id] = report
		} else if root := w.headers[id]; root.Status == runlog.StatusClosed {
			reports[id] = s.driftReport(ctx, root)
		}
	}
	w.reports = reports
	return nil
}

// noteChecks counts the newest plans and deployments with --on-drift as changes. They are not among the runs of the stack.
func (w *watchedStack) noteChecks(ctx context.Context, ref addrs.StackRef) error {
	newest, err := w.list(ctx, runlog.Filter{Limit: newestPerPoll})
	w.add(slices.DeleteFunc(newest, func(h runlog.Header) bool {
		return !hasOnDrift(h) || !slices.Contains(requested(h), addrs.Outermost(ref))
	})...)
	return err
}

// driftTabOf lists the stack's known drift.
func (s *Server) driftTabOf(w *watchedStack, ref addrs.StackRef) (tab driftTab) {
	var shown, withheld, written bool
	deleted := map[string][]tasks.Finding{}
	for _, f := range w.findings() {
		stack := addrs.StackRef{Account: ref.Account, Region: ref.Region, Name: f.Stack}
		res := driftedResource{Stack: f.Stack, LogicalID: f.LogicalID, Type: f.Type, Status: tasks.Modified}
		if f.ConstructPath != "" {
			res.Name = addrs.InStack(f.Stack, f.LogicalID, f.ConstructPath)
		}
		res.Properties = collections.Map(f.Properties, func(name string) difference { return difference{Path: name} })

		values := w.reports[f.Run][resourceKey{stack, f.LogicalID}].differences
		switch {
		case f.Written:
			res.Status = string(driftrecord.MayStillDiffer)
			written = true
		case f.Deleted:
			res.Status = tasks.Deleted
			deleted[f.Stack] = append(deleted[f.Stack], tasks.Finding{LogicalID: f.LogicalID, Type: f.Type, PhysicalID: f.PhysicalID, Status: tasks.Deleted})
		case len(values) > 0:
			res.Properties = values
			shown = true
		default:
			withheld = withheld || w.reports[f.Run] == nil
		}
		tab.Drifted = append(tab.Drifted, res)
	}

	if shown {
		tab.DriftNotes = append(tab.DriftNotes, "The expected value is on the left, and the value in AWS on the right.")
	}
	if withheld {
		tab.DriftNotes = append(tab.DriftNotes, driftWithheld)
	}
	if written {
		tab.DriftNotes = append(tab.DriftNotes, "A resource may still differ after a run has written it, because a deploy sends only its own changes.")
	}
	for _, name := range slices.Sorted(maps.Keys(deleted)) {
		stack := addrs.StackRef{Account: ref.Account, Region: ref.Region, Name: name}
		tab.DriftNotes = append(tab.DriftNotes, tasks.AdviceForDeleted(stack, deleted[name]...).Complete(s.options.Complete).Plain)
	}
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
