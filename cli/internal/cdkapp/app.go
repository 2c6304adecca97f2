// Package cdkapp runs the CDK app for a command. It locks the cloud assembly, decides which parts of the synthesis may be skipped, and
// advises on slow apps. Package synth starts the app's process.
package cdkapp

import (
	"cmp"
	"context"
	"os"
	"path/filepath"
	"time"

	"github.com/slipway-cdk/slipway/cli/internal/outdir"
	"github.com/slipway-cdk/slipway/cli/views"
	"github.com/slipway-cdk/slipway/pkg/app/assembly"
	"github.com/slipway-cdk/slipway/pkg/app/synth"
	"github.com/slipway-cdk/slipway/pkg/lib/clock"
	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/mode/plane"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
)

// Plane executes a command's runs in one of the modes: --local, --direct or a control plane.
type Plane = plane.Plane

// App runs the CDK app of one command, and keeps the lock on its cloud assembly.
type App struct {
	Streams *views.Streams
	Clock   clock.Clock
	// Verbose is true with --verbose, and JSON is true if the command prints a JSON document.
	Verbose, JSON bool
	// Account and Region are the app's defaults. If one is empty, the Plane supplies it.
	Account, Region string
	// TemplateStack names the stack if the app is a template file. If it is empty, the file names the stack.
	TemplateStack string
	// SaltsPreviews gives a preview's assets keys of their own. A control plane needs that, because previews and permanent stacks don't
	// accept each other's assets.
	SaltsPreviews bool
	// Lease is the lock on the cloud assembly. The command releases it.
	Lease *outdir.Lease
	// Configure adds the context lookups and the global options of the CDK CLI. The Plane may be nil.
	Configure func(*synth.Options, Plane)
	// Took receives the duration of each run of the app.
	Took func(time.Duration)
	// Validated receives the part of that duration which the CDK's validator has taken.
	Validated func(time.Duration)

	// standby keeps the app's next process ready. It is set only while the watch command runs an app.
	standby *synth.Standby
	// staging notes the new assets of each synthesis. It is set together with standby.
	staging *outdir.Staging
	// ran is true if the last assembly came from a run of the app.
	ran bool
	// advised is true once the user was told how to speed up the app.
	advised bool
}

// Synthesize runs the CDK app, or reads the cloud assembly given by --app. The plane argument (the backend that executes the command)
// supplies the app's default account and region. It may be nil.
func (app *App) Synthesize(ctx context.Context, plane Plane, a Flags) (*assembly.Assembly, error) {
	return app.warn(app.synthesize(ctx, plane, a))
}

// warn prints the warnings of an assembly that has been read, and lets later messages name its constructs.
func (app *App) warn(asm *assembly.Assembly, err error) (*assembly.Assembly, error) {
	if err != nil {
		return asm, err
	}
	for _, s := range asm.Stacks {
		app.Streams.Names.AddTree(addrs.StackRef{Account: s.Account, Region: s.Region, Name: s.Name}, s.Constructs)
	}
	app.Streams.Diagnostics(asm.Warnings)
	return asm, nil
}

func (app *App) synthesize(ctx context.Context, plane Plane, a Flags) (*assembly.Assembly, error) {
	opts, err := app.synthOptions(ctx, plane, a)
	if err != nil {
		return nil, err
	}
	if app.Verbose || !app.JSON { // With --json, the output of a failed app goes into the JSON document instead.
		opts.Stderr = app.Streams.Passthrough()
		opts.Shown = !app.JSON
	}
	opts.Notice = func(text string) { app.Streams.Notice("%s", text) }
	defer app.Streams.Waiting("Synthesizing the app", app.Clock)()
	command, ready, err := synth.FindApp(opts)
	if err != nil || command == "" {
		return synth.Run(ctx, opts)
	}
	if err := app.lockAssembly(ctx, opts, ready, a.LeavesAssembly); err != nil {
		return nil, err
	}
	app.ran = !ready
	if ready {
		return synth.Run(ctx, opts)
	}
	opts.Output = app.Lease.Dir
	opts.Standby = app.standby
	asm, err := app.runStaged(ctx, command, opts, a.Meanwhile)
	if err != nil {
		return nil, err
	}
	return asm, app.Lease.Written()
}

