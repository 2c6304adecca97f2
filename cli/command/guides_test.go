package command

import (
	"bytes"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/rogpeppe/go-internal/txtar"

	"github.com/slipway-cdk/slipway/pkg/local"
	"github.com/slipway-cdk/slipway/pkg/provider"
)

// The guides of the manual are followed here from top to bottom, each in a fresh copy of examples/orders:
//
//   - A console block is run if its first command has --local or is a sandbox command. Every line that it shows must be in the
//     command's output, apart from times and generated IDs. "…" stands for anything. A command must exit with 0, unless
//     "echo $?" follows it and shows another code.
//   - A diff block edits app.ts.
//   - A block after a line that ends in "as `NAME`:" is saved under that name.
//   - <!-- test: COMMAND --> runs a command that the page only describes.
//   - <!-- drift: STACK LOGICALID PROPERTY NUMBER --> changes a simulated resource outside of a deploy.
//
// The CDK takes seconds to start, so the app's assemblies are recorded in testdata/guides. With -update the test records those
// that are missing, which needs `npm ci` in examples/orders.

const (
	guideApp        = "../../examples/orders"
	guideAssemblies = "testdata/guides"
	// guideDirMark stands for the app's directory in a recorded assembly.
	guideDirMark = "@APP@"
)

var (
	guideStep    = regexp.MustCompile("(?ms)<!-- (test|drift): (.*?) -->|(?:as `([\\w.-]+)`:\n\n)?^( *)```(\\w*)\n(.*?)^ *```$")
	guideContext = regexp.MustCompile(` -c \S+`)
	// guideVolatile matches what differs from run to run: run IDs, rollout IDs, UUIDs, suffixes of names, dates, times and durations.
	guideVolatile = regexp.MustCompile(`\d{8}T\d{9}Z-[0-9a-f]{8}|\b\d{18}\b|[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}|-[0-9a-f]{12}\b|` +
		`\d{4}-\d\d-\d\d|\d\d:\d\d:\d\d(\.\d+)?|\b\d+(\.\d+)? s\b`)
)

func TestTheGuidesShowWhatTheirCommandsPrint(t *testing.T) {
	for _, page := range []string{
		"README.md", "docs/getting-started.md", "docs/accounts.md", "docs/plans.md", "docs/drift-and-state.md", "docs/renaming.md",
		"docs/recovery.md", "docs/rollouts.md", "docs/pipelines.md",
	} {
		t.Run(filepath.Base(page), func(t *testing.T) {
			if !*update { // two guides would record the same assembly at once
				t.Parallel()
			}
			g := newGuide(t)
			for _, m := range guideStep.FindAllStringSubmatch(project{t, "../.."}.file(page).text, -1) {
				directive, argument, name, indent, language := m[1], m[2], m[3], m[4], m[5]
				body := strings.ReplaceAll("\n"+m[6], "\n"+indent, "\n")[1:]
				switch {
				case directive == "test":
					g.check(argument, nil, 0)
				case directive == "drift":
					g.drift(strings.Fields(argument))
				case name != "":
					g.save(name, body)
				case language == "diff":
					g.edit(body)
				case language == "console":
					g.console(body)
				}
			}
			if g.compared == 0 {
				t.Error("no output of the page was compared")
			}
		})
	}
}

func TestAGuideWithWrongOutputIsNoticed(t *testing.T) {
	const output = "04:05:06  created App/Queue in 0.2 s\nPlan: 1 to create,   2 unchanged.\n"
	for line, want := range map[string]bool{
		"11:12:13  created App/Queue in 3.0 s": true,
		"Plan: 1 to create, …":                 true,
		"11:12:13  deleted App/Queue in 3.0 s": false,
		"Plan: 1 to create, 3 unchanged.":      false,
		"Plan: 1 to create":                    false,
	} {
		if got := guideLineIsIn(output, line); got != want {
			t.Errorf("%q: found is %t, want %t", line, got, want)
		}
	}
}

