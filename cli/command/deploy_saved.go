package command

import (
	"context"
	"maps"
	"path/filepath"
	"slices"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/slipway-cdk/slipway/internal/core/planfile"
	"github.com/slipway-cdk/slipway/internal/util/collections"
	"github.com/slipway-cdk/slipway/pkg/assembly"
	"github.com/slipway-cdk/slipway/pkg/diag"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/runlog"
)

// deploySaved deploys a plan file. The plan has already been reviewed, so the user is not asked.
func (env *environment) deploySaved(cmd *cobra.Command, args []string, global *globalFlags, f deployFlags) error {
	if decided := decidedByPlan(cmd, args); decided != "" {
		return usage("--plan and "+decided+" exclude each other", "The saved plan decides what is deployed and how. Pass this to `slipway plan` instead.")
	}
	if f.OnDrift == driftReverts {
		return usage("--plan and --on-drift=revert exclude each other", "Run `slipway drift --revert` before `slipway plan`, and deploy with --on-drift=fail.")
	}
	ctx := cmd.Context()
	file, err := planfile.Read(ctx, f.Plan)
	if err != nil {
		return err
	}
	if err := file.CheckAccount(global.Account); err != nil {
		return err
	}
	return env.withPlane(ctx, global, func(plane Plane) error {
		account, region, err := plane.Identity(ctx)
		if err != nil {
			return err
		}
		if err := file.CheckTarget(account, region, plane.Capabilities().Simulation != nil); err != nil {
			return err
		}
		f.app.inPreview(file.Options.Group)
		d, err := env.desiredFromPlan(ctx, plane, *global, file, f)
		if err != nil {
			return err
		}
		env.scope.stateAccount = file.Options.StateAccount
		if err := f.OnDrift.beforeDeploy(ctx, env, plane, d.stacks, f.change); err != nil {
			return err
		}
		c := change{command: runlog.CommandDeploy, options: file.Options, parameters: d.parameters}
		c.checkSavedPlan = func(now []plan.StackView) error { return env.requests.checkFresh(file, now) }
		c.options.Outline = true
		f.change.Yes = true
		return env.change(ctx, plane, d.asm, d.stacks, f.change, c)
	})
}

// decidedByPlan returns the name of an argument or flag that conflicts with a saved plan, or "" if there is none.
func decidedByPlan(cmd *cobra.Command, args []string) (name string) {
	if len(args) > 0 {
		return "a STACK"
	}
	if cmd.CalledAs() == "watch" {
		return "watch"
	}
	cmd.LocalNonPersistentFlags().VisitAll(func(flag *pflag.Flag) {
		open := isRunOnlyFlag(flag) || flag.Hidden || slices.Contains(flag.Annotations[flagGroup], groupApp) ||
			slices.Contains([]string{"plan", "policy", "parameters", "parameters-file"}, flag.Name)
		if flag.Changed && !open {
			name = "--" + flag.Name
		}
	})
	return name
}

// desiredFromPlan finds the stacks of a saved plan. It runs the app only if --app is given, because a plan file must never be able to execute
// a shell command.
func (env *environment) desiredFromPlan(ctx context.Context, plane Plane, global globalFlags, file planfile.File, f deployFlags) (d desired, err error) {
	global.Account = file.OnlyAccount
	if len(file.Stacks) == 1 {
		env.templateStack = file.Stacks[0]
	}
	if f.app.App != "" {
		d.asm, err = env.synthesize(ctx, plane, f.app, global)
	} else if d.asm, err = env.readAssembly(ctx, file.Assembly); err != nil {
		err = diag.Diagnostics{{
			Severity: diag.Error, Summary: "the cloud assembly of the plan can't be read", Detail: err.Error(),
			Next: "Bring " + file.Assembly + " along with the plan, or name it with --app.",
		}}
	}
	if err != nil {
		return d, err
	}
	if err = env.awaitSetupChecks(ctx, plane); err != nil {
		return d, err
	}
	d.asm.AssignAccount(file.OnlyAccount)
	d.stacks = slices.DeleteFunc(slices.Clone(d.asm.Stacks), func(s *assembly.Stack) bool { return !slices.Contains(file.Stacks, s.ID) })
	if len(d.stacks) == 0 {
		return d, env.requests.checkFresh(file, nil)
	}
	f.values.home = env.home
	given, _, err := f.values.resolve(ctx, d.stacks) // ignore the returned tags, because the saved plan already contains the tags
	d.parameters = map[string]map[string]string{}
	for _, s := range d.stacks {
		d.parameters[s.ID] = collections.Merge(file.Parameters[s.ID])
		maps.Copy(d.parameters[s.ID], given[s.ID])
	}
	return d, err
}

func (env *environment) readAssembly(ctx context.Context, dir string) (*assembly.Assembly, error) {
	dir, err := filepath.Abs(dir)
	if err == nil {
		err = env.assembly.Read(ctx, dir, func(text string) { env.streams.Notice("%s", text) })
	}
	if err != nil {
		return nil, err
	}
	return assembly.Read(dir)
}
