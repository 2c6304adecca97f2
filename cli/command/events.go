package command

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/slipway-cdk/slipway/cli/views"
	"github.com/slipway-cdk/slipway/internal/core/tasks"
	"github.com/slipway-cdk/slipway/pkg/diag"
	"github.com/slipway-cdk/slipway/pkg/runlog"
)

// eventsFlags are the flags of events.
type eventsFlags struct {
	Run  string
	Cdkd bool
	JSON bool
}

// maxOtherRuns is the maximum number of a stack's other runs that the events command lists.
const maxOtherRuns = 5

func newEvents(inv *invocation) *cobra.Command {
	f := &eventsFlags{}
	cmd := &cobra.Command{
		Use:   "events STACK",
		Short: "Show the events of a stack's run, or prune old events",
		Long: `Events lists the events of a stack's latest deploy or destroy, or of the run that --run names. For a stack that was
never deployed, it shows the last plan that was refused. For a summary of a run over several stacks, use
"slipway runs show". For the cause of a failure, use "slipway diagnose".`,
		Example: `  slipway events guestbook-web --local
  slipway events guestbook-web --run 20261129T213124236Z-9d519276 --json --local`,
		Args:              oneArgument("the name of a STACK"),
		ValidArgsFunction: cobra.NoFileCompletions,
		RunE:              func(cmd *cobra.Command, args []string) error { return runEvents(cmd.Context(), inv, f, args) },
	}
	grouped(cmd.Flags(), groupSelection, func(fs *pflag.FlagSet) {
		fs.StringVar(&f.Run, "run", "", "show the run with this `ID`")
		fs.BoolVar(&f.Cdkd, "cdkd", false, "with a control plane: include the runs of cdkd")
	})
	jsonFlag(cmd, &f.JSON, "print the events as one JSON document")
	cmd.AddCommand(newEventsPrune(inv))
	return cmd
}

func runEvents(ctx context.Context, inv *invocation, f *eventsFlags, args []string) (err error) {
	b, stack, err := inv.connectToStack(ctx, args[0])
	if err != nil {
		return err
	}
	defer b.close(&err)
	log, err := logWithCdkdRuns(ctx, b, stack, f.Cdkd)
	if err != nil {
		return err
	}
	header, earlier, err := b.selector.scope.findRun(ctx, log, stack, f.Run)
	if err != nil {
		return err
	}
	family := []runlog.Header{header}
	if header.Kind != runlog.KindDeployment {
		if family, err = withNested(ctx, b.plane.Log(), header); err != nil {
			return err
		}
	}
	var list []runlog.Event
	for _, h := range family {
		events, err := log.Events(ctx, h.RunID, "")
		if err != nil {
			return fmt.Errorf("reading the events of run %s: %w", h.RunID, err)
		}
		list = append(list, events...)
	}
	views.SortEvents(list)
	if f.JSON {
		entries := []views.EventEntry{}
		for _, e := range list {
			entries = append(entries, views.EventEntry{Event: e, LogicalID: e.LogicalID})
		}
		return views.WriteJSON(inv.streams.Out, entries)
	}
	own, _, err := b.plane.Identity(ctx)
	if err != nil {
		return err
	}
	heading := header
	if heading.Stack.Account == own && b.selector.scope.account == "" {
		heading.Stack.Account = ""
	}
	inv.streams.RunHeading(heading)
	inv.streams.EventTree(header.Stack.Name, list)
	if header.Kind == runlog.KindDeployment || header.Command == runlog.CommandPlan {
		inv.streams.Diagnostics(header.Diagnostics)
	}
	for i, h := range earlier {
		if i == 0 {
			inv.streams.Notice("Other runs of this stack, for --run:")
		}
		inv.streams.Notice("  %s  %s  %s", h.RunID, h.Command, h.Result)
	}
	return nil
}

// findRun returns the stack's run that runID identifies. If runID is empty, it returns the stack's latest run, and also a short list of the stack's
// other runs, newest first.
func (s scope) findRun(ctx context.Context, log runlog.Store, stack, runID string) (runlog.Header, []runlog.Header, error) {
	runs, err := log.ListRuns(ctx, runlog.Filter{Stack: s.filter(stack), Limit: listedRuns})
	if err != nil {
		return runlog.Header{}, nil, fmt.Errorf("listing the runs of stack %s: %w", stack, err)
	}
	var changes []runlog.Header
	var candidates []runlog.StackRef
	for _, h := range runs {
		if h.Command != runlog.CommandPlan {
			changes = append(changes, h)
			candidates = append(candidates, h.Stack)
		}
	}
	if runID != "" {
		return s.runOfStack(ctx, log, stack, runID)
	}
	if len(changes) == 0 {
		if h, err := s.rejectedPlan(ctx, log, stack); err != nil || h.RunID != "" {
			return h, nil, err
		}
		next := "`slipway state list` shows the stacks that have been deployed."
		if stack == "prune" {
			next = "To delete events, name their stack: `slipway events prune STACK`."
		}
		return runlog.Header{}, nil, diag.Diagnostics{{
			Severity: diag.Error,
			Summary:  fmt.Sprintf("stack %q has no runs", stack),
			Detail:   "it has not been deployed here" + s.String(),
			Next:     next,
		}}
	}
	if err := unambiguous(stack, candidates); err != nil {
		return runlog.Header{}, nil, err
	}
	// Choose the latest run that is not a drift check. Otherwise a daily drift check would always hide the stack's last real change.
	at := max(slices.IndexFunc(changes, func(h runlog.Header) bool { return h.Command != tasks.Drift }), 0)
	others := slices.Concat(changes[:at], changes[at+1:])
	return changes[at], others[:min(len(others), maxOtherRuns)], nil
}

// runOfStack returns the stack's part of the run that word identifies, which may be a deployment. If the stack has further runs in that
// deployment, it returns them too.
func (s scope) runOfStack(ctx context.Context, log runlog.Store, stack, word string) (runlog.Header, []runlog.Header, error) {
	isOfStack := func(ref runlog.StackRef) bool { return ref.Name == stack && (scope{account: s.account}).has(ref) }
	missing := diag.Diagnostics{{
		Severity: diag.Error, Stack: stack,
		Summary: fmt.Sprintf("stack %q has no run %q", stack, word),
		Next:    "`slipway events " + stack + "` shows the latest run and names the others.",
	}}
	h, err := s.resolveRun(ctx, log, word)
	if errors.Is(err, errNoRun) {
		return h, nil, missing
	}
	if err != nil || isOfStack(h.Stack) {
		return h, nil, err
	}
	parts, err := log.ListRuns(ctx, runlog.Filter{Root: h.RunID})
	if err != nil {
		return h, nil, fmt.Errorf("listing the runs of %s: %w", h.RunID, err)
	}
	sortByStartTime(parts)
	parts = slices.DeleteFunc(parts, func(part runlog.Header) bool { return !isOfStack(part.Stack) })
	if len(parts) > 0 {
		at := max(slices.IndexFunc(parts, func(part runlog.Header) bool { return s.has(part.Stack) }), 0)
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
func (s scope) rejectedPlan(ctx context.Context, log runlog.Store, stack string) (runlog.Header, error) {
	runs, err := log.ListRuns(ctx, runlog.Filter{Limit: listedRuns})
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
func (s scope) isErrorFor(d diag.Diagnostic, stack string) bool {
	return d.Severity == diag.Error && d.Stack == stack && s.has(runlog.StackRef{Account: d.Account})
}
