package command

import (
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"github.com/slipway-cdk/slipway/cli/views"
	"github.com/slipway-cdk/slipway/pkg/format"
	"github.com/slipway-cdk/slipway/pkg/limits"
	"github.com/slipway-cdk/slipway/pkg/secret"
)

func newStateBrowse(env *environment, global *globalFlags) *cobra.Command {
	f := &taskFlags{}
	cmd := &cobra.Command{
		Use:   "browse STACK [MEMBER…]",
		Short: "Walk through a record",
		Long: `Browse shows one level of the record of a stack. At a terminal a number or a name leads down, ".." up, "/text"
finds names and values below, and "q" or an empty line leaves. Each MEMBER leads one level down from the start.`,
		Example: `  slipway state browse guestbook-web --local
  slipway state browse guestbook-data resources TableCD117FA1 properties --json`,
		Args:              argumentsBetween(1, limits.Depth),
		ValidArgsFunction: cobra.NoFileCompletions,
		RunE: func(cmd *cobra.Command, args []string) error {
			body, err := env.pull(cmd, global, args[0])
			if err != nil {
				return err
			}
			var record any
			if format.Unmarshal(withheld(body), &record) != nil {
				return usage("the record of stack "+args[0]+" is not JSON", "`slipway state pull "+args[0]+"` prints it as it is.")
			}
			member, ok := secret.At(record, args[1:])
			if !ok {
				return usage(fmt.Sprintf("the record of stack %s has no member %q", args[0], strings.Join(args[1:], " ")), "Leave out the last name to see what there is.")
			}
			if f.JSON {
				return views.WriteJSON(env.streams.Out, member)
			}
			return env.streams.Browse(cmd.Context(), args[0], record, args[1:])
		},
	}
	f.registerReading(cmd)
	return cmd
}
