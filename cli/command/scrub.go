package command

import (
	"io"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/slipway-cdk/slipway/cli/views"
	"github.com/slipway-cdk/slipway/internal/tasks"
)

// scrubFlags are the flags of scrub.
type scrubFlags struct {
	taskFlags
	app       appFlags
	selection selectionFlags
	values    parameterFlags
	Fail      bool
}

func newScrub(env *environment, global *globalFlags) *cobra.Command {
	f := &scrubFlags{selection: selectionFlags{otherAccounts: true}}
	cmd := &cobra.Command{
		Use:   "scrub [STACK…]",
		Short: "Take secrets out of old records",
		Long: `Scrub replaces the secrets that older releases of cdkd have recorded in clear: by their dynamic references, and
NoEcho values by ***. It goes through records, outputs, the exports index and rollback journals.

The app tells where the secrets are, so take the version that is deployed, with the same parameters. Earlier
versions of the objects stay in a versioned bucket: change every secret that was found.`,
		Example: `  slipway scrub --all --direct

  # In a pipeline: exit code 1 when there is something to scrub
  slipway scrub --all --dry-run --fail`,
		ValidArgsFunction: cobra.NoFileCompletions,
		RunE: func(cmd *cobra.Command, args []string) error {
			ctx := cmd.Context()
			return env.withPlane(ctx, global, func(plane Plane) error {
				d, err := env.desired(ctx, plane, args, *global, f.app, f.selection, f.values)
				if err != nil {
					return err
				}
				t, found := taskCall{command: tasks.Scrub, asm: d.asm, stacks: d.stacks, parameters: d.parameters}, false
				err = changeRecords(ctx, env, plane, t, f.taskFlags, "Replace these secrets?", func(w io.Writer, r tasks.EditReport) bool {
					found = views.Edits(w, r)
					return found
				})
				if err == nil && found && f.Fail {
					return exitError{exitFailed}
				}
				return err
			})
		},
	}
	f.selection.register(cmd.Flags(), "what they depend on")
	f.register(cmd)
	grouped(cmd.Flags(), groupRun, func(fs *pflag.FlagSet) { fs.BoolVar(&f.Fail, "fail", false, "exit with 1 when a secret is found") })
	f.values.register(cmd.Flags())
	f.app.register(cmd.Flags())
	return cmd
}
