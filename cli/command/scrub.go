package command

import (
	"io"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/slipway-cdk/slipway/cli/views"
	"github.com/slipway-cdk/slipway/internal/core/tasks"
	"github.com/slipway-cdk/slipway/pkg/run"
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
		Short: "Remove plaintext secrets from old state",
		Long: `Scrub removes the secrets that older releases of cdkd stored in plaintext. It replaces them with their dynamic
references, and NoEcho values with ***. It covers state, outputs, the exports index and rollback journals. It also
removes the old versions of deleted custom resource responses and encrypted run secrets from the whole state bucket.

Scrub finds the secrets through the app, so use the deployed version with the same parameters. A versioned bucket keeps
the earlier versions of the files, so rotate every secret that scrub finds.`,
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
				t := taskCall{command: tasks.Scrub, asm: d.asm, stacks: env.withoutEmpty(d.stacks), parameters: d.parameters, options: run.Options{Tags: d.tags}}
				found := false
				err = changeState(ctx, env, plane, t, f.taskFlags, "Replace these secrets?", func(w io.Writer, r tasks.EditReport) bool {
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
	f.selection.register(cmd.Flags(), "their dependencies")
	f.register(cmd)
	grouped(cmd.Flags(), groupRun, func(fs *pflag.FlagSet) { fs.BoolVar(&f.Fail, "fail", false, "exit with 1 when a secret is found") })
	f.values.register(cmd.Flags())
	f.app.register(cmd.Flags())
	return cmd
}
