package command

import (
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"github.com/slipway-cdk/slipway/cli/internal/cdkcli"
	"github.com/slipway-cdk/slipway/pkg/diag"
)

// newRoot builds the command tree. Building it opens nothing and reads no file, so that help is instant.
func newRoot(env *environment) *cobra.Command {
	global := &globalFlags{}
	env.global = global
	root := &cobra.Command{
		Use:   "slipway",
		Short: "Deploy AWS CDK apps without CloudFormation",
		Long: `Slipway deploys AWS CDK apps without CloudFormation. It plans the changes, deploys each resource as soon as its
dependencies are ready, and shows every step.

Every command accepts a stack by its name (Dev-Data) or its construct path (Dev/Data), and a resource by its logical ID
or its construct path. Durations are written as 30d, 12h, 10m or 45s.

Commands use the control plane in your account, unless you pass --local or --direct. To choose the mode for a project,
put {"context": {"slipway": {"mode": "direct"}}} into cdk.json.`,
		Example: `  # Deploy every stack of the app in cdk.json to a simulated AWS on this machine
  slipway deploy --all --local

  # See what a deploy would change
  slipway diff --all --local`,
		SilenceUsage:      true,
		SilenceErrors:     true,
		CompletionOptions: cobra.CompletionOptions{DisableDefaultCmd: true},
		PersistentPreRunE: func(cmd *cobra.Command, args []string) error {
			env.templateStack = firstStackName(cmd, args)
			env.readOutputFlags(cmd)
			env.mode, global.login = modeFlagsOf(cmd), &login{end: env.stop}
			if env.streams.InTerminal {
				global.login.ask = func(question string) (string, error) { return env.streams.AskText(cmd.Context(), question) }
			}
			env.streams.CompleteCommands = func(message string) string { return env.mode.complete(requestOf(cmd).complete(cmd.Root(), message)) }
			if err := global.cdk.line.Refusal; err != nil {
				return err
			}
			if err := global.choose(cmd.Flags()); err != nil {
				return err
			}
			if err := env.applySettings(cmd, global); err != nil {
				return err
			}
			if err := global.cdk.applyNetwork(env.streams); err != nil {
				return err
			}
			if err := global.check(env.getenv); err != nil {
				return err
			}
			if err := env.checkStatePrefix(cmd, *global); err != nil {
				return err
			}
			global.assembly = &env.assembly
			env.streams.Simulated = global.Local
			env.command = commandName(cmd)
			env.reports.Simulated = global.Local
			env.scope = scopeOf(cmd, global)
			env.requests = savedRequestsOf(cmd, global)
			return prepareInstallation(cmd, global)
		},
	}
	subcommandsOnly(root)
	global.register(root.PersistentFlags(), env.getenv)
	group := func(title string, commands ...*cobra.Command) {
		root.AddGroup(&cobra.Group{ID: title, Title: title})
		for _, c := range commands {
			c.GroupID = title
			root.AddCommand(c)
		}
	}
	group("Preview (changes nothing)", newSynth(env, global), newList(env, global), newDiff(env, global), newPlan(env, global), newShow(env), newRehearse(env, global))
	group("Deploy and delete", newDeploy(env, global), newWatch(env, global), newRollout(env, global), newPublishAssets(env, global), newRollback(env, global), newDestroy(env, global))
	group("Manage runs and rollouts", newRuns(env, global), newEvents(env, global), newDiagnose(env, global), newConsole(env, global), newCancel(env, global, "cancel"))
	group("Manage deployed stacks", newOutputs(env, global), newDrift(env, global), newState(env, global),
		newImport(env, global), newOrphan(env, global), newRefactor(env, global), newMigrate(env, global), newExport(env, global))
	group("Clean up and repair", newGC(env, global), newScrub(env, global), newForceUnlock(env, global))
	group("Set up", newBootstrap(env, global), newOnboard(env, global), newPolicy(env, global), newDoctor(env, global), newSandbox(env, global))
	const other = "Other"
	group(other, newVersion(env), newSchema(env), newCompletion(env))
	addCDKGlobalFlags(root, env)
	addReportFlags(root, env)
	addStateAccountFlag(root, global)
	mergeCommands(root)
	env.acceptLatest(commandAt(root, "runs approve"), global)
	env.acceptLatest(commandAt(root, "runs reject"), global)
	root.SetHelpCommandGroupID(other)
	root.SetHelpFunc(func(cmd *cobra.Command, _ []string) { env.streams.Help(helpText(cmd)) })
	root.SetUsageFunc(func(cmd *cobra.Command) error { env.streams.Help(helpText(cmd)); return nil })
	root.SetOut(env.streams.Out)
	root.SetErr(env.streams.Err)
	root.SetFlagErrorFunc(func(cmd *cobra.Command, err error) error {
		if args := cmd.Flags().Args(); cmd.HasSubCommands() && cmd.Use == cmd.Name() && len(args) > 0 {
			return cmd.Args(cmd, args) // Report the unknown command instead of its unknown flags.
		}
		return usage(err.Error(), "`"+cmd.CommandPath()+" --help` lists the flags.")
	})
	return root
}

// readOutputFlags applies the flags that say how much a command prints, and in which form.
func (env *environment) readOutputFlags(cmd *cobra.Command) {
	env.streams.Verbose = env.global.Verbose
	env.json = wantsJSON(cmd)
	// Look up --quiet by name, because diff and synth define their own --quiet flag with a wider meaning.
	env.streams.Quiet, _ = cmd.Flags().GetBool("quiet")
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
			Summary:  fmt.Sprintf("unknown command %q for %q", args[0], cmd.CommandPath()),
			Next:     "`" + cmd.CommandPath() + " --help` lists the commands.",
		}
		// Set cobra's default edit distance explicitly, because cobra applies the default only in its own error messages.
		cmd.SuggestionsMinimumDistance = 2
		if advice := cdkcli.CommandAdvice(args[0]); advice != "" && !cmd.HasParent() {
			d.Next = advice
		} else if near := cmd.SuggestionsFor(args[0]); len(near) > 0 {
			d.Next = "Did you mean " + strings.Join(near, " or ") + "?"
		}
		return diag.Diagnostics{d}
	}
	cmd.RunE = func(cmd *cobra.Command, _ []string) error { return cmd.Help() }
}
