package command

import (
	"context"
	"encoding/json"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/slipway-cdk/slipway/cli/views"
	"github.com/slipway-cdk/slipway/pkg/engine/stackgroup"
	"github.com/slipway-cdk/slipway/pkg/lib/clock/clocktest"
	"github.com/slipway-cdk/slipway/pkg/mode/plane"
)

func TestAPreviewOnAControlPlaneSaltsItsAssets(t *testing.T) {
	const (
		app = `printf %s "$CDK_CONTEXT_JSON" >seen.json
mkdir -p "$CDK_OUTDIR"
echo '{"Resources": {"Q": {"Type": "AWS::SQS::Queue"}}}' >"$CDK_OUTDIR/Api.json"
echo '{"version": "48.0.0", "artifacts": {"Api": {"type": "aws:cloudformation:stack", "properties": {"templateFile": "Api.json"}}}}' >"$CDK_OUTDIR/manifest.json"
`
		emptySalt = `{"` + stackgroup.SaltKey + `": ""}`
	)
	for name, c := range map[string]struct {
		line, file, content string
		want                any
	}{
		"a deploy":                    {line: "deploy --all --dry-run --preview ann", want: "ann"},
		"a diff":                      {line: "diff --preview ann", want: "ann"},
		"a synthesis":                 {line: "synth --preview ann", want: "ann"},
		"the name as context":         {line: "synth -c slipway:preview=ann", want: "ann"},
		"no preview":                  {line: "synth"},
		"the sandbox":                 {line: "deploy --all --dry-run --preview ann --local"},
		"direct":                      {line: "deploy --all --dry-run --preview ann --direct"},
		"direct in cdk.json":          {line: "diff --preview ann", file: "cdk.json", content: `{"context": {"slipway": {"mode": "direct"}}}`},
		"a salt on the command line":  {line: "synth --preview ann -c " + stackgroup.SaltKey + "=own", want: "own"},
		"an empty one there":          {line: "synth --preview ann -c " + stackgroup.SaltKey + "=", want: ""},
		"an empty one in cdk.json":    {line: "synth --preview ann", file: "cdk.json", content: `{"context": ` + emptySalt + `}`, want: ""},
		"an empty one in the lookups": {line: "synth --preview ann", file: "cdk.context.json", content: emptySalt, want: ""},
		"an empty one of the user":    {line: "synth --preview ann", file: "home/.cdk.json", content: `{"context": ` + emptySalt + `}`, want: ""},
	} {
		t.Run(name, func(t *testing.T) {
			dir := t.TempDir()
			t.Chdir(dir)
			t.Setenv("HOME", filepath.Join(dir, "home"))
			files := map[string]string{"app.sh": app, "home/.cdk.json": "{}"}
			if c.file != "" {
				files[c.file] = c.content
			}
			for file, content := range files {
				if err := errors.Join(os.MkdirAll(filepath.Dir(file), 0o700), os.WriteFile(file, []byte(content), 0o600)); err != nil {
					t.Fatal(err)
				}
			}
			args := append(strings.Fields(c.line), "--app", "sh app.sh", "--account", "111122223333", "--region", "eu-west-1")
			_, output := executeOn(t, &fakePlane{}, args...)
			var seen map[string]any
			body, err := os.ReadFile("seen.json")
			if err := errors.Join(err, json.Unmarshal(body, &seen)); err != nil {
				t.Fatalf("the app has not run: %v\n%s", err, output)
			}
			if got := seen[stackgroup.SaltKey]; got != c.want {
				t.Errorf("the salt is %#v, want %#v", got, c.want)
			}
		})
	}
}

// executeOn runs a command on a plane without any environment variables or real pauses. It returns the exit code and both outputs.
func executeOn(t *testing.T, p plane.Plane, args ...string) (int, string) {
	var output strings.Builder
	env := &Environment{
		Streams: &views.Streams{Out: views.Stream{Writer: &output}, Err: views.Stream{Writer: &output}, In: strings.NewReader("")},
		Getenv:  func(string) string { return "" }, Clock: skippingClock{clocktest.NewFake(time.Now())},
		Open: func(context.Context, GlobalFlags) (plane.Plane, error) { return p, nil },
	}
	code := Run(t.Context(), env, args)
	return code, output.String()
}
