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
	"github.com/slipway-cdk/slipway/internal/testsupport/clitest"
	"github.com/slipway-cdk/slipway/internal/testsupport/golden"
	"github.com/slipway-cdk/slipway/pkg/lib/clock"
	"github.com/slipway-cdk/slipway/pkg/mode/plane"
)

// TestMain provides the slipway command for the scripts. It uses a fake plane from fake.json in the working directory, or the sandbox if
// SIMULATED is set.
func TestMain(m *testing.M) {
	clitest.ActAs(clitest.ProcessVariable, Main)
	clitest.ActAs(scriptTest, func() int { return scriptCommand(os.Args[1:], os.Stdin, os.Stdout, os.Stderr) })
	clitest.RunTests(m)
}

// scriptTest is the environment variable that makes the test binary act as the slipway command of a script.
const scriptTest = "SLIPWAY_SCRIPT_TEST"

// scriptCommand runs a command line of a script, and returns its exit code.
func scriptCommand(args []string, in, out, errs *os.File) int {
	env := &Environment{
		Streams: views.NewStreams(in, out, errs, os.Getenv),
		Getenv:  os.Getenv,
		Clock:   clock.Real{},
		Open: func(_ context.Context, g GlobalFlags) (plane.Plane, error) {
			if !g.Local {
				return nil, noControlPlane(errNoCredentials, "there is none in this test")
			}
			if os.Getenv("SIMULATED") != "" {
				return OpenPlane(context.Background(), g)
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
	env.Streams.Out.Writer = io.MultiWriter(env.Streams.Out.Writer, &stdout)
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
