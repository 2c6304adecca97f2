package sim

import (
	"flag"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"runtime"
	"runtime/debug"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/slipway-cdk/slipway/internal/testsupport/goroutines"
	"github.com/slipway-cdk/slipway/internal/testsupport/sample"
)

var (
	seeds      = flag.Int("seeds", 0, "play this many histories, from -seed on")
	seed       = flag.Uint64("seed", 0, "the first seed; 0 draws one")
	maxFaults  = flag.Int("faults", 0, "with one seed: the most faults; -1 is none")
	keep       = flag.Int("keep", 1, "stop after so many violations")
	until      = flag.String("until", "", "stop at the first violation of this invariant")
	brief      = flag.Bool("brief", false, "only name the violations, and count no call sites")
	countSites = flag.Bool("sites", false, "count the call sites, even in a run that is too short to check them")
	verbose    = flag.Bool("tell", false, "with one seed: tell the whole history, whatever comes of it")
)

func TestMain(m *testing.M) {
	flag.Parse()
	debug.SetGCPercent(1000) // collect garbage less often, because simulations are short-lived
	if err := Prepare(); err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
	goroutines.StartWithLargeStacks()
	os.Exit(m.Run())
}

// play runs one simulation in a synctest bubble. The name of the test selects the kind of simulation.
func play(t *testing.T, seed uint64, opts Options) (r Result) {
	opts.Rollout = strings.HasPrefix(t.Name(), "TestRollouts")
	opts.Race = strings.HasPrefix(t.Name(), "TestRaces")
	switch {
	case opts.scenario != nil:
	case strings.HasPrefix(t.Name(), "TestIncidents"):
		opts.scenario = withIncident
	case strings.HasPrefix(t.Name(), "TestStories"):
		opts.scenario = storyOf(seed).prepare
	case strings.HasPrefix(t.Name(), "TestMerges"):
		opts.scenario = withMerges
	case strings.HasPrefix(t.Name(), "TestFreezes"):
		opts.scenario = withFreezes
	case strings.HasPrefix(t.Name(), "TestDeadEnds"):
		opts.scenario = withDeadEnds
	case strings.HasPrefix(t.Name(), "TestPreviews"):
		opts.scenario = withPreviews
	case strings.HasPrefix(t.Name(), "TestDivisionsWithoutFaults"):
		opts.scenario = withoutFaults
	case strings.HasPrefix(t.Name(), "TestDivisionsAfterFailures"):
		opts.scenario = afterFailures
	case strings.HasPrefix(t.Name(), "TestDivisionsWithFaults"):
		opts.scenario = withFaults
	case strings.HasPrefix(t.Name(), "TestDivisionsWithWeakReferences"):
		opts.scenario = withWeakReferences
	}
	synctest.Test(t, func(*testing.T) { r = Run(seed, opts) })
	return r
}

// playAll runs simulations on all cores and reports the results. It stops as soon as invariants are violated.
func playAll(t *testing.T, first uint64, n int) (*Report, *Coverage) {
	report := &Report{}
	coverage := NewCoverage()
	opts := Options{Faults: *maxFaults}
	if (*seeds >= thorough || *countSites) && !*brief {
		opts.Coverage = coverage // only on demand, because counting call sites takes a tenth of the running time
	}
	var mu sync.Mutex
	var next atomic.Int64
	var failed []Result
	t.Run("histories", func(t *testing.T) {
		for range runtime.GOMAXPROCS(0) {
			t.Run("worker", func(t *testing.T) {
				t.Parallel()
				for {
					i := next.Add(1) - 1
					if i >= int64(n) {
						return
					}
					mu.Lock()
					enough := len(failed) >= *keep || slices.ContainsFunc(failed, func(r Result) bool { return r.Violation == *until })
					mu.Unlock()
					if enough {
						return
					}
					r := play(t, first+uint64(i), opts)
					mu.Lock()
					report.Add(r)
					if r.Violation != "" {
						failed = append(failed, r)
						fmt.Printf("violated by seed %d, history %d: %s\n", r.Seed, i+1, r.Violation)
					}
					mu.Unlock()
				}
			})
		}
	})
	for i, r := range failed {
		if *brief {
			t.Log(r.Why)
			t.Fail()
			continue
		}
		if i > 0 {
			t.Errorf("seed %d: %s: %s", r.Seed, r.Violation, r.Why)
			continue
		}
		explain(t, r)
	}
	return report, coverage
}

// explain reduces a failing simulation to the faults that cause the failure, and reports the result.
func explain(t *testing.T, r Result) {
	small, opts := Shrink(r, func(seed uint64, opts Options) Result { return play(t, seed, opts) })
	dir := t.ArtifactDir()
	file := filepath.Join(dir, fmt.Sprintf("seed-%d.txt", r.Seed))
	if err := os.WriteFile(file, []byte(r.History()), 0o600); err != nil {
		t.Error(err)
	}
	t.Errorf("seed %d does not keep the invariant\n  %s\n  %s\nthe fewest faults that still break it: %d of them (-faults %d without %v)\n  %s\n  %s\n\n%s",
		r.Seed, r.Violation, r.Why, opts.Faults-len(opts.Skip), opts.Faults, sortedNumbers(opts.Skip), small.Violation, small.Why, small.History())
}

func sortedNumbers(m map[int]bool) []int {
	var out []int
	for n := range 1000 {
		if m[n] {
			out = append(out, n)
		}
	}
	return out
}

func TestHistories(t *testing.T) {
	if *seeds == 0 {
		playAll(t, 1, sample.Count(t, 160))
		return
	}
	first := *seed
	if first == 0 {
		first = rand.Uint64() >> 20
	}
	fmt.Printf("first seed    %d\n", first)
	if *seeds == 1 {
		r := play(t, first, Options{Faults: *maxFaults})
		if r.Violation != "" && *maxFaults == 0 && !*verbose {
			explain(t, r)
		} else if r.Violation != "" || *verbose {
			fmt.Print(r.History())
		}
		if r.Violation != "" {
			t.Errorf("the invariant %q is violated: %s", r.Violation, r.Why)
		}
		return
	}
	began := time.Now()
	report, coverage := playAll(t, first, *seeds)
	report.Write(os.Stdout, coverage.Sites())
	for _, short := range report.Shortfalls(coverage.Sites()) {
		t.Errorf("the simulation's coverage is too low: %s", short)
	}
	fmt.Printf("\n%d histories in %s\n", report.Seeds, time.Since(began).Round(time.Second))
}

func TestASeedIsDeterministic(t *testing.T) {
	sample.Slow(t)
	n := runtime.GOMAXPROCS(0)
	defer runtime.GOMAXPROCS(n)
	// With seeds 26 and 30, the simulation includes a stack that Slipway 0.2.0 deployed. None of the seeds that the loop below adds covers
	// that.
	seeds := []uint64{26, 30}
	for seed := range uint64(sample.Count(t, 10)) {
		seeds = append(seeds, seed)
	}
	for _, seed := range seeds {
		runtime.GOMAXPROCS(1)
		one := play(t, seed, Options{}).History()
		runtime.GOMAXPROCS(2)
		for range 2 {
			if two := play(t, seed, Options{}).History(); one != two {
				t.Fatalf("seed %d is played in two ways: %s", seed, difference(one, two))
			}
		}
	}
}

func difference(a, b string) string {
	i := 0
	for i < len(a) && i < len(b) && a[i] == b[i] {
		i++
	}
	from := max(0, i-1500)
	return fmt.Sprintf("\n%s\n\nand\n\n%s", a[from:min(len(a), i+300)], b[from:min(len(b), i+300)])
}
