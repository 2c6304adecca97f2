package command

import (
	"cmp"
	"context"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/slipway-cdk/slipway/cli/views"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/diag/codes"
	"github.com/slipway-cdk/slipway/pkg/rollout/spec"
)

// rolloutRetryFlags are the flags of `slipway rollout retry`.
type rolloutRetryFlags struct {
	rolloutRunFlags
	AllowStale bool
}

func newRolloutRetry(inv *invocation) *cobra.Command {
	f := &rolloutRetryFlags{}
	cmd := &cobra.Command{
		Use:   "retry ROLLOUT",
		Short: "Run a failed rollout again from the stage that failed",
		Long: `Retry starts a new rollout with the assembly, the parameters and the flow of a failed one. It skips the stages that have
succeeded. It repeats the last approval before the failed stage, with new plans. It does not run the app.

The retry is as old as the failed rollout, so it fails as stale if something newer has been deployed since.`,
		Example: `  slipway rollout retry latest --local

  # Overwrite what was deployed after the failed rollout began
  slipway rollout retry 261226040701878845 --allow-stale`,
		Args:              oneArgument("a ROLLOUT"),
		ValidArgsFunction: cobra.NoFileCompletions,
		RunE:              func(cmd *cobra.Command, args []string) error { return runRolloutRetry(cmd.Context(), inv, f, args) },
	}
	grouped(cmd.Flags(), groupRun, func(fs *pflag.FlagSet) {
		fs.BoolVar(&f.AllowStale, "allow-stale", false, "overwrite what was deployed after the failed rollout began")
		f.registerReceiver(fs)
	})
	f.registerWaiting(cmd)
	jsonFlag(cmd, new(bool), "print one JSON document")
	return cmd
}

func runRolloutRetry(ctx context.Context, inv *invocation, f *rolloutRetryFlags, args []string) (err error) {
	b, err := inv.connect(ctx)
	if err != nil {
		return err
	}
	defer b.close(&err)
	r, err := b.rollouts().load(ctx, args[0])
	if err != nil {
		return err
	}
	return beginWithoutApp(ctx, b, &f.rolloutRunFlags, &spec.Order{Retry: &spec.Retry{Of: r.ID, AllowStale: f.AllowStale}})
}

// rolloutRevertFlags are the flags of `slipway rollout revert`.
type rolloutRevertFlags struct {
	rolloutRunFlags
	revert spec.Revert
	dryRun bool
}

func newRolloutRevert(inv *invocation) *cobra.Command {
	f := &rolloutRevertFlags{}
	cmd := &cobra.Command{
		Use:   "revert ENVIRONMENT…",
		Short: "Return environments to their previous version",
		Long: `Revert is "slipway revert" as a rollout of its own, which uses the roles of each environment and does not prompt. It
reverts the newest deploy of the environment, also a hotfix, and holds its stacks. A repeated revert never goes further
back. "slipway rollout list --versions" shows the versions for --to.

It waits for one "slipway runs approve" if it may lose data, is not exact, or discards a deploy that no rollout made.`,
		Example: `  slipway rollout revert production --local

  # Choose the version, and read the plan first
  slipway rollout revert production-eu production-us --to 261226040701878845 --review --until-approval`,
		Args: func(cmd *cobra.Command, args []string) error {
			if len(args) == 0 {
				return usage(cmd.CommandPath()+" needs an ENVIRONMENT", diag.Slipway("rollout list"), " shows the environments.")
			}
			return nil
		},
		ValidArgsFunction: cobra.NoFileCompletions,
		RunE:              func(cmd *cobra.Command, args []string) error { return runRolloutRevert(cmd.Context(), inv, f, args) },
	}
	grouped(cmd.Flags(), groupSelection, func(fs *pflag.FlagSet) {
		fs.StringVar(&f.revert.To, "to", "", "return to this `VERSION` (default: the previous one)")
		fs.StringVar(&f.revert.Stack, "stack", "", "choose the app with this `STACK`, if several have an environment of that name")
	})
	grouped(cmd.Flags(), groupRun, func(fs *pflag.FlagSet) {
		fs.BoolVar(&f.revert.Review, "review", false, "wait for an approval of the plan in any case")
		fs.BoolVar(&f.dryRun, "dry-run", false, "show the plan and stop")
	})
	f.registerWaiting(cmd)
	jsonFlag(cmd, new(bool), "print one JSON document at the end")
	return cmd
}

func runRolloutRevert(ctx context.Context, inv *invocation, f *rolloutRevertFlags, args []string) (err error) {
	if f.dryRun {
		return runRevert(ctx, inv, &revertFlags{change: changeFlags{DryRun: true, JSON: inv.json}, to: f.revert.To}, args)
	}

	for _, name := range args {
		if !slices.Contains(f.revert.Environments, name) {
			f.revert.Environments = append(f.revert.Environments, name)
		}
	}
	b, err := inv.connect(ctx)
	if err != nil {
		return err
	}
	defer b.close(&err)
	if f.revert.To, err = b.rollouts().versionOf(ctx, f.revert.To); err != nil {
		return err
	}
	return beginWithoutApp(ctx, b, &f.rolloutRunFlags, &spec.Order{Name: "revert " + strings.Join(f.revert.Environments, " "), Revert: &f.revert})
}

// versionOf returns the ID of the app version that a rollout deployed. The word argument identifies the rollout, as the user typed it. A
// version normally has the ID of the rollout that deployed it. If a rollout is a retry, it keeps the version ID of the rollout that it
// repeats.
//
// A full rollout ID is accepted even if that rollout has expired from the run log, because a stack may still record the version.
func (rc rolloutClient) versionOf(ctx context.Context, word string) (id string, err error) {
	id = word
	if word == "" {
		return "", nil
	}
	if !spec.ValidID(word) {
		id, err = findRollout(ctx, rc.plane, word)
		if codes.InError(err, "rollout_not_found") { // It may name the version of a plain deploy, or a commit.
			return word, nil
		}
		if err != nil {
			return "", err
		}
	}
	r := views.NewRolloutDocument(id)
	err = rc.readNewRolloutEvents(ctx, r)
	return cmp.Or(r.Version, id), err
}

// beginWithoutApp starts a rollout of a version that is already stored, without running the app.
func beginWithoutApp(ctx context.Context, b *backend, f *rolloutRunFlags, o *spec.Order) error {
	token, err := f.check(b.Getenv)
	if err != nil {
		return err
	}
	if err := b.awaitSetupChecks(ctx); err != nil {
		return err
	}
	return beginRollout(ctx, b, f, o, spec.Secrets{Token: token}, nil)
}
