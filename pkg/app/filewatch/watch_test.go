package filewatch

import (
	"errors"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"testing"
	"time"
)

func TestWhichFilesAreWatched(t *testing.T) {
	root := filepath.FromSlash("/repo/app")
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
		{[]string{"../other/**"}, []string{"**/.*"}, "../other/stack.ts", true},
		{[]string{"../other/**"}, []string{"**/node_modules"}, "../other/node_modules/x.js", false},
		{[]string{"../other"}, []string{"../other/dist"}, "../other/dist/x.js", false},
		{[]string{".."}, []string{"cdk.out"}, "lib/stack.ts", true},
		{[]string{"../**"}, []string{"cdk.out"}, "cdk.out/manifest.json", false},
	} {
		files := Files{Root: root, Include: c.include, Exclude: c.exclude}
		if got := files.Has(filepath.Join(root, filepath.FromSlash(c.path))); got != c.want {
			t.Errorf("%v without %v has %s: %v", c.include, c.exclude, c.path, got)
		}
	}
}

// tree is a repository whose directory "app" is watched.
type tree struct {
	*testing.T
	dir     string
	watcher *Watcher
}

func (r *tree) must(err error) {
	r.Helper()
	if err != nil {
		r.Fatal(err)
	}
}

func (r *tree) path(name string) string { return filepath.Join(r.dir, filepath.FromSlash(name)) }

func (r *tree) write(name, content string) {
	r.Helper()
	r.must(errors.Join(os.MkdirAll(filepath.Dir(r.path(name)), 0o755), os.WriteFile(r.path(name), []byte(content), 0o644)))
}

func (r *tree) open(include ...string) {
	r.Helper()
	var err error
	r.watcher, err = Open(Files{Root: r.path("app"), Include: include, Exclude: []string{"cdk.out", "**/node_modules", "**/.*"}})
	r.must(err)
	r.Cleanup(func() { _ = r.watcher.Close() })
}

func (r *tree) pending(want ...string) {
	r.Helper()
	if got, err := r.watcher.Pending(r.Context()); err != nil || !slices.Equal(got, want) {
		r.Errorf("%q have changed, want %q: %v", got, want, err)
	}
}

// notices saves a file, and waits until the operating system has reported that very file.
func (r *tree) notices(name, content, want string) {
	r.Helper()
	r.write(name, content)
	resolved, err := filepath.EvalSymlinks(r.path(name))
	r.must(err)
	for reported := false; !reported; {
		<-r.watcher.wake
		r.watcher.mu.Lock()
		reported = r.watcher.written[resolved]
		r.watcher.mu.Unlock()
	}
	r.pending(want)
}

func TestSavesReturnsAChangedFile(t *testing.T) {
	r := &tree{T: t, dir: t.TempDir()}
	r.write("app/cdk.out/manifest.json", "1")
	r.open("**")
	r.write("app/cdk.out/manifest.json", "2")
	r.write("app/lib/stack.py", "1")
	if got, err := r.watcher.Saves(t.Context(), false); err != nil || !slices.Equal(got, []string{"lib/stack.py"}) {
		t.Errorf("got %q, %v", got, err)
	}
}

func TestOnlyOtherBytesAreAChange(t *testing.T) {
	r := &tree{T: t, dir: t.TempDir()}
	r.write("app/a", "1")
	r.open("**")
	r.write("app/a", "1")
	recent := time.Now().Add(time.Hour)
	r.must(os.Chtimes(r.path("app/a"), recent, recent))
	r.pending()
	if got := r.watcher.Rewritten(); !slices.Equal(got, []string{"a"}) {
		t.Errorf("%q are rewritten", got)
	}
	// A second save within the resolution of the clock has the same size and time.
	r.write("app/a", "2")
	r.must(os.Chtimes(r.path("app/a"), recent, recent))
	r.pending("a")
}

func TestARenamedDirectoryIsStillWatched(t *testing.T) {
	if runtime.GOOS == "windows" {
		t.Skip("Windows can't rename a directory that contains a watched one")
	}
	r := &tree{T: t, dir: t.TempDir()}
	r.write("app/src/deep/a", "1")
	r.open("**")
	r.must(os.Rename(r.path("app/src"), r.path("app/fn")))
	r.pending("fn/deep/a", "src/deep/a")
	r.notices("app/fn/deep/a", "2", "fn/deep/a")
}

func TestLinksAndOtherDirectoriesAreWatched(t *testing.T) {
	if runtime.GOOS == "windows" {
		t.Skip("links need a privilege")
	}
	r := &tree{T: t, dir: t.TempDir()}
	ignored := []string{"app/cdk.out/a", "shared/node_modules/a", "src/.a", "other/a", "packages/a"}
	for _, name := range append([]string{"app/a", "shared/a", "single/a", "src/a", "app/volume/a"}, ignored...) {
		r.write(name, "1")
	}
	for link, target := range map[string]string{
		"app/shared": "../shared", "app/single": "../single/a", "app/later": "../single/b", "app/out": "cdk.out", "app/node_modules": "../packages",
		"app/self": ".", "shared/back": "../app", "app/loop": "loop",
	} {
		r.must(os.Symlink(target, r.path(link)))
	}
	r.must(os.Chmod(r.path("app/volume"), 0))
	t.Cleanup(func() { _ = os.Chmod(r.path("app/volume"), 0o755) })
	r.open("**", "../src/**")
	for _, name := range ignored {
		r.write(name, "2")
	}
	r.pending()
	r.notices("app/a", "2", "a")
	r.notices("shared/a", "2", "shared/a")
	r.notices("single/a", "2", "single")
	r.notices("single/b", "2", "later")
	r.notices("src/a", "2", "../src/a")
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
		for _, paths := range w.last.watched {
			rel, _ := relative(root, paths[0])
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

func TestSavesCanReportAFileWithTheSameContent(t *testing.T) {
	r := &tree{T: t, dir: t.TempDir()}
	r.write("app/lib/stack.ts", "same")
	r.open("**")

	r.write("saved", "same")
	r.must(os.Rename(r.path("saved"), r.path("app/lib/stack.ts")))
	got, err := r.watcher.Saves(t.Context(), true)
	r.must(err)
	if want := []string{"lib/stack.ts"}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}
