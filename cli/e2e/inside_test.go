package e2e

import (
	"bytes"
	"context"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/slipway-cdk/slipway/cli/command"
	"github.com/slipway-cdk/slipway/cli/views"
	"github.com/slipway-cdk/slipway/internal/testsupport/testfiles"
	"github.com/slipway-cdk/slipway/pkg/lib/clock"
	"github.com/slipway-cdk/slipway/pkg/mode/plane"
)

// inProcess is a test fixture that runs commands in this process. It has its own sandbox and an assembly with one stack, App.
type inProcess struct {
	*testing.T
	dir, app string
	open     func(context.Context, command.GlobalFlags) (plane.Plane, error)
	// mode has the flags that every command gets. If it is nil, they choose a sandbox in dir.
	mode []string
}

func newInProcess(t *testing.T, template string) inProcess {
	t.Helper()
	in := inProcess{T: t, dir: t.TempDir(), open: command.OpenPlane}
	in.app = filepath.Join(in.dir, "cdk.out")
	if err := os.MkdirAll(in.app, 0o755); err != nil {
		t.Fatal(err)
	}
	in.write("manifest.json", testfiles.Manifest(testfiles.Stack{ID: "App"}))
	in.write("App.json", template)
	return in
}

// write writes a file of the assembly.
func (in inProcess) write(name, body string) {
	in.Helper()
	testfiles.Write(in, in.app, name, body)
}

// execute runs a command and returns all that it prints, and its exit code.
func (in inProcess) execute(args ...string) (text string, code int) {
	in.Helper()
	var out, errs bytes.Buffer
	env := &command.Environment{
		Streams: &views.Streams{Out: views.Stream{Writer: &out}, Err: views.Stream{Writer: &errs}, In: strings.NewReader("")},
		Getenv:  func(string) string { return "" }, Clock: clock.Real{}, Open: in.open,
	}
	mode := in.mode
	if mode == nil {
		mode = []string{"--local", "--local-dir", filepath.Join(in.dir, "local")}
	}
	code = command.Run(in.Context(), env, append(args, mode...))
	return out.String() + errs.String(), code
}
