package main

import (
	"errors"
	"go/ast"
	"regexp"
	"slices"
	"strings"
	"sync"
	"time"
)

// errUnusable means that a test can't be used to detect mutants, because it fails even without them.
var errUnusable = errors.New("it fails without a mutant")

// longestTest limits the processor time of a test while no mutant is enabled.
const longestTest = 10 * time.Minute

// scoreboard is the mutex that protects the mutants' results while several test binaries run concurrently.
type scoreboard struct{ sync.Mutex }

// undecided returns the mutants that have passed every test so far.
func (b *scoreboard) undecided(mutants []*mutant) []*mutant {
	b.Lock()
	defer b.Unlock()
	open, _ := partition(mutants, func(m *mutant) bool { return m.verdict.provisional() })
	return open
}

func (b *scoreboard) record(m *mutant, v verdict, test string) {
	b.Lock()
	defer b.Unlock()
	if m.verdict.provisional() {
		m.verdict = v
		m.test = test
	}
}

// search finds the mutants that one test catches. It enables many mutants at once, so a test that catches none runs only once. If the test
// fails, the search splits the set of mutants repeatedly until a single mutant is left. One mutant can hide the effect of another. That can
// lower the score, but never raise it.
type search struct {
	board *scoreboard
	run   func(pattern string, enabled []*mutant, limit time.Duration) (outcome, error)
	test  string
	// limit is the maximum processor time for each run of the test. It starts as an estimate.
	limit time.Duration
	// measured is true once limit has been derived from a run of the test without mutants.
	measured bool
}

// among finds out which of the given mutants the test s.test catches. It records a result for each mutant that changes a value in the test.
func (s *search) among(mutants []*mutant) error {
	mutants = s.board.undecided(mutants)
	if len(mutants) == 0 {
		return nil
	}
	enabled, waiting := onePerDeclaration(mutants)
	o, err := s.run(patternOf(s.test), enabled, s.limit)
	if err != nil {
		return err
	}
	isReached := func(m *mutant) bool { return o.reached[m.number] }
	suspects, others := partition(enabled, isReached)
	switch {
	case o.verdict == lived:
		for _, m := range suspects {
			s.board.record(m, lived, "")
		}
		waiting, _ = partition(waiting, isReached)
		return s.among(waiting)
	case o.verdict == killed && len(suspects) == 0:
		return errUnusable
	}
	if found, err := s.inSubtest(o, suspects); err != nil {
		return err
	} else if found {
		return s.among(mutants)
	}
	if !s.measured {
		if mutants, err = s.measure(mutants); err != nil {
			return err
		}
		return s.among(mutants)
	}
	if err := s.blame(suspects, o.verdict); err != nil {
		return err
	}
	return s.among(slices.Concat(others, waiting))
}

// blame determines which suspects caused a test failure. The suspects are the mutants that the failed run reached.
func (s *search) blame(suspects []*mutant, v verdict) error {
	switch len(suspects) {
	case 0:
		return errUnusable
	case 1:
		return s.confirm(suspects[0], v)
	}
	half := len(suspects) / 2
	if err := s.among(suspects[:half]); err != nil {
		return err
	}
	return s.among(suspects[half:])
}

// confirm checks that a test failed because of the mutant m, and not because the machine was busy. It reruns the test twice. The test must
// pass with no mutant enabled, and must then fail in the same way with only m enabled.
func (s *search) confirm(m *mutant, v verdict) error {
	if _, err := s.measure(nil); err != nil {
		return err
	}
	again, err := s.run(patternOf(s.test), []*mutant{m}, s.limit)
	if err != nil {
		return err
	}
	if again.verdict == v {
		s.board.record(m, v, s.test)
	} else {
		s.board.record(m, lived, "")
	}
	return nil
}

// measure runs the test with no mutant enabled, and derives s.limit from the processor time used. It returns the mutants that could affect
// the test, because they would have changed a value while it ran.
func (s *search) measure(mutants []*mutant) ([]*mutant, error) {
	o, err := s.run(patternOf(s.test), nil, longestTest)
	if err != nil {
		return nil, err
	}
	if o.verdict != lived {
		return nil, errUnusable
	}
	s.limit = 3*o.cpu + 2*time.Second
	s.measured = true
	reached, _ := partition(mutants, func(m *mutant) bool { return o.reached[m.number] })
	return reached, nil
}

// inSubtest looks for the mutants that caused a failure by rerunning only the failed subtest, which is faster than the whole test. It
// reports whether this decided the result for any of the suspects.
func (s *search) inSubtest(o outcome, suspects []*mutant) (bool, error) {
	_, rest, ok := strings.Cut(o.output, "--- FAIL: "+s.test+"/")
	if !ok {
		return false, nil
	}
	name, _, _ := strings.Cut(rest, " ")
	sub := search{board: s.board, run: s.run, test: s.test + "/" + name, limit: s.limit}
	// errUnusable is tolerated, because a subtest that depends on earlier subtests fails when it runs alone.
	if err := sub.among(suspects); err != nil && !errors.Is(err, errUnusable) {
		return false, err
	}
	return len(s.board.undecided(suspects)) < len(suspects), nil
}

// patternOf returns the value of -test.run that selects one test or subtest.
func patternOf(test string) string {
	return "^" + strings.ReplaceAll(regexp.QuoteMeta(test), "/", "$/^") + "$"
}

// onePerDeclaration chooses mutants to enable together, at most one per declaration. Two mutants in the same function would often cancel
// each other out.
func onePerDeclaration(mutants []*mutant) (chosen, others []*mutant) {
	count := map[ast.Decl]int{}
	return partition(mutants, func(m *mutant) bool {
		count[m.decl]++
		return count[m.decl] == 1
	})
}

func partition(mutants []*mutant, matches func(*mutant) bool) (matching, others []*mutant) {
	for _, m := range mutants {
		if matches(m) {
			matching = append(matching, m)
		} else {
			others = append(others, m)
		}
	}
	return matching, others
}
