//go:build unix

package planebuild

import (
	ziparchive "archive/zip"
	"bytes"
	"context"
	"errors"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strings"
	"testing"

	"golang.org/x/mod/module"
	"golang.org/x/mod/sumdb/dirhash"
	"golang.org/x/mod/zip"

	"github.com/slipway-cdk/slipway/internal/testsupport/sample"
	"github.com/slipway-cdk/slipway/pkg/app/assembly"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/version"
	"github.com/slipway-cdk/slipway/pkg/setup/planepack"
)

// minimalSource is a stand-in for Slipway's source. Each of its functions prints the file mark, which shows which source was built.
var minimalSource = func() map[string]string {
	files := map[string]string{
		"go.mod":  "module " + version.Module + "\n\ngo 1.26\n",
		"mark":    "the committed mark",
		"mark.go": "package slipway\nimport _ \"embed\"\n//go:embed mark\nvar Mark string",
	}
	for _, name := range planepack.Functions() {
		files["functions/"+name+"/main.go"] = "package main\nimport \"" + version.Module + "\"\nfunc main() { print(slipway.Mark) }"
	}
	return files
}()

// world is a test fixture with a Git clone of the miniature source and an empty module proxy, both on disk. Nothing is fetched from the
// network.
type world struct {
	*testing.T
	clone, commit, proxy string
	builder              Builder
}

func newWorld(t *testing.T) *world {
	sample.Slow(t) // The tests run the Go compiler.
	w := &world{T: t, clone: t.TempDir(), proxy: t.TempDir()}
	for name, value := range map[string]string{
		"GOPROXY": "file://" + w.proxy, "GONOPROXY": "none", "GOSUMDB": "off", "GOMODCACHE": filepath.Join(t.TempDir(), "modules"),
		"GIT_CONFIG_GLOBAL": os.DevNull,
	} {
		t.Setenv(name, value)
	}
	t.Cleanup(func() { w.must(exec.Command("go", "clean", "-modcache").Run()) }) // The go command must delete the module cache, because its files are read-only.
	for name, text := range minimalSource {
		w.write(filepath.Join(w.clone, name), text)
	}
	w.git("init")
	w.commit = w.commitAll()
	w.builder = Builder{
		Program: version.Build{Commit: w.commit}, Release: "1.2.3", Architecture: DefaultArchitecture(runtime.GOOS, runtime.GOARCH),
		Cache: t.TempDir(), Progress: t.Logf,
	}
	return w
}

func (w *world) must(err error) {
	w.Helper()
	if err != nil {
		w.Fatal(err)
	}
}

func (w *world) write(path, text string) {
	w.Helper()
	w.must(errors.Join(os.MkdirAll(filepath.Dir(path), 0o700), os.WriteFile(path, []byte(text), 0o700)))
}

func (w *world) git(args ...string) string {
	w.Helper()
	out, err := run(w.Context(), w.clone, append([]string{"git", "-c", "user.name=test", "-c", "user.email=test@example.com"}, args...)...)
	w.must(err)
	return strings.TrimSpace(out)
}

func (w *world) commitAll() string {
	w.git("add", "-A")
	w.git("commit", "-m", "test")
	return w.git("rev-parse", "HEAD")
}

// publish adds the files of the test's Git clone to the fake Go module proxy, as version v. The proxy then resolves w.commit to v, and
// reports origin as that version's commit hash. publish returns the module's checksum.
func (w *world) publish(v, origin string) string {
	w.Helper()
	dir := filepath.Join(w.proxy, version.Module, "@v")
	for _, query := range []string{v, w.commit} {
		w.write(filepath.Join(dir, query+".info"), `{"Version":"`+v+`","Origin":{"Hash":"`+origin+`"}}`)
	}
	w.write(filepath.Join(dir, v+".mod"), minimalSource["go.mod"])
	f, err := os.Create(filepath.Join(dir, v+".zip"))
	w.must(err)
	w.must(errors.Join(zip.CreateFromDir(f, module.Version{Path: version.Module, Version: v}, w.clone), f.Close()))
	sum, err := dirhash.HashZip(f.Name(), dirhash.Hash1)
	w.must(err)
	return sum
}

// builds checks that the assembly has the committed source, the release and the architecture. It returns the assembly's directory.
func (w *world) builds() string {
	w.Helper()
	dir, err := w.builder.Assembly(w.Context())
	w.must(err)
	asm, err := assembly.Read(dir)
	w.must(err)
	stack := asm.Stacks[0]
	for _, want := range []string{w.builder.Release, `"` + string(w.builder.Architecture) + `"`} {
		if !bytes.Contains(stack.Template, []byte(want)) {
			w.Errorf("the template lacks %s", want)
		}
	}
	archive, err := ziparchive.OpenReader(stack.Assets[0].Path)
	w.must(err)
	defer archive.Close()
	program, err := fs.ReadFile(archive, "bootstrap")
	w.must(err)
	if !bytes.Contains(program, []byte(minimalSource["mark"])) {
		w.Errorf("the function was not built from the committed source")
	}
	return dir
}

