package run

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/diag/codes"
	"github.com/slipway-cdk/slipway/pkg/lib/texts"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// actionExplain is the planner's action that says why a run has failed. The state machine ends its execution with that cause.
const actionExplain = "explain"

// explanation is the planner's response to explain.
type explanation struct {
	RunID string `json:"runId"`
	Cause string `json:"cause"`
}

// The kinds of failure, with which a cause begins.
const (
	kindRejected  = "rejected"  // by an approver
	kindCancelled = "cancelled" // by a caller
	kindRefused   = "refused"   // by Slipway, before the run changed anything
	kindFailed    = "failed"
)

// failureCause says why a run has failed, for the readers of its execution. It has only names and codes, all of which every caller can
// read in the run log. It has no message, because a message can quote a value.
type failureCause struct {
	kind   string
	stacks []string
	// subject is the resource or the asset, with that noun in front.
	subject string
	// code is AWS's error code, or the code of a refusal.
	code string
}

// maxCauseStacks and maxCauseName limit the names in a cause, which Step Functions shows on one line.
const (
	maxCauseStacks = 5
	maxCauseName   = 300
)

// explain returns the cause of a failed run. It only reads. If a read fails, the cause has fewer details, because a command of --direct
// would otherwise wait for the retries of a run that has already ended.
func (e *Engine) explain(ctx context.Context, runID string) explanation {
	c := failureCause{kind: kindFailed}
	h, err := e.runs().Header(ctx, runID)
	if err == nil {
		c, err = e.causeOf(ctx, h)
	}
	if err != nil {
		e.logger().InfoContext(ctx, "the cause of a failure could not be read", "run", runID, "error", err)
	}
	return explanation{RunID: runID, Cause: c.String() + ". Run " + diag.Slipway("diagnose", runID).Line() + " for the details."}
}

// causeOf finds the cause of a run's failure. If a stack of a deployment or a nested stack has failed, the cause is that of its run.
func (e *Engine) causeOf(ctx context.Context, h runlog.Header) (failureCause, error) {
	c := failureCause{kind: kindFailed, stacks: stacksOf(h)}
	if h.Failure.Cancelled() {
		c.kind = kindCancelled
		return c, nil
	}
	op, err := e.firstFailedOperation(ctx, h)
	switch {
	case err != nil:
		return c, err
	case op.OpID == "":
		return c.withDiagnostics(h), nil
	}
	c.subject = string(op.Kind) + " " + op.LogicalID
	c.code = cmp.Or(op.Error.Code, string(op.Error.Kind))
	if op.ChildRun == "" {
		return c, nil
	}
	child, err := e.runs().Header(ctx, op.ChildRun)
	if err != nil || child.Failure == nil {
		return c, err
	}
	c, err = e.causeOf(ctx, child)
	if h.Kind == runlog.KindStack && c.kind == kindRefused {
		c.kind = kindFailed // the parent of a nested stack had already begun its changes
	}
	return c, err
}

// firstFailedOperation returns the operation whose failure has ended a run. Its ID is empty if no operation has failed.
func (e *Engine) firstFailedOperation(ctx context.Context, h runlog.Header) (first runlog.Op, err error) {
	ops, err := e.runs().Operations(ctx, h.RunID)
	for _, id := range slices.Sorted(maps.Keys(ops)) {
		op := ops[id]
		if op.Status != runlog.OpFailed || op.Error == nil {
			continue
		}
		if first.OpID == "" || op.FinishedAt.Before(first.FinishedAt) {
			first = op
		}
	}
	return first, err
}

// withDiagnostics completes the cause of a run that has no failed operation from the run's first error.
func (c failureCause) withDiagnostics(h runlog.Header) failureCause {
	i := slices.IndexFunc(h.Diagnostics, func(d diag.Diagnostic) bool { return d.Severity == diag.Error })
	if i < 0 {
		c.code = "interrupted"
		return c
	}
	d := h.Diagnostics[i]
	c.code = d.Code
	if d.Stack != "" {
		c.stacks = []string{d.Stack}
	}
	if d.LogicalID != "" {
		c.subject = "resource " + d.LogicalID
	}
	switch {
	case d.Code == codes.Rejected:
		c.kind = kindRejected
		c.code = ""
	case h.Epoch == 0, d.Code == codes.StackLocked: // a state command opens its run before it takes its locks
		c.kind = kindRefused
	}
	return c
}

// stacksOf returns the names of a run's stack, or of the stacks that a deployment has asked for.
func stacksOf(h runlog.Header) (names []string) {
	if h.Kind == runlog.KindStack {
		return []string{h.Stack.Name}
	}
	for _, s := range cmp.Or(h.Audit, &runlog.Audit{}).Stacks {
		names = append(names, s.Name)
	}
	return names
}

// String returns a text such as "failed: stack Web, resource Queue, QueueAlreadyExists".
func (c failureCause) String() string {
	var parts []string
	switch {
	case len(c.stacks) == 1:
		parts = append(parts, "stack "+c.stacks[0])
	case len(c.stacks) > 1:
		parts = append(parts, "stacks "+texts.FirstFew(c.stacks, maxCauseStacks))
	}
	parts = slices.DeleteFunc(append(parts, c.subject, c.code), func(part string) bool { return part == "" })
	for i, part := range parts {
		parts[i] = texts.Clip(state.Printable(part), maxCauseName)
	}
	return texts.JoinNonEmpty(": ", c.kind, strings.Join(parts, ", "))
}
