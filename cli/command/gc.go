package command

import (
	"cmp"
	"context"
	"fmt"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/slipway-cdk/slipway/cli/views"
	"github.com/slipway-cdk/slipway/pkg/diag"
	"github.com/slipway-cdk/slipway/pkg/unused"
)

func newGC(env *environment, global *globalFlags) *cobra.Command {
	f := &gcFlags{OlderThan: 30 * oneDay}
	cmd := &cobra.Command{
		Use:   "gc",
		Short: "Find published assets, or runs, that no stack needs",
		Long: `Gc lists the files and container images that are older than --older-than and that nothing needs. Nothing is deleted
without --delete.

Each deploy records the assets of its stack. Gc keeps those of deployed stacks, retained resources, rollbacks, saved plans
and open rollouts. While a stack has no such record, because cdkd or an earlier release deployed it last, gc keeps everything.

It looks at the storage that "slipway bootstrap --assets" or cdkd created for the region, or at that of --local. It leaves
the storage of cdk bootstrap alone, because CloudFormation's stacks use that too.

With --runs it looks at runs that have ended, and at the templates that were uploaded for them. It spares the run that
has last changed each stack, and those that a lock, a rollback journal or a rollout names. A control plane does this
by itself every day.`,
		Example: `  # What could go?
  slipway gc --direct

  # Delete what nobody has needed for a quarter
  slipway gc --older-than 90d --delete --yes --direct
  slipway gc --runs --older-than 90d --delete --yes --direct`,
		Args: noArguments,
		RunE: func(cmd *cobra.Command, _ []string) error {
			if f.OlderThan < oneDay {
				return usage("--older-than must be at least 1 day", "An asset is published before a record names it.")
			}
			return env.withPlane(cmd.Context(), global, func(plane Plane) error { return env.collect(cmd.Context(), plane, *f) })
		},
	}
	grouped(cmd.Flags(), groupRun, func(fs *pflag.FlagSet) {
		fs.Var(age{value: &f.OlderThan, inDays: true}, "older-than", "keep what is younger than `AGE`: days (30, 30d) or a duration (720h)")
		fs.BoolVar(&f.Runs, "runs", false, "old runs, in place of assets")
		fs.BoolVar(&f.Delete, "delete", false, "delete what was found")
		fs.BoolVarP(&f.Yes, "yes", "y", false, "don't ask")
	})
	jsonFlag(cmd, &f.JSON, "print what was found as one JSON document")
	return cmd
}

// gcFlags are the flags of gc.
type gcFlags struct {
	OlderThan time.Duration
	Runs      bool
	Delete    bool
	Yes       bool
	JSON      bool
}

// collect finds what is not needed, and deletes it where that is asked for.
func (env *environment) collect(ctx context.Context, plane Plane, f gcFlags) error {
	own, _, err := plane.Identity(ctx)
	if err := cmp.Or(err, onlyOwnAccount("gc", env.scope.account, own)); err != nil {
		return err
	}
	if f.Runs {
		return env.collectRuns(ctx, plane, f)
	}
	published := plane.Capabilities().Published
	if published == nil {
		return diag.Diagnostics{{
			Severity: diag.Error, Summary: "the records of stacks are out of reach here", Detail: "without them nobody knows which assets are needed", Next: "Add --direct.",
		}}
	}
	storage, err := published(ctx)
	if err != nil {
		return err
	}
	if len(storage) == 0 {
		env.streams.Notice("The state bucket names no storage for assets in this region: there is nothing that gc may look at.")
	}
	objects, now := plane.States().Objects, env.clock.Now()
	found, err := unused.Find(ctx, objects, storage, now.Add(-f.OlderThan), now)
	if err != nil {
		return err
	}
	doc := views.NewUnused(found)
	if f.Delete && len(found.Unused) > 0 {
		if err := env.approveDeletion(ctx, f, doc); err != nil {
			return err
		}
		// Somebody may have deployed while the question stood there.
		if err := found.Again(ctx, objects, now); err != nil {
			return err
		}
		if len(found.Locked) > 0 {
			return diag.Diagnostics{{
				Severity: diag.Error, Summary: "somebody works on a stack", Detail: "there is " + found.Locked[0] + "; what it deploys may need what is not in a record yet",
				Next: "Try again when it has ended.",
			}}
		}
		doc = views.NewUnused(found)
		if err := found.Delete(ctx); err != nil {
			return fmt.Errorf("not everything was deleted; gc may be run again: %w", err)
		}
	}
	doc.Deleted = f.Delete
	env.streams.Diagnostics(views.WithheldAssets(doc))
	if f.JSON {
		return views.WriteJSON(env.streams.Out, doc)
	}
	env.streams.Unused(doc, f.OlderThan)
	return nil
}

func (env *environment) approveDeletion(ctx context.Context, f gcFlags, doc views.UnusedDocument) error {
	if f.Yes {
		return nil
	}
	if !env.streams.InTerminal {
		return diag.Diagnostics{{
			Severity: diag.Error, Summary: "approval is needed, and nobody can be asked", Detail: fmt.Sprintf("standard input is not a terminal, and %d assets would be deleted", len(doc.Unused)),
			Next: "Look at them without --delete, then repeat the command with --yes.",
		}}
	}
	yes, err := env.streams.Ask(ctx, fmt.Sprintf("Delete %d assets for good?", len(doc.Unused)))
	if err == nil && !yes {
		err = diag.Errorf("nothing was deleted", "it was not approved")
	}
	return err
}
