package command

import (
	"context"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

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

	Plan                    string
	NoCloudFormation        bool
	NoRollback              bool
	Replace                 bool
	RelaxVPCRoutes          bool
	ForceStatefulRecreation bool
	NoWait                  bool
	FullWait                bool
	ViaCloudControl         []string
	ViaDirect               []string
	DisableValidation       bool
	OnDrift                 onDrift
	Watch                   bool
	BuildImages, SkipAssets bool
	Stacks                  int
}

// recreate are the resources that another layer is to make again.
func (f *deployFlags) recreate() (map[string]provider.Route, error) {
	via := map[string]provider.Route{}
	for _, id := range f.ViaCloudControl {
		via[id] = provider.RouteCloudControl
	}
	for _, id := range f.ViaDirect {
		if _, twice := via[id]; twice {
			return nil, usage("--recreate-via-cc-api and --recreate-via-sdk-provider both name "+id, "")
		}
		via[id] = provider.RouteSDK
	}
	return via, nil
}

// wait is how far creates and updates are followed.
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
		Use:     "deploy [STACK…]",
		Aliases: []string{"watch"}, // cdk watch is deploy --watch
		Short:   "Deploy stacks: show the plan, ask, and carry it out",
		Long: `Deploy synthesizes the app, shows what would change and why, asks, and carries it out.

A STACK is a name, a construct path ("Prod/Web") or a glob over either ("Prod/*"). What it depends on is
deployed with it. An app with a single stack needs no name. "!Name" excludes a stack. --all and "*" leave out
the Stages of pipelines, and "**" includes them.

With --watch, "watch" in cdk.json says which files of the app count ("include") and which don't ("exclude").
It asks only before it deletes or replaces a stateful resource, and it does so even with --yes.`,
		Example: `  # Deploy the only stack of the app
  slipway deploy --local

  # Deploy all stacks of an assembly that is already synthesized, without asking
  slipway deploy --all --yes --local --app cdk.out

  # With values for the parameters of its template
  slipway deploy Prod/Web --parameters Size=3 --parameters-file secrets.json --local

  # Wait for another deploy of the stack, and don't stay until this one has ended
  slipway deploy Prod/Web --wait-for-lock 10m --detach --yes --local

  # Again and again, while you work on the app
  slipway deploy Dev --watch --local

  # Only look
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
				f.Stacks = 0 // the default needs no word, which an earlier control plane would not know
			}
			wait, err := f.wait()
			if err != nil {
				return err
			}
			via, err := f.recreate()
			if err != nil {
				return err
			}
			deploy := func(ctx context.Context) error {
				return env.withPlane(ctx, global, func(plane Plane) error {
					d, err := env.desired(ctx, plane, args, *global, f.app, f.selection, f.values)
					if err != nil {
						return err
					}
					tags, err := parseTags(f.change.habits.Tags)
					if err != nil {
						return err
					}
					if err := f.OnDrift.beforeDeploy(ctx, env, plane, d.stacks, f.change); err != nil {
						return err
					}
					return env.change(ctx, plane, d.asm, d.stacks, f.change, change{
						command: runlog.CommandDeploy, parameters: d.parameters,
						options: run.Options{
							SkipFinalSnapshot: f.change.SkipFinalSnapshot, Tags: tags, NoCloudFormation: f.NoCloudFormation,
							Concurrency: f.change.Concurrency, NoRollback: f.NoRollback, ForceStatefulRecreation: f.ForceStatefulRecreation,
							Replace: f.Replace, RelaxVPCRoutes: f.RelaxVPCRoutes, Wait: wait, RecreateVia: via,
							DisableValidation: f.DisableValidation, BuildImages: f.BuildImages, SkipAssets: f.SkipAssets, Stacks: f.Stacks,
						},
					})
				})
			}
			if f.Watch || cmd.CalledAs() == "watch" {
				f.change.Yes, f.change.keepsStateful = true, "watch"
				return env.redeploy(ctx, *f, *global, deploy)
			}
			return deploy(ctx)
		},
	}
	f.selection.register(cmd.Flags(), "what they depend on")
	f.change.register(cmd, "deploy")
	f.change.habits.register(cmd, &f.change.DryRun)
	grouped(cmd.Flags(), groupRun, func(fs *pflag.FlagSet) {
		fs.BoolVar(&f.NoRollback, "no-rollback", false, "keep what a failed deploy has done, to continue from there")
		fs.BoolVar(&f.Replace, "replace", false, "replace resources that keep a fixed name: the old one is deleted first")
		fs.BoolVar(&f.RelaxVPCRoutes, "relax-vpc-routes", false, "let functions and roles not wait for the VPC's routes where only DependsOn says so")
		fs.BoolVar(&f.NoWait, "no-wait", false, "don't wait for resources that are made and not ready yet: databases, gateways, load balancers")
		fs.BoolVar(&f.FullWait, "full-wait", false, "wait for all that CloudFormation waits for, distributions too")
		fs.StringArrayVar(&f.ViaCloudControl, "recreate-via-cc-api", nil, "make the resource with this logical `ID` again through Cloud Control; may be repeated")
		fs.StringArrayVar(&f.ViaDirect, "recreate-via-sdk-provider", nil, "make the resource with this logical `ID` again through its service's own API; may be repeated")
		fs.BoolVar(&f.Watch, "watch", false, "deploy now, and whenever a file of the app changes")
		fs.Var(&f.OnDrift, "on-drift", "look for drift first; `WHAT` to do: warn, fail or revert")
		buildFlag(fs, &f.BuildImages)
		fs.BoolVar(&f.SkipAssets, "skip-assets", false, "publish no assets: slipway publish-assets has")
		fs.IntVar(&f.Stacks, "stack-concurrency", request.StacksAtOnce, "work on at most `N` stacks at once")
		fs.StringVar(&f.Plan, "plan", "", "deploy what slipway plan has kept in `FILE`, unless something has changed since")
		fallbackFlag(fs, &f.NoCloudFormation)
		validationFlag(fs, &f.DisableValidation)
		fs.BoolVar(&f.ForceStatefulRecreation, "force-stateful-recreation", false, "allow the replacement of resources that hold data")
	})
	f.values.register(cmd.Flags())
	f.change.policies.register(cmd.Flags())
	f.app.register(cmd.Flags())
	return cmd, f
}
