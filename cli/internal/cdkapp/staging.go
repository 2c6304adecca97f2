package cdkapp

import (
	"context"
	"errors"

	"github.com/slipway-cdk/slipway/cli/internal/outdir"
	"github.com/slipway-cdk/slipway/pkg/app/assembly"
	"github.com/slipway-cdk/slipway/pkg/app/filewatch"
	"github.com/slipway-cdk/slipway/pkg/app/synth"
)

// runStaged runs the app, and keeps only the new assets that match their hashes. The CDK hashes an asset's source before it copies or
// bundles it, so a failure or a save in between leaves other content under that hash. The watch command decides that by itself.
func (app *App) runStaged(ctx context.Context, command string, opts synth.Options, meanwhile func(context.Context) error) (*assembly.Assembly, error) {
	run := func(staging *outdir.Staging) (*assembly.Assembly, error) {
		end, err := staging.Begin(opts.Output)
		if err != nil {
			return nil, err
		}
		defer end()
		return app.runApp(ctx, command, opts, meanwhile)
	}
	if app.Watched() {
		return run(app.staging)
	}

	sources, err := synth.Sources(opts)
	if err != nil {
		return nil, err
	}
	// A log in the app's directory often gets this command's own output.
	sources.Exclude = append(sources.Exclude, "**/*.log")
	before := filewatch.List(sources)

	var staging outdir.Staging
	asm, err := run(&staging)
	if err == nil && staging.HasAssets() {
		// There is only one repeat, because some apps write into their own directory every time.
		if written := before.Written(); written != "" {
			app.Streams.Notice(`%s was written while the app was staging its assets, so the app runs again. If the app writes that file, `+
				`add it to "watch.exclude" in cdk.json.`, written)
			meanwhile = nil
			asm, err = run(&staging)
		}
	}

	if err != nil {
		if kept := staging.Discard(); kept != nil {
			return nil, errors.Join(err, kept)
		}
		return nil, err
	}
	staging.Keep()
	return asm, nil
}
