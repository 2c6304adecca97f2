package synth

import (
	"os"
	"path/filepath"
	"slices"
	"testing"

	"github.com/slipway-cdk/slipway/pkg/state/moves"
)

func TestTheAssemblyHasTheMovesOnlyWhileTheAppDoes(t *testing.T) {
	dir := t.TempDir()
	for name, text := range map[string]string{"web.json": `{"Resources": {"A": {"Type": "AWS::SNS::Topic"}}}`, moves.FileName: `{"moves": []}`} {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	for _, want := range []bool{true, false} {
		asm, err := Run(t.Context(), Options{App: "web.json", WorkDir: dir, Env: []string{}})
		if err != nil {
			t.Fatal(err)
		}
		if got := slices.Contains(asm.Documents(), filepath.Join(asm.Dir, moves.FileName)); got != want {
			t.Errorf("the assembly has the file: %t, want %t", got, want)
		}
		if err := os.RemoveAll(filepath.Join(dir, moves.FileName)); err != nil {
			t.Fatal(err)
		}
	}
}
