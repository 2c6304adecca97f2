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
// Three other bugs cause no failure in 5,000 simulations, because other mechanisms compensate for them. Tests in pkg/run cover them.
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
	// invariant is the name of the invariant that the bug must violate, and test is the test that plays the histories.
	invariant, test string
	// seed is the first seed to play. A rare bug names the seed that has found it.
	seed string
	// files are the files that the patch changes.
	files []string
}

var (
	mutantHeader = regexp.MustCompile(`^Bug: .+\nCaught by: (.+)\n(?:Played by: (\w+)\n)?(?:From seed: (\d+)\n)?\n`)
	patchedFile  = regexp.MustCompile(`(?m)^--- a/(.+)$`)
	violatedBy   = regexp.MustCompile(`(?m)^violated by seed (\d+), history \d+: (.*)$`)
)

func readMutant(t *testing.T, patch string) mutant {
	t.Helper()
	body := readFile(t, patch)
	header := mutantHeader.FindStringSubmatch(body)
	if header == nil {
		t.Fatalf("%s does not say what its bug is and which invariant catches it", patch)
	}
	m := mutant{path: filepath.Join(root(t), "pkg", "sim", patch), invariant: header[1], test: cmp.Or(header[2], "TestHistories")}
	m.seed = cmp.Or(header[3], "1")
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
		if !strings.Contains(source, strconv.Quote(m.invariant)) {
			t.Errorf("the simulation has no invariant %q", m.invariant)
		}
	})
}

// TestMutants fails for a bug that violates only other invariants than the one which its patch names.
func TestMutants(t *testing.T) {
	if *mutants == 0 {
		t.Skip("it takes many minutes; make sim-mutants runs it")
	}
	eachMutant(t, func(t *testing.T, m mutant) {
		play := exec.CommandContext(t.Context(), "go", "test", "-vet=off", "-overlay", m.apply(t), "-run", "^"+m.test+"$", "-timeout", "60m",
			"-args", "-seeds", strconv.Itoa(*mutants), "-seed", m.seed, "-brief", "-keep", "10", "-until", m.invariant)
		out, err := play.CombinedOutput()
		for _, match := range violatedBy.FindAllStringSubmatch(string(out), -1) {
			if match[2] == m.invariant {
				t.Log(match[0])
				return
			}
		}
		t.Errorf("no history has violated the invariant %q: %v\n%.3000s", m.invariant, err, out)
	})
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
