package command

import (
	"context"
	"encoding/json"
	"os"
	"path/filepath"
	"slices"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/slipway-cdk/slipway/cli/views"
	"github.com/slipway-cdk/slipway/internal/core/planfile"
	"github.com/slipway-cdk/slipway/pkg/diag"
	"github.com/slipway-cdk/slipway/pkg/run"
)

// deployInspector is a callback that replaces the execution of a deploy. Commands such as plan and rehearse use it to inspect a deploy without
// running it.
type deployInspector func(ctx context.Context, plane Plane, d desired, c change) error

// beforeDeploy sets up cmd as a command that inspects a deploy without running it, such as `slipway plan`. cmd accepts the same arguments
// as `slipway deploy`, and the flags that determine what is deployed. When cmd runs, it prepares the deploy and then calls the last
// argument of beforeDeploy in place of deploying.
func beforeDeploy(env *environment, global *globalFlags, cmd *cobra.Command, instead deployInspector) {
	deploy, f := deployCommand(env, global)
	f.change.inspect = instead
	f.change.DryRun = true
	deploy.Flags().VisitAll(func(flag *pflag.Flag) {
		if flag.Hidden || isRunOnlyFlag(flag) || flag.Name == "watch" || flag.Name == "plan" {
			return
		}
		if cmd.Flags().ShorthandLookup(flag.Shorthand) != nil {
			flag.Shorthand = ""
		}
		cmd.Flags().AddFlag(flag)
	})
	cmd.RunE = deploy.RunE
	cmd.ValidArgsFunction = deploy.ValidArgsFunction
}

// isRunOnlyFlag reports whether a flag of `slipway deploy` affects only how the deploy is started and displayed, and not what is deployed.
// Examples are --yes and --detach.
func isRunOnlyFlag(flag *pflag.Flag) bool {
	return slices.Contains(flag.Annotations[flagGroup], groupOutput) ||
		slices.Contains([]string{"yes", "dry-run", "wait-for-lock", "detach", "require-approval", "on-drift"}, flag.Name)
}

func newPlan(env *environment, global *globalFlags) *cobra.Command {
	var out string
	var fail, asJSON bool
	cmd := &cobra.Command{
		Use:   "plan [STACK…]",
		Short: "Save a plan for deploy --plan",
		Long: `Plan shows what a deploy with these flags would change, and saves it as JSON without secrets.
"slipway show FILE" prints the saved plan. "slipway deploy --plan FILE" deploys it from the same cloud assembly
without asking, unless the state, a template, a parameter or a value of another stack has changed since.

Use plan when the review and the deploy are separate steps. For a quick look, use "slipway diff".

A policy is an expression in CEL that is evaluated for every stack. True or an empty list allows the
plan. False refuses it, and so does a list of changes, reasons or {logicalId, reason} objects.
An unknown field or action is an error. docs/reference/plan-policies.md describes the variables:

  command    "deploy" or "destroy"
  stack      {name, account, region}
  changes    [{logicalId, type, action, destructive, speculative, stateful, retain,
               leftover, deletionPolicy, updateReplacePolicy, properties, changes}]
             action is "create", "update", "replace", "delete" or "none"
  outputs    [{name, kind, export, old, new, unknown, withheld}]
  broadened  [{logicalId, type, allows, to, on, if, holder}]

This policy refuses to delete data:

  changes.filter(c, c.stateful && !c.retain && c.action in ["delete", "replace"])`,
		Example: `  # Plan in one job, deploy after the review in another
  slipway plan --all -o plan.json --policy keep-data.cel --local
  slipway show plan.json
  slipway deploy --plan plan.json --local`,
	}
	grouped(cmd.Flags(), groupOutput, func(fs *pflag.FlagSet) {
		fs.StringVarP(&out, "out", "o", "", "save the plan in `FILE`")
	})
	grouped(cmd.Flags(), groupRun, func(fs *pflag.FlagSet) {
		fs.BoolVar(&fail, "fail", false, "exit with 1 when there are differences")
	})
	jsonFlag(cmd, &asJSON, "print the plan as one JSON document, in the format of the file")
	cmd.PreRun = func(*cobra.Command, []string) { env.leavesAssembly = out != "" }
	beforeDeploy(env, global, cmd, func(ctx context.Context, plane Plane, d desired, c change) error {
		file, err := env.planFile(ctx, plane, d, c)
		if err != nil {
			return err
		}
		if err := savePlan(out, file); err != nil {
			return err
		}
		if asJSON {
			err = views.WriteJSON(env.streams.Out, file)
		} else {
			env.streams.Plan(env.streams.Out, file.Plan, views.Detail)
		}
		if out != "" {
			env.requests.savePlan(file)
			env.streams.Notice("`slipway deploy --plan %s` deploys this, from the assembly in %s.", out, file.Assembly)
		}
		if err == nil && fail && views.CountPlan(file.Plan).Any() {
			return exitError{exitFailed}
		}
		return err
	})
	return cmd
}

// planFile plans a deploy that will be executed later.
func (env *environment) planFile(ctx context.Context, plane Plane, d desired, c change) (file planfile.File, err error) {
	file = planfile.File{
		Version: planfile.Version, CreatedAt: env.clock.Now().UTC(), Simulated: plane.Capabilities().Simulation != nil,
		Assembly: d.asm.Dir, Options: c.options, Parameters: map[string]map[string]string{},
	}
	// Store the assembly's path relative to the working directory if possible. The CI job that deploys the plan may check out the project
	// in a different directory.
	if here, err := os.Getwd(); err == nil {
		if below, err := filepath.Rel(here, d.asm.Dir); err == nil && filepath.IsLocal(below) {
			file.Assembly = filepath.ToSlash(below)
		}
	}
	if file.Account, file.Region, err = plane.Identity(ctx); err != nil {
		return file, err
	}
	file.OnlyAccount = env.scope.account
	for _, s := range d.stacks {
		file.Stacks = append(file.Stacks, s.ID)
		plain, _, err := run.DivideParameters(s.Template, c.parameters[s.ID])
		if err != nil {
			return file, diag.From(err).InStack(s.Name)
		}
		if len(plain) > 0 {
			file.Parameters[s.ID] = plain
		}
	}
	c.options.Outline = true
	c.saved = true
	p, err := env.plan(ctx, plane, d.asm, d.stacks, c)
	file.Plan = p.views
	return file, err
}

func savePlan(path string, file planfile.File) error {
	if path == "" {
		return nil
	}
	if err := saveJSON(path, file); err != nil {
		return diag.Diagnostics{{Severity: diag.Error, Summary: "the plan could not be written", Detail: err.Error(), Next: "Give --out a path that can be written."}}
	}
	return nil
}

// saveJSON writes a document to a file, and creates the missing directories.
func saveJSON(path string, document any) error {
	body, err := json.MarshalIndent(document, "", "  ")
	if err != nil {
		return err
	}
	if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
		return err
	}
	return os.WriteFile(path, append(body, '\n'), 0o644)
}
