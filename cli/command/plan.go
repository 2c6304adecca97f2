package command

import (
	"cmp"
	"context"
	"encoding/json"
	"os"
	"path/filepath"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/slipway-cdk/slipway/cli/views"
	"github.com/slipway-cdk/slipway/pkg/engine/planfile"
	"github.com/slipway-cdk/slipway/pkg/engine/run"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/plan/plancheck"
)

// aheadFlags are the flags of plan and rehearse, which prepare a deploy without running it.
type aheadFlags struct{ desiredFlags }

// register adds the flags. A flag of the app loses its shorthand if the command already uses that.
func (f *aheadFlags) register(cmd *cobra.Command) {
	f.desiredFlags.register(cmd)
	ofApp := pflag.NewFlagSet("", pflag.ContinueOnError)
	addAppFlags(ofApp, &f.app)
	ofApp.VisitAll(func(flag *pflag.Flag) {
		if cmd.Flags().ShorthandLookup(flag.Shorthand) != nil {
			flag.Shorthand = ""
		}
		if !flag.Hidden {
			cmd.Flags().AddFlag(flag)
		}
	})
}

// laterDeploy runs the app, and returns the deploy that the flags describe, with all its options.
func (f *aheadFlags) laterDeploy(ctx context.Context, b *backend, args []string) (*change, error) {
	c, err := f.deployOf(ctx, b, args, f.app)
	if err != nil {
		return nil, err
	}
	if err := c.flags.check(b.Streams, f.given); err != nil {
		return nil, err
	}
	return c, c.completeOptions(ctx)
}

// planFlags are the flags of plan.
type planFlags struct {
	aheadFlags
	Out  string
	Fail bool
}

func newPlan(inv *invocation) *cobra.Command {
	f := &planFlags{}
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
  changes    [{logicalId, type, action, destructive, speculative, stateful, retain, leftover, deletionPolicy, updateReplacePolicy, properties, changes}]
             action is "create", "update", "replace", "delete" or "none"
  outputs    [{name, kind, export, old, new, unknown, withheld}]
  broadened  [{logicalId, type, allows, to, on, if, holder}]

This policy refuses to delete data:

  changes.filter(c, c.stateful && !c.retain &&
    c.action in ["delete", "replace"])`,
		Example: `  # Plan in one job, deploy after the review in another
  slipway plan --all -o plan.json --policy keep-data.cel --local
  slipway show plan.json
  slipway deploy --plan plan.json --local`,
		ValidArgsFunction: cobra.NoFileCompletions,
		RunE:              func(cmd *cobra.Command, args []string) error { return runPlan(cmd.Context(), inv, f, args) },
	}
	grouped(cmd.Flags(), groupOutput, func(fs *pflag.FlagSet) {
		fs.StringVarP(&f.Out, "out", "o", "", "save the plan in `FILE`")
	})
	grouped(cmd.Flags(), groupRun, func(fs *pflag.FlagSet) {
		fs.BoolVar(&f.Fail, "fail", false, "exit with 1 when there are differences")
	})
	jsonFlag(cmd, new(bool), "print the plan as one JSON document, in the format of the file")
	f.register(cmd)
	return cmd
}

func runPlan(ctx context.Context, inv *invocation, f *planFlags, args []string) (err error) {
	f.app.LeavesAssembly = f.Out != ""
	if err := f.prepareDeploy(inv, args); err != nil {
		return err
	}
	b, err := inv.connect(ctx)
	if err != nil {
		return err
	}
	defer b.close(&err)
	c, err := f.laterDeploy(ctx, b, args)
	if err != nil {
		return err
	}
	c.printsPlan = !inv.json
	file, err := c.planFile(ctx)
	if err != nil {
		return err
	}
	if err := savePlan(f.Out, file); err != nil {
		return err
	}
	if inv.json {
		err = views.WriteJSON(inv.Streams.Out, file)
	} else {
		inv.Streams.Plan(inv.Streams.Out, file.Plan, views.Detail)
		inv.Streams.Allowed(c.allowed(file.Plan))
	}
	if f.Out != "" {
		inv.requests.SavePlan(file)
		inv.Streams.Notice("%s deploys this, from the assembly in %s.", diag.Slipway("deploy").Option("--plan", f.Out), file.Assembly)
	} else if !inv.json {
		inv.Streams.Notice("This plan is not saved. To save it for a later deploy, pass --out FILE.")
	}
	if err == nil && f.Fail && plancheck.Count(c.unallowed(file.Plan)).Any() {
		return exitError{ExitFailed}
	}
	return err
}

// planFile plans a deploy that will be executed later.
func (c *change) planFile(ctx context.Context) (file planfile.File, err error) {
	file = planfile.File{
		Version: planfile.Version, CreatedAt: c.Clock.Now().UTC(), Simulated: c.plane.Capabilities().Simulation != nil,
		Assembly: c.asm.Dir, Options: c.options.Options, Parameters: map[string]map[string]string{},
	}
	// A saved plan keeps its order, whatever the default of the release that deploys it.
	file.Options.RelaxVPCRoutes = cmp.Or(file.Options.RelaxVPCRoutes, new(true))
	// Store the assembly's path relative to the working directory if possible. The CI job that deploys the plan may check out the project
	// in a different directory.
	if here, err := os.Getwd(); err == nil {
		if below, err := filepath.Rel(here, c.asm.Dir); err == nil && filepath.IsLocal(below) {
			file.Assembly = filepath.ToSlash(below)
		}
	}
	if file.Account, file.Region, err = c.plane.Identity(ctx); err != nil {
		return file, err
	}
	file.OnlyAccount = c.selector.Scope.Account
	for _, s := range c.stacks {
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
	p, err := c.plan(ctx)
	file.Plan = p.views
	if err == nil {
		err = file.SetDigest()
	}
	return file, err
}

func savePlan(path string, file planfile.File) error {
	if path == "" {
		return nil
	}
	if err := saveJSON(path, file); err != nil {
		return diag.Diagnostics{{
			Severity: diag.Error, Code: "file_not_written", Summary: "the plan could not be written", Detail: err.Error(),
			Next: "Give --out a path that can be written.",
		}}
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
