package assembly

import (
	"fmt"
	"path/filepath"
	"strings"
	"testing"

	"github.com/slipway-cdk/slipway/internal/testsupport/testfiles"
)

// stageWithAsset writes an assembly whose Stage has a file asset with the given source.
func stageWithAsset(t *testing.T, source string) string {
	dir := t.TempDir()
	testfiles.WriteStages(t, dir, map[string][]testfiles.Stack{"Dev": {{ID: "Web", Assets: "assets.json"}}}, map[string]string{"Dev-Web": emptyTemplate})
	testfiles.Write(t, dir, "asset.abc/index.js", "")
	testfiles.Write(t, dir, "Dev/assets.json", fmt.Sprintf(`{"version": "48.0.0", "files": {"abc": {
		"source": {"path": %q, "packaging": "zip"}, "destinations": {"d": {"bucketName": "b", "objectKey": "abc.zip"}}}}}`, source))
	return dir
}

func TestTheAssetOfAStageFromWindowsIsFound(t *testing.T) {
	asm, err := Read(stageWithAsset(t, `..\asset.abc`))
	if err != nil {
		t.Fatal(err)
	}

	if got, want := asm.Stacks[0].Assets[0].Path, filepath.Join(asm.Dir, "asset.abc"); got != want {
		t.Errorf("the asset is at %s, want %s", got, want)
	}
}

func TestBackslashesDoNotLeadOutOfTheAssembly(t *testing.T) {
	for _, source := range []string{`..\..\other`, `..\asset.abc/..\..\other`, `\other`, `\\host\share`} {
		if _, err := Read(stageWithAsset(t, source)); err == nil || !strings.Contains(err.Error(), "outside of the cloud assembly") {
			t.Errorf("%s: got %v, want it to lie outside of the assembly", source, err)
		}
	}
}
