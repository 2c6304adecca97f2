package image

import (
	"bufio"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"math/rand"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-containerregistry/pkg/name"
	v1 "github.com/google/go-containerregistry/pkg/v1"
	"github.com/google/go-containerregistry/pkg/v1/random"
	"github.com/google/go-containerregistry/pkg/v1/tarball"

	"github.com/slipway-cdk/slipway/pkg/app/assembly"
	"github.com/slipway-cdk/slipway/pkg/lib/activity"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
)

// When these environment variables are set, the test binary acts as docker. The first says where it logs its calls, and the second selects
// its behaviour.
const (
	fakeBuilderLogEnv    = "SLIPWAY_TEST_BUILDER_LOG"
	fakeBuilderActionEnv = "SLIPWAY_TEST_BUILDER_DO"
)

// call records one invocation of the fake builder.
type call struct {
	Args         []string `json:"args"`
	Dir          string   `json:"cwd"`
	Attestations string   `json:"attestations,omitempty"`
}

func TestMain(m *testing.M) {
	if log := os.Getenv(fakeBuilderLogEnv); log != "" {
		os.Exit(runFakeBuilder(log, os.Getenv(fakeBuilderActionEnv)))
	}
	os.Exit(m.Run())
}

func runFakeBuilder(log, do string) int {
	dir, _ := os.Getwd()
	line, _ := json.Marshal(call{Args: os.Args[1:], Dir: dir, Attestations: os.Getenv("BUILDX_NO_DEFAULT_ATTESTATIONS")})
	f, err := os.OpenFile(log, os.O_APPEND|os.O_CREATE|os.O_WRONLY, 0o600)
	if err != nil {
		return 9
	}
	defer f.Close()
	fmt.Fprintln(f, string(line))
	switch verb := os.Args[1]; {
	case verb == "inspect" && do == "remember":
		if earlier, _ := os.ReadFile(log); !strings.Contains(string(earlier), `"build"`) {
			time.Sleep(100 * time.Millisecond) // A concurrent call would find no image either.
			return 1
		}
	case verb == "inspect" && !strings.HasSuffix(os.Args[2], "-cached"):
		return 1
	case verb == "build" && do == "fail":
		for n := range 500 {
			fmt.Fprintf(os.Stderr, "step %d with sesame-open\n", n)
		}
		return 17
	case verb == "build" && do == "hang":
		fmt.Fprintln(os.Stderr, "pulling")
		time.Sleep(time.Minute)
	case (verb == "build" || verb == "version") && do == "away":
		fmt.Fprintln(os.Stderr, "Cannot connect to the Docker daemon")
		return 1
	case verb == "save" && do == "chatty":
		fmt.Println("running docker", os.Args[1:])
		if os.Args[2] == "--output" {
			ref, _ := name.NewTag("x")
			if err := tarball.WriteToFile(os.Args[3], ref, sample()); err != nil {
				return 9
			}
		}
	case verb == "save": // Like Docker from a snap, it can't write to a file of Slipway's.
		if info, err := os.Stdout.Stat(); err != nil || info.Mode().IsRegular() {
			return 9
		}
		ref, _ := name.NewTag("x")
		if err := tarball.Write(ref, sample(), os.Stdout); err != nil {
			return 9
		}
	case verb == "build" && slices.ContainsFunc(os.Args, func(a string) bool { return strings.HasPrefix(a, "--output=type=docker,dest=") }):
		ref, _ := name.NewTag("x")
		if err := tarball.WriteToFile(strings.SplitN(os.Args[len(os.Args)-2], "dest=", 2)[1], ref, sample()); err != nil {
			return 9
		}
	}
	return 0
}

// builder returns a Builder that runs a fake docker command.
func builder(t *testing.T, do string) (b *Builder, calls func() []call) {
	t.Helper()
	log := filepath.Join(t.TempDir(), "log")
	t.Setenv(fakeBuilderLogEnv, log)
	t.Setenv(fakeBuilderActionEnv, do)
	return &Builder{Command: os.Args[0], TempDir: t.TempDir()}, func() []call { return readCalls(t, log) }
}

