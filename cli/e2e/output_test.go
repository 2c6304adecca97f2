package e2e

import (
	"archive/zip"
	"bytes"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/charmbracelet/x/ansi"

	"github.com/slipway-cdk/slipway/cli/command"
	"github.com/slipway-cdk/slipway/cli/views"
	"github.com/slipway-cdk/slipway/internal/testsupport/everydayapps"
	"github.com/slipway-cdk/slipway/internal/testsupport/golden"
	"github.com/slipway-cdk/slipway/internal/testsupport/testfiles"
	"github.com/slipway-cdk/slipway/pkg/lib/clock"
	"github.com/slipway-cdk/slipway/pkg/mode/local"
	"github.com/slipway-cdk/slipway/pkg/mode/plane"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/state/moves"
)

// stagesApp has the assemblies of examples/everyday/stages.ts. To record them again, delete it and run the test with SLIPWAY_TEST_UPDATE=1.
const stagesApp = "testdata/output/stages.zip"

// TestTheOutputOfAnAppWithStages records what a user reads during the life of an app, at a terminal of 110 columns and in a log.
func TestTheOutputOfAnAppWithStages(t *testing.T) {
	t.Parallel()
	assemblies := stagesAssemblies(t)
	for _, medium := range []string{"terminal", "log"} {
		t.Run(medium, func(t *testing.T) {
			t.Parallel()
			s := newStagesSession(t, assemblies, medium == "terminal")
			s.run("first", 0, "deploy Dev --yes")
			plan := s.run("edited", 0, "diff Dev")
			if lines := strings.Count(plan, "\n"); lines > 25 {
				t.Errorf("the plan of four edits has %d lines, want at most 25:\n%s", lines, plan)
			}
			s.run("edited", 1, "deploy Dev --yes")
			if shown, _ := s.execute("edited", "diff Dev --json"); !strings.Contains(shown, `"code": "data_loss"`) {
				t.Errorf("the JSON lacks the warning that the plan shows:\n%s", shown)
			}
			s.run("edited", 0, "deploy Dev --yes --force-stateful-recreation")
			testfiles.Write(t, filepath.Join(s.dir, "renamed"), moves.FileName, `{"moves": [{"from": "Api/Dead", "to": "Api/Failed"}]}`)
			s.run("renamed", 0, "deploy Dev --yes")
			s.run("failing", 1, "deploy Dev --yes")
			s.run("failing", 0, "diagnose")
			s.run("renamed", 0, "destroy Dev --yes")
			golden.Check(t, "testdata/output/"+medium+".golden", s.transcript.String())
		})
	}
}

func stagesAssemblies(t *testing.T) fs.FS {
	return recordedAssemblies(t, stagesApp, "everyday/stages.ts")
}

// recordedAssemblies returns the assemblies in a zip file. With SLIPWAY_TEST_UPDATE=1, it first records a missing one from a script.
func recordedAssemblies(t *testing.T, file, script string) fs.FS {
	body, err := os.ReadFile(file)
	if errors.Is(err, fs.ErrNotExist) && golden.Update() {
		dir := t.TempDir()
		everydayapps.RunScript(t, script, dir)
		body = packAssemblies(t, dir)
		err = os.WriteFile(file, body, 0o644)
	}
	if err != nil {
		t.Fatal(err)
	}
	archive, err := zip.NewReader(bytes.NewReader(body), int64(len(body)))
	if err != nil {
		t.Fatal(err)
	}
	return archive
}

// packAssemblies returns a zip file of a directory. It removes the paths of this machine from the CDK's stack traces.
func packAssemblies(t *testing.T, dir string) []byte {
	modules := regexp.MustCompile(`/[^"() ]*/node_modules/`)
	source := []byte(filepath.Join(testfiles.Root(t), "examples", "everyday"))
	var packed bytes.Buffer
	w := zip.NewWriter(&packed)
	err := fs.WalkDir(os.DirFS(dir), ".", func(name string, entry fs.DirEntry, err error) error {
		isHandler := strings.Contains(name, "/after/asset.") || strings.Contains(name, "/before/asset.") // The edits skip their assets.
		if err != nil || entry.IsDir() || isHandler {
			return err
		}
		text, err := os.ReadFile(filepath.Join(dir, name))
		if err != nil {
			return err
		}
		file, err := w.Create(name)
		if err == nil {
			_, err = file.Write(bytes.ReplaceAll(modules.ReplaceAll(text, []byte("/node_modules/")), source, []byte("lib")))
		}
		return err
	})
	if err := errors.Join(err, w.Close()); err != nil {
		t.Fatal(err)
	}
	return packed.Bytes()
}

