package command

import (
	"cmp"
	"context"
	"slices"

	"github.com/spf13/cobra"

	"github.com/slipway-cdk/slipway/cli/views"
	"github.com/slipway-cdk/slipway/internal/feature/stacklist"
	"github.com/slipway-cdk/slipway/pkg/runlog"
)

func newStateList(env *environment, global *globalFlags) *cobra.Command {
	asJSON := false
	cmd := &cobra.Command{
		Use:     "list",
		Aliases: []string{"ls"},
		Short:   "List the deployed stacks",
		Long: `List shows the deployed stacks, with the status that their latest deploy, destroy or rollback has left. A control plane
lists the stacks for which its admission policy has a rule for you.`,
		Example: `  slipway state list --local
  slipway state list --json --local`,
		Args: noArguments,
		RunE: func(cmd *cobra.Command, _ []string) error {
			ctx := cmd.Context()
			return env.withPlane(ctx, global, func(plane Plane) error {
				list, err := env.listStacks(ctx, plane)
				if err != nil {
					return err
				}
				interrupted := map[runlog.StackRef]bool{}
				env.reportInterrupted(ctx, plane, func(h runlog.Header) bool {
					interrupted[h.Stack] = true
					return cmp.Or(env.scope.account, h.Stack.Account) == h.Stack.Account
				})
				entries := []views.StateEntry{}
				for _, e := range list {
					if interrupted[runlog.StackRef{Account: e.Account, Region: e.Region, Name: e.Stack}] {
						e.Status = stacklist.Interrupted
					}
					entries = append(entries, views.StateEntry(e))
				}
				if asJSON {
					return views.WriteJSON(env.streams.Out, entries)
				}
				env.streams.StateTable(entries)
				return nil
			})
		},
	}
	jsonFlag(cmd, &asJSON, "print the list as one JSON document")
	return cmd
}

func (env *environment) listStacks(ctx context.Context, plane Plane) ([]stacklist.Entry, error) {
	if queries := plane.Capabilities().Queries; queries != nil {
		list, err := queries.Stacks(ctx)
		return slices.DeleteFunc(list, func(e stacklist.Entry) bool { return cmp.Or(env.scope.account, e.Account) != e.Account }), err
	}
	states := statesOf(plane)
	refs, err := scope{account: env.scope.account, stateAccount: env.scope.stateAccount}.deployed(ctx, states, "")
	if err != nil {
		return nil, err
	}
	return stacklist.Describe(ctx, states, plane.Log(), refs)
}
