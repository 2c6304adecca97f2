package main

import (
	"errors"
	"go/ast"
	"slices"
	"testing"
	"time"
)

// script is a fake test. It returns the verdict of run number n, given the numbers of the mutants that are enabled in that run.
type script func(n int, enabled []int) verdict

// searchWith runs a search over three mutants, using a fake test. The test reaches only the first two mutants.
func searchWith(test script) (verdicts []verdict, runs int, err error) {
	var mutants []*mutant
	for i := range 3 {
		mutants = append(mutants, &mutant{number: i + 1, decl: &ast.FuncDecl{}, verdict: unreached})
	}
	s := search{board: &scoreboard{}, test: "TestX", run: func(_ string, enabled []*mutant, _ time.Duration) (outcome, error) {
		var numbers []int
		for _, m := range enabled {
			numbers = append(numbers, m.number)
		}
		runs++
		return outcome{verdict: test(runs, numbers), reached: map[int]bool{1: true, 2: true}}, nil
	}}
	err = s.among(mutants)
	for _, m := range mutants {
		verdicts = append(verdicts, m.verdict)
	}
	return verdicts, runs, err
}

func failsIf(condition bool, v verdict) verdict {
	if condition {
		return v
	}
	return lived
}

func TestATestThatNoticesNothingRunsOnce(t *testing.T) {
	got, runs, err := searchWith(func(int, []int) verdict { return lived })
	if want := []verdict{lived, lived, unreached}; err != nil || runs != 1 || !slices.Equal(got, want) {
		t.Errorf("got %v, %v after %d runs, want %v after one", got, err, runs, want)
	}
}

func TestOnlyAMutantThatFailsATestByItselfIsBlamed(t *testing.T) {
	for name, c := range map[string]struct {
		test   script
		second verdict
	}{
		"the second fails":    {func(_ int, on []int) verdict { return failsIf(slices.Contains(on, 2), killed) }, killed},
		"the second hangs":    {func(_ int, on []int) verdict { return failsIf(slices.Contains(on, 2), stalled) }, stalled},
		"only the pair fails": {func(_ int, on []int) verdict { return failsIf(len(on) > 1, killed) }, lived},
	} {
		got, _, err := searchWith(c.test)
		if want := []verdict{lived, c.second, unreached}; err != nil || !slices.Equal(got, want) {
			t.Errorf("%s: got %v, %v, want %v", name, got, err, want)
		}
	}
}

func TestAPeriodOfLoadKillsNoMutant(t *testing.T) {
	for first := 1; first < 10; first++ {
		for last := first; last < 10; last++ {
			// The fake test fails in the runs numbered first to last, as if the machine were busy. It also fails if several mutants are
			// enabled, so that the search goes on to try each mutant separately.
			got, _, err := searchWith(func(n int, on []int) verdict { return failsIf(len(on) > 1 || first <= n && n <= last, killed) })
			if slices.Contains(got, killed) || err != nil && !errors.Is(err, errUnusable) {
				t.Errorf("runs %d to %d fail: got %v, %v, want no kill", first, last, got, err)
			}
		}
	}
}

func TestAStalledMutantIsNotCountedAsNoticed(t *testing.T) {
	if got := score("p", []*mutant{{verdict: killed}, {verdict: stalled}}); got != 50 {
		t.Errorf("the score is %v, want 50", got)
	}
}
