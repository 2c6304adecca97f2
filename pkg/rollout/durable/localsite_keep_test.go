package durable

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/slipway-cdk/slipway/pkg/app/assembly"
)

func TestOnlyWhatStaysTheSameIsKept(t *testing.T) {
	dir := t.TempDir()
	site := LocalSite{Dir: t.TempDir()}
	if err := os.CopyFS(dir, fstest.MapFS{"manifest.json": {}, "asset.new/index.js": {}, "asset.old/index.js": {}}); err != nil {
		t.Fatal(err)
	}
	keep := func(a assembly.Asset) error {
		return site.Copy("1", &assembly.Assembly{Dir: dir, Stacks: []*assembly.Stack{{Assets: []assembly.Asset{a}}}})
	}
	for why, a := range map[string]assembly.Asset{"outside of it": {Path: t.TempDir()}, "built by a command": {Executable: []string{"make"}}} {
		if err := keep(a); err == nil || !strings.Contains(err.Error(), why) {
			t.Errorf("got %v, want an error containing %q", err, why)
		}
	}
	err := keep(assembly.Asset{Path: filepath.Join(dir, "asset.new")})
	if kept, _ := filepath.Glob(filepath.Join(site.folder("1"), "*", "index.js")); err != nil || len(kept) != 1 || !strings.Contains(kept[0], "asset.new") {
		t.Errorf("kept %v, %v", kept, err)
	}
}

func TestALinkThatTheManifestForbidsIsNotCopied(t *testing.T) {
	project := t.TempDir()
	if err := os.CopyFS(project, fstest.MapFS{"key": {}, "cdk.out/manifest.json": {}, "cdk.out/asset.1/index.js": {}}); err != nil {
		t.Fatal(err)
	}
	dir := filepath.Join(project, "cdk.out")
	a := assembly.Asset{Path: filepath.Join(dir, "asset.1"), RejectExternalLinks: true}
	if err := os.Symlink("../../key", filepath.Join(a.Path, "key")); err != nil {
		t.Fatal(err)
	}

	err := LocalSite{Dir: t.TempDir()}.Copy("1", &assembly.Assembly{Dir: dir, Stacks: []*assembly.Stack{{Assets: []assembly.Asset{a}}}})

	if err == nil || !strings.Contains(err.Error(), "leads outside it") {
		t.Errorf("got %v, want the link to be refused", err)
	}
}
