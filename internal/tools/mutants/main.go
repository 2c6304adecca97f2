// Command mutants does mutation testing: it inserts faults into packages and their subpackages, and counts how many the tests catch.
//
//	go run ./internal/tools/mutants [-all] [-again] [pkg/state pkg/engine]
//
// A fault replaces one operator with another, like the default mutations of gremlins (https://gremlins.dev). Gremlins compiles a binary
// for each fault and runs all tests on that binary. This command instead compiles all faults into the test binary of each package that
// imports the mutated code. It then runs each test with the uncaught faults enabled together. A fault counts as caught only if a test
// fails with the fault enabled, passes without it, and fails again with only that fault enabled. The source must not change while the
// command runs.
//
// The score is a lower bound. The tests run with -short, those that build a program are left out, and sweeps outside the mutated package
// take a sample. A fault in a constant gets only the tests of its own package and of the central one (see centerOf).
//
// For pkg/state and pkg/engine, the command tests a fixed sample of the mutants, unless -all or MUTANT_ONLY is given. With or without those
// options, it exits with status 1 if the sample's score has regressed from the recorded baseline. For other packages it tests all mutants.
// A package that has no recorded baseline yet must reach the goal.
//
//	MUTANT_WORKERS  how many packages are tested at a time (default: the number of processors)
//	MUTANT_FLOOR    the minimum score in percent; it also replaces the default goal of 80
//	MUTANT_TESTS    a regular expression that selects the tests (default: all); with -again, they run on the mutants not caught so far
//	MUTANT_DIR      the directory for the reports (default: .cache/mutants)
//	MUTANT_ONLY     a file of positions to test again, "file.go:line:column" or "file.go"; other mutants keep their last verdict
package main

import (
	"cmp"
	"errors"
	"flag"
	"fmt"
	"log"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"github.com/slipway-cdk/slipway/internal/tools/figures"
)

// defaultRoots are the subjects whose mistakes can lose data.
var defaultRoots = []string{"pkg/state", "pkg/engine"}

func main() {
	log.SetFlags(0)
	again := flag.Bool("again", false, "judge only what was not noticed the last time, or is in a declaration that has changed")
	all := flag.Bool("all", false, "test every mutant instead of a sample")
	flag.Parse()
	keeps := func(_ *mutant, last verdict) bool { return *again && !last.provisional() && last != stalled }
	if file := os.Getenv("MUTANT_ONLY"); file != "" {
		text, err := os.ReadFile(file)
		if err != nil {
			log.Fatal(err)
		}
		*all = true
		only := strings.Fields(string(text))
		keeps = func(m *mutant, _ verdict) bool {
			return !slices.ContainsFunc(only, func(at string) bool { return strings.Contains(m.at.String()+":", "/"+at+":") })
		}
	}
	roots := flag.Args()
	if len(roots) == 0 {
		roots = defaultRoots
	}
	var failed error
	for _, root := range roots {
		root = filepath.ToSlash(filepath.Clean(root))
		stride := strideOf(root)
		if *all {
			stride = 1
		}
		name := filepath.Base(root)
		if stride > 1 {
			name += "-sample"
		}
		report := filepath.Join(cmp.Or(os.Getenv("MUTANT_DIR"), ".cache/mutants"), name+".txt")
		log.Printf("mutants of %s: see %s", root, report)
		mutants, err := testAllMutants(root, report, stride, keeps)
		if err == nil {
			err = check(root, mutants)
		}
		failed = errors.Join(failed, err)
	}
	if failed != nil {
		log.Fatal(failed)
	}
}

// setting returns the integer value of an environment variable, or a default.
func setting(name string, otherwise int) int {
	if n, err := strconv.Atoi(os.Getenv(name)); err == nil {
		return n
	}
	return otherwise
}

// testAllMutants runs the tests on a sample of the mutants. For example, a stride of 4 samples about a quarter. The file named by report
// has the results of the previous run, and is rewritten as new results come in. A mutant is not tested again if keeps returns true for its
// previous result.
func testAllMutants(root, report string, stride uint64, keeps func(*mutant, verdict) bool) ([]*mutant, error) {
	root, err := filepath.Abs(root)
	if err != nil {
		return nil, err
	}
	t, err := prepare(root, report, stride)
	if err != nil {
		return nil, err
	}
	if err := os.MkdirAll(filepath.Dir(report), 0o755); err != nil {
		return nil, err
	}
	last := verdictsIn(report)
	var open []*mutant
	for _, m := range t.mutants {
		if keeps(m, last[m.key]) {
			m.verdict = cmp.Or(m.verdict, last[m.key])
		}
		if m.verdict == "" {
			m.verdict = unreached
			if last[m.key] == lived && os.Getenv("MUTANT_TESTS") != "" {
				// The last time this tool ran, a test executed the mutant without failing. MUTANT_TESTS may exclude that test now, so keep
				// the verdict "lived" instead of "unreached".
				m.verdict = lived
			}
			open = append(open, m)
		}
	}
	return t.mutants, t.testMutants(open)
}

// verdictsIn returns the verdicts in a report, by mutant key.
func verdictsIn(report string) map[string]verdict {
	text, _ := os.ReadFile(report) // the error is ignored: if there are no earlier results to read, all mutants are tested
	verdicts := map[string]verdict{}
	for line := range strings.Lines(string(text)) {
		if words := strings.Fields(line); len(words) > 1 {
			verdicts[words[1]] = verdict(words[0])
		}
	}
	return verdicts
}

// check returns an error if the sample's score has regressed, or if the score over all tested mutants is below MUTANT_FLOOR.
func check(root string, mutants []*mutant) error {
	percent := score(root, mutants)
	if floor := setting("MUTANT_FLOOR", 0); percent < float64(floor) {
		return fmt.Errorf("fewer than %d %% of the mutants of %s are noticed", floor, root)
	}
	if sample := sampleOf(mutants, strideOf(root)); len(sample) < len(mutants) {
		percent = score("the sample of "+root, sample)
	}
	goal := float64(setting("MUTANT_FLOOR", 80))
	return figures.Check("mutants", []figures.Figure{{Name: root + ": noticed, %", Value: percent, Goal: goal, Slack: 5, HigherIsBetter: true}})
}

// score prints and returns the percentage of the compilable mutants that the tests caught.
func score(name string, mutants []*mutant) float64 {
	n := map[verdict]int{}
	for _, m := range mutants {
		n[m.verdict]++
	}
	noticed := n[killed] + n[endless]
	all := len(mutants) - n[unbuilt]
	percent := 100.0
	if all > 0 {
		percent = 100 * float64(noticed) / float64(all)
	}
	fmt.Printf("%s: %.1f %% noticed, %d of %d (%d killed, %d endless, %d stalled, %d lived, %d unreached); %d more don't compile\n",
		name, percent, noticed, all, n[killed], n[endless], n[stalled], n[lived], n[unreached], n[unbuilt])
	return percent
}
