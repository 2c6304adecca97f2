package command

import (
	"context"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/slipway-cdk/slipway/cli/internal/cdkapp"
	"github.com/slipway-cdk/slipway/cli/internal/locate"
	"github.com/slipway-cdk/slipway/pkg/app/assembly"
	"github.com/slipway-cdk/slipway/pkg/engine/option"
	"github.com/slipway-cdk/slipway/pkg/plan/allowchange"
	"github.com/slipway-cdk/slipway/pkg/plan/diff"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// desiredFlags say what a deploy changes. The commands deploy, watch, plan, rehearse and diff share them.
type desiredFlags struct {
	app       cdkapp.Flags
	selection selectionFlags
	values    parameterFlags
	given     option.Given
}

// register adds all the flags except those of the app.
func (f *desiredFlags) register(cmd *cobra.Command) {
	f.selection.register(cmd.Flags(), "their dependencies")
	f.values.register(cmd.Flags())
	addOptionFlags(cmd, cmd.Name(), &f.given)
}

// prepare validates the options that decide a plan, and completes those that don't depend on the app.
func (f *desiredFlags) prepare(fs *pflag.FlagSet, args []string) (err error) {
	if _, err := routesToRecreate(f.given, nil); err != nil {
		return err
	}
	if err := checkOnDrift(f.given.OnDrift, fs.Changed("on-drift")); err != nil {
		return err
	}
	if err := checkAllowChange(f.given.AllowChange); err != nil {
		return err
	}
	if fs.Changed("relax-vpc-routes") {
		f.given.RelaxVPCRoutes = new(f.given.RelaxRoutes)
	}
	wholeApp := (f.selection.All && len(args) == 0) || assembly.IsEverything(args)
	f.given.Group, f.given.Context, err = resolveGroup(f.given, fs, &f.app, wholeApp)
	return err
}

// prepareDeploy is like prepare, for a command that also has the options for carrying the plan out.
func (f *desiredFlags) prepareDeploy(inv *invocation, args []string) (err error) {
	if err := prepareConcurrency(inv.cmd.Flags(), &f.given); err != nil {
		return err
	}
	if err := prepareStackLimit(inv.cmd.Flags(), &f.given); err != nil {
		return err
	}
	if f.given.Wait, err = waitMode(f.given); err != nil {
		return err
	}
	inv.global.deploys = true
	// A rehearsal changes nothing, and a preview changes only its own stacks.
	if inv.cmd.Name() != "rehearse" && !inv.cmd.Flags().Changed("preview") {
		f.selection.stages = assembly.OneStage
	}
	return f.prepare(inv.cmd.Flags(), args)
}

// deployOf runs the app with the flags in app, and returns the deploy of the selected stacks.
func (f *desiredFlags) deployOf(ctx context.Context, b *backend, args []string, app cdkapp.Flags) (*change, error) {
	d, err := b.desired(ctx, args, app, f.selection, f.values)
	if err != nil {
		return nil, err
	}
	if err := b.checkPrunesWholeApp(ctx, f.given.Group, d.asm, args); err != nil {
		return nil, err
	}
	home := addrs.StackRef{Account: b.selector.Home.Account, Region: b.selector.Home.Region}
	if err := b.refuseMissingMoves(ctx, d.asm, d.stacks, home); err != nil {
		return nil, err
	}
	o := f.given
	if len(o.ViaCloudControl)+len(o.ViaSDK) > 0 {
		if o.RecreateVia, err = routesToRecreate(o, b.selector.DeclaredResources(d.asm, d.stacks)); err != nil {
			return nil, err
		}
	}
	if o.Recreate, err = resourcesToRecreate(b, d, o.Recreate); err != nil {
		return nil, err
	}
	tags, err := parseTags(o.TagPairs)
	if err != nil {
		return nil, err
	}
	inherited, err := b.settings.allowedChanges()
	if err != nil {
		return nil, err
	}
	o.AllowChange = allowchange.Merge(inherited, o.AllowChange)
	o.Tags = merged(merged(d.tags, b.settings.tags), tags)
	o.StackNameTag = d.stackNameTag
	o.MoveAssets = b.global.moveAssets
	return &change{backend: b, command: runlog.CommandDeploy, desired: d, options: o}, nil
}

// desired is the desired state: the app's selected stacks, with their parameters and tags.
type desired struct {
	asm        *assembly.Assembly
	stacks     []*assembly.Stack
	parameters map[string]map[string]string
	// tags are the stack tags in the parameters file.
	tags map[string]string
	// stackNameTag is the key of the tag that receives each stack's name. It comes from the "stackNameTag" setting in cdk.json.
	stackNameTag string
}

// desired synthesizes the app, selects stacks and their dependencies, and resolves their parameters. It fails if a selected stack has an
// error annotation.
func (b *backend) desired(ctx context.Context, args []string, app cdkapp.Flags, selection selectionFlags, values parameterFlags) (d desired, err error) {
	if d.asm, err = b.app.Synthesize(ctx, b.plane, app); err != nil {
		return d, err
	}
	if err = b.awaitSetupChecks(ctx); err != nil {
		return d, err
	}
	if selection.patterns != nil {
		if args, err = selection.patterns(d.asm); err != nil {
			return d, err
		}
	}
	if !selection.oneStack {
		args = b.selector.ExpandStages(ctx, d.asm, args)
	} else if len(args) > 0 {
		if err = locate.RefuseStage(d.asm.Stacks, args[0]); err != nil {
			return d, err
		}
	}
	opts := assembly.SelectOptions{All: selection.All, Exclusively: selection.Exclusively, OtherAccounts: selection.otherAccounts}
	if d.stacks, err = b.selector.ChooseWithStages(ctx, d.asm, args, opts, selection.stages); err != nil {
		return d, markIfOtherEnvironment(err, b.selector, args)
	}
	if err = b.checkNotMoved(ctx, d.asm, d.stacks); err != nil {
		return d, err
	}
	if err = printAnnotations(b.Streams, d.stacks, app); err != nil {
		return d, err
	}
	if d.stackNameTag, err = stackNameTag(); err != nil {
		return d, err
	}
	values.home = b.selector.Home
	d.parameters, d.tags, err = values.resolve(ctx, d.stacks)
	return d, err
}

// stackNameTag returns the key of the tag whose value is the stack's name, or "" if cdk.json configures no such tag.
func stackNameTag() (string, error) {
	appContext, err := projectContext()
	if err != nil {
		return "", err
	}
	settings, _ := appContext["slipway"].(map[string]any)
	if settings["stackNameTag"] == nil {
		return "", nil
	}
	key, _ := settings["stackNameTag"].(string)
	if diff.CheckStackTags(map[string]string{key: ""}).HasErrors() {
		return "", refusal("invalid_setting", `"stackNameTag" in cdk.json is not a valid tag key`, `Use 1 to 128 characters without the prefix aws:, such as "slipway:stack-name".`)
	}
	return key, nil
}
