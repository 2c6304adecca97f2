package locate

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/slipway-cdk/slipway/pkg/engine/tasks"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// maxOtherRuns is the maximum number of a stack's other runs that the events command lists.
const maxOtherRuns = 5

// FindRun returns the stack's run that runID identifies. If runID is empty, it returns the stack's latest run, and also a short list of the stack's
// other runs, newest first.
func (s Scope) FindRun(ctx context.Context, plane Plane, log runlog.Store, stack, runID string) (runlog.Header, []runlog.Header, error) {
	if runID != "" {
		return s.runOfStack(ctx, plane, log, stack, runID)
	}

	runs, err := s.newestRuns(ctx, plane, log, s.filter(stack), func(runs []runlog.Header) bool {
		runs = slices.DeleteFunc(slices.Clone(runs), func(h runlog.Header) bool { return h.Command == runlog.CommandPlan })
		return len(runs) > maxOtherRuns && slices.ContainsFunc(runs, func(h runlog.Header) bool { return h.Command != tasks.Drift })
	})
	if err != nil {
		return runlog.Header{}, nil, err
	}
	var changes []runlog.Header
	var candidates []addrs.StackRef
	for _, h := range runs {
		if h.Command != runlog.CommandPlan {
			changes = append(changes, h)
			candidates = append(candidates, h.Stack)
		}
	}
	if len(changes) == 0 {
		if h, err := s.rejectedPlan(ctx, log, stack); err != nil || h.RunID != "" {
			return h, nil, err
		}
		next := diag.Say(diag.Slipway("state list"), " shows the stacks that have been deployed.")
		if stack == "prune" {
			next = diag.Say("To delete events, name their stack: ", diag.Slipway("events prune", "STACK"), ".")
		}
		return runlog.Header{}, nil, diag.Diagnostics{{
			Severity: diag.Error,
			Code:     "run_not_found",
			Summary:  fmt.Sprintf("stack %q has no runs", stack),
			Detail:   "it has not been deployed here" + s.String(),
		}}.WithNext(next)
	}
	if err := Unambiguous(stack, candidates); err != nil {
		return runlog.Header{}, nil, err
	}
	// Choose the latest run that is not a drift check. Otherwise a daily drift check would always hide the stack's last real change.
	at := max(slices.IndexFunc(changes, func(h runlog.Header) bool { return h.Command != tasks.Drift }), 0)
	others := slices.Concat(changes[:at], changes[at+1:])
	return changes[at], others[:min(len(others), maxOtherRuns)], nil
}

// runOfStack returns the stack's part of the run that word identifies, which may be a deployment. If the stack has further runs in that
// deployment, it returns them too.
func (s Scope) runOfStack(ctx context.Context, plane Plane, log runlog.Store, stack, word string) (runlog.Header, []runlog.Header, error) {
	isOfStack := func(ref addrs.StackRef) bool { return ref.Name == stack && (Scope{Account: s.Account}).Has(ref) }
	missing := diag.Diagnostics{{
		Severity: diag.Error, Code: "run_not_found", Stack: stack,
		Summary: fmt.Sprintf("stack %q has no run %q", stack, word),
	}}.WithNext(diag.Slipway("events").On(s.filter(stack)), " shows the latest run and names the others.")
	h, err := s.ResolveRun(ctx, plane, log, word)
	if errors.Is(err, ErrNoRun) {
		return h, nil, missing
	}
	if err != nil || isOfStack(h.Stack) {
		return h, nil, err
	}
	parts, err := log.ListRuns(ctx, runlog.Filter{Root: h.RunID})
	if err != nil {
		return h, nil, fmt.Errorf("listing the runs of %s: %w", h.RunID, err)
	}
	SortByStartTime(parts)
	parts = slices.DeleteFunc(parts, func(part runlog.Header) bool { return !isOfStack(part.Stack) })
	if len(parts) > 0 {
		at := max(slices.IndexFunc(parts, func(part runlog.Header) bool { return s.Has(part.Stack) }), 0)
		return parts[at], slices.Concat(parts[:at], parts[at+1:]), nil
	}
	// A plan, and a deployment that was refused, have no run for each stack.
	requested := h.Audit != nil && slices.ContainsFunc(h.Audit.Stacks, func(a runlog.AuditedStack) bool { return isOfStack(a.StackRef) })
	if !requested && !slices.ContainsFunc(h.Diagnostics, func(d diag.Diagnostic) bool { return s.isErrorFor(d, stack) }) {
		return h, nil, missing
	}
	h.Stack.Name = stack
	return h, nil, nil
}

// rejectedPlan returns the latest run that tried to compute a plan and failed with an error in the given stack. For a stack that was never
// deployed, those failed plans are the only history.
func (s Scope) rejectedPlan(ctx context.Context, log runlog.Store, stack string) (runlog.Header, error) {
	runs, err := log.ListRuns(ctx, runlog.Filter{Limit: ListedRuns})
	if err != nil {
		return runlog.Header{}, fmt.Errorf("listing the runs: %w", err)
	}
	for _, h := range runs {
		refused := func(d diag.Diagnostic) bool { return s.isErrorFor(d, stack) }
		if h.Command == runlog.CommandPlan && slices.ContainsFunc(h.Diagnostics, refused) {
			h.Stack.Name = stack // The plan may have covered several stacks, so label the run with the stack that the user asked about.
			return h, nil
		}
	}
	return runlog.Header{}, nil
}

// isErrorFor reports whether d is an error (not a warning) about the given stack, in an account that s includes.
func (s Scope) isErrorFor(d diag.Diagnostic, stack string) bool {
	return d.Severity == diag.Error && d.Stack == stack && s.Has(addrs.StackRef{Account: d.Account})
}
