package main

import (
	"errors"
	"fmt"
	"log"
	"os"
	"path/filepath"
	"regexp"
	"runtime"
	"slices"
	"strings"
	"sync"
	"time"

	"golang.org/x/sync/errgroup"
	"golang.org/x/tools/go/packages"
)

// verdict is the result of running the tests on a mutant.
type verdict string

const (
	killed  verdict = "killed"  // a test fails
	endless verdict = "endless" // a test uses up its processor time, as in an endless loop
	// stalled means that a test hangs. The mutant does not count as caught, because tests also time out on a busy machine.
	stalled   verdict = "stalled"
	lived     verdict = "lived"     // all tests pass
	unreached verdict = "unreached" // the mutated operator never gives a different result in any test
	unbuilt   verdict = "unbuilt"   // the mutant does not compile
)

// provisional reports whether the verdict is provisional, meaning that another test may still catch the mutant.
func (v verdict) provisional() bool { return v == lived || v == unreached }

// mutationRun holds the data for mutation testing of one package and its subpackages: their sources, their mutants and the tests to run.
type mutationRun struct {
	root, report     string
	sources, planted map[string][]byte
	// faults is the highest number given to a fault. A fault is a wrong operator that can be enabled by its number at run time.
	faults    int
	mutants   []*mutant
	packages  []testPackage
	board     scoreboard
	compiling sync.Mutex
}

// prepare inserts mutants (wrong operators that can be switched on at run time) into the packages under root, and lists the tests. It keeps
// only a sample of the mutants. For example, a stride of 4 keeps about a quarter of them.
func prepare(root, report string, stride uint64) (*mutationRun, error) {
	loaded, err := packages.Load(&packages.Config{Dir: root, Mode: packages.LoadSyntax}, "./...")
	if err != nil {
		return nil, err
	}
	if packages.PrintErrors(loaded) > 0 {
		return nil, fmt.Errorf("%s does not compile", root)
	}
	t := &mutationRun{root: root, report: report, sources: map[string][]byte{}, planted: map[string][]byte{}}
	planted := map[string][]byte{}
	var p planter
	for _, pkg := range loaded {
		for i, name := range pkg.CompiledGoFiles {
			if t.sources[name], err = os.ReadFile(name); err != nil {
				return nil, err
			}
			planted[name] = p.plant(pkg.Fset, pkg.TypesInfo, pkg.Syntax[i], t.sources[name])
		}
	}
	t.faults = len(p.mutants)
	t.mutants = sampleOf(p.mutants, stride)
	for _, m := range t.mutants {
		t.planted[m.at.Filename] = planted[m.at.Filename]
	}
	only, err := regexp.Compile(os.Getenv("MUTANT_TESTS"))
	if err != nil {
		return nil, fmt.Errorf("MUTANT_TESTS: %w", err)
	}
	t.packages, err = testPackages(root, only)
	return t, err
}

// testMutants runs the tests on each mutant and records whether they catch it. The tests outside the mutated directory (t.root) are the
// slowest, so they run last, and only on the mutants that no test has caught yet.
func (t *mutationRun) testMutants(mutants []*mutant) error {
	switched, constants := partition(mutants, func(m *mutant) bool { return m.number > 0 })
	var workers errgroup.Group
	workers.SetLimit(setting("MUTANT_WORKERS", runtime.NumCPU()))
	for _, p := range t.packages {
		workers.Go(func() error { return t.tryPackage(p, switched) })
		if p.rank(t.root) != central {
			continue
		}
		if err := workers.Wait(); err != nil {
			return err
		}
	}
	for _, m := range constants {
		workers.Go(func() error { return t.testConstant(m) })
	}
	return errors.Join(workers.Wait(), t.writeReport())
}

