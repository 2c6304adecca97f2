package command

import (
	"context"
	"errors"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/slipway-cdk/slipway/internal/model/addrs"
	"github.com/slipway-cdk/slipway/pkg/provider"
	"github.com/slipway-cdk/slipway/pkg/run"
	"github.com/slipway-cdk/slipway/pkg/run/request"
	"github.com/slipway-cdk/slipway/pkg/runlog"
)

// deployFlags are the flags of deploy.
type deployFlags struct {
	app       appFlags
	selection selectionFlags
	change    changeFlags
	values    parameterFlags
	group     groupFlags

	Plan                    string
	NoCloudFormation        bool
	NoRollback              bool
	NoPreviousParameters    bool
	IgnoreNoStacks          bool
	Replace                 bool
	RelaxVPCRoutes          bool
	ForceStatefulRecreation bool
	AllowHandlerChange      bool
	NoWait                  bool
	FullWait                bool
	ViaCloudControl         []string
	Recreate                []string
	ImportExisting          bool
	ViaDirect               []string
	DisableValidation       bool
	OnDrift                 onDrift
	Watch                   bool
	Logs, NoLogs            bool
	BuildImages, SkipAssets bool
	Stacks                  int
}

// recreate returns the resources that flags such as --recreate-via-cc-api move to another provider. The result maps each logical ID to its
// new provider.
func (f *deployFlags) recreate(declared []addrs.Resource) (map[string]provider.Route, error) {
	via := map[string]provider.Route{}
	for _, address := range f.ViaCloudControl {
		id, err := sharedLogicalID(declared, "--recreate-via-cc-api", address)
		if err != nil {
			return nil, err
		}
		via[id] = provider.RouteCloudControl
	}
	for _, address := range f.ViaDirect {
		id, err := sharedLogicalID(declared, "--recreate-via-sdk-provider", address)
		if err != nil {
			return nil, err
		}
		if via[id] == provider.RouteCloudControl {
			return nil, usage("--recreate-via-cc-api and --recreate-via-sdk-provider both name "+id, "")
		}
		via[id] = provider.RouteSDK
	}
	return via, nil
}

// wait returns how long creates and updates wait for their resources to stabilize.
func (f *deployFlags) wait() (provider.WaitMode, error) {
	switch {
	case f.NoWait && f.FullWait:
		return "", usage("--no-wait and --full-wait exclude each other", "")
	case f.NoWait:
		return provider.WaitNone, nil
	case f.FullWait:
		return provider.WaitFull, nil
	}
	return provider.WaitDefault, nil
}

func newDeploy(env *environment, global *globalFlags) *cobra.Command {
	cmd, _ := deployCommand(env, global)
	return cmd
}

