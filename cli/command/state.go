package command

import (
	"fmt"
	"strconv"
	"strings"

	"github.com/spf13/cobra"
)

func newState(inv *invocation) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "state",
		Short: "Show and edit the state of deployed stacks",
		Long:  "State shows and edits the state of deployed stacks: their resources, properties and outputs. These commands change\nnothing in AWS. They run the app only to look up a construct path.",
		Example: `  slipway state list --local
  slipway state show guestbook-web --local`,
	}
	subcommandsOnly(cmd)
	cmd.AddCommand(newStateList(inv), newStateShow(inv), newStateBrowse(inv),
		newStatePull(inv), newStatePush(inv), newStateVersions(inv), newStateRestore(inv),
		newStateMove(inv), newStateRemove(inv))
	return cmd
}

// argumentsBetween checks the number of arguments. Its error quotes the usage line.
func argumentsBetween(least, most int) cobra.PositionalArgs {
	return func(cmd *cobra.Command, args []string) error {
		if len(args) >= least && len(args) <= most {
			return nil
		}
		_, wanted, _ := strings.Cut(cmd.Use, " ")
		got := "no arguments"
		if len(args) > 0 {
			got = strconv.Quote(strings.Join(args, " "))
		}
		return usage(fmt.Sprintf("%s takes %s, but got %s", cmd.CommandPath(), wanted, got), "`"+cmd.CommandPath()+" --help` shows an example.")
	}
}