func readCalls(t *testing.T, file string) (out []call) {
	t.Helper()
	f, err := os.Open(file)
	if errors.Is(err, os.ErrNotExist) {
		return nil
	}
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	here, err := os.Getwd()
	if err != nil {
		t.Fatal(err)
	}
	for lines := bufio.NewScanner(f); lines.Scan(); {
		var c call
		if err := json.Unmarshal(lines.Bytes(), &c); err != nil {
			t.Fatal(err)
		}
		if rel, err := filepath.Rel(filepath.Join(here, "testdata"), c.Dir); err == nil && filepath.IsAbs(c.Dir) {
			c.Dir = filepath.ToSlash(rel)
		}
		out = append(out, c)
	}
	return out
}

// builds returns the asset with the given ID from testdata/builds.
func builds(t *testing.T, id string) assembly.Asset {
	t.Helper()
	dir, err := filepath.Abs("testdata/builds")
	if err != nil {
		t.Fatal(err)
	}
	return assembly.Asset{ID: id, Kind: assembly.AssetImage, Path: filepath.Join(dir, "context"), Manifest: filepath.Join(dir, "assets.json")}
}

func TestABuilderIsCalledAsTheCDKCLICallsIt(t *testing.T) {
	asked := func(calls []call) (out []call) {
		for _, c := range calls {
			if c.Args[0] == "build" || c.Args[0] == "inspect" {
				if c.Args[0] == "inspect" {
					c.Dir = "" // the directory does not matter for this call
				}
				out = append(out, c)
			}
		}
		return out
	}
	want := asked(readCalls(t, "testdata/cdk-assets.jsonl"))
	if len(want) < 7 {
		t.Fatalf("the recording has %d calls", len(want))
	}
	b, calls := builder(t, "")
	for _, id := range []string{"PLAIN1", "everything", "cached", "uncached"} {
		i, err := b.Image(t.Context(), builds(t, id))
		if err != nil {
			t.Fatal(err)
		}
		i.Close()
	}
	if diff := cmp.Diff(want, asked(calls())); diff != "" {
		t.Errorf("it is called differently (-CDK +Slipway):\n%s", diff)
	}
	if left, _ := filepath.Glob(filepath.Join(b.TempDir, "*")); len(left) > 0 {
		t.Errorf("left behind: %v", left)
	}
}

func TestAScriptThatPrintsOtherTextWritesTheArchiveItself(t *testing.T) {
	b, calls := builder(t, "chatty")

	i, err := b.Image(t.Context(), builds(t, "PLAIN1"))
	if err != nil {
		t.Fatal(err)
	}
	defer i.Close()

	all := calls()
	if last := all[len(all)-1].Args; !slices.Contains(last, "--output") {
		t.Errorf("the last call is %q, want a save with --output", last)
	}
}

func TestBuildxWritesTheArchiveItself(t *testing.T) {
	b, calls := builder(t, "")
	link := filepath.Join(t.TempDir(), "docker-buildx")
	if err := os.Symlink(os.Args[0], link); err != nil {
		t.Skip(err)
	}
	b.Command = link
	i, err := b.Image(t.Context(), builds(t, "PLAIN1"))
	if err != nil {
		t.Fatal(err)
	}
	defer i.Close()
	if got := calls(); len(got) != 1 || got[0].Args[0] != "build" || len(i.Layers) != 3 {
		t.Errorf("called %v, and has %d layers", got, len(i.Layers))
	}
}

func TestAFailedBuildReportsItsLastOutput(t *testing.T) {
	b, _ := builder(t, "fail")
	a := builds(t, "everything")
	a.DisplayName = "Web/Image"
	_, err := b.Image(t.Context(), a)
	var diags diag.Diagnostics
	if !errors.As(err, &diags) {
		t.Fatalf("got %v, want diagnostics", err)
	}
	text := diags.Error()
	for _, part := range []string{"Web/Image", "exit status 17", "step 499 with ***"} {
		if !strings.Contains(text, part) {
			t.Errorf("%q is not in %s", part, text)
		}
	}
	if strings.Contains(text, "sesame") || len(text) > 6000 {
		t.Errorf("it says too much: %s", text)
	}
}

func TestTheOutputOfABuildIsReportedWithoutSecrets(t *testing.T) {
	b, _ := builder(t, "fail")
	a := builds(t, "everything")
	a.DisplayName = "Web/Image"
	var board activity.Board
	_, _ = b.Image(activity.With(t.Context(), &board), a)
	if _, lines := board.Take(); len(lines) != 500 || lines[499] != (activity.Line{Name: "Web/Image", Text: "step 499 with ***"}) {
		t.Errorf("got %q", lines)
	}
	if got := masked("#5 second line", []assembly.Setting{{Name: "SSH_KEY", Value: "first line\r\nsecond line"}}); got != "#5 ***" {
		t.Errorf("a line of a secret is shown as %q", got)
	}
}

