package command

import (
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"github.com/slipway-cdk/slipway/cli/views"
)

func newState(env *environment, global *globalFlags) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "state",
		Short: "Look at the records of deployed stacks, and edit them",
		Long:  "State shows and edits the records of deployed stacks: what Slipway knows to be there. It needs no app.",
		Example: `  slipway state list --local
  slipway state show guestbook-web --local`,
	}
	subcommandsOnly(cmd)
	cmd.AddCommand(newStateList(env, global), newStateShow(env, global), newStateBrowse(env, global),
		newStatePull(env, global), newStatePush(env, global), newStateMove(env, global), newStateRemove(env, global))
	return cmd
}

// editRecord carries out a task that edits the record of one stack.
func (env *environment) editRecord(cmd *cobra.Command, global *globalFlags, stack string, t taskCall, f taskFlags, question string) error {
	ctx := cmd.Context()
	return env.withPlane(ctx, global, func(plane Plane) (err error) {
		if t.stacks, err = env.scope.recordedStacks(ctx, plane, []string{stack}); err != nil {
			return err
		}
		return changeRecords(ctx, env, plane, t, f, question, views.Edits)
	})
}

// argumentsBetween asks for the arguments that the usage line names.
func argumentsBetween(least, most int) cobra.PositionalArgs {
	return func(cmd *cobra.Command, args []string) error {
		if len(args) >= least && len(args) <= most {
			return nil
		}
		_, wanted, _ := strings.Cut(cmd.Use, " ")
		return usage(fmt.Sprintf("%s takes %s, but got %q", cmd.CommandPath(), wanted, args), "`"+cmd.CommandPath()+" --help` shows an example.")
	}
}
