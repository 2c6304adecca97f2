package command

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/slipway-cdk/slipway/cli/internal/locate"
	"github.com/slipway-cdk/slipway/cli/views"
	"github.com/slipway-cdk/slipway/pkg/asset/unused"
	"github.com/slipway-cdk/slipway/pkg/engine/assettrust"
	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/diag/codes"
	"github.com/slipway-cdk/slipway/pkg/lib/texts"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
)

func newGC(inv *invocation) *cobra.Command {
	f := &gcFlags{OlderThan: 30 * oneDay}
	cmd := &cobra.Command{
		Use:   "gc",
		Short: "Find and delete unused assets, old runs or expired previews",
		Long: `Gc lists the files and container images that are older than --older-than and no longer in use. It deletes them only
with --delete.

Each deploy records the assets of its stack. Gc keeps those of deployed stacks, retained resources, rollbacks, saved
plans, open rollouts, and the versions that environments can return to. If cdkd or an earlier release deployed a stack
last, its assets are not known, and gc keeps everything.

It checks the storage that "slipway bootstrap --assets" or cdkd created for the region, or that of --local. It never
touches the storage of cdk bootstrap, because CloudFormation stacks use that too.

Several state buckets can share that storage. Gc reads each one that a bootstrap or a deploy has registered there,
and names them. It ignores a bucket that no longer exists, and deletes no asset if it can't read one.

With --runs it checks finished runs and their uploaded templates instead. It keeps the last run that changed each
stack, and the runs that a lock, a rollback journal or a rollout refers to. It also finds the responses of custom
resources that arrived too late. A control plane does this every day.
To delete only the events of one stack, use "slipway events prune".

With --previews it lists the previews instead, and --delete destroys those that have expired. A control plane does
that by itself. No other form of gc destroys a stack.`,
		Example: `  # List unused assets
  slipway gc --direct

  # Delete unused assets and runs that are older than 90 days
  slipway gc --older-than 90d --delete --yes --direct
  slipway gc --runs --older-than 90d --delete --yes --direct

  # Destroy the previews that have expired
  slipway gc --previews --delete --yes --direct`,
		Args: noArguments,
		RunE: func(cmd *cobra.Command, _ []string) error { return runGC(cmd.Context(), inv, f) },
	}
	grouped(cmd.Flags(), groupRun, func(fs *pflag.FlagSet) {
		fs.Var(duration{value: &f.OlderThan, bareDays: true}, "older-than", "keep everything newer than `AGE`, such as 30d or 720h; a number alone means days")
		fs.Lookup("older-than").DefValue = "30d" // The help would show it in hours.
		fs.BoolVar(&f.Runs, "runs", false, "find old runs instead of assets")
		fs.BoolVar(&f.Previews, "previews", false, "find expired previews instead of assets")
		fs.BoolVar(&f.Delete, "delete", false, "delete what was found")
		fs.BoolVarP(&f.Yes, "yes", "y", false, "don't ask")
	})
	jsonFlag(cmd, &f.JSON, "print what was found as one JSON document")
	return cmd
}

func runGC(ctx context.Context, inv *invocation, f *gcFlags) (err error) {
	if f.Previews && (f.Runs || inv.cmd.Flags().Changed("older-than")) {
		return usage("--previews excludes --runs and --older-than", "Each preview has its own expiry.")
	}
	if f.OlderThan < oneDay {
		return usage("--older-than must be at least 1 day", "A deploy publishes an asset before it saves the state that refers to it.")
	}
	b, err := inv.connect(ctx)
	if err != nil {
		return err
	}
	defer b.close(&err)
	return collect(ctx, b, *f)
}

// gcFlags are the flags of gc.
type gcFlags struct {
	OlderThan time.Duration
	Runs      bool
	Previews  bool
	Delete    bool
	Yes       bool
	JSON      bool
}

const notInOnboardedAccounts = "Slipway does not clean onboarded accounts, because it can't know who else uses their asset storage"

// noticeOtherAccounts names the accounts that have stacks in the state bucket, and whose assets stay.
func noticeOtherAccounts(ctx context.Context, b *backend, own string) {
	deployed, _ := locate.Scope{}.Deployed(ctx, locate.StatesOf(b.plane), "") // The result does not depend on this notice.
	others := collections.SortUnique(collections.Map(deployed, func(at addrs.StateAddress) string { return at.Account }))
	others = slices.DeleteFunc(others, func(account string) bool { return account == own })
	if len(others) > 0 {
		b.Streams.Notice("%s. The assets of these accounts stay: %s.", notInOnboardedAccounts, locate.Abridged(others))
	}
}

