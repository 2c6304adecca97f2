package command

import (
	"context"
	"fmt"
	"slices"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/slipway-cdk/slipway/cli/views"
	"github.com/slipway-cdk/slipway/pkg/lib/parallel"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// eventsFlags are the flags of events.
type eventsFlags struct {
	Run  string
	Cdkd bool
	JSON bool
}

func newEvents(inv *invocation) *cobra.Command {
	f := &eventsFlags{}
	cmd := &cobra.Command{
		Use:   "events STACK",
		Short: "Show the events of a stack's run, or prune old events",
		Long: `Events prints the progress of a stack's latest deploy or destroy, or of the run that --run names. --verbose adds the
start of each operation and the resources' IDs, and --json has every event. For a stack that was never deployed, it
shows the last plan that was refused.

For a summary of a run over several stacks, use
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
	header, earlier, err := b.selector.Scope.FindRun(ctx, b.plane, log, stack, f.Run)
	if err != nil {
		return err
	}
	list, err := eventsWithNested(ctx, b, log, header)
	if err != nil {
		return err
	}
	views.SortEvents(list)
	if f.JSON {
		entries := []views.EventEntry{}
		for _, e := range list {
			entries = append(entries, views.EventEntry{Event: e, LogicalID: e.LogicalID})
		}
		return views.WriteJSON(inv.Streams.Out, entries)
	}
	own, _, err := b.plane.Identity(ctx)
	if err != nil {
		return err
	}
	heading := header
	if heading.Stack.Account == own && b.selector.Scope.Account == "" {
		heading.Stack.Account = ""
	}
	inv.Streams.RunHeading(heading)
	inv.Streams.EventTree(header.Stack.Name, list)
	if header.Kind == runlog.KindDeployment || header.Command == runlog.CommandPlan {
		inv.Streams.Diagnostics(header.Diagnostics)
	}
	for i, h := range earlier {
		if i == 0 {
			inv.Streams.Notice("Other runs of this stack, for --run:")
		}
		inv.Streams.Notice("  %s  %s  %s", h.RunID, h.Command, h.Result)
	}
	return nil
}

// eventsWithNested returns the events of a run. For the run of a stack, it adds those of the nested stacks.
func eventsWithNested(ctx context.Context, b *backend, log runlog.Store, h runlog.Header) ([]runlog.Event, error) {
	eventsOf := func(h runlog.Header) ([]runlog.Event, error) {
		events, err := log.Events(ctx, h.RunID, "")
		if err != nil {
			return nil, fmt.Errorf("reading the events of run %s: %w", h.RunID, err)
		}
		return events, nil
	}
	if h.Kind == runlog.KindDeployment {
		return eventsOf(h)
	}

	reading := parallel.Start(func() ([]runlog.Event, error) { return eventsOf(h) })
	defer reading.Wait()

	family, err := withNested(ctx, b.plane.Log(), h)
	if err != nil {
		return nil, err
	}
	nested, err := parallel.Map(family[1:], eventsOf)
	if err != nil {
		return nil, err
	}

	own, err := reading.Result()
	return append(own, slices.Concat(nested...)...), err
}