func TestEachArchitectureHasItsOwnAssemblyInTheCache(t *testing.T) {
	w := newWorld(t)
	w.builder.Clones = []string{w.clone}
	w.builder.Architecture = planepack.X8664
	first := w.builds()
	w.builder.Architecture = planepack.ARM64
	if second := w.builds(); second == first {
		t.Errorf("both architectures are in %s", first)
	}
}

func TestADeclinedBuildDoesNotStart(t *testing.T) {
	w := newWorld(t)
	w.builder.Confirm = func(context.Context, string) (bool, error) { return false, nil }
	w.refuses("it was not approved")
}

func (w *world) refuses(why string) {
	w.Helper()
	_, err := w.builder.Assembly(w.Context())
	if ds := diag.From(err); len(ds) != 1 || !strings.Contains(ds[0].Detail, why) || !strings.Contains(ds[0].Next, "/releases") {
		w.Errorf("the error is %+v, want %q and where to get a package", ds, why)
	}
	w.leftNothing()
}

func (w *world) leftNothing() {
	w.Helper()
	if left, _ := os.ReadDir(w.builder.Cache); len(left) > 0 {
		w.Errorf("the cache has %v", left)
	}
}

func TestTheRecordedCommitIsBuiltWhateverTheCloneHasNow(t *testing.T) {
	w := newWorld(t)
	w.write(filepath.Join(w.clone, "mark"), "a later commit")
	w.git("replace", w.commit, w.commitAll())
	w.write(filepath.Join(w.clone, "mark"), "an uncommitted change")
	w.builder.Clones = []string{"", filepath.Join(w.clone, "gone"), t.TempDir(), filepath.Join(w.clone, "functions")}
	t.Setenv("GOFLAGS", "-mod=vendor")
	t.Setenv("GOOS", "plan9")
	w.builds()

	t.Run("and is then cached", func(t *testing.T) {
		t.Setenv("PATH", "")
		w.builds()
	})
	w.builder.Release = "1.2.4"
	w.builds()
}

func TestAModuleIsBuiltOnlyIfItsChecksumMatches(t *testing.T) {
	w := newWorld(t)
	sum := w.publish("v1.2.3", "")
	w.builder.Clones = []string{w.clone}
	w.builder.Program = version.Build{ModuleVersion: "v1.2.3", Sum: "h1:other"}
	w.refuses("has the checksum " + sum + ", but this program was built from h1:other")
	w.builder.Program.Sum = sum
	w.builds()
}

func TestWithoutACloneTheCommitIsDownloaded(t *testing.T) {
	const pseudo, wrong = "v0.0.0-20261225120000-", "is not known to be that commit"
	for name, check := range map[string]func(*world){
		"a tag of the commit":                  func(w *world) { w.publish("v1.2.3", w.commit); w.builds() },
		"a pseudo-version of the commit":       func(w *world) { w.publish(pseudo+w.commit[:12], ""); w.builds() },
		"a tag of an unknown commit":           func(w *world) { w.publish("v1.2.3", ""); w.refuses(wrong) },
		"a pseudo-version of another commit":   func(w *world) { w.publish(pseudo+"0123456789ab", ""); w.refuses(wrong) },
		"a pseudo-version with another origin": func(w *world) { w.publish(pseudo+w.commit[:12], strings.Repeat("0", 40)); w.refuses(wrong) },
		"a commit that was never published":    func(w *world) { w.refuses("is in no clone here, and downloading the module failed") },
	} {
		t.Run(name, func(t *testing.T) { check(newWorld(t)) })
	}
}

func TestBuildErrorsIncludeANextStep(t *testing.T) {
	for why, prepare := range map[string]func(*world){
		"uncommitted changes":             func(w *world) { w.builder.Program.Modified = true },
		"neither a commit nor a checksum": func(w *world) { w.builder.Program = version.Build{} },
		"needs Go in PATH":                func(w *world) { w.Setenv("PATH", "") },
		"pattern mark: no matching files": func(w *world) {
			w.git("rm", "mark")
			w.builder.Program.Commit = w.commitAll()
		},
	} {
		t.Run(why, func(t *testing.T) {
			w := newWorld(t)
			w.builder.Clones = []string{w.clone}
			prepare(w)
			w.refuses(why)
		})
	}
}

func TestAnInterruptedBuildLeavesNothing(t *testing.T) {
	w := newWorld(t)
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	w.builder.Clones = []string{w.clone}
	w.builder.Progress = func(step string, _ ...any) {
		if strings.HasPrefix(step, "Linking") {
			cancel()
		}
	}
	if _, err := w.builder.Assembly(ctx); !errors.Is(err, context.Canceled) {
		t.Errorf("the error is %v", err)
	}
	w.leftNothing()
}
