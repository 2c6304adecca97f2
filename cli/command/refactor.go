package command

import (
	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/slipway-cdk/slipway/internal/mapping"
	"github.com/slipway-cdk/slipway/internal/tasks"
)

func newRefactor(env *environment, global *globalFlags) *cobra.Command {
	f, in := &ownershipFlags{}, &tasks.RefactorInput{}
	var file string
	var moves []string
	cmd := &cobra.Command{
		Use:   "refactor [STACK…]",
		Short: "Keep resources that have another logical ID or stack",
		Long: `Refactor lets recorded resources follow constructs that were renamed or moved, so that the next deploy keeps them.
All records change or none, and nothing in AWS does. Without a STACK it looks at all.

A resource that the app has lost is taken for a new one when both have the same fixed name or the same properties,
and no third one has. Name other pairs with --move, or in a file: {"STACK.ID": "STACK.ID"}, or the override file of
cdk refactor. A nested stack is named PARENT~LOGICALID.`,
		Example: `  slipway refactor --dry-run --local
  slipway refactor --move Web.TableCD117FA1=Data.Entries3E0F8A2B --yes`,
		RunE: func(cmd *cobra.Command, args []string) error {
			err := readMapping(cmd.Context(), file, func(body []byte) (err error) {
				in.Moves, err = mapping.Moves(body)
				return err
			})
			if err != nil {
				return err
			}
			for _, pair := range moves {
				m, err := mapping.Move(pair)
				if err != nil {
					return usage(err.Error(), "`slipway refactor --help` has examples.")
				}
				in.Moves = append(in.Moves, m)
			}
			return env.changeOwners(cmd.Context(), global, args, *f, taskCall{command: tasks.Refactor, input: in}, "Move these?")
		},
	}
	grouped(cmd.Flags(), groupSelection, func(fs *pflag.FlagSet) {
		fs.StringArrayVar(&moves, "move", nil, "move a resource as `STACK.ID=STACK.ID`; may be repeated")
		fs.StringVar(&file, "override-file", "", "JSON `FILE` with resources to move")
		fs.BoolVar(&in.Only, "only-mapped", false, "move nothing else")
	})
	f.register(cmd)
	return cmd
}
