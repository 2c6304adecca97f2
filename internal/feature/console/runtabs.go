package console

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"net/http"
	"slices"

	"github.com/slipway-cdk/slipway/internal/feature/stackview"
	"github.com/slipway-cdk/slipway/internal/feature/timeline"
	"github.com/slipway-cdk/slipway/internal/model/addrs"
	"github.com/slipway-cdk/slipway/internal/model/stackstate"
	"github.com/slipway-cdk/slipway/pkg/construct"
	"github.com/slipway-cdk/slipway/pkg/diag"
	"github.com/slipway-cdk/slipway/pkg/diff"
	"github.com/slipway-cdk/slipway/pkg/format"
	"github.com/slipway-cdk/slipway/pkg/objectstore"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/runlog"
	"github.com/slipway-cdk/slipway/pkg/schema"
	"github.com/slipway-cdk/slipway/pkg/state"
)

// stackRuns returns the per-stack runs that make up the given run, without their resource operations.
func (s *Server) stackRuns(ctx context.Context, id string) (list []timeline.Run, err error) {
	w, release, err := s.watch(ctx, id)
	defer release()
	for _, r := range w.Runs {
		if r.Kind == runlog.KindStack {
			list = append(list, timeline.Run{Header: r.Header, PlanRun: r.PlanRun})
		}
	}
	return list, err
}

// difference is a changed property. The values are strings, because a browser would round large numbers.
type difference struct {
	Path     string `json:"path"`
	Old      string `json:"old"`
	New      string `json:"new"`
	Replaces bool   `json:"replaces"`
	// MayReplace is true if the resource may be replaced, depending on the new value.
	MayReplace bool `json:"mayReplace,omitempty"`
	// Cause identifies another resource that this property refers to. The property changes because that resource changes.
	Cause string `json:"cause,omitempty"`
}

func differenceOf(p diff.PropertyChange) difference {
	d := difference{
		Path: p.Path, Old: valueText(p.Old), New: valueText(p.New), Cause: p.Cause,
		Replaces: p.Replacement == schema.ReplaceAlways, MayReplace: p.Replacement == schema.ReplaceMaybe,
	}
	if p.Unknown {
		d.New = "(known after the deploy)"
	}
	return d
}

func valueText(v any) string {
	text, err := format.Marshal(v)
	if v == nil || err != nil {
		return ""
	}
	return string(text)
}

// diff returns the redacted property changes of a run, keyed by "{run}/{logical ID}". A control plane shows them to the caller that
// requested the plan, and to callers who may read the stack's state.
func (s *Server) diff(ctx context.Context, r *http.Request) (any, error) {
	runs, err := s.stackRuns(ctx, r.PathValue("id"))
	if err != nil {
		return nil, err
	}
	out := map[string][]difference{}
	planRun := ""
	read := map[string][]plan.StackView{}
	byRun := map[string][]diff.Change{}
	for _, run := range runs {
		// PlanRun is the ID of the run that computed a stack's plan. It is empty for a nested stack, so keep the ID from an earlier stack
		// in the list.
		planRun = cmp.Or(run.PlanRun, planRun)
		if byRun[run.RunID], err = s.changesOf(ctx, run, planRun, read); err != nil {
			return nil, err
		}
	}
	if err := s.fetchChanges(ctx, r.PathValue("id"), byRun); err != nil {
		return nil, err
	}
	for runID, changes := range byRun {
		for _, c := range changes {
			key := runID + "/" + c.LogicalID
			for _, p := range c.Changes {
				out[key] = append(out[key], differenceOf(p))
			}
		}
	}
	return out, nil
}

