// Package runchanges reads what past runs have changed, for the console and the command line.
//
// Every caller may read a run's events, which name its resources and their changed properties. The values are in the run's stored plan. A
// control plane shows them to the caller that requested the plan, and to callers who may read the stack's state.
//
// runchanges.go reads the values, view.go rebuilds a run's plan, and effect.go says what has become of each change.
// resource.go finds the runs that changed a resource, and moves.go follows it through its moves.
// history.go adds the runs of --direct to the run log of a control plane.
package runchanges

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"slices"

	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/parallel"
	"github.com/slipway-cdk/slipway/pkg/mode/plane"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/plan/diff"
	"github.com/slipway-cdk/slipway/pkg/report/stackview"
	"github.com/slipway-cdk/slipway/pkg/report/timeline"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// Values holds redacted changes by the ID of a stack's run. A run has none if they are not stored, or if the caller may not read them.
type Values map[string]Stored

// Stored has the changes of a run's properties and outputs.
type Stored struct {
	Changes []diff.Change
	Outputs []diff.OutputChange
}

// Read returns the property changes of the runs of a timeline. queried caches the responses of a control plane, and must not be nil.
func Read(ctx context.Context, p plane.Plane, runs []*timeline.Run, queried Values) (Values, error) {
	can := p.Capabilities()
	runs = slices.DeleteFunc(slices.Clone(runs), func(run *timeline.Run) bool { return run.Kind != runlog.KindStack })

	// sources has the ID of the run that has stored each run's plan, or "".
	sources := make([]string, len(runs))
	planRun := ""
	for i, run := range runs {
		// A nested stack has no PlanRun, so it keeps that of an earlier stack in the list.
		planRun = cmp.Or(run.PlanRun, planRun)
		sources[i] = run.RunID
		if can.Reports != nil {
			sources[i] = planRun
		}
	}
	plans, err := plansOf(ctx, p, sources)
	if err != nil {
		return nil, err
	}

	values := Values{}
	var missing []string
	for i, run := range runs {
		from := sources[i]
		for _, v := range plans[from] {
			if from == run.RunID || run.Stack == (addrs.StackRef{Account: v.Account, Region: v.Region, Name: v.Stack}) {
				values[run.RunID] = Stored{Changes: v.Changes, Outputs: v.Outputs}
				break
			}
		}
		if _, known := queried[run.RunID]; !known && can.Queries != nil && values.Lacks(run) {
			missing = append(missing, run.RunID)
		}
	}
	for some := range slices.Chunk(missing, stackview.MaxReads) {
		response, err := can.Queries.View(ctx, stackview.Query{Subject: stackview.Changes, Runs: some})
		if err != nil {
			return nil, err
		}
		for _, runID := range some {
			queried[runID] = Stored{Changes: response.Changes[runID], Outputs: response.Outputs[runID]}
		}
	}
	maps.Copy(values, queried)
	return values, nil
}

// plansOf returns the result of Plans for each ID that is not empty.
func plansOf(ctx context.Context, p plane.Plane, runIDs []string) (map[string][]plan.StackView, error) {
	runIDs = slices.DeleteFunc(collections.SortUnique(slices.Clone(runIDs)), func(id string) bool { return id == "" })
	read, err := parallel.Map(runIDs, func(id string) ([]plan.StackView, error) { return Plans(ctx, p, id) })
	if err != nil {
		return nil, err
	}

	plans := map[string][]plan.StackView{}
	for i, id := range runIDs {
		plans[id] = read[i]
	}
	return plans, nil
}

// Plans returns the plans that a run has stored, or nil if they are gone or the caller may not read them.
func Plans(ctx context.Context, p plane.Plane, runID string) ([]plan.StackView, error) {
	views, err := p.PlanViews(ctx, runID)
	if errors.Is(err, objectstore.ErrNotFound) || errors.As(err, new(diag.Diagnostics)) {
		return nil, nil
	}
	return views, err
}

// Waiting returns the plans that a run wants approved, and their warnings. It returns nil if the caller may not read them.
func Waiting(ctx context.Context, p plane.Plane, runID string) ([]plan.StackView, diag.Diagnostics, error) {
	if queries := p.Capabilities().Queries; queries != nil {
		response, err := queries.View(ctx, stackview.Query{Subject: stackview.Waiting, Runs: []string{runID}})
		return plan.WithoutSecrets(response.Plans), response.Warnings, err
	}

	plans, err := Plans(ctx, p, runID)
	return plans, nil, err
}

// Lacks reports whether a run changes properties or outputs whose values are missing.
func (v Values) Lacks(run *timeline.Run) bool {
	stored := v[run.RunID]
	changesProperties := slices.ContainsFunc(run.Ops, func(op *timeline.Op) bool { return len(op.Properties) > 0 })
	return (changesProperties && stored.Changes == nil) || (len(run.Outputs) > 0 && len(stored.Outputs)+len(stored.Changes) == 0)
}
