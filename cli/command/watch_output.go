package command

import (
	"context"
	"maps"
	"slices"

	"github.com/slipway-cdk/slipway/cli/views"
	"github.com/slipway-cdk/slipway/pkg/assembly"
)

// ownOutput detects files that the app or its build writes into the project, so that they don't trigger another deploy.
//
// The file system does not record which process wrote a file. A change while the app is running may be a user's edit that the app missed,
// so the app is run again. If a file changes during two consecutive runs, it is treated as the app's output, unless it has also changed
// while the app was not running.
type ownOutput struct {
	// pending returns the files that have changed since the last call.
	pending func(context.Context) ([]string, error)
	streams *views.Streams
	// The field "previous" has the files that changed during the app's last run. The field "edited" has the files that triggered a deploy.
	// The field "reported" has the files that a notice has already mentioned.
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