func deployCommand(env *environment, global *globalFlags) (*cobra.Command, *deployFlags) {
	f := &deployFlags{}
	cmd := &cobra.Command{
		Use:   "deploy [STACK…]",
		Short: "Deploy stacks",
		Long: `Deploy synthesizes the app, shows the plan, asks for approval, and applies the changes. To look without deploying,
use "slipway diff". To deploy whenever a file changes, use "slipway watch".

STACK is a stack name, a construct path ("Prod/Web") or a glob over either ("Prod/*"). The stacks that it depends on
are deployed too. An app with a single stack needs no name. "!Name" excludes a stack. --all and "*" leave out
the Stages of pipelines, and "**" includes them.`,
		Example: `  # Deploy the only stack of the app
  slipway deploy --local

  # Deploy all stacks of an assembly that is already synthesized, without asking
  slipway deploy --all --yes --local --app cdk.out

  # Pass values for template parameters
  slipway deploy Prod/Web --parameters Size=3 --parameters-file secrets.json --local

  # Queue behind another deploy of the stack, and return without waiting for the result
  slipway deploy Prod/Web --wait-for-lock 10m --detach --yes --local

  # Deploy a disposable copy of the app for a pull request
  slipway deploy --all --preview pr-12 --expires 3d --local

  # Deploy a plan that slipway plan has saved
  slipway deploy --plan plan.json --local

  # Show the plan and stop
  slipway deploy Prod/Web --dry-run --local`,
		Annotations:       map[string]string{jsonShape: jsonResult},
		ValidArgsFunction: cobra.NoFileCompletions,
		RunE: func(cmd *cobra.Command, args []string) error {
			if hotswap, _ := cmd.Flags().GetBool("hotswap"); hotswap {
				f.change.keepsStateful = "--hotswap"
				env.streams.Notice("With --hotswap Slipway deploys every change, and asks before it deletes or replaces a stateful resource.")
			}
			if cmd.Flags().Changed("plan") {
				return env.deploySaved(cmd, args, global, *f)
			}
			ctx := cmd.Context()
			if f.Stacks < 1 {
				return usage("--stack-concurrency must be at least 1", "")
			}
			if f.Stacks == request.StacksAtOnce {
				// The default is sent as zero, which omits the option from the request. An older control plane does not know the option.
				f.Stacks = 0
			}
			wait, err := f.wait()
			if err != nil {
				return err
			}
			via, err := f.recreate(nil)
			if err != nil {
				return err
			}
			global.deploys = true
			if f.IgnoreNoStacks {
				f.selection.patterns = unlessNoStacks(args)
			}
			group, contextDigest, err := f.group.resolve(cmd.Flags(), &f.app, f.selection.All && len(args) == 0)
			if err != nil {
				return err
			}
			deploy := func(ctx context.Context, logs *watchedLogs) error {
				began := env.clock.Now()
				return env.withPlane(ctx, global, func(plane Plane) error {
					d, err := env.desired(ctx, plane, args, *global, env.forDeploy(plane, args, f.app, f.selection, f.change.inspect != nil), f.selection, f.values)
					if errors.Is(err, errNoStacks) {
						return env.nothingToDeploy()
					}
					if err != nil {
						return err
					}
					if len(via) > 0 {
						if via, err = f.recreate(env.declaredResources(d.asm, d.stacks)); err != nil {
							return err
						}
					}
					recreate, err := env.resourcesToRecreate(d, f.Recreate)
					if err != nil {
						return err
					}
					tags, err := parseTags(f.change.cdkCompat.Tags)
					if err != nil {
						return err
					}
					if err := f.OnDrift.beforeDeploy(ctx, env, plane, d.stacks, f.change); err != nil {
						return err
					}
					defer logs.update(ctx, plane, d.stacks, began)
					return env.change(ctx, plane, d.asm, d.stacks, f.change, change{
						command: runlog.CommandDeploy, parameters: d.parameters,
						options: run.Options{
							SkipFinalSnapshot: f.change.SkipFinalSnapshot, Tags: merged(d.tags, tags), StackNameTag: d.stackNameTag, NoCloudFormation: f.NoCloudFormation,
							Concurrency: f.change.Concurrency, NoRollback: f.NoRollback, ForceStatefulRecreation: f.ForceStatefulRecreation,
							Replace: f.Replace, RelaxVPCRoutes: f.RelaxVPCRoutes, Wait: wait, RecreateVia: via, AllowHandlerChange: f.AllowHandlerChange,
							Group: group, Context: contextDigest,
							Recreate: recreate, ImportExisting: f.ImportExisting, NoPreviousParameters: f.NoPreviousParameters,
							DisableValidation: f.DisableValidation, BuildImages: f.BuildImages, SkipAssets: f.SkipAssets, Stacks: f.Stacks,
						},
					})
				})
			}
			watching := f.Watch || cmd.CalledAs() == "watch"
			if cmd.Flags().Changed("logs") && f.Logs && !(watching && global.Direct) {
				env.streams.Notice("Only `slipway watch --direct` shows logs. Follow them with `aws logs tail --follow`.")
			}
			if watching && len(f.Recreate) > 0 {
				return usage("--recreate would replace the resource after every edit", "Use it with a single deploy.")
			}
			if watching {
				f.change.Yes = true
				f.change.keepsStateful = "watch"
				return env.redeploy(ctx, *f, *global, deploy)
			}
			return deploy(ctx, nil)
		},
	}
	f.selection.register(cmd.Flags(), "their dependencies")
	f.group.register(cmd.Flags())
	f.change.register(cmd, "deploy")
	f.change.cdkCompat.register(cmd, &f.change.DryRun)
	grouped(cmd.Flags(), groupRun, func(fs *pflag.FlagSet) {
		fs.BoolVar(&f.NoRollback, "no-rollback", false, "keep the changes of a failed deploy, so that the next deploy continues from there")
		fs.BoolVar(&f.NoPreviousParameters, "no-previous-parameters", false, "give parameters that you don't pass their defaults, not the values of the last deploy")
		fs.BoolVar(&f.Replace, "replace", false, "allow replacing resources that have a custom name; the old resource is deleted first")
		fs.BoolVar(&f.RelaxVPCRoutes, "relax-vpc-routes", false, "create functions and roles without waiting for VPC routes that only DependsOn names")
		fs.BoolVar(&f.NoWait, "no-wait", false, "don't wait for databases, gateways and load balancers to stabilize")
		fs.BoolVar(&f.FullWait, "full-wait", false, "wait for everything that CloudFormation waits for, including distributions")
		fs.BoolVar(&f.ImportExisting, "import-existing-resources", false, "import new resources whose custom names exist, if their DeletionPolicy retains them")
		fs.StringArrayVar(&f.Recreate, "recreate", nil, "replace the resource with this logical `ID` or path; may be repeated")
		fs.StringArrayVar(&f.ViaCloudControl, "recreate-via-cc-api", nil, "recreate the resource with this logical `ID` or path through Cloud Control; may be repeated")
		fs.StringArrayVar(&f.ViaDirect, "recreate-via-sdk-provider", nil, "recreate the resource with this logical `ID` or path through its SDK provider; may be repeated")
		fs.BoolVar(&f.Watch, "watch", false, "deploy now, and whenever a file of the app changes")
		fs.Var(&f.OnDrift, "on-drift", "check for drift first, and then do `WHAT`: warn, fail or revert")
		buildFlag(fs, &f.BuildImages)
		fs.BoolVar(&f.SkipAssets, "skip-assets", false, "skip assets, because slipway publish-assets has published them")
		fs.IntVar(&f.Stacks, "stack-concurrency", request.StacksAtOnce, "deploy at most `N` stacks at once")
		fs.StringVar(&f.Plan, "plan", "", "deploy the plan that slipway plan saved in `FILE`; fails if the plan is stale")
		fallbackFlag(fs, &f.NoCloudFormation)
		validationFlag(fs, &f.DisableValidation)
		fs.BoolVar(&f.ForceStatefulRecreation, "force-stateful-recreation", false, "allow replacing stateful resources")
		fs.BoolVar(&f.AllowHandlerChange, "allow-handler-change", false, "allow another ServiceToken or type name for custom resources")
	})
	grouped(cmd.Flags(), groupOutput, func(fs *pflag.FlagSet) {
		fs.BoolVar(&f.NoLogs, "no-logs", false, "don't show the logs of the deployed functions while watching with --direct")
	})
	hidden(cmd.Flags(), func(fs *pflag.FlagSet) {
		fs.BoolVar(&f.Logs, "logs", true, "the opposite of --no-logs")
		fs.BoolVar(&f.IgnoreNoStacks, "ignore-no-stacks", false, "succeed if the app has no stacks")
	})
	f.values.register(cmd.Flags())
	f.change.policies.register(cmd.Flags())
	f.app.register(cmd.Flags())
	return cmd, f
}
