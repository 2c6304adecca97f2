package command

import (
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"github.com/slipway-cdk/slipway/cli/internal/cdkcli"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
)

// newRoot builds the command tree. Building it opens nothing and reads no file, so that help is instant.
func newRoot(inv *invocation) *cobra.Command {
	root := &cobra.Command{
		Use:   "slipway",
		Short: "Deploy AWS CDK apps without CloudFormation",
		Long: `Slipway deploys AWS CDK apps without CloudFormation. It plans the changes, deploys each resource as soon as its
dependencies are ready, and shows every step.

Every command accepts a stack by its name (Dev-Data) or its construct path (Dev/Data), and a resource by its logical ID
or its construct path. Durations are written as 30d, 12h, 10m or 45s.

A Stage's name (Dev) or a glob ("Dev/*") selects several stacks, except in force-unlock, state, orphan, import, cancel,
events, diagnose, invoke, exec and the commands for one run.

Commands use the control plane in your account, unless you pass --local or --direct. To choose the mode for a project,
put it into cdk.json:

  {"context": {"slipway": {"mode": "direct"}}}`,
		Example: `  # Deploy every stack of the app in cdk.json to a simulated AWS on this machine
  slipway deploy --all --local

  # See what a deploy would change
  slipway diff --all --local`,
		SilenceUsage:      true,
		SilenceErrors:     true,
		CompletionOptions: cobra.CompletionOptions{DisableDefaultCmd: true},
		PersistentPreRunE: inv.prepare,
	}
	subcommandsOnly(root)
	root.RunE = func(cmd *cobra.Command, _ []string) error {
		inv.Streams.Help(overview(cmd))
		return nil
	}
	inv.global.register(root.PersistentFlags(), inv.Getenv)
	group := func(title string, commands ...*cobra.Command) {
		root.AddGroup(&cobra.Group{ID: title, Title: title})
		for _, c := range commands {
			c.GroupID = title
			root.AddCommand(c)
		}
	}
	group(dailyWork, newDeploy(inv), newDiff(inv), newWatch(inv), newInvoke(inv), newExec(inv), newLogs(inv), newOutputs(inv), newDestroy(inv))
	group("Inspect and plan", newSynth(inv), newList(inv), newPlan(inv), newShow(inv), newRehearse(inv))
	group("Release and roll back", newRollout(inv), newPublishAssets(inv), newRevert(inv), newRollback(inv), newFreeze(inv))
	group("Manage runs and rollouts", newRuns(inv), newEvents(inv), newDiagnose(inv), newConsole(inv), newCancel(inv))
	group("Manage deployed stacks", newDrift(inv), newState(inv),
		newImport(inv), newOrphan(inv), newRefactor(inv), newMigrate(inv), newExport(inv))
	group("Clean up and repair", newGC(inv), newScrub(inv), newForceUnlock(inv))
	group("Set up", newSetup(inv), newBootstrap(inv), newOnboard(inv), newPolicy(inv), newDoctor(inv), newSandbox(inv))
	const other = "Other"
	group(other, newVersion(inv), newSchema(inv), newCompletion(inv))
	addCDKGlobalFlags(root, inv)
	addReportFlags(root, inv)
	addGlobalOptionFlags(root, inv.global)
	unlistSuperseded(root)
	root.AddCommand(newModesTopic())
	root.SetHelpCommandGroupID(other)
	root.SetHelpFunc(func(cmd *cobra.Command, args []string) {
		if asksForShortHelp(cmd, args) {
			inv.Streams.Help(shortHelp(cmd))
			return
		}
		inv.Streams.Help(helpText(cmd))
	})
	root.SetUsageFunc(func(cmd *cobra.Command) error { inv.Streams.Help(helpText(cmd)); return nil })
	root.SetOut(inv.Streams.Out.Writer)
	root.SetErr(inv.Streams.Err)
	root.SetFlagErrorFunc(func(cmd *cobra.Command, err error) error {
		if args := cmd.Flags().Args(); cmd.HasSubCommands() && cmd.Use == cmd.Name() && len(args) > 0 {
			return cmd.Args(cmd, args) // Report the unknown command instead of its unknown flags.
		}
		return usage(err.Error(), flagAdvice(cmd, err))
	})
	return root
}

// inAnotherGroup maps commands that people look for in the wrong group to the right ones. A similar name would be bad advice for them, as
// "rollout revert" is for "rollout reject".
var inAnotherGroup = map[string]string{
	"rollout show": "runs show", "rollout watch": "runs watch", "rollout approve": "runs approve", "rollout reject": "runs reject",
	"rollout cancel": "cancel", "runs cancel": "cancel",
}

// guessed maps the commands that people expect from other tools to those that do the job.
var guessed = map[string][]string{
	"approve": {"runs approve"}, "reject": {"runs reject"}, "history": {"runs list"}, "status": {"runs list", "state list"},
	"undo": {"revert"}, "whoami": {"doctor"}, "promote": {"rollout run"}, "unfreeze": {"freeze"},
	"call": {"invoke"}, "run": {"invoke", "exec"}, "env": {"exec"}, "shell": {"exec"}, "tail": {"logs"}, "dev": {"watch"}, "sync": {"watch"},
	"apply": {"deploy"}, "up": {"deploy"}, "delete": {"destroy"}, "remove": {"destroy"}, "unlock": {"force-unlock"},
}

// describeGuessed returns what the commands behind a guess do.
func describeGuessed(root *cobra.Command, guess string) (advice []any) {
	for _, path := range guessed[guess] {
		cmd, _, _ := root.Find(strings.Fields(path))
		if len(advice) > 0 {
			advice = append(advice, " ")
		}

		advice = append(advice, cmd.Short, ": ", diag.Slipway(path).Flags("--help"), ".")
	}

	return advice
}

// subcommandsOnly makes cmd a command group. Without a subcommand, it shows its help. An unknown subcommand causes an error that suggests
// similar names.
func subcommandsOnly(cmd *cobra.Command) {
	cmd.Args = func(cmd *cobra.Command, args []string) error {
		if len(args) == 0 {
			return nil
		}
		d := diag.Diagnostic{
			Severity: diag.Error,
			Code:     "invalid_usage",
			Summary:  fmt.Sprintf("unknown command %q for %q", args[0], cmd.CommandPath()),
			Next:     "`" + cmd.CommandPath() + " --help` lists the commands.",
		}
		// Set cobra's default edit distance explicitly, because cobra applies the default only in its own error messages.
		cmd.SuggestionsMinimumDistance = 2
		if advice := cdkcli.CommandAdvice(strings.TrimPrefix(cmd.CommandPath()+" "+args[0], "slipway ")); advice.Plain != "" {
			d = d.WithNext(advice)
		} else if right := inAnotherGroup[commandName(cmd)+" "+args[0]]; right != "" {
			d = d.WithNext("Use ", diag.Slipway(right), ", which takes a run or a rollout.")
		} else if advice := describeGuessed(cmd.Root(), args[0]); advice != nil && !cmd.HasParent() {
			d = d.WithNext(advice...)
		} else if near := cmd.SuggestionsFor(args[0]); len(near) > 0 {
			d.Next = "Did you mean " + strings.Join(near, " or ") + "?"
		}
		return diag.Diagnostics{d}
	}
	cmd.RunE = func(cmd *cobra.Command, _ []string) error { return cmd.Help() }
}
