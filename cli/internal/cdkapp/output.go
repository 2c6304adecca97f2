package cdkapp

import (
	"context"
	"maps"
	"slices"

	"github.com/slipway-cdk/slipway/cli/views"
	"github.com/slipway-cdk/slipway/pkg/assembly"
)

// ownOutput detects files that the CDK app or its build writes into the project, so that the watch command does not redeploy because of
// them.
//
// The file system does not record which process wrote a file. If a file changes while the app is running, the user may have edited it too
// late for that run, so the app is run again. If the file changes during the second run too, it is treated as the app's output. The
// exception is a file that has also changed while the app was not running.
type ownOutput struct {
	// pending returns the files that have changed since the last call.
	pending func(context.Context) ([]string, error)
	streams *views.Streams
	// previous has the files that changed while the app last ran. edited has the files whose changes have triggered a deploy. reported has
	// the files that a warning has already named.
	previous, edited, reported map[string]bool
}

func newOwnOutput(pending func(context.Context) ([]string, error), streams *views.Streams) *ownOutput {
	return &ownOutput{pending: pending, streams: streams, edited: map[string]bool{}, reported: map[string]bool{}}
}

// maxSyntheses limits how many times the app runs for one deploy. The limit is needed for an app that writes a differently named file each
// time.
const maxSyntheses = 3

// synthesize runs the app, and repeats that run if any file other than the app's own output changed in the meantime. It returns the result
// of the last run.
func (o *ownOutput) synthesize(ctx context.Context, run func() (*assembly.Assembly, error)) (*assembly.Assembly, error) {
	for attempt := 1; ; attempt++ {
		asm, failure := run()
		changed, err := o.pending(ctx)
		if err != nil {
			return nil, err
		}
		suspect := slices.ContainsFunc(changed, func(path string) bool { return !o.previous[path] || o.edited[path] })
		o.previous = map[string]bool{}
		for _, path := range changed {
			o.previous[path] = true
		}
		if suspect && attempt < maxSyntheses {
			continue
		}
		if i := slices.IndexFunc(changed, func(path string) bool { return !o.reported[path] }); i >= 0 {
			o.streams.Notice(`Ignoring changes that happen whenever the app runs, such as to %s. Add the app's output to "watch.exclude" in cdk.json.`, changed[i])
			maps.Copy(o.reported, o.previous)
		}
		return asm, failure
	}
}

// IgnoreOwnOutput makes the app detect the files that it writes itself, for the watch command. pending returns the files that have changed
// since its last call.
func (app *App) IgnoreOwnOutput(pending func(context.Context) ([]string, error)) {
	app.ownOutput = newOwnOutput(pending, app.Streams)
}

// Watched reports whether the watch command runs the app.
func (app *App) Watched() bool { return app.ownOutput != nil }

// NoteEdit records that a change of the file has triggered a deploy.
func (app *App) NoteEdit(path string) {
	if app.Watched() {
		app.ownOutput.edited[path] = true
	}
}
