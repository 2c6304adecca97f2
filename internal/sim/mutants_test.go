package sim

import (
	"cmp"
	"encoding/json"
	"flag"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"testing"

	"github.com/slipway-cdk/slipway/internal/testsupport/testfiles"
)

// mutants is the maximum number of simulations to run for each mutant (a deliberately introduced bug).
var mutants = flag.Int("mutants", 0, "play up to this many histories of every mutant in testdata/mutants, and fail if one keeps its invariant")

// patches lists the patches for mutation testing. Each patch adds one documented bug to the product.
//
// Three other bugs cause no failure in 5,000 simulations, because other mechanisms compensate for them. Tests in pkg/engine/run cover them.
//
// The first is that recovery does not wait for leases to expire. The dead run's late writes are still rejected, and client tokens identify
// the requests that had started.
//
// The second is that a recovery applies results after another recovery has finished. That is harmless, because saves are conditional and
// applying results is idempotent.
//
// The third is that results are ordered by the processes' clocks.
func patches(t *testing.T) []string {
	t.Helper()
	list, err := filepath.Glob("testdata/mutants/*.patch")
	if err != nil || len(list) < 12 {
		t.Fatalf("%d mutants, %v", len(list), err)
	}
	return list
}

// root is the directory of the module.
func root(t *testing.T) string {
	t.Helper()
	dir, err := filepath.Abs("../..")
	if err != nil {
		t.Fatal(err)
	}
	return dir
}

// mutant is a patch in testdata/mutants.
type mutant struct {
	path string
	// invariant is the name of the invariant that the bug must violate, and playedBy is the test that plays the histories.
	invariant, playedBy string
	// testDir and test name a scripted test that the bug must fail. A bug that few histories reach needs one, because the history of a
	// seed changes with the engine's calls and the simulation's random draws.
	testDir, test string
	// files are the files that the patch changes.
	files []string
}

var (
	mutantHeader = regexp.MustCompile(`^Bug: .+\n(?:Caught by: (.+)\n(?:Played by: (\w+)\n)?)?(?:Fails: ([\w/]+)\.(Test\w+)\n)?\n`)
	patchedFile  = regexp.MustCompile(`(?m)^--- a/(.+)$`)
	violatedBy   = regexp.MustCompile(`(?m)^violated by seed (\d+), history \d+: (.*)$`)
)

func readMutant(t *testing.T, patch string) mutant {
	t.Helper()
	body := readFile(t, patch)
	header := mutantHeader.FindStringSubmatch(body)
	if header == nil || (header[1] == "" && header[4] == "") {
		t.Fatalf("%s does not say what its bug is, and which invariant or test catches it", patch)
	}

	m := mutant{
		path:      filepath.Join(root(t), "internal", "sim", patch),
		invariant: header[1], playedBy: cmp.Or(header[2], "TestHistories"),
		testDir: header[3], test: header[4],
	}
	for _, match := range patchedFile.FindAllStringSubmatch(body, -1) {
		m.files = append(m.files, match[1])
	}
	return m
}

// apply patches copies of the mutant's files, and returns the overlay file with which the go command compiles the copies.
func (m mutant) apply(t *testing.T) (overlay string) {
	t.Helper()
	originals := map[string]string{}
	for _, name := range m.files {
		originals[name] = readFile(t, filepath.Join(root(t), name))
	}
	apply := exec.CommandContext(t.Context(), "git", "apply", m.path)
	apply.Dir = testfiles.Dir(t, originals)
	// Inside a repository, git would skip the patch without an error.
	apply.Env = append(os.Environ(), "GIT_CEILING_DIRECTORIES="+filepath.Dir(apply.Dir))
	if out, err := apply.CombinedOutput(); err != nil {
		t.Fatalf("the patch does not apply: %v: %s", err, out)
	}
	copies := map[string]string{}
	for _, name := range m.files {
		copies[filepath.Join(root(t), name)] = filepath.Join(apply.Dir, name)
	}
	body, err := json.Marshal(map[string]any{"Replace": copies})
	if err != nil {
		t.Fatal(err)
	}
	return filepath.Join(testfiles.Dir(t, map[string]string{"overlay.json": string(body)}), "overlay.json")
}

