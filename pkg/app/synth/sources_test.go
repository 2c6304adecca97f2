package synth

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/slipway-cdk/slipway/pkg/lib/diag"
)

func TestWatchPatternsAreNormalized(t *testing.T) {
	for watch, want := range map[string]bool{
		`{"include": "./**"}`:                 true,
		`{"include": "."}`:                    true,
		`{"include": ["lib/"]}`:               true,
		`{"include": ["./lib/*.ts"]}`:         true,
		`{"include": ["./bin/"]}`:             false,
		`{"include": ["**", "!./lib/*.ts"]}`:  false,
		`{"exclude": ["./lib/"]}`:             false,
		`{"exclude": ["", "./lib/stack.js"]}`: true,
	} {
		dir := t.TempDir()
		if err := os.WriteFile(filepath.Join(dir, "cdk.json"), []byte(`{"app": "node app.js", "watch": `+watch+`}`), 0o600); err != nil {
			t.Fatal(err)
		}
		files, err := Sources(Options{WorkDir: dir, Env: []string{}})
		if got := files.Has(filepath.Join(dir, "lib", "stack.ts")); err != nil || got != want {
			t.Errorf("%s watches lib/stack.ts: %v, want %v; error: %v", watch, got, want, err)
		}
	}
}

func TestASubdirectoryNamesTheDirectoryOfItsApp(t *testing.T) {
	dir := t.TempDir()
	if err := os.WriteFile(filepath.Join(dir, "cdk.json"), []byte(`{"app": "node app.js"}`), 0o600); err != nil {
		t.Fatal(err)
	}
	_, err := Sources(Options{WorkDir: filepath.Join(dir, "lib", "deep"), Env: []string{}})
	if list := diag.From(err); len(list) != 1 || list[0].Next != "Run the command in "+dir+", which has a cdk.json." {
		t.Errorf("got %+v", list)
	}
}