// guide is the directory in which a reader follows one page.
type guide struct {
	project
	bin      string
	compared int // lines of output
}

func newGuide(t *testing.T) *guide {
	dir, err := filepath.EvalSymlinks(t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	exe, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	g := &guide{project: project{t, dir}, bin: t.TempDir()}
	if err := os.WriteFile(filepath.Join(g.bin, "slipway"), []byte("#!/bin/sh\nexec "+forShell(exe)+` "$@"`), 0o700); err != nil {
		t.Fatal(err)
	}
	for _, name := range []string{"app.ts", "cdk.json", "package.json", "tsconfig.json"} {
		g.save(name, project{t, guideApp}.file(name).text)
	}
	return g
}

func (g *guide) save(name, text string) {
	path := filepath.Join(g.dir, name)
	if err := errors.Join(os.MkdirAll(filepath.Dir(path), 0o700), os.WriteFile(path, []byte(text), 0o600)); err != nil {
		g.Fatal(err)
	}
}

// edit applies a diff of one removed and one added line to app.ts.
func (g *guide) edit(diff string) {
	before, after, ok := strings.Cut(strings.TrimPrefix(strings.TrimSpace(diff), "-"), "\n+")
	source := g.file("app.ts").text
	if !ok || strings.Count(source, before) != 1 {
		g.Fatalf("this diff does not apply to app.ts:\n%s", diff)
	}
	g.save("app.ts", strings.Replace(source, before, after, 1))
}

func (g *guide) console(block string) {
	commands := strings.Split("\n"+strings.ReplaceAll(strings.TrimSpace(block), "\\\n", ""), "\n$ ")[1:]
	for i, text := range commands {
		lines := strings.Split(text, "\n")
		if i == 0 && !strings.Contains(lines[0], " --local") && !strings.HasPrefix(lines[0], "slipway sandbox") {
			return // it needs AWS
		}
		if lines[0] == "echo $?" {
			continue
		}
		code := 0
		if i+1 < len(commands) {
			if shown, ok := strings.CutPrefix(commands[i+1], "echo $?\n"); ok {
				var err error
				if code, err = strconv.Atoi(shown); err != nil {
					g.Fatal(err)
				}
			}
		}
		g.check(lines[0], lines[1:], code)
	}
}

// check runs a command on the recorded assembly, and compares its output and exit code with those of the page.
func (g *guide) check(command string, shown []string, code int) {
	g.unpackAssembly(strings.Join(guideContext.FindAllString(command, -1), ""))
	output, got := g.shell(command, `SLIPWAY_APP=mkdir -p "$CDK_OUTDIR" && cp recorded/* "$CDK_OUTDIR"`)
	if got != code {
		g.Fatalf("%s: exit code %d, want %d:\n%s", command, got, code, output)
	}
	g.compared += len(shown)
	if missing := slices.DeleteFunc(shown, func(line string) bool { return guideLineIsIn(output, line) }); len(missing) > 0 {
		g.Errorf("%s does not print:\n%s\n\nIt prints:\n%s", command, strings.Join(missing, "\n"), output)
	}
}

// shell runs a command without the environment of the test, so that no setting or credential reaches it.
func (g *guide) shell(command string, env ...string) (output string, code int) {
	cmd := exec.Command("sh", "-c", command)
	cmd.Dir = g.dir
	cmd.Env = slices.Concat(env, []string{
		processTest + "=1", "AWS_EC2_METADATA_DISABLED=true", "HOME=" + g.dir, "TMPDIR=" + g.bin, "PATH=" + g.bin + ":" + os.Getenv("PATH"),
	})
	out, err := cmd.CombinedOutput()
	if cmd.ProcessState == nil {
		g.Fatal(err)
	}
	return string(out), cmd.ProcessState.ExitCode()
}

func guideLineIsIn(output, line string) bool {
	stable := func(s string) string {
		return strings.Join(strings.Fields(guideVolatile.ReplaceAllString(s, "#")), " ")
	}
	pattern := regexp.MustCompile("^" + strings.ReplaceAll(regexp.QuoteMeta(stable(line)), "…", ".*") + "$")
	return slices.ContainsFunc(strings.Split(output, "\n"), func(have string) bool { return pattern.MatchString(stable(have)) })
}

// unpackAssembly puts the assembly of the current app.ts and these context flags into the directory "recorded".
func (g *guide) unpackAssembly(contextFlags string) {
	sum := sha256.Sum256([]byte(g.file("app.ts").text + contextFlags))
	path := filepath.Join(guideAssemblies, fmt.Sprintf("%x.txtar", sum[:4]))
	archive, err := txtar.ParseFile(path)
	if errors.Is(err, fs.ErrNotExist) && *update {
		archive = g.recordAssembly(contextFlags)
		err = errors.Join(os.MkdirAll(guideAssemblies, 0o700), os.WriteFile(path, txtar.Format(archive), 0o600))
	}
	if err != nil {
		g.Fatalf("%v\nIf the app has changed, delete %s, run `npm ci` in examples/orders, and run this test with -update.", err, guideAssemblies)
	}
	for _, f := range archive.Files {
		g.save("recorded/"+f.Name, strings.ReplaceAll(string(f.Data), guideDirMark, g.dir))
	}
}

// recordAssembly runs the real app, and keeps the files that a deploy reads.
func (g *guide) recordAssembly(contextFlags string) *txtar.Archive {
	modules, err := filepath.Abs(guideApp + "/node_modules")
	if err != nil {
		g.Fatal(err)
	}
	if output, code := g.shell("ln -sfn " + forShell(modules) + " node_modules && slipway synth --local -o real" + contextFlags); code != 0 {
		g.Fatal(output)
	}
	var manifest object
	if err := json.Unmarshal([]byte(g.file("real/manifest.json").text), &manifest); err != nil {
		g.Fatal(err)
	}
	artifacts, _ := manifest["artifacts"].(object)
	delete(artifacts, "aws-cdk-lib/feature-flag-report") // it is half of the assembly
	delete(artifacts, "Tree")
	body, err := json.Marshal(manifest)
	if err != nil {
		g.Fatal(err)
	}
	archive := &txtar.Archive{
		Comment: []byte("Recorded from examples/orders by guides_test.go." + contextFlags + "\n"),
		Files:   []txtar.File{{Name: "manifest.json", Data: body}},
	}
	paths, err := filepath.Glob(filepath.Join(g.dir, "real", "Orders*.json"))
	if err != nil {
		g.Fatal(err)
	}
	for _, path := range paths {
		var compact bytes.Buffer
		name := filepath.Base(path)
		if err := json.Compact(&compact, []byte(strings.ReplaceAll(g.file("real/"+name).text, g.dir, guideDirMark))); err != nil {
			g.Fatal(err)
		}
		archive.Files = append(archive.Files, txtar.File{Name: name, Data: compact.Bytes()})
	}
	return archive
}

// drift takes a stack, a logical ID, a property and its new value.
func (g *guide) drift(args []string) {
	plane, err := local.Open(g.Context(), local.Options{Dir: filepath.Join(g.dir, ".slipway")})
	if err != nil {
		g.Fatal(err)
	}
	rec, _, err := plane.States().Load(g.Context(), args[0], localRegion)
	if err == nil {
		r := rec.Resources[args[1]]
		service, _, _ := plane.Engine.Providers.For(r.ResourceType, provider.Route(r.ProvisionedBy), nil)
		err = changeLive(g.Context(), service, r, func(live object) { live[args[2]] = json.Number(args[3]) })
	}
	if err := errors.Join(err, plane.Close()); err != nil {
		g.Fatal(err)
	}
}
