package console

import (
	"context"
	"maps"
	"net/http"
	"slices"

	"github.com/slipway-cdk/slipway/pkg/lib/format"
	"github.com/slipway-cdk/slipway/pkg/plan/valuediff"
	"github.com/slipway-cdk/slipway/pkg/report/timeline"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/state/stackstate"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// stackRuns returns the per-stack runs that make up the given run, without their resource operations.
func (s *Server) stackRuns(ctx context.Context, id string) (list []timeline.Run, err error) {
	w, release, err := s.watch(ctx, id)
	defer release()
	for _, r := range w.Runs {
		if r.Kind == runlog.KindStack {
			list = append(list, timeline.Run{Header: r.Header})
		}
	}
	return list, err
}

// difference is a changed property. The values are strings, because a browser would round large numbers.
type difference struct {
	Path string `json:"path"`
	Old  string `json:"old"`
	New  string `json:"new"`
	// Lines takes the place of Old and New for a list, a script or a large value.
	Lines []valuediff.Line `json:"lines,omitempty"`
	// Note, Effect and Because are those of [planview.Property].
	Note    string `json:"note,omitempty"`
	Effect  string `json:"effect,omitempty"`
	Because string `json:"because,omitempty"`
}

func valueText(v any) string {
	text, err := format.Marshal(v)
	if v == nil || err != nil {
		return ""
	}
	return string(text)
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
	seen := map[addrs.StackRef]bool{}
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
			list = append(list, stateRow{stack, addrs.InStack(run.Stack.Name, id, res.ConstructPath()), res.ResourceType, res.PhysicalID})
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
