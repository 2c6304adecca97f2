package filewatch

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"
)

func TestWhichFilesAreWatched(t *testing.T) {
	root := filepath.FromSlash("/app")
	for _, c := range []struct {
		include, exclude []string
		path             string
		want             bool
	}{
		{[]string{"**"}, nil, "lib/stack.ts", true},
		{[]string{"**"}, []string{"**/*.js"}, "lib/stack.js", false},
		{[]string{"**"}, []string{"**/node_modules"}, "lambda/node_modules/x/index.ts", false},
		{[]string{"**"}, []string{"**/.*"}, ".git/HEAD", false},
		{[]string{"**"}, []string{"cdk.out"}, "cdk.output/readme", true},
		{[]string{"lib"}, nil, "lib/deep/stack.ts", true},
		{[]string{"lib"}, nil, "library/stack.ts", false},
		{[]string{"lib/**/*.py", "app.py"}, nil, "app.py", true},
		{[]string{"lib/**/*.py", "app.py"}, nil, "bin/app.py", false},
		{[]string{"**"}, nil, "../other/stack.ts", false},
	} {
		files := Files{Root: root, Include: c.include, Exclude: c.exclude}
		if got := files.Has(filepath.Join(root, filepath.FromSlash(c.path))); got != c.want {
			t.Errorf("%v without %v has %s: %v", c.include, c.exclude, c.path, got)
		}
	}
}

func TestAChangeIsReportedAfterAQuietPeriod(t *testing.T) {
	root := t.TempDir()
	write := func(path string) {
		t.Helper()
		path = filepath.Join(root, filepath.FromSlash(path))
		if err := errors.Join(os.MkdirAll(filepath.Dir(path), 0o755), os.WriteFile(path, []byte(time.Now().String()), 0o644)); err != nil {
			t.Fatal(err)
		}
	}
	write("cdk.out/manifest.json")
	w, err := Open(Files{Root: root, Include: []string{"**"}, Exclude: []string{"cdk.out"}})
	if err != nil {
		t.Fatal(err)
	}
	defer w.Close() //nolint:errcheck // an error during test cleanup does not matter
	next := func(want string) {
		t.Helper()
		if got, err := w.Next(t.Context()); err != nil || got != want {
			t.Errorf("%q has changed, want %q: %v", got, want, err)
		}
	}
	write("app.py")
	next("app.py")
	write("cdk.out/manifest.json")
	if err := os.Mkdir(filepath.Join(root, "lib"), 0o755); err != nil {
		t.Fatal(err)
	}
	next("lib")
	write("lib/stack.py")
	next("lib/stack.py")
	ctx, cancel := context.WithTimeout(t.Context(), 2*quietPeriod)
	defer cancel()
	if got, err := w.Next(ctx); !errors.Is(err, context.DeadlineExceeded) {
		t.Errorf("without a change: %q, %v", got, err)
	}
}

func TestAMissingDirectoryCannotBeWatched(t *testing.T) {
	if _, err := Open(Files{Root: filepath.Join(t.TempDir(), "gone"), Include: []string{"**"}}); err == nil {
		t.Error("a directory that does not exist is watched")
	}
}

func TestOnlyDirectoriesThatCanContainASelectedFileAreWatched(t *testing.T) {
	root := t.TempDir()
	for _, dir := range []string{"lib/deep", "src/a/handler", "src/a/test", "venv/lib"} {
		if err := os.MkdirAll(filepath.Join(root, dir), 0o755); err != nil {
			t.Fatal(err)
		}
	}
	for include, want := range map[string]string{
		"app.py":                  ".",
		"lib":                     ". lib lib/deep",
		"lib/**":                  ". lib lib/deep",
		"lib/stack.ts":            ". lib",
		"lib/**/*.py":             ". lib lib/deep",
		"src/*/handler/*.ts":      ". src src/a src/a/handler",
		"{lib,src}/*.ts":          ". lib src",
		"src/{a/handler,b}/*.ts":  ". src src/a src/a/handler",
		"{lib/deep,other}/app.py": ". lib lib/deep src src/a src/a/handler venv venv/lib",
		"**/*.ts":                 ". lib lib/deep src src/a src/a/handler venv venv/lib",
	} {
		files := Files{Root: root, Include: []string{include}, Exclude: []string{"**/test"}}
		w, err := Open(files)
		if err != nil {
			t.Fatal(err)
		}
		var watched []string
		for _, dir := range w.events.WatchList() {
			rel, _ := files.relative(dir)
			watched = append(watched, rel)
		}
		slices.Sort(watched)
		if got := strings.Join(watched, " "); got != want {
			t.Errorf("for %s the watched directories are %q, want %q", include, got, want)
		}
		if err := w.Close(); err != nil {
			t.Fatal(err)
		}
	}
}
