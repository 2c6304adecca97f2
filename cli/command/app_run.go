package command

import (
	"cmp"
	"context"
	"os"
	"path/filepath"
	"time"

	"github.com/slipway-cdk/slipway/cli/internal/outdir"
	"github.com/slipway-cdk/slipway/cli/views"
	"github.com/slipway-cdk/slipway/internal/util/collections"
	"github.com/slipway-cdk/slipway/pkg/assembly"
	"github.com/slipway-cdk/slipway/pkg/clock"
	"github.com/slipway-cdk/slipway/pkg/synth"
)

// cdkApp runs the CDK app of one command, and keeps the lock on its cloud assembly.
type cdkApp struct {
	streams *views.Streams
	clock   clock.Clock
	// verbose is true with --verbose, and json is true if the command prints a JSON document.
	verbose, json bool
	// atPrompt is true if an interactive shell has started the command, instead of a script.
	atPrompt bool
	// account and region are the app's defaults. If one is empty, the Plane supplies it.
	account, region string
	// templateStack names the stack if the app is a template file. If it is empty, the file names the stack.
	templateStack string
	// lease is the lock on the cloud assembly. The command releases it.
	lease *outdir.Lease
	// configure adds the context lookups and the global options of the CDK CLI. The Plane may be nil.
	configure func(*synth.Options, Plane)
	// took receives the duration of each run of the app.
	took func(time.Duration)

	// ownOutput detects files that the CDK app itself writes, so that they don't trigger another deploy. It is set only while the watch
	// command runs an app.
	ownOutput *ownOutput
	// advised is true once the user was told how to speed up the app.
	advised bool
}

// synthesize runs the CDK app, or reads the cloud assembly given by --app. The plane argument (the backend that executes the command)
// supplies the app's default account and region. It may be nil.
func (app *cdkApp) synthesize(ctx context.Context, plane Plane, a appFlags) (*assembly.Assembly, error) {
	opts, err := app.synthOptions(ctx, plane, a)
	if err != nil {
		return nil, err
	}
	if app.verbose || !app.json { // With --json, the output of a failed app goes into the JSON document instead.
		opts.Stderr = app.streams.Passthrough()
		opts.Shown = !app.json
	}
	opts.Notice = func(text string) { app.streams.Notice("%s", text) }
	defer app.streams.Waiting("Synthesizing the app", app.clock)()
	command, ready, err := synth.FindApp(opts)
	if err != nil || command == "" {
		return synth.Run(ctx, opts)
	}
	if err := app.lockAssembly(ctx, opts, ready, a.leavesAssembly); err != nil {
		return nil, err
	}
	if ready {
		return synth.Run(ctx, opts)
	}
	opts.Output = app.lease.Dir
	run := func() (*assembly.Assembly, error) { return app.runApp(ctx, command, opts, a.meanwhile) }
	var asm *assembly.Assembly
	if app.ownOutput != nil {
		asm, err = app.ownOutput.synthesize(ctx, run)
	} else {
		asm, err = run()
	}
	if err != nil {
		return nil, err
	}
	return asm, app.lease.Written()
}

// lockAssembly locks the directory of the app's assembly until the command ends. ready is true if the assembly is only read.
// leaves is appFlags.leavesAssembly.
func (app *cdkApp) lockAssembly(ctx context.Context, opts synth.Options, ready, leaves bool) error {
	dir, err := synth.AssemblyDir(opts)
	switch {
	case err != nil:
		return err
	case ready:
		return app.lease.Read(ctx, dir, opts.Notice)
	case opts.Output != "" || leaves:
		return app.lease.Write(ctx, dir, opts.Notice)
	}
	return app.lease.WriteAnywhere(dir, opts.Notice)
}

// synthOptions returns the options for running the app without showing its output.
func (app *cdkApp) synthOptions(ctx context.Context, plane Plane, a appFlags) (opts synth.Options, err error) {
	opts = synth.Options{App: a.App, Output: a.Output, Account: app.account, Region: app.region, Env: a.environment(), Needed: a.needed}
	opts.StackName = app.templateStack
	if opts.Context, err = synth.ParseContext(a.Context); err != nil {
		return opts, err
	}
	// As with the CDK CLI, validation errors don't fail the synthesis. Slipway decides afterwards whether they are fatal, because that depends
	// on the selected stacks and the flags.
	opts.Context = collections.Merge(map[string]any{"@aws-cdk/core:failSynthOnValidationErrors": false}, opts.Context)
	// Without a home directory, the optional ~/.cdk.json is skipped.
	opts.HomeDir, _ = os.UserHomeDir()
	if plane != nil {
		account, region, err := plane.Identity(ctx)
		if err != nil {
			return opts, err
		}
		opts.Account, opts.Region = cmp.Or(app.account, account), cmp.Or(app.region, region)
	}
	app.configure(&opts, plane)
	return opts, nil
}

// readAssembly locks and reads a cloud assembly without running the app.
func (app *cdkApp) readAssembly(ctx context.Context, dir string) (*assembly.Assembly, error) {
	dir, err := filepath.Abs(dir)
	if err == nil {
		err = app.lease.Read(ctx, dir, func(text string) { app.streams.Notice("%s", text) })
	}
	if err != nil {
		return nil, err
	}
	return assembly.Read(dir)
}

// inspect runs the app without showing its output, and passes its assembly to look. It does nothing if there is no app. It uses a temporary
// directory, because a deploy in another terminal may be reading cdk.out. It bundles assets only if bundles is true.
func (app *cdkApp) inspect(ctx context.Context, plane Plane, a appFlags, bundles bool, look func(*assembly.Assembly)) error {
	opts, err := app.synthOptions(ctx, plane, a.withoutFindings())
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
	}
	defer app.streams.Waiting("Looking up the address in the app", app.clock)()
	asm, err := synth.Run(ctx, opts)
	if err == nil {
		look(asm)
	}
	return err
}