// fetchChanges fetches from the control plane any property changes that are missing from byRun. It sends one request for each per-stack
// run that changes properties.
func (s *Server) fetchChanges(ctx context.Context, id string, byRun map[string][]diff.Change) error {
	w, release := s.runs.acquire(id)
	defer release()
	if s.can.Queries == nil || w.Timeline == nil {
		return nil
	}
	var unasked []string
	for _, run := range w.Runs {
		_, asked := w.changes[run.RunID]
		if !asked && byRun[run.RunID] == nil && slices.ContainsFunc(run.Ops, func(op *timeline.Op) bool { return len(op.Properties) > 0 }) {
			unasked = append(unasked, run.RunID)
		}
	}
	for some := range slices.Chunk(unasked, stackview.MaxReads) {
		response, err := s.view(ctx, stackview.Query{Subject: stackview.Changes, Runs: some})
		if err != nil {
			return err
		}
		for _, runID := range some {
			w.changes[runID] = response.Changes[runID]
		}
	}
	maps.Copy(byRun, w.changes)
	return nil
}

// changesOf returns the planned changes of the one stack that the given run deploys. The argument read caches the plans that have already
// been read.
func (s *Server) changesOf(ctx context.Context, run timeline.Run, planRun string, read map[string][]plan.StackView) ([]diff.Change, error) {
	from := run.RunID
	if s.can.Reports != nil {
		if from = planRun; from == "" {
			return nil, nil
		}
	}
	if _, asked := read[from]; !asked {
		views, err := s.plane.PlanViews(ctx, from)
		if err != nil && !errors.Is(err, objectstore.ErrNotFound) && !errors.As(err, new(diag.Diagnostics)) {
			return nil, err
		}
		read[from] = views
	}
	for _, v := range read[from] {
		if from == run.RunID || run.Stack == (runlog.StackRef{Account: v.Account, Region: v.Region, Name: v.Stack}) {
			return v.Changes, nil
		}
	}
	return nil, nil
}

// stateRow is one row in the table of a stack's state: a resource, an output or an explanatory note. Properties are not shown, because
// another tool may have stored secrets in them.
type stateRow struct {
	Stack string `json:"stack"`
	Name  string `json:"name"`
	Type  string `json:"type"`
	Value string `json:"value"`
}

// state returns the current state of each stack that a run covers.
func (s *Server) state(ctx context.Context, r *http.Request) (any, error) {
	runs, err := s.stackRuns(ctx, r.PathValue("id"))
	if err != nil {
		return nil, err
	}
	list := []stateRow{}
	seen := map[runlog.StackRef]bool{}
	var names addrs.Set
	for _, run := range runs {
		names.Add(run.Stack)
	}
	for _, run := range runs {
		if seen[run.Stack] {
			continue
		}
		seen[run.Stack] = true
		stack := names.Label(run.Stack)
		rec, note, err := s.readState(ctx, run.Header)
		if err != nil {
			return nil, err
		}
		if note != "" {
			list = append(list, stateRow{Stack: stack, Value: note})
		}
		for _, name := range slices.Sorted(maps.Keys(rec.Outputs)) {
			list = append(list, stateRow{stack, name, "output", valueText(rec.Outputs[name])})
		}
		for _, id := range slices.Sorted(maps.Keys(rec.Resources)) {
			res := rec.Resources[id]
			list = append(list, stateRow{stack, construct.NewOrigin(res.ConstructPath(), "").Label(id), res.ResourceType, res.PhysicalID})
		}
	}
	return list, nil
}

// readState returns as much of a stack's state as the caller may read, and a note that explains any missing parts.
func (s *Server) readState(ctx context.Context, h runlog.Header) (rec *state.Record, note string, err error) {
	if s.can.Reports != nil {
		outputs, err := s.can.Reports.Outputs(ctx, h.RunID)
		return &state.Record{Outputs: outputs}, "This tab has only the outputs of your own runs. The page of the stack has its state.", err
	}
	files, err := stackstate.New(s.plane.States(), s.plane.Log()).Find(ctx, h.Stack)
	if err != nil {
		return nil, "", err
	}
	rec, _, warnings, err := files.LoadLenient(ctx)
	if state.IsNotFound(err) {
		return &state.Record{}, "The stack has no state.", nil
	}
	if len(warnings) > 0 {
		note = warnings[0].Error()
	}
	return rec, note, err
}