// tryPackage runs each test of a package on the mutants that are in the package's test binary and have no final verdict yet.
func (t *mutationRun) tryPackage(p testPackage, mutants []*mutant) error {
	mutants, _ = partition(t.board.undecided(mutants), func(m *mutant) bool { return p.links[filepath.Dir(m.at.Filename)] })
	if len(mutants) == 0 {
		return nil
	}
	s, err := t.compile(p.dir, t.planted)
	if err != nil {
		return err
	}
	defer s.remove()
	s.faults = t.faults
	limit := 10 * time.Second
	if p.rank(t.root) == outsideRoot {
		limit = time.Minute
		s.sweepStride = 10
	}
	for _, test := range p.tests {
		find := search{board: &t.board, run: s.run, test: test, limit: limit}
		if err := find.among(mutants); errors.Is(err, errUnusable) {
			log.Printf("%s: %s is not used: %v", p.dir, test, err)
		} else if err != nil {
			return err
		}
		if err := t.writeReport(); err != nil {
			return err
		}
	}
	log.Printf("%s: %d tests, %d of %d mutants left", p.dir, len(p.tests), len(t.board.undecided(mutants)), len(mutants))
	return nil
}

// testConstant tests a mutant that must be compiled separately. Recompiling every package would take minutes, so only the tests of the
// mutant's own package and of the central package are run.
func (t *mutationRun) testConstant(m *mutant) error {
	for _, p := range t.packages {
		isNear := p.dir == filepath.Dir(m.at.Filename) || p.rank(t.root) == central
		if !isNear || len(t.board.undecided([]*mutant{m})) == 0 {
			continue
		}
		if err := t.tryConstant(p, m); err != nil {
			return err
		}
	}
	return t.writeReport()
}

func (t *mutationRun) tryConstant(p testPackage, m *mutant) error {
	source := t.sources[m.at.Filename]
	text := slices.Concat(source[:m.at.Offset], []byte(m.to.String()), source[m.at.Offset+len(m.from.String()):])
	mutated, err := t.compile(p.dir, map[string][]byte{m.at.Filename: text})
	if err != nil && strings.Contains(err.Error(), ".go:") {
		t.board.record(m, unbuilt, "")
		return nil
	} else if err != nil {
		return err
	}
	defer mutated.remove()
	t.board.record(m, lived, "")
	o, err := mutated.run("^("+strings.Join(p.tests, "|")+")$", nil, 3*time.Minute)
	if err != nil || o.verdict == lived {
		return err
	}
	tests := p.tests
	if _, rest, ok := strings.Cut(o.output, "--- FAIL: "); ok {
		tests = strings.Fields(rest)[:1]
	}
	original, err := t.compile(p.dir, nil)
	if err != nil {
		return err
	}
	defer original.remove()
	run := func(pattern string, enabled []*mutant, limit time.Duration) (outcome, error) {
		if len(enabled) == 0 {
			return original.run(pattern, nil, limit)
		}
		return mutated.run(pattern, nil, limit)
	}
	for ; len(tests) > 0 && len(t.board.undecided([]*mutant{m})) > 0; tests = tests[1:] {
		find := search{board: &t.board, run: run, test: tests[0]}
		if err := find.confirm(m, o.verdict); err != nil && !errors.Is(err, errUnusable) {
			return err
		}
	}
	return nil
}

// compile builds the test binary of a package. Only one build runs at a time, so that two builds don't compile the same dependency. The
// caller must delete the binary with suite.remove.
func (t *mutationRun) compile(dir string, files map[string][]byte) (suite, error) {
	t.compiling.Lock()
	defer t.compiling.Unlock()
	work, err := os.MkdirTemp("", "slipway-mutants-")
	if err != nil {
		return suite{}, err
	}
	s, err := compile(work, dir, files)
	if err != nil {
		return suite{}, errors.Join(err, os.RemoveAll(work))
	}
	return s, nil
}

// writeReport saves the verdicts so far.
func (t *mutationRun) writeReport() error {
	t.board.Lock()
	defer t.board.Unlock()
	var text []byte
	for _, m := range t.mutants {
		text = fmt.Appendln(text, m.verdict, m.key, strings.TrimPrefix(m.at.String(), t.root+"/"), m.from, "→", m.to, m.test)
	}
	return os.WriteFile(t.report, text, 0o600)
}