func eachMutant(t *testing.T, test func(*testing.T, mutant)) {
	for _, patch := range patches(t) {
		t.Run(strings.TrimSuffix(filepath.Base(patch), ".patch"), func(t *testing.T) { test(t, readMutant(t, patch)) })
	}
}

func TestTheMutantsStillApply(t *testing.T) {
	source := readFiles(t, "*.go")
	eachMutant(t, func(t *testing.T, m mutant) {
		m.apply(t)
		if m.invariant != "" && !strings.Contains(source, strconv.Quote(m.invariant)) {
			t.Errorf("the simulation has no invariant %q", m.invariant)
		}
		if m.test != "" && !strings.Contains(readFiles(t, filepath.Join(root(t), m.testDir, "*_test.go")), "\nfunc "+m.test+"(") {
			t.Errorf("%s has no test %s", m.testDir, m.test)
		}
	})
}

// TestMutants fails for a bug that escapes the invariant or the test which its patch names, even if others catch it.
func TestMutants(t *testing.T) {
	if *mutants == 0 {
		t.Skip("it takes many minutes; make sim-mutants runs it")
	}
	eachMutant(t, func(t *testing.T, m mutant) {
		t.Parallel()
		overlay := m.apply(t)
		if m.test != "" {
			m.expectFailure(t, overlay)
		}
		if m.invariant != "" {
			m.expectViolation(t, overlay)
		}
	})
}

// goTest returns the command that runs one test with a mutant's overlay. It has the flags of `make test`, and so shares its compilation.
func goTest(t *testing.T, overlay, test string, testFlags ...string) *exec.Cmd {
	args := []string{"test", "-tags", "lambda.norpc", "-vet=off", "-timeout", "120m", "-overlay", overlay, "-run", "^" + test + "$", "-args"}
	return exec.CommandContext(t.Context(), "go", append(args, testFlags...)...)
}

// expectFailure runs the mutant's scripted test. A patch that does not compile does not count as caught.
func (m mutant) expectFailure(t *testing.T, overlay string) {
	test := goTest(t, overlay, m.test)
	test.Dir = filepath.Join(root(t), m.testDir)
	out, err := test.CombinedOutput()

	if !strings.Contains(string(out), "--- FAIL: "+m.test+" ") {
		t.Errorf("the bug does not fail %s: %v\n%.3000s", m.test, err, out)
		return
	}
	t.Logf("%.500s", out)
}

// expectViolation plays histories until one violates the mutant's invariant.
func (m mutant) expectViolation(t *testing.T, overlay string) {
	play := goTest(t, overlay, m.playedBy, "-seeds", strconv.Itoa(*mutants), "-seed", "1", "-brief", "-keep", "10", "-until", m.invariant)
	out, err := play.CombinedOutput()

	for _, match := range violatedBy.FindAllStringSubmatch(string(out), -1) {
		if match[2] == m.invariant {
			t.Log(match[0])
			return
		}
	}
	t.Errorf("no history has violated the invariant %q: %v\n%.3000s", m.invariant, err, out)
}

func readFile(t *testing.T, name string) string {
	t.Helper()
	body, err := os.ReadFile(name)
	if err != nil {
		t.Fatal(err)
	}
	return string(body)
}

// readFiles concatenates the files that match a pattern.
func readFiles(t *testing.T, pattern string) string {
	t.Helper()
	names, err := filepath.Glob(pattern)
	if err != nil {
		t.Fatal(err)
	}
	var all strings.Builder
	for _, name := range names {
		all.WriteString(readFile(t, name))
	}
	return all.String()
}
