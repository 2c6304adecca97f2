package cdkapp

import (
	"context"
	"errors"
	"path/filepath"

	"github.com/slipway-cdk/slipway/cli/internal/outdir"
	"github.com/slipway-cdk/slipway/pkg/app/assembly"
	"github.com/slipway-cdk/slipway/pkg/app/synth"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
)

// maxStagingRuns limits how often one synthesis runs the app for the sake of its assets.
const maxStagingRuns = 3

// runStaged runs the app, and keeps only the new assets that match their hashes. The CDK hashes an asset's source before it copies or
// bundles it, so a failure or a save in between leaves other content under that hash. The watch command keeps or discards them by itself.
func (app *App) runStaged(ctx context.Context, command string, opts synth.Options, meanwhile func(context.Context) error) (*assembly.Assembly, error) {
	if app.Watched() {
		return app.runUntilIntact(ctx, command, opts, meanwhile, app.staging)
	}

	var staging outdir.Staging
	asm, err := app.runUntilIntact(ctx, command, opts, meanwhile, &staging)
	if err != nil {
		if kept := staging.Discard(); kept != nil {
			return nil, errors.Join(err, kept)
		}
		return nil, err
	}
	staging.Keep()
	return asm, nil
}

// runUntilIntact runs the app again while one of its new assets is in doubt.
func (app *App) runUntilIntact(
	ctx context.Context, command string, opts synth.Options, meanwhile func(context.Context) error, staging *outdir.Staging,
) (*assembly.Assembly, error) {
	check, err := newAssetCheck(opts, staging)
	if err != nil {
		return nil, err
	}
	end, err := staging.Begin(opts.Output)
	if err != nil {
		return nil, err
	}

	for run := 1; ; run++ {
		check.begin()
		asm, err := app.runApp(ctx, command, opts, meanwhile)
		end()
		if err != nil {
			return nil, err
		}

		doubt, err := check.judge(ctx, asm)
		switch {
		case err != nil:
			return nil, err
		case doubt == nil:
			return asm, nil
		case run == maxStagingRuns:
			return nil, doubt.refusal()
		case doubt.written != "":
			app.Streams.Notice("%s was written while the app was staging its assets, so the app runs again. %s", doubt.written, adviceOnOutputs)
		default:
			app.Streams.Notice("%s, so the app runs again to check it.", doubt.cause())
		}
		meanwhile = nil
	}
}

const adviceOnOutputs = `If the app writes that file, put it into a directory such as build, and add that to .gitignore and to "watch.exclude" in cdk.json.`

// doubt is the reason why a new asset may not match its hash.
type doubt struct {
	asset string
	// written is a file that was written during the run. It is empty if none was seen.
	written string
}

func (d *doubt) cause() string {
	if d.written != "" {
		return d.written + " was written while the app was staging " + filepath.Base(d.asset)
	}
	return filepath.Base(d.asset) + " does not have the default hash of its content"
}

func (d *doubt) refusal() error {
	next := "Repeat the command when nothing writes to the asset's source. "
	if d.written != "" {
		next += adviceOnOutputs
	} else {
		next += "If the app gives the asset another assetHash or extraHash in each run, remove that option."
	}
	return diag.Diagnostics{{
		Severity: diag.Error, Code: "asset_unusable", Summary: "an asset has changed in each run of the app, so it may not match its hash",
		Detail: d.cause(), Next: next,
	}}
}
