package command

import (
	"context"
	"maps"
	"slices"

	"github.com/slipway-cdk/slipway/cli/views"
	"github.com/slipway-cdk/slipway/pkg/assembly"
)

// ownOutput keeps the files that an app or its build writes into the project from starting another deploy.
//
// The file system does not say who wrote a file. A file that changes while the app runs may be an edit that the app has missed, so the app
// is run again. A file that changes in two runs in a row is the app's output, unless it is also known to change between runs.
type ownOutput struct {
	// pending returns the files that have changed since the last call.
	pending func(context.Context) ([]string, error)
	streams *views.Streams
	// previous has the files that changed during the last run, edited those that started a deploy, and reported those named in a notice.
	previous, edited, reported map[string]bool
}

func newOwnOutput(pending func(context.Context) ([]string, error), streams *views.Streams) *ownOutput {
	return &ownOutput{pending: pending, streams: streams, edited: map[string]bool{}, reported: map[string]bool{}}
}

// maxSyntheses limits the runs for one deploy, for an app that writes a file with a new name each time.
const maxSyntheses = 3

// synthesize runs the app until nothing but its own output has changed during a run, and returns the result of the last run.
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
