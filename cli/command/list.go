package command

import (
	"context"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/slipway-cdk/slipway/cli/internal/cdkapp"
	"github.com/slipway-cdk/slipway/cli/views"
	"github.com/slipway-cdk/slipway/pkg/app/assembly"
)

// listFlags are the flags of list.
type listFlags struct {
	app  cdkapp.Flags
	Long bool
	JSON bool
}

func newList(inv *invocation) *cobra.Command {
	f := &listFlags{}
	cmd := &cobra.Command{
		Use:     "list [STACK…]",
		Aliases: []string{"ls"},
		Short:   "List the app's stacks",
		Long: `List synthesizes the app and lists its stacks, dependencies first. To list the deployed stacks instead, use
"slipway state list".`,
		Example: `  slipway list
  slipway list --long "Prod/*"`,
		ValidArgsFunction: cobra.NoFileCompletions,
		RunE:              func(cmd *cobra.Command, args []string) error { return runList(cmd.Context(), inv, f, args) },
	}
	grouped(cmd.Flags(), groupOutput, func(fs *pflag.FlagSet) {
		fs.BoolVarP(&f.Long, "long", "l", false, "also show stack names, environments and dependencies")
	})
	jsonFlag(cmd, &f.JSON, "print the stacks as one JSON document")
	addAppFlags(cmd.Flags(), &f.app)
	addPreviewFlag(cmd.Flags(), &f.app)
	return cmd
}

func runList(ctx context.Context, inv *invocation, f *listFlags, args []string) (err error) {
	b, err := inv.connectForApp(ctx)
	if err != nil {
		return err
	}
	defer b.close(&err)
	asm, err := inv.app.Synthesize(ctx, b.plane, f.app.ForList())
	if err != nil {
		return err
	}
	asm.AssignAccount(inv.global.Account)
	stacks := asm.Stacks
	if len(args) > 0 || inv.global.Account != "" {
		opts := assembly.SelectOptions{All: len(args) == 0, Exclusively: true, Account: inv.global.Account}
		if stacks, _, err = b.selector.Select(asm, b.selector.ExpandStages(ctx, asm, args), b.selector.WithDefaultEnvironment(opts)); err != nil {
			return err
		}
	}
	switch entries := stackEntries(stacks); {
	case f.JSON:
		return views.WriteJSON(inv.Streams.Out, entries)
	case f.Long:
		inv.Streams.StackTable(entries)
	default:
		inv.Streams.StackNames(entries)
	}
	return nil
}
