package command

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/rogpeppe/go-internal/testscript"

	"github.com/slipway-cdk/slipway/cli/views"
	"github.com/slipway-cdk/slipway/internal/feature/rollouts/isolated"
	"github.com/slipway-cdk/slipway/internal/testsupport/golden"
	"github.com/slipway-cdk/slipway/pkg/clock"
)

// TestMain provides the slipway command for the scripts. It uses a fake plane from fake.json in the working directory, or the sandbox if
// SIMULATED is set.
func TestMain(m *testing.M) {
	isolated.Serve()
	if os.Getenv(processTest) != "" {
		os.Exit(Main()) // Another test has started this binary to act as the slipway command.
	}
	if filepath.Base(os.Args[0]) != "slipway" {
		_ = os.Unsetenv("GITHUB_ACTIONS") // The tested commands must not report to the real CI job.
	}
	testscript.Main(m, map[string]func(){
		"slipway": func() {
			env := &environment{
				streams: views.NewStreams(os.Stdin, os.Stdout, os.Stderr, os.Getenv),
				getenv:  os.Getenv,
				clock:   clock.Real{},
				open: func(_ context.Context, g globalFlags) (Plane, error) {
					if !g.Local {
						return nil, noControlPlane("there is none in this test")
					}
					if os.Getenv("SIMULATED") != "" {
						return openPlane(context.Background(), g)
					}
					f, err := readFake("fake.json")
					if err == nil {
						f.record = "submitted.json"
					}
					return f, err
				},
			}
			ctx, interrupts, stop := interruptible(context.Background())
			env.interrupts = interrupts
			var stdout bytes.Buffer
			env.streams.Out.Writer = io.MultiWriter(env.streams.Out.Writer, &stdout)
			code := execute(ctx, env, os.Args[1:])
			stop()
			// If the script runs against the sandbox instead of a fake, validate the command's JSON output against its schema. Skip the
			// commands that print a state file, because the scripts supply their own state files as test data.
			if env.json && os.Getenv("SIMULATED") != "" && !slices.Contains(documents["record"].commands, strings.Join(os.Args[1:3], " ")) {
				if _, err := documentOf(os.Args[1:], code, stdout.Bytes()); err != nil {
					fmt.Fprintln(os.Stderr, err)
					// Invert the exit code. The script expects the original code, so the schema error then makes the script fail.
					code = 1 - min(code, 1)
				}
			}
			os.Exit(code)
		},
	})
}

func TestScripts(t *testing.T) {
	assembly, err := filepath.Abs("testdata/assembly")
	if err != nil {
		t.Fatal(err)
	}
	testscript.Run(t, testscript.Params{
		Dir:           "testdata/script",
		UpdateScripts: golden.Update(),
		Cmds:          map[string]func(*testscript.TestScript, bool, []string){"follow": followAdvice, "capture": captureOutput},
		Setup: func(e *testscript.Env) error {
			e.Setenv("AWS_REGION", "")
			e.Setenv("GOGC", os.Getenv("GOGC")) // Pass on GOGC from `make test`, because a script starts with an empty environment.
			e.Setenv("HOME", e.WorkDir)
			return os.CopyFS(filepath.Join(e.WorkDir, "cdk.out"), os.DirFS(assembly))
		},
	})
}
