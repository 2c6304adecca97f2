package command

import (
	"cmp"
	"context"
	"slices"

	"github.com/spf13/cobra"

	"github.com/slipway-cdk/slipway/cli/internal/locate"
	"github.com/slipway-cdk/slipway/cli/views"
	"github.com/slipway-cdk/slipway/pkg/report/stacklist"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

func newStateList(inv *invocation) *cobra.Command {
	cmd := &cobra.Command{
		Use:     "list",
		Aliases: []string{"ls"},
		Short:   "List the deployed stacks",
		Long: `List shows the deployed stacks, with the status that their latest deploy, destroy or rollback has left, and the commit of
their last successful deploy. That commit is marked "locked", "incomplete" or "changed since" if the stack may run something
else. It also shows the drift that earlier checks have found. A control plane lists the stacks for which its admission
policy has a rule for you.`,
		Example: `  slipway state list --local
  slipway state list --json --local`,
		Args: noArguments,
		RunE: func(cmd *cobra.Command, _ []string) error { return runStateList(cmd.Context(), inv) },
	}
	jsonFlag(cmd, new(bool), "print the list as one JSON document")
	return cmd
}

func runStateList(ctx context.Context, inv *invocation) (err error) {
	b, err := inv.connect(ctx)
	if err != nil {
		return err
	}
	defer b.close(&err)
	list, err := listStacks(ctx, b)
	if err != nil {
		return err
	}

	dead := findDeadRuns(ctx, b.plane)
	dead.report(inv.Streams, func(h runlog.Header) bool {
		return cmp.Or(b.selector.Scope.Account, h.Stack.Account) == h.Stack.Account
	})
	entries := []views.StateEntry{}
	for _, e := range list.Stacks {
		if dead.interrupts(e) {
			e.Status = stacklist.Interrupted
		}
		entries = append(entries, views.StateEntry(e))
	}
	if !list.Complete {
		defer inv.Streams.Limited("stacks")
	}
	if inv.json {
		return views.WriteJSON(inv.Streams.Out, entries)
	}
	if list.Complete || len(entries) > 0 {
		inv.Streams.StateTable(entries)
	}
	return nil
}

func listStacks(ctx context.Context, b *backend) (list stacklist.List, err error) {
	if queries := b.plane.Capabilities().Queries; queries != nil {
		list, err = queries.Stacks(ctx)
		list.Stacks = slices.DeleteFunc(list.Stacks, func(e stacklist.Entry) bool { return cmp.Or(b.selector.Scope.Account, e.Account) != e.Account })
		return list, err
	}
	states := locate.StatesOf(b.plane)
	refs, err := locate.Scope{Account: b.selector.Scope.Account, StateAccount: b.selector.Scope.StateAccount}.Deployed(ctx, states, "")
	if err != nil {
		return list, err
	}
	list.Complete = true
	list.Stacks, err = stacklist.Describe(ctx, states, b.plane.Log(), refs)
	return list, err
}
