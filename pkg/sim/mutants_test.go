package sim

import (
	"bytes"
	"flag"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"testing"
	"time"
)

// mutants is the maximum number of simulations to run for each mutant (a deliberately introduced bug).
var mutants = flag.Int("mutants", 0, "play up to this many histories of every mutant in testdata/mutants, and fail if one keeps all invariants")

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

func TestTheMutantsStillApply(t *testing.T) {
	if _, err := exec.LookPath("git"); err != nil {
		t.Skip("there is no git to apply them with")
	}
	dir := root(t)
	for _, patch := range patches(t) {
		body, err := os.ReadFile(patch)
		if err != nil {
			t.Fatal(err)
		}
		if head := strings.SplitN(string(body), "\n", 3); !strings.HasPrefix(head[0], "Bug: ") || !strings.HasPrefix(head[1], "Caught by: ") {
			t.Errorf("%s does not say what its bug is and what catches it", patch)
		}
		apply := exec.Command("git", "apply", "--check", filepath.Join(dir, "pkg", "sim", patch))
		apply.Dir = dir
		if out, err := apply.CombinedOutput(); err != nil {
			t.Errorf("%s does not apply: %s", patch, out)
		}
	}
}

func TestMutants(t *testing.T) {
	if *mutants == 0 {
		return // mutation testing takes many minutes; use "make sim-mutants" to run it
	}
	fmt.Printf("%-26s %-10s %-8s %-62s %s\n", "mutant", "seed", "history", "invariant", "seconds")
	tree := t.TempDir() // all mutants share this directory, so that unpatched packages are compiled only once
	for _, patch := range patches(t) {
		name := strings.TrimSuffix(filepath.Base(patch), ".patch")
		t.Run(name, func(t *testing.T) {
			began := time.Now()
			found, err := detectMutant(root(t), tree, patch)
			if err != nil {
				t.Fatal(err)
			}
			fmt.Printf("%-26s %-10s %-8s %-62s %.0f\n", name, found.seed, found.history, found.invariant, time.Since(began).Seconds())
			if found.seed == "" {
				t.Errorf("%s keeps every invariant in %d histories", name, *mutants)
			}
		})
	}
}

// copySources copies the source files that are needed to build the simulation. It skips files that tools have left in the tree.
func copySources(from, to string) error {
	for _, part := range []string{"go.mod", "go.sum", "internal", "pkg", "statemachine"} {
		err := filepath.WalkDir(filepath.Join(from, part), func(path string, d fs.DirEntry, err error) error {
			if err != nil {
				return err
			}
			below, err := filepath.Rel(from, path)
			switch {
			case err != nil:
				return err
			case strings.HasPrefix(d.Name(), ".") && d.IsDir():
				return filepath.SkipDir
			case d.IsDir():
				return os.MkdirAll(filepath.Join(to, below), 0o750)
			case !d.Type().IsRegular():
				return nil
			}
			body, err := os.ReadFile(path)
			if err != nil {
				return err
			}
			return os.WriteFile(filepath.Join(to, below), body, 0o600)
		})
		if err != nil {
			return err
		}
	}
	return nil
}

// detection describes the first simulation that detected a deliberately introduced bug.
type detection struct{ seed, history, invariant string }

var firstViolation = regexp.MustCompile(`(?m)^violated by seed (\d+), history (\d+): (.*)$`)

// detectMutant applies a patch with a deliberate bug to a copy of the source tree, and runs simulations in the copy to detect the bug.
func detectMutant(from, to, patch string) (detection, error) {
	if err := copySources(from, to); err != nil {
		return detection{}, err
	}
	apply := exec.Command("git", "apply", filepath.Join(from, "pkg", "sim", patch))
	apply.Dir = to
	if out, err := apply.CombinedOutput(); err != nil {
		return detection{}, fmt.Errorf("applying it: %w: %s", err, out)
	}
	play := exec.Command("go", "test", "-vet=off", "./pkg/sim", "-run", "^TestHistories$", "-timeout", "60m", "-args",
		"-seeds", strconv.Itoa(*mutants), "-seed", "1", "-brief")
	play.Dir = to
	var out bytes.Buffer
	play.Stdout, play.Stderr = &out, &out
	err := play.Run()
	if m := firstViolation.FindStringSubmatch(out.String()); m != nil {
		return detection{m[1], m[2], m[3]}, nil
	}
	if err != nil {
		return detection{}, fmt.Errorf("playing it: %w: %.2000s", err, out.String())
	}
	return detection{}, nil
}