// stagesSession runs commands in a sandbox in which the handler of Custom::Seed fails.
type stagesSession struct {
	*testing.T
	dir        string
	plane      *local.Plane
	terminal   bool
	transcript strings.Builder
}

func newStagesSession(t *testing.T, assemblies fs.FS, terminal bool) *stagesSession {
	dir := t.TempDir()
	plane, err := local.Open(t.Context(), local.Options{
		Dir: filepath.Join(dir, "local"), Region: localRegion, WrapProvider: func(p provider.Provider) provider.Provider { return failingSeed{p} },
	})
	if err := errors.Join(err, os.CopyFS(dir, assemblies)); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = plane.Close() })
	return &stagesSession{T: t, dir: dir, plane: plane, terminal: terminal}
}

type failingSeed struct{ provider.Provider }

func (p failingSeed) Create(ctx context.Context, req provider.Request) (provider.Progress, error) {
	if req.Type == "Custom::Seed" {
		return provider.Progress{}, &provider.Error{Kind: provider.KindFailed, Code: provider.CodeHandlerFailed, Message: "KeyError: 'rows'"}
	}
	return p.Provider.Create(ctx, req)
}

// execute runs a command on a version of the app, and returns what stays on the screen or in the log.
func (s *stagesSession) execute(version, line string) (shown string, code int) {
	var screen bytes.Buffer
	stream := views.Stream{Writer: &screen, Terminal: s.terminal, Size: func() (int, int) { return 110, 40 }}
	env := &command.Environment{
		Streams: &views.Streams{Out: stream, Err: stream, In: strings.NewReader(""), Live: s.terminal},
		Getenv:  func(string) string { return "" }, Clock: clock.Real{},
		Open: func(context.Context, command.GlobalFlags) (plane.Plane, error) { return keptOpen{s.plane}, nil },
	}
	args := append(strings.Fields(line), "--local")
	if line != "diagnose" {
		args = append(args, "--app", filepath.Join(s.dir, version))
	}
	code = command.Run(s.Context(), env, args)
	return strings.ReplaceAll(ansi.Strip(redrawn.ReplaceAllString(screen.String(), "")), "\r", ""), code
}

// run adds a command and its output to the transcript.
func (s *stagesSession) run(version string, want int, command string) string {
	s.Helper()
	shown, code := s.execute(version, command)
	if code != want {
		s.Fatalf("slipway %s: exit code %d, want %d:\n%s", command, code, want, shown)
	}
	fmt.Fprintf(&s.transcript, "$ slipway %s  # %s\n%s\n", command, version, stableOutput(strings.ReplaceAll(shown, s.dir, "DIR")))
	return shown
}

var (
	// redrawn matches the rows of the live display, and what erases them.
	redrawn = regexp.MustCompile(`(?s)\x1b\[\?7l.*?\x1b\[\?7h|\r \x1b\[J\r`)
	// progressLine matches the lines of the progress, whose order varies.
	progressLine = regexp.MustCompile(`^([√×!-]|00:00:00) `)
	// varying has what differs between runs, each with its replacement. A duration is left out if it is below a millisecond.
	varying = [][2]string{
		{`(?m)^.*(still working|the app: \d+s| waiting ).*\n`, ""},
		{`\d\d:\d\d:\d\d`, "00:00:00"},
		{`\d{8}T\d{9}Z-[0-9a-f]{8}`, "RUN"},
		{`-[0-9a-f]{12}\b`, "-SUFFIX"},
		{`https://\w+\.execute-api`, "https://API.execute-api"},
		{` in (\d\.\d|\d+) s\b`, ""},
		{`(?m)^(√.*  )(\d\.\d|\d\d) s\b`, "$1     "},
		{`  (\d\.\d|\d\d) s\b`, ""},
		{`(?m) +$`, ""},
	}
)

// stableOutput removes what differs between two runs of a command.
func stableOutput(text string) string {
	for _, v := range varying {
		text = regexp.MustCompile(v[0]).ReplaceAllString(text, v[1])
	}
	lines := strings.Split(text, "\n")
	start := 0
	for i, line := range lines {
		if !progressLine.MatchString(line) {
			slices.Sort(lines[start:i])
			start = i + 1
		}
	}
	return strings.Join(lines, "\n")
}
