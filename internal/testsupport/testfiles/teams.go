package testfiles

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
)

// TeamsPolicy returns the admission policy that the script of examples/teams builds, after the given pairs of texts have been replaced in
// the script. If the script fails, it returns the script's message and an error.
func TeamsPolicy(t testing.TB, edits ...string) (string, error) {
	t.Helper()
	dir := t.TempDir()
	if err := os.CopyFS(dir, os.DirFS(filepath.Join(Root(t), "examples", "teams"))); err != nil {
		t.Fatal(err)
	}

	script := filepath.Join(dir, "setup.sh")
	text, err := os.ReadFile(script)
	if err != nil {
		t.Fatal(err)
	}
	Write(t, dir, "setup.sh", strings.NewReplacer(edits...).Replace(string(text)))

	out, err := exec.CommandContext(t.Context(), "bash", script, "--print-policy").CombinedOutput()
	return string(out), err
}
