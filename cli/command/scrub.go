package command

import (
	"context"
	"io"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/slipway-cdk/slipway/cli/internal/cdkapp"
	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/engine/tasks"
)

// scrubFlags are the flags of scrub.
type scrubFlags struct {
	taskFlags
	app       cdkapp.Flags
	selection selectionFlags
	values    parameterFlags
	Fail      bool
}

func newScrub(inv *invocation) *cobra.Command {
	f := &scrubFlags{selection: selectionFlags{otherAccounts: true}}
	cmd := &cobra.Command{
		Use:   "scrub [STACK…]",
		Short: "Remove plaintext secrets from old state",
		Long: `Scrub removes the secrets that older releases of cdkd stored in plaintext. It replaces them with their dynamic
references, and NoEcho values with ***. It covers state, outputs, the exports index and rollback journals. It also
removes the old versions of deleted custom resource responses and encrypted run secrets from the whole state bucket,
and the responses that arrived too late for their run.

Scrub finds the secrets through the app, so use the deployed version with the same parameters. A versioned bucket keeps
the earlier versions of the files, so rotate every secret that scrub finds.`,
		Example: `  slipway scrub --all --direct

  # In a pipeline: exit code 1 when there is something to scrub
  slipway scrub --all --dry-run --fail`,
		ValidArgsFunction: cobra.NoFileCompletions,
		RunE:              func(cmd *cobra.Command, args []string) error { return runScrub(cmd.Context(), inv, f, args) },
	}
	f.selection.register(cmd.Flags(), "their dependencies")
	f.register(cmd, "scrub")
	grouped(cmd.Flags(), groupRun, func(fs *pflag.FlagSet) { fs.BoolVar(&f.Fail, "fail", false, "exit with 1 when a secret is found") })
	f.values.register(cmd.Flags())
	addAppFlags(cmd.Flags(), &f.app)
	return cmd
}

func runScrub(ctx context.Context, inv *invocation, f *scrubFlags, args []string) (err error) {
	b, err := inv.connect(ctx)
	if err != nil {
		return err
	}
	defer b.close(&err)
	d, err := b.desired(ctx, args, f.app, f.selection, f.values)
	if err != nil {
		return err
	}
	t := taskCall{command: tasks.Scrub, asm: d.asm, stacks: b.selector.WithoutEmpty(d.stacks), parameters: d.parameters, options: request.Options{Tags: d.tags}}
	found := false
	err = changeState(ctx, b, t, f.taskFlags, "Replace these secrets?", func(w io.Writer, r tasks.EditReport) bool {
		found = d.printEdits(w, r)
		return found
	})
	if err == nil && found && f.Fail {
		return exitError{ExitFailed}
	}
	return err
}
