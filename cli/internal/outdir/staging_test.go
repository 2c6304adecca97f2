package outdir

import (
	"os"
	"path/filepath"
	"slices"
	"testing"

	"github.com/slipway-cdk/slipway/internal/testsupport/testfiles"
	"github.com/slipway-cdk/slipway/pkg/lib/collections"
)

func TestOnlyNewAssetsThatWereNotKeptAreDiscarded(t *testing.T) {
	dir := testfiles.Dir(t, map[string]string{"asset.old/index.py": ""})
	var staging Staging
	synthesize := func(files ...string) {
		end, err := staging.Begin(dir)
		if err != nil {
			t.Fatal(err)
		}
		defer end()
		for _, name := range files {
			testfiles.Write(t, dir, name, "")
		}
	}

	synthesize("asset.kept/index.py")
	staging.Keep()
	synthesize("asset.undecided/index.py")
	synthesize("asset.new/index.py", "asset.new.zip", "asset.failed-building/log", "manifest.json")
	if err := staging.Discard(); err != nil {
		t.Fatal(err)
	}

	entries, err := os.ReadDir(dir)
	if err != nil {
		t.Fatal(err)
	}
	want := []string{"asset.failed-building", "asset.kept", "asset.old", "manifest.json"}
	if got := collections.Map(entries, os.DirEntry.Name); !slices.Equal(got, want) {
		t.Errorf("the assembly has %q, want %q", got, want)
	}
}

func TestWhatAKilledSynthesisHasStagedIsDiscarded(t *testing.T) {
	dir := testfiles.Dir(t, map[string]string{"asset.old/index.py": ""})
	if _, err := new(Staging).Begin(dir); err != nil {
		t.Fatal(err)
	}
	testfiles.Write(t, dir, "asset.half/index.py", "")

	if _, err := new(Staging).Begin(dir); err != nil {
		t.Fatal(err)
	}

	if got := assetsIn(dir); !slices.Equal(got, []string{"asset.old"}) {
		t.Errorf("the assembly has %q, want only asset.old", got)
	}
}

func TestAnEmptyAssetIsStagedAgain(t *testing.T) {
	dir := testfiles.Dir(t, map[string]string{"asset.file.txt": ""})
	if err := os.Mkdir(filepath.Join(dir, "asset.empty"), 0o777); err != nil {
		t.Fatal(err)
	}

	if _, err := new(Staging).Begin(dir); err != nil {
		t.Fatal(err)
	}

	if got := assetsIn(dir); !slices.Equal(got, []string{"asset.file.txt"}) {
		t.Errorf("the assembly has %q, want only asset.file.txt", got)
	}
}
