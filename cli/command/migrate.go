package command

import (
	"context"
	"slices"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/slipway-cdk/slipway/cli/views"
	"github.com/slipway-cdk/slipway/pkg/engine/tasks"
	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	build "github.com/slipway-cdk/slipway/pkg/lib/version"
)

// migrateFlags are the flags of migrate.
type migrateFlags struct {
	ownershipFlags
	handover tasks.HandoverInput
	Check    bool
	Share    string
}

func newMigrate(inv *invocation) *cobra.Command {
	f := &migrateFlags{}
	cmd := &cobra.Command{
		Use:   "migrate [STACK…]",
		Short: "Check CloudFormation stacks, or migrate them to Slipway",
		Long: `Migrate takes over a CloudFormation stack with its nested stacks. It sets every resource to Retain, and then deletes
the CloudFormation stack. It needs the app, and the values of NoEcho parameters. It reports what --check finds, and
refuses a stack that is blocked. If it is interrupted, run it again. The opposite is "slipway export".

STACK is a stack, a Stage, a glob or an exclusion such as '!Prod'. The command orders the stacks, and adds none.

With --use-cdk-bootstrap-assets, the stack keeps its assets in the storage of cdk bootstrap, until a deploy with
--use-cdk-bootstrap-assets=false moves them. Without the flag, the first deploy moves them, and migrate lists what
that will restart, replace or run again.

--check only reads, and needs no app, no mode and no bootstrap. It uses your credentials or --role-arn, and the CDK's
lookup role if you are denied. It compares the IDs, outputs and properties that Slipway resolves with those in AWS, and
lists what a migration would refuse or change. STACK is then a CloudFormation stack or a glob, with ACCOUNT/REGION/ if
needed; the default is every stack in the region. It exits with 1 unless all are ready.`,
		Example: `  slipway migrate --check
  slipway migrate --check Data --share report.json
  slipway migrate Dev --use-cdk-bootstrap-assets --direct`,
		RunE: func(cmd *cobra.Command, args []string) error { return runMigrate(cmd.Context(), inv, f, args) },
	}
	grouped(cmd.Flags(), groupRun, func(fs *pflag.FlagSet) {
		fs.BoolVar(&f.Check, "check", false, "only read the stacks, and report whether Slipway understands them")
		fs.BoolVar(&f.handover.UpdateCustom, "update-custom-resources", false, "let the first deploy send an Update to custom resources whose attributes can't be recovered")
	})
	grouped(cmd.Flags(), groupOutput, func(fs *pflag.FlagSet) {
		fs.StringVar(&f.Share, "share", "", "save the result of --check in `FILE`, without names, IDs or values")
	})
	handoverAllFlag(cmd, &f.handover)
	handoverFlags(cmd, &f.handover)
	f.register(cmd)
	return cmd
}

func runMigrate(ctx context.Context, inv *invocation, f *migrateFlags, args []string) error {
	if f.Check {
		for _, flag := range []string{"all", "abort", "cfn-stack-name", "parameters", "parameters-file", "update-custom-resources"} {
			if inv.cmd.Flags().Changed(flag) {
				return usage("--check does not take --"+flag, "Leave it out, and name the stacks as CloudFormation does.")
			}
		}
		return checkMigration(ctx, inv, args, f.Share)
	}
	if f.Share != "" {
		return usage("--share belongs to --check", "Add that flag.")
	}
	t, question := migrationCall(f.handover)
	return handOver(ctx, inv, f.ownershipFlags, args, t, question)
}

// migrationCall returns the request to migrate a stack from CloudFormation to Slipway, and the question that the user must confirm first.
func migrationCall(in tasks.HandoverInput) (_ taskCall, question string) {
	if in.Abort {
		return taskCall{command: tasks.Migrate, input: in}, "Leave these with CloudFormation?"
	}
	const outcome = "Slipway now manages the stack, and its CloudFormation stack is deleted."
	return taskCall{command: tasks.Migrate, input: in, outcome: diag.Say(outcome)}, "Migrate these, and delete the stack in CloudFormation?"
}

func checkMigration(ctx context.Context, inv *invocation, patterns []string, share string) error {
	checked, served, err := checkStacks(ctx, inv.Streams, *inv.global, patterns)
	if err != nil {
		return err
	}
	doc := views.MigrationCheckDocument{Release: build.Number, Stacks: checked}
	if !inv.json {
		printMigrationCheck(ctx, inv, checked, len(served) > 0)
	} else if err := views.WriteJSON(inv.Streams.Out, doc); err != nil {
		return err
	}
	inv.Streams.Diagnostics(served)
	if share != "" {
		doc.Stacks = collections.Map(checked, tasks.CheckedStack.Shareable)
		if err := saveJSON(share, doc); err != nil {
			inv.Streams.Diagnostics(diag.Errorf("the report can't be saved", err.Error()).WithCode("file_not_written"))
			return exitError{ExitFailed}
		}
		inv.Streams.Notice("Saved %s, which has no names, IDs or values.", share)
	}
	if slices.ContainsFunc(checked, func(s tasks.CheckedStack) bool { return s.Verdict != tasks.VerdictReady }) {
		return exitError{ExitFailed}
	}
	return nil
}

// printMigrationCheck prints the result with advice for the mode in which the stacks have to be migrated.
func printMigrationCheck(ctx context.Context, inv *invocation, checked []tasks.CheckedStack, served bool) {
	if served {
		inv.mode = inv.mode.Without("direct", "profile", "role-arn", "region", "state-bucket", "state-prefix")
	} else if !inv.global.Direct {
		inv.mode = inv.mode.Without("role-arn")
	}

	direct := !served && adviseDirect(ctx, inv)
	inv.Streams.MigrationCheck(checked)
	if direct && slices.ContainsFunc(checked, func(s tasks.CheckedStack) bool { return s.Verdict == tasks.VerdictReady }) {
		inv.Streams.Notice("If you have not used Slipway in this account and region, first run %s.", diag.Slipway("bootstrap").Flags("--direct"))
	}
}
