package command

import (
	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/slipway-cdk/slipway/cli/views"
	"github.com/slipway-cdk/slipway/pkg/assembly"
)

// listFlags are the flags of list.
type listFlags struct {
	app  appFlags
	Long bool
	JSON bool
}

func newList(env *environment, global *globalFlags) *cobra.Command {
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
		RunE: func(cmd *cobra.Command, args []string) error {
			ctx := cmd.Context()
			f.app.inPreview(f.app.preview)
			return env.withOptionalPlane(ctx, global, func(plane Plane) error {
				asm, err := env.synthesize(ctx, plane, f.app.withoutFindings(), *global)
				if err != nil {
					return err
				}
				asm.AssignAccount(global.Account)
				stacks := asm.Stacks
				if len(args) > 0 || global.Account != "" {
					opts := assembly.SelectOptions{All: len(args) == 0, Exclusively: true, Account: global.Account}
					if stacks, _, err = assembly.Select(asm, args, env.withDefaultEnvironment(opts)); err != nil {
						return err
					}
				}
				switch entries := stackEntries(stacks); {
				case f.JSON:
					return views.WriteJSON(env.streams.Out, entries)
				case f.Long:
					env.streams.StackTable(entries)
				default:
					env.streams.StackNames(entries)
				}
				return nil
			})
		},
	}
	grouped(cmd.Flags(), groupOutput, func(fs *pflag.FlagSet) {
		fs.BoolVarP(&f.Long, "long", "l", false, "also show stack names, environments and dependencies")
	})
	jsonFlag(cmd, &f.JSON, "print the stacks as one JSON document")
	f.app.register(cmd.Flags())
	f.app.registerPreview(cmd.Flags())
	return cmd
}
