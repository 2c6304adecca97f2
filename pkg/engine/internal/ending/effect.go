package ending

import (
	"cmp"
	"maps"
	"reflect"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/diag/codes"
	"github.com/slipway-cdk/slipway/pkg/plan/diff"
	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// This file ends a deploy as PARTIAL, without a rollback, if it is known that something which the template declares is not in force.

// reportNotInForce adds a warning for each operation that has succeeded without its whole effect. It adds none if the run has rolled back.
func (c *closing) reportNotInForce() {
	if c.header.Command == runlog.CommandRollback || c.rollsBack() {
		return
	}

	for _, id := range slices.Sorted(maps.Keys(c.ops)) {
		op := c.ops[id]
		if op.NotInForce == nil || op.Status != runlog.OpSucceeded {
			continue
		}

		label := c.file.Display.Label(op.LogicalID)
		summary := "not all changes of " + label + " are in force"
		if names := op.NotInForce.Properties; len(names) > 0 && !resourcetype.IsStack(op.Type) {
			summary = "the change of " + strings.Join(names, ", ") + " in " + label + " is not in force"
		}
		c.report(diag.Diagnostic{
			Severity: diag.Warning, Code: codes.NotInForce, Stack: c.header.Stack.Name, LogicalID: op.LogicalID, Origin: c.file.Display.Origins[op.LogicalID],
			Summary: summary, Detail: op.NotInForce.Reason, Next: op.NotInForce.Next, Advised: op.NotInForce.Advised,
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

// partialUnlessInForce turns a run's success into PARTIAL if it has a warning with the code NotInForce, whether the plan, an operation or
// an earlier step has added it. For a rollback, the code is NotRestored. The first such warning becomes the run's failure.
func (c *closing) partialUnlessInForce() {
	h := c.header
	code := codes.NotInForce
	if h.Command == runlog.CommandRollback {
		code = codes.NotRestored
	}
	i := slices.IndexFunc(h.Diagnostics, func(d diag.Diagnostic) bool { return d.Code == code })
	if i < 0 || c.result != runlog.ResultSucceeded {
		return
	}

	first := h.Diagnostics[i]
	h.Failure = &runlog.Failure{Code: first.Code, Summary: first.Summary, Detail: first.Detail, LogicalID: first.LogicalID}
	h.Failure.Advised = first.Advised.In(first.Summary, first.Detail)
	c.result = runlog.ResultPartial
}
