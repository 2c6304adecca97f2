package command

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/rogpeppe/go-internal/testscript"

	"github.com/slipway-cdk/slipway/cli/views"
	"github.com/slipway-cdk/slipway/internal/testsupport/golden"
	"github.com/slipway-cdk/slipway/internal/testsupport/goroutines"
	"github.com/slipway-cdk/slipway/pkg/lib/clock"
	"github.com/slipway-cdk/slipway/pkg/mode/plane"
	"github.com/slipway-cdk/slipway/pkg/rollout/isolated"
)

// TestMain provides the slipway command for the scripts. It uses a fake plane from fake.json in the working directory, or the sandbox if
// SIMULATED is set.
func TestMain(m *testing.M) {
	isolated.Serve()
	_ = os.Setenv("AWS_EC2_METADATA_DISABLED", "true") // synth and list look for credentials even if a test supplies the Plane.
	if os.Getenv(processTest) != "" {
		os.Exit(Main()) // Another test has started this binary to act as the slipway command.
	}
	if os.Getenv(scriptTest) != "" {
		os.Exit(scriptCommand(os.Args[1:], os.Stdin, os.Stdout, os.Stderr))
	}
	_ = os.Unsetenv("GITHUB_ACTIONS") // The tested commands must not report to the real CI job.
	for _, name := range []string{"GITHUB_SERVER_URL", "CI_JOB_URL", "CI_MERGE_REQUEST_IID"} {
		_ = os.Unsetenv(name) // Nor must their runs name it.
	}
	// A deploy asks Git for the commit of its directory. It must not find this repository, whose status takes longer than many deploys.
	if above, err := filepath.Abs(".."); err == nil {
		_ = os.Setenv("GIT_CEILING_DIRECTORIES", above)
	}
	isolated.Default = isolated.Here // The commands that run as processes still start a child for their drivers.
	goroutines.StartWithLargeStacks()
	m.Run()
}

// scriptTest is the environment variable that makes the test binary act as the slipway command of a script.
const scriptTest = "SLIPWAY_SCRIPT_TEST"

// scriptCommand runs a command line of a script, and returns its exit code.
func scriptCommand(args []string, in, out, errs *os.File) int {
	env := &environment{
		streams: views.NewStreams(in, out, errs, os.Getenv),
		getenv:  os.Getenv,
		clock:   clock.Real{},
		open: func(_ context.Context, g globalFlags) (plane.Plane, error) {
			if !g.Local {
				return nil, noControlPlane(errNoCredentials, "there is none in this test")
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
	inv := newInvocation(env)
	code := inv.execute(ctx, args)
	stop()
	// If the script runs against the sandbox instead of a fake, validate the command's JSON output against its schema. Skip the
	// commands that print a state file, because the scripts supply their own state files as test data.
	if inv.json && os.Getenv("SIMULATED") != "" && !slices.Contains(documents["record"].commands, strings.Join(args[:2], " ")) {
		if _, err := documentOf(args, code, stdout.Bytes()); err != nil {
			fmt.Fprintln(errs, err)
			// Invert the exit code. The script expects the original code, so the schema error then makes the script fail.
			code = 1 - min(code, 1)
		}
	}
	return code
}

// In a script, `slipway` runs in the test's process, because starting a process takes longer than most commands. `exec slipway` starts one.
func TestScripts(t *testing.T) {
	assembly, err := filepath.Abs("testdata/assembly")
	if err != nil {
		t.Fatal(err)
	}
	bin := t.TempDir()
	self, err := os.Executable()
	if err := errors.Join(err, os.Symlink(self, filepath.Join(bin, "slipway"))); err != nil {
		t.Fatal(err)
	}
	testscript.RunT(serial{t}, testscript.Params{
		Dir:           scriptDir,
		UpdateScripts: golden.Update(),
		Cmds:          map[string]func(*testscript.TestScript, bool, []string){"slipway": slipwayHere, "follow": followAdvice, "capture": captureOutput},
		Setup: func(e *testscript.Env) error {
			e.Setenv(scriptTest, "1")
			e.Setenv("PATH", bin+string(filepath.ListSeparator)+e.Getenv("PATH"))
			e.Setenv("AWS_REGION", "")
			e.Setenv("GOGC", os.Getenv("GOGC")) // Pass on GOGC from `make test`, because a script starts with an empty environment.
			e.Setenv("HOME", e.WorkDir)
			e.Values[initialVariables{}] = e.Vars
			return os.CopyFS(filepath.Join(e.WorkDir, "cdk.out"), os.DirFS(assembly))
		},
	})
}
