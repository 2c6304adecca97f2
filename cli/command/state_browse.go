package command

import (
	"context"
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"github.com/slipway-cdk/slipway/cli/views"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/format"
	"github.com/slipway-cdk/slipway/pkg/lib/jsonvalue"
	"github.com/slipway-cdk/slipway/pkg/lib/limits"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
)

func newStateBrowse(inv *invocation) *cobra.Command {
	f := &taskFlags{}
	cmd := &cobra.Command{
		Use:   "browse STACK [KEY…]",
		Short: "Browse a stack's state",
		Long: `Browse shows one level of a stack's state. In a terminal, enter a number or a key to go down, ".." to go up, "/text"
to search, and "q" or an empty line to quit. Each KEY argument starts one level further down.`,
		Example: `  slipway state browse guestbook-web --local
  slipway state browse guestbook-data resources TableCD117FA1 properties --json`,
		Args:              argumentsBetween(1, limits.Depth),
		ValidArgsFunction: cobra.NoFileCompletions,
		RunE:              func(cmd *cobra.Command, args []string) error { return runStateBrowse(cmd.Context(), inv, f, args) },
	}
	f.registerReading(cmd)
	return cmd
}

func runStateBrowse(ctx context.Context, inv *invocation, f *taskFlags, args []string) error {
	body, err := pullAddress(ctx, inv, args[0])
	if err != nil {
		return err
	}
	var record any
	if format.Unmarshal(redactInstanceID(body), &record) != nil {
		a := addrs.ParseStack(args[0])
		stack := addrs.StackRef{Account: a.Account, Region: a.Region, Name: a.Name + a.Nested}
		return refusal("invalid_state", "the state of stack "+args[0]+" is not JSON", diag.Slipway("state pull").On(stack), " prints it as it is.")
	}
	member, ok := jsonvalue.At(record, args[1:])
	if !ok {
		return refusal("key_not_found", fmt.Sprintf("the state of stack %s has no key %q", args[0], strings.Join(args[1:], " ")),
			"Leave out the last key to list the keys.")
	}
	if f.JSON {
		return views.WriteJSON(inv.Streams.Out, member)
	}
	return inv.Streams.Browse(ctx, args[0], record, args[1:])
}
