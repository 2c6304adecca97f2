package ending

import (
	"maps"
	"reflect"
	"slices"

	"github.com/slipway-cdk/slipway/pkg/engine/internal/planner"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/workingstate"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/plan/diff"
	"github.com/slipway-cdk/slipway/pkg/state/crossstack"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// releaseImports forgets the imports and dependencies of earlier deploys, unless a resource that is not deleted yet may use them.
func releaseImports(ws *workingstate.State, file planner.File, ops map[string]runlog.Op) {
	unfinished := func(op plan.Operation) bool { return ops[op.ID].Status != runlog.OpSucceeded }
	if !file.KeepsImports && !slices.ContainsFunc(file.Plan.Operations, unfinished) {
		ws.CrossStack.Dependencies = nil
		ws.KeepOnlyImports(file.Facts.FromStacks())
	}
}

// withoutDeleted removes the exports that can't be resolved, if their old value may come from a resource that the deployment deletes. It
// also returns their names.
func withoutDeleted(h *runlog.Header, outputs map[string]any, set diff.OutputSet, forecast crossstack.Forecast) (map[string]any, map[string]bool) {
	lost := map[string]bool{}
	if len(set.Failed) == 0 {
		return outputs, lost
	}
	outputs = maps.Clone(outputs)
	for _, e := range forecast.Exports {
		old, carried := outputs[e.Name]
		if !carried || len(e.Deletions) == 0 {
			continue
		}
		if value, resolved := set.Values[e.Name]; resolved {
			outputs[e.Name] = value // diff.Carry may have kept all old values.
			continue
		}
		lost[e.Name] = true
		maps.DeleteFunc(outputs, func(name string, v any) bool {
			return name == e.Name || slices.Contains(set.Failed, name) && reflect.DeepEqual(v, old)
		})
		h.Diagnostics = append(h.Diagnostics, diag.Diagnostic{
			Severity: diag.Warning, Code: "export_removed", Stack: h.Stack.Name, Path: "Outputs", Summary: "the export " + e.Name + " is removed",
			Detail: "its new value can't be resolved, and its old value comes from a resource that leaves the stack", Next: "Correct the output, and deploy again.",
		})
	}
	return outputs, lost
}
