package ending

import (
	"maps"
	"slices"

	"github.com/slipway-cdk/slipway/pkg/engine/internal/runstore"
	"github.com/slipway-cdk/slipway/pkg/engine/tasks"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/diag/codes"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// warnOfUnknownOutcomes adds a warning for each operation of which a recovery could not learn the outcome.
func (c *closing) warnOfUnknownOutcomes() {
	for _, id := range slices.Sorted(maps.Keys(c.ops)) {
		switch op := c.ops[id]; {
		case runstore.NotRepeated(op):
			c.report(UnknownOutcome(*c.header, op.LogicalID, op.Reason, mayBeLeft(op)))
		case createdWithoutResponse(op):
			c.report(unknownCreate(*c.header, op))
		}
	}
}

// createdWithoutResponse reports whether a create has timed out before it learned its resource's ID. A create that has timed out while it
// waited for stability has removed its resource, or has recorded it.
func createdWithoutResponse(op runlog.Op) bool {
	creates := op.Action == plan.ActionCreate || op.Action == plan.ActionReplace
	timedOut := op.Status == runlog.OpFailed && op.Error != nil && op.Error.Kind == provider.KindTimeout
	if !creates || !timedOut || op.NoEffect || !op.After.IsZero() {
		return false
	}
	return op.Doubts > 0 || provider.IsCustom(op.Type)
}

// unknownCreate returns the warning for such a create.
func unknownCreate(h runlog.Header, op runlog.Op) diag.Diagnostic {
	d := UnknownOutcome(h, op.LogicalID, "the outcome of its create is unknown, because there was no response", mayBeLeft(op))
	if provider.IsCustom(op.Type) {
		d.Next = "Read the handler's log. The handler gets no Delete for this request, so remove what it has created by hand."
	}
	return d
}

// mayBeLeft says what an operation with an unknown outcome may have left in the account, or returns "".
func mayBeLeft(op runlog.Op) string {
	switch {
	case op.Leaves != "":
		return "the account may still have " + op.Leaves
	case op.Action == plan.ActionCreate || op.Action == plan.ActionReplace:
		return "the account may have a new " + op.Type + " that the state lacks, and the next deploy sends a new request"
	}
	return ""
}

// UnknownOutcome returns the warning for an operation that may or may not have taken effect.
func UnknownOutcome(h runlog.Header, logicalID, summary, detail string) diag.Diagnostic {
	return diag.Diagnostic{
		Severity: diag.Warning, Code: codes.OutcomeUnknown, Stack: h.Stack.Name, LogicalID: logicalID, Summary: summary, Detail: detail,
	}.WithNext("Compare the stack with ", tasks.DriftCommand(h.Stack), ". Import or delete a new resource that its state lacks.")
}
