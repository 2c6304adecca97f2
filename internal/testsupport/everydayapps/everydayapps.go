// Package everydayapps synthesizes the CDK apps of examples/everyday for tests. It also runs the scripts of the other examples.
package everydayapps

import (
	"bytes"
	"cmp"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/slipway-cdk/slipway/internal/testsupport/sample"
	"github.com/slipway-cdk/slipway/internal/testsupport/testfiles"
)

// Project returns the Node.js project in which the CDK is installed. `make test-newest-cdk` names one with the newest CDK.
func Project(t testing.TB) string {
	t.Helper()
	return cmp.Or(os.Getenv("SLIPWAY_TEST_CDK"), filepath.Join(testfiles.Root(t), "examples", "orders"))
}

// Names returns the sorted names of all apps.
func Names(t testing.TB) []string {
	t.Helper()
	return strings.Fields(RunScript(t, "everyday/synth.ts", ""))
}

// Choose returns the apps that APP names, or else a sample.
func Choose(t testing.TB, all []string) []string {
	t.Helper()
	if named := strings.Fields(os.Getenv("SLIPWAY_TEST_ONLY")); len(named) > 0 {
		return named
	}
	return sample.Of(t, all)
}

// Synthesize builds the chosen apps in one process. It returns the names of all apps, and a directory with the assemblies NAME/first,
// NAME/changed and NAME/failing.
func Synthesize(t testing.TB, chosen []string) (dir string, all []string) {
	t.Helper()
	dir = t.TempDir()
	return dir, strings.Fields(RunScript(t, "everyday/synth.ts", dir, chosen...))
}

// RunScript runs a script below examples that synthesizes apps into dir. It returns the script's output.
func RunScript(t testing.TB, name, dir string, args ...string) string {
	t.Helper()
	script := filepath.Join(testfiles.Root(t), "examples", name)
	node := exec.CommandContext(t.Context(), "node", append([]string{"--import", "tsx", script, dir}, args...)...)
	node.Dir = Project(t)
	// The CDK's own validation of the templates would take ten times as long as the synthesis.
	node.Env = append(os.Environ(), "NODE_PATH=node_modules", "CDK_VALIDATION=false")
	var stderr bytes.Buffer
	node.Stderr = &stderr
	out, err := node.Output()
	if err != nil {
		t.Fatalf("synthesizing the apps, which needs `npm ci` in examples/orders: %v\n%s", err, &stderr)
	}
	return string(out)
}
