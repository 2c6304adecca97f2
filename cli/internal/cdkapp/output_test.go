package cdkapp

import (
	"context"
	"io"
	"strings"
	"testing"

	"github.com/slipway-cdk/slipway/cli/views"
	"github.com/slipway-cdk/slipway/pkg/assembly"
)

func TestWatchRunsTheAppUntilOnlyItsOutputChanges(t *testing.T) {
	for _, tt := range []struct {
		name string
		// written has one entry for each expected run of the app. The entry lists the files that change during that run.
		written         []string
		earlier, edited string
	}{
		{name: "nothing changes", written: []string{""}},
		{name: "a file is saved during the run", written: []string{"app.ts", ""}},
		{name: "the app writes the same file each time", written: []string{"app.js", "app.js"}},
		{name: "the output is known from the last deploy", earlier: "app.js", written: []string{"app.js"}},
		{name: "a source is saved during two runs", edited: "app.ts", written: []string{"app.ts", "app.ts", ""}},
		{name: "the app writes a new file each time", written: []string{"1.log", "2.log", "3.log"}},
	} {
		t.Run(tt.name, func(t *testing.T) {
			runs := 0
			streams := &views.Streams{Err: views.Stream{Writer: io.Discard}}
			own := newOwnOutput(func(context.Context) ([]string, error) {
				return strings.Fields(tt.written[min(runs, len(tt.written))-1]), nil
			}, streams)
			own.previous, own.edited[tt.edited] = map[string]bool{tt.earlier: true}, true
			_, err := own.synthesize(t.Context(), func() (*assembly.Assembly, error) { runs++; return &assembly.Assembly{}, nil })
			if err != nil || runs != len(tt.written) {
				t.Errorf("the app ran %d times, want %d; error: %v", runs, len(tt.written), err)
			}
		})
	}
}
