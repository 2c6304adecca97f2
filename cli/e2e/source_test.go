package e2e

import (
	"io"
	"strings"
	"testing"

	"github.com/slipway-cdk/slipway/cli/command"
	"github.com/slipway-cdk/slipway/cli/views"
	"github.com/slipway-cdk/slipway/pkg/lib/clock"
)

func TestARunShowsTheJobThatHasStartedIt(t *testing.T) {
	in := newInProcess(t, `{"Resources": {"Q": {"Type": "AWS::SQS::Queue"}}}`)
	t.Chdir(in.dir)
	var output strings.Builder
	for _, line := range []string{"deploy --all --yes --app cdk.out --local", "runs show App --local"} {
		output.Reset()
		env := &command.Environment{
			Streams: &views.Streams{Out: views.Stream{Writer: &output}, Err: views.Stream{Writer: io.Discard}, In: strings.NewReader("")},
			Getenv: func(name string) string {
				return map[string]string{"CI_JOB_URL": "https://git.example/-/jobs/77"}[name]
			},
			Clock: clock.Real{}, Open: command.OpenPlane,
		}
		if code := command.Run(t.Context(), env, strings.Fields(line)); code != command.ExitDone {
			t.Fatalf("%s exits with %d:\n%s", line, code, &output)
		}
	}
	if want := "https://git.example/-/jobs/77 (the caller's claim)"; !strings.Contains(output.String(), want) {
		t.Errorf("the run lacks %q:\n%s", want, &output)
	}
}
