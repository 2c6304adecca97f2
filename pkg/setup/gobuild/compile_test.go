package gobuild

import (
	"slices"
	"strings"
	"testing"

	"github.com/slipway-cdk/slipway/internal/testsupport/testfiles"
	"github.com/slipway-cdk/slipway/pkg/lib/child"
)

func TestProgressFollowsTheSizeOfThePackages(t *testing.T) {
	c := &compilation{messages: &child.Output{}}
	c.expect(map[string]int64{"small": 10, "large": 80, "last": 10})
	for _, step := range []struct{ output, want string }{
		{"small\nlar", "10 %, 1 of 3 packages, 0 s"},
		{"ge\n# large\nlarge.go:1: an error\n", "90 %, 2 of 3 packages, 0 s"},
		{"last\n", "99 %, 3 of 3 packages, 0 s"},
	} {
		if _, err := c.Write([]byte(step.output)); err != nil || c.progress.String() != step.want {
			t.Errorf("after %q the progress is %q, %v; want %q", step.output, c.progress, err, step.want)
		}
	}
	if got, want := c.messages.Tail(), "# large\nlarge.go:1: an error"; got != want {
		t.Errorf("the messages are %q, want %q", got, want)
	}
}

func TestCompileFillsTheCacheAndReportsErrors(t *testing.T) {
	tool := Tool{Dir: t.TempDir(), Env: append(Env("-buildvcs=false"), "GOCACHE="+t.TempDir(), "GOWORK=off")}
	testfiles.Write(t, tool.Dir, "go.mod", "module example.com/small\n\ngo 1.26\n")
	testfiles.Write(t, tool.Dir, "small.go", "package small\n\nconst Answer int = `text`\n")
	if err := tool.Compile(t.Context(), Reporter{}, "."); err == nil || !strings.Contains(err.Error(), "small.go:3") {
		t.Errorf("the error is %v, want the compiler's message", err)
	}
	testfiles.Write(t, tool.Dir, "small.go", "package small\n\nconst Answer = 42\n")
	if err := tool.Compile(t.Context(), Reporter{}, "."); err != nil {
		t.Fatal(err)
	}
	if stale, err := tool.Run(t.Context(), "list", "-f", "{{.Stale}}", "."); err != nil || stale != "false\n" {
		t.Errorf("after the compilation, Stale is %q, %v", stale, err)
	}
}

// The go command reuses a compiled package only if both give it the same settings.
func TestMakeAndBootstrapUseTheSameFlags(t *testing.T) {
	const own = "-mod=readonly"
	want := Env(own)
	slices.Sort(want)
	// A make that another make has started finds the shared flags in its environment.
	for _, given := range []string{"GOFLAGS=" + own, want[1]} {
		var out strings.Builder
		line := []string{"sh", "-c", `eval "$(make --no-print-directory go-env)" && env | grep -E '^(CGO_ENABLED|GOFLAGS)=' | sort`}
		command := child.Command{Line: line, Dir: testfiles.Root(t), Env: []string{given, "CGO_ENABLED=1", "MAKEFLAGS="}, Stdout: &out, Silence: child.SilentFor}
		if tail, err := command.Run(t.Context()); err != nil {
			t.Fatalf("%v: %s", err, tail)
		}
		if got := strings.Split(strings.TrimSpace(out.String()), "\n"); !slices.Equal(got, want) {
			t.Errorf("with %s, make has %q, want %q", given, got, want)
		}
	}
}