// collect finds unused assets, old runs or expired previews (groups of temporary stacks). It deletes them only if --delete is given.
func collect(ctx context.Context, b *backend, f gcFlags) error {
	if f.Previews {
		return collectPreviews(ctx, b, f)
	}
	own, region, err := b.plane.Identity(ctx)
	if err != nil {
		return err
	}
	if elsewhere := diag.From(onlyOwnAccount("gc", b.selector.Scope.Account, own)); len(elsewhere) > 0 {
		elsewhere[0].Next = "Leave out --account and " + locate.AccountVariable + ". " + notInOnboardedAccounts + "."
		return elsewhere
	}
	if f.Runs {
		return collectRuns(ctx, b, f)
	}
	published := b.plane.Capabilities().Published
	if published == nil {
		return diag.Diagnostics{{
			Severity: diag.Error, Code: "unsupported_in_mode", Summary: "gc needs the state of the stacks, which callers of a control plane can't read",
			Detail: "the state says which assets are in use", Next: "Add --direct.",
		}}
	}
	storage, err := published(ctx)
	if err != nil {
		return err
	}
	if len(storage) == 0 {
		b.Streams.Notice("The state bucket names no asset storage in this region, so gc has nothing to check.")
	}
	objects := b.plane.States().Objects
	now := b.Clock.Now()
	remover := &recordRemover{records: assettrust.Records{Objects: objects, Clock: b.Clock}, account: own, region: region}
	done := b.Streams.Waiting("Looking for unused assets", b.Clock)
	found, err := unused.FindShared(ctx, objects, b.plane.Capabilities().StateBuckets, collections.Map(storage, remover.wrap), now.Add(-f.OlderThan), now)
	done()
	if err != nil {
		return err
	}
	noticeOtherAccounts(ctx, b, own)
	doc := views.NewUnused(found)
	if f.Delete && len(found.Unused) > 0 {
		if err := approveDeletion(ctx, b.Streams, f, doc); err != nil {
			return err
		}
		// Check again, because someone may have deployed during the prompt.
		if err := found.Again(ctx, objects, now); err != nil {
			return err
		}
		if len(found.Locked) > 0 {
			return diag.Diagnostics{{
				Severity: diag.Error, Code: codes.StackLocked, Summary: "a stack is locked",
				Detail: "there is " + found.Locked[0] + "; the run in progress may need assets that are not in the state yet",
				Next:   "Try again when that run has ended.",
			}}
		}
		doc = views.NewUnused(found)
		done := b.Streams.Waiting("Deleting "+texts.Plural(len(found.Unused), "asset"), b.Clock)
		err := found.Delete(ctx)
		done()
		if err != nil {
			return fmt.Errorf("not everything was deleted; gc may be run again: %w", err)
		}
	}
	if f.Delete && found.Withheld > 0 {
		if problems := unreadableBuckets(found, diag.Error); len(problems) > 0 {
			return problems
		}
	}
	doc.Deleted = f.Delete
	b.Streams.Diagnostics(remover.warnings())
	b.Streams.Diagnostics(storageWarnings(storage))
	b.Streams.Diagnostics(unreadableBuckets(found, diag.Warning))
	if len(storage) > 0 {
		b.Streams.Diagnostics(unregisteredBucket(found))
	}
	b.Streams.Diagnostics(views.WithheldAssets(doc))
	if f.JSON {
		return views.WriteJSON(b.Streams.Out, doc)
	}
	b.Streams.Unused(doc, f.OlderThan)
	return nil
}

// storageWarnings returns the warnings about what the deletes have left behind. Only an image repository has any.
func storageWarnings(storage []unused.Storage) (warnings diag.Diagnostics) {
	for _, s := range storage {
		if warns, ok := s.(interface{ Warnings() diag.Diagnostics }); ok {
			warnings = append(warnings, warns.Warnings()...)
		}
	}
	return warnings
}

// unreadableBuckets returns a diagnostic for each state bucket that could not be read.
func unreadableBuckets(found unused.Found, severity diag.Severity) (problems diag.Diagnostics) {
	for _, b := range found.StateBuckets {
		if b.Error != "" {
			problems = append(problems, diag.Diagnostic{
				Severity: severity, Code: "state_bucket_unreadable",
				Summary: "all assets are kept, because the state bucket " + b.Name + " uses the same storage and can't be read", Detail: b.Error,
				Next: "Run gc with credentials that have s3:ListBucket and s3:GetObject on that bucket. If none of its stacks uses the storage any more, delete " +
					b.Registration + ".",
			})
		}
	}
	return problems
}

// unregisteredBucket returns a warning if the command's own state bucket is not registered in the asset storage.
func unregisteredBucket(found unused.Found) diag.Diagnostics {
	for _, b := range found.StateBuckets {
		if b.Own && b.Registration == "" {
			return diag.Diagnostics{{
				Severity: diag.Warning, Code: "state_bucket_not_registered", Summary: "the state bucket " + b.Name + " is not registered in its asset storage",
				Detail: "gc reads only its own state bucket and the registered ones, and may delete the assets of any other",
			}}.WithNext("Run ", diag.Slipway("bootstrap").Flags("--direct", "--assets=false").Option("--state-bucket", "NAME"),
				" for this bucket, and for every other state bucket of the account.")
		}
	}
	return nil
}

func approveDeletion(ctx context.Context, streams *views.Streams, f gcFlags, doc views.UnusedDocument) error {
	if f.Yes {
		return nil
	}
	if !streams.InTerminal {
		return diag.Diagnostics{{
			Severity: diag.Error, Code: "approval_needed", Summary: "approval is needed, but Slipway can't prompt for it",
			Detail: fmt.Sprintf("standard input is not a terminal, and %d assets would be deleted", len(doc.Unused)),
			Next:   "Review them without --delete, then repeat the command with --yes.",
		}}
	}
	yes, err := streams.Ask(ctx, fmt.Sprintf("Delete %d assets permanently?", len(doc.Unused)))
	if err == nil && !yes {
		err = diag.Errorf("nothing was deleted", "it was not approved").WithCode("not_approved")
	}
	return err
}