func TestBuildErrorsAreExplained(t *testing.T) {
	missing := builds(t, "PLAIN1")
	missing.Path = t.TempDir()
	for _, c := range []struct {
		name, do, want string
		asset          assembly.Asset
		none           bool
		change         func(*Builder)
	}{
		{name: "no Dockerfile", asset: missing, want: "there is no " + filepath.Join(missing.Path, "Dockerfile")},
		{name: "not installed", asset: builds(t, "PLAIN1"), want: "is not installed", none: true, change: func(b *Builder) { b.Command = "no-such-builder" }},
		{name: "no such file", asset: builds(t, "PLAIN1"), want: "is not installed", none: true, change: func(b *Builder) { b.Command = "/no/such/builder" }},
		{name: "nothing behind the client", do: "away", asset: builds(t, "PLAIN1"), want: "Cannot connect", none: true},
		{name: "hangs", do: "hang", asset: builds(t, "PLAIN1"), want: "has printed nothing for", change: func(b *Builder) { b.Silence = 300 * time.Millisecond }},
		{name: "command without an image", asset: executable(t, "true"), want: "has not printed the name of an image"},
		{name: "command that fails", asset: executable(t, "echo no disk >&2; exit 3"), want: "no disk"},
	} {
		t.Run(c.name, func(t *testing.T) {
			b, _ := builder(t, c.do)
			if c.change != nil {
				c.change(b)
			}
			_, err := b.Image(t.Context(), c.asset)
			var none *NoBuilder
			if err == nil || !strings.Contains(err.Error(), c.want) || errors.As(err, &none) != c.none {
				t.Errorf("the error is %v, want %q", err, c.want)
			}
		})
	}
}

// executable returns an asset that a shell script builds.
func executable(t *testing.T, script string) assembly.Asset {
	return assembly.Asset{ID: "made", Kind: assembly.AssetImage, Executable: []string{"sh", "-c", script}, Manifest: filepath.Join(t.TempDir(), "assets.json")}
}

func TestACommandNamesTheImage(t *testing.T) {
	b, calls := builder(t, "")
	i, err := b.Image(t.Context(), executable(t, "echo working >&2; echo '  made:1 '"))
	if err != nil {
		t.Fatal(err)
	}
	defer i.Close()
	if got := calls(); len(got) != 1 || got[0].Args[0] != "save" || got[0].Args[1] != "made:1" {
		t.Errorf("the builder was called: %v", got)
	}
}

func TestABuildEndsWithItsContext(t *testing.T) {
	b, _ := builder(t, "hang")
	ctx, stop := context.WithCancel(t.Context())
	defer stop()
	b.Output = writer(func(p []byte) { stop() }) // cancel as soon as the build prints something
	if _, err := b.Image(ctx, builds(t, "PLAIN1")); !errors.Is(err, context.Canceled) {
		t.Errorf("got %v, want %v", err, context.Canceled)
	}
}

type writer func([]byte)

func (w writer) Write(p []byte) (int, error) { w(p); return len(p), nil }

func TestAnImageThatSeveralPlacesNeedIsBuiltOnce(t *testing.T) {
	b, calls := builder(t, "remember")
	asset := builds(t, "everything")

	var places sync.WaitGroup
	for range 3 {
		places.Go(func() {
			built, err := b.Image(t.Context(), asset)
			if err != nil {
				t.Error(err)
				return
			}

			built.Close()
		})
	}
	places.Wait()

	if built := slices.DeleteFunc(calls(), func(c call) bool { return c.Args[0] != "build" }); len(built) != 1 {
		t.Errorf("the image was built %d times", len(built))
	}
}

func TestABuilderIsLoggedInOnce(t *testing.T) {
	b, calls := builder(t, "")
	for range 2 {
		b.logIn(t.Context(), "registry.test", "AWS", "password")
	}
	if got := calls(); len(got) != 1 || !slices.Equal(got[0].Args, []string{"login", "--username", "AWS", "--password-stdin", "registry.test"}) {
		t.Errorf("called %v", got)
	}
}

// sample is an image with three layers, the same in every process.
func sample() v1.Image {
	i, err := random.Image(3000, 3, random.WithSource(rand.NewSource(1)))
	if err != nil {
		panic(err)
	}
	return i
}