// Ran reports whether Synthesize has written its assembly, and has not only read an existing one.
func (app *App) Ran() bool { return app.ran }

// Watch makes each synthesis use the process that the watch command has prepared, and note its new assets in staging.
func (app *App) Watch(standby *synth.Standby, staging *outdir.Staging) {
	app.standby = standby
	app.staging = staging
}

// Watched reports whether the watch command runs the app.
func (app *App) Watched() bool { return app.standby != nil }

// lockAssembly locks the directory of the app's assembly until the command ends. ready is true if the assembly is only read.
// leaves is Flags.LeavesAssembly.
func (app *App) lockAssembly(ctx context.Context, opts synth.Options, ready, leaves bool) error {
	dir, err := synth.AssemblyDir(opts)
	switch {
	case err != nil:
		return err
	case ready:
		return app.Lease.Read(ctx, dir, opts.Notice)
	case opts.Output != "" || leaves:
		return app.Lease.Write(ctx, dir, opts.Notice)
	}
	return app.Lease.WriteAnywhere(dir, opts.Notice)
}

// synthOptions returns the options for running the app without showing its output.
func (app *App) synthOptions(ctx context.Context, plane Plane, a Flags) (opts synth.Options, err error) {
	opts = synth.Options{App: a.App, Output: a.Output, Account: app.Account, Region: app.Region, Env: a.environment(), Needed: a.Needed}
	opts.Patterns = a.Patterns
	opts.BundlesAll = a.BundlesAll || a.Output != ""
	opts.StackName = app.TemplateStack
	a.InPreview(a.Preview)
	if opts.Context, err = synth.ParseContext(a.Context); err != nil {
		return opts, err
	}
	// As with the CDK CLI, validation errors don't fail the synthesis. Slipway decides afterwards whether they are fatal, because that depends
	// on the selected stacks and the flags.
	opts.Context = collections.Merge(map[string]any{"@aws-cdk/core:failSynthOnValidationErrors": false}, opts.Context)
	// Without a home directory, the optional ~/.cdk.json is skipped.
	opts.HomeDir, _ = os.UserHomeDir()
	if app.SaltsPreviews {
		if err := saltPreview(&opts); err != nil {
			return opts, err
		}
	}
	if plane != nil {
		account, region, err := plane.Identity(ctx)
		if err != nil {
			return opts, err
		}
		opts.Account, opts.Region = cmp.Or(app.Account, account), cmp.Or(app.Region, region)
	}
	app.Configure(&opts, plane)
	return opts, nil
}

// ReadAssembly locks and reads a cloud assembly without running the app.
func (app *App) ReadAssembly(ctx context.Context, dir string) (*assembly.Assembly, error) {
	dir, err := filepath.Abs(dir)
	if err == nil {
		err = app.Lease.Read(ctx, dir, func(text string) { app.Streams.Notice("%s", text) })
	}
	if err != nil {
		return nil, err
	}
	asm, err := assembly.Read(dir)
	if err == nil {
		err = asm.CheckContext()
	}
	return app.warn(asm, err)
}

// Inspect runs the app without showing its output, and passes its assembly to look. It does nothing if there is no app. It uses a temporary
// directory, because a deploy in another terminal may be reading cdk.out. It bundles assets only if bundles is true.
func (app *App) Inspect(ctx context.Context, plane Plane, a Flags, bundles bool, look func(*assembly.Assembly)) error {
	opts, err := app.synthOptions(ctx, plane, a.WithoutFindings())
	if err != nil {
		return err
	}
	if command, _, err := synth.FindApp(opts); err != nil || command == "" {
		return err
	}
	if opts.Output, err = os.MkdirTemp("", "slipway-synth-"); err != nil {
		return err
	}
	defer os.RemoveAll(opts.Output)
	if !bundles {
		opts.Needed = noStacks
		opts.BundlesAll = false
	}
	defer app.Streams.Waiting("Running the app to find its stacks", app.Clock)()
	asm, err := synth.Run(ctx, opts)
	if err == nil {
		look(asm)
	}
	return err
}
