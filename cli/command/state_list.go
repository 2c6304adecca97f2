package command

import (
	"errors"
	"time"

	"github.com/spf13/cobra"

	"github.com/slipway-cdk/slipway/cli/views"
	"github.com/slipway-cdk/slipway/pkg/state"
)

func newStateList(env *environment, global *globalFlags) *cobra.Command {
	asJSON := false
	cmd := &cobra.Command{
		Use:     "list",
		Aliases: []string{"ls"},
		Short:   "List the deployed stacks",
		Example: `  slipway state list --local
  slipway state list --json --local`,
		Args: noArguments,
		RunE: func(cmd *cobra.Command, _ []string) error {
			ctx := cmd.Context()
			return env.withPlane(ctx, global, func(plane Plane) error {
				states := statesOf(plane)
				refs, err := scope{account: env.scope.account, stateAccount: env.scope.stateAccount}.list(ctx, states, states.List, "")
				if err != nil {
					return err
				}
				entries := []views.StateEntry{}
				for _, ref := range refs {
					files := states.Of(ref)
					e := views.StateEntry{Stack: ref.Name, Account: ref.Account, Region: ref.Region, StatePrefix: files.Prefix()}
					rec, _, err := files.Load(ctx)
					var newer *state.VersionError
					switch {
					case err == nil:
						e.Resources = len(rec.Resources)
						e.LastModified = time.UnixMilli(rec.LastModified).UTC()
					case state.IsNotFound(err):
						continue // destroyed between the two reads
					case errors.As(err, &newer) && newer.Newer():
						e.Newer = true
					case state.IsDamaged(err), newer != nil:
						e.Damaged = true
					default:
						return err
					}
					lock, err := files.ReadLock(ctx)
					switch {
					case err == nil && lock.Unreadable:
						e.LockedBy = "an unreadable lock"
					case err == nil:
						e.LockedBy = lock.Owner
					case !state.IsNotFound(err):
						return err
					}
					entries = append(entries, e)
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
