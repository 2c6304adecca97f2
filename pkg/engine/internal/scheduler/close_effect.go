package scheduler

import (
	"cmp"
	"maps"
	"reflect"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/engine/internal/planner"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/diag/codes"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/plan/diff"
	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// This file ends a deploy as PARTIAL, without a rollback, if it is known that something which the template declares is not in force.

// reportNotInForce adds a warning to h for each operation that has succeeded without its whole effect. It adds none if the run has rolled back.
func reportNotInForce(h *runlog.Header, file planner.File, ops map[string]runlog.Op) {
	if h.Command == runlog.CommandRollback || h.Phase == plan.PhaseRollback {
		return
	}

	for _, id := range slices.Sorted(maps.Keys(ops)) {
		op := ops[id]
		if op.NotInForce == nil || op.Status != runlog.OpSucceeded {
			continue
		}

		label := file.Display.Label(op.LogicalID)
		summary := "not all changes of " + label + " are in force"
		if names := op.NotInForce.Properties; len(names) > 0 && !resourcetype.IsStack(op.Type) {
			summary = "the change of " + strings.Join(names, ", ") + " in " + label + " is not in force"
		}
		h.Diagnostics = append(h.Diagnostics, diag.Diagnostic{
			Severity: diag.Warning, Code: codes.NotInForce, Stack: h.Stack.Name, LogicalID: op.LogicalID, Origin: file.Display.Origins[op.LogicalID],
			Summary: summary, Detail: op.NotInForce.Reason, Next: op.NotInForce.Next,
		})
	}
}

// reportUnresolved adds the warnings about the outputs and exports that a deploy can't publish as its template declares them.
func reportUnresolved(h *runlog.Header, warnings diag.Diagnostics) {
	for _, d := range warnings.InStack(h.Stack.Name) {
		d.Code = codes.NotInForce
		d.Next = cmp.Or(d.Next, "Correct the output, and deploy again.")
		h.Diagnostics = append(h.Diagnostics, d)
	}
}

// outdatedOutputs returns the sorted names of the outputs and exports to store whose values are not those of the template.
func outdatedOutputs(stored map[string]any, set diff.OutputSet) []string {
	return slices.DeleteFunc(slices.Sorted(maps.Keys(stored)), func(name string) bool {
		value, resolved := set.Values[name]
		return resolved && reflect.DeepEqual(value, stored[name])
	})
}

// partialUnlessInForce returns PARTIAL in place of a deploy's success if h has a warning with the code NotInForce, whether the plan, an
// operation or the close has added it. For a rollback, the code is NotRestored. The first such warning becomes the run's failure.
func partialUnlessInForce(h *runlog.Header, result runlog.Result) runlog.Result {
	code, applies := map[runlog.Command]string{runlog.CommandDeploy: codes.NotInForce, runlog.CommandRollback: codes.NotRestored}[h.Command]
	i := slices.IndexFunc(h.Diagnostics, func(d diag.Diagnostic) bool { return d.Code == code })
	if !applies || i < 0 || result != runlog.ResultSucceeded {
		return result
	}

	first := h.Diagnostics[i]
	h.Failure = &runlog.Failure{Code: first.Code, Summary: first.Summary, Detail: first.Detail, LogicalID: first.LogicalID}
	return runlog.ResultPartial
}
