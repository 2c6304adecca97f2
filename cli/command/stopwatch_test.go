package command

import (
	"bytes"
	"context"
	"io"
	"strings"
	"testing"
	"time"

	"github.com/slipway-cdk/slipway/cli/views"
	"github.com/slipway-cdk/slipway/pkg/lib/clock/clocktest"
	"github.com/slipway-cdk/slipway/pkg/mode/plane"
)

// slowAnswer simulates a user who takes an hour to answer a prompt.
type slowAnswer struct{ clock *clocktest.Fake }

func (a slowAnswer) Read(p []byte) (int, error) {
	a.clock.Advance(time.Hour)
	return copy(p, "y\n"), io.EOF
}

func TestACommandReportsHowLongTheUserHasWaited(t *testing.T) {
	for flag, want := range map[string][]string{
		"--json=false": {"SUCCEEDED in 7.0 s"},
		"--json":       {`"waitedMs": 7000`, `"durationMs": 0`},
	} {
		var out bytes.Buffer
		wall := &clocktest.Fake{}
		env := &Environment{
			Streams: &views.Streams{Out: views.Stream{Writer: &out}, Err: views.Stream{Writer: io.Discard}, In: slowAnswer{wall}, InTerminal: true},
			Getenv:  func(string) string { return "" }, Clock: &clocktest.Fake{AutoAdvance: true}, waited: startStopwatch(wall),
			Open: func(context.Context, GlobalFlags) (plane.Plane, error) {
				// Opening the Plane takes 7 seconds. The reported time must include them, although the run has not started yet.
				wall.Advance(7 * time.Second)
				return onePlan(create), nil
			},
		}
		code := Run(t.Context(), env, []string{"deploy", "Shop/Data", "--app", "testdata/assembly", "--local", flag})
		for _, text := range want {
			if code != ExitDone || !strings.Contains(out.String(), text) {
				t.Errorf("%s: exit code %d, and %q is expected in:\n%s", flag, code, text, out.String())
			}
		}
	}
}
