package style

import (
	"os"
	"os/exec"
	"path/filepath"
	"testing"

	"github.com/slipway-cdk/slipway/internal/testsupport/testfiles"
)

// The installer of Git for Windows sets core.autocrlf, and the program embeds files that don't work with CRLF.
func TestInRepoACheckoutOnWindowsHasUnixLineEndings(t *testing.T) {
	attributes, err := os.ReadFile("../../../.gitattributes")
	if err != nil {
		t.Fatal(err)
	}
	const text = "one\ntwo\n"
	dir := testfiles.Dir(t, map[string]string{".gitattributes": string(attributes), "npx.sh": text})

	for _, args := range [][]string{{"init"}, {"add", "."}, {"checkout-index", "--all", "--prefix=clone/"}} {
		git := exec.CommandContext(t.Context(), "git", append([]string{"-C", dir, "-c", "core.autocrlf=true"}, args...)...)
		git.Env = []string{"PATH=" + os.Getenv("PATH")} // In a hook, variables would point Git to this repository.
		if out, err := git.CombinedOutput(); err != nil {
			t.Fatalf("git %s: %v: %s", args[0], err, out)
		}
	}

	if got, err := os.ReadFile(filepath.Join(dir, "clone", "npx.sh")); string(got) != text {
		t.Errorf("the checkout has %q (%v), want %q", got, err, text)
	}
}
