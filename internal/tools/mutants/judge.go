package main

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"golang.org/x/tools/go/packages"

	"github.com/slipway-cdk/slipway/internal/tools/mutants/fault"
)

// verdict is the result of running the tests on a mutant.
type verdict string

const (
	killed    verdict = "killed"    // a test fails
	endless   verdict = "endless"   // a test does not end
	lived     verdict = "lived"     // all pass
	unreached verdict = "unreached" // it changes no value in any test
	unbuilt   verdict = "unbuilt"   // it does not compile
)

// trial is a package and its subpackages, instrumented and ready for testing mutants.
type trial struct {
	root, work string
	sources    map[string][]byte
	mutants    []*mutant
	tests      []test
	// budget is the processor time of tests after which a mutant counts as missed.
	budget time.Duration
}

// prepare instruments the packages below a directory, and finds out which faults each test reaches. It keeps one in stride of the mutants.
func prepare(root, work string, stride uint64) (*trial, error) {
	loaded, err := packages.Load(&packages.Config{Dir: root, Mode: packages.LoadSyntax}, "./...")
	if err != nil {
		return nil, err
	}
	if packages.PrintErrors(loaded) > 0 {
		return nil, fmt.Errorf("%s does not compile", root)
	}
	t := &trial{root: root, work: work, sources: map[string][]byte{}}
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
	t.mutants = sampleOf(p.mutants, stride)
	for _, pkg := range loaded {
		if files, _ := filepath.Glob(filepath.Join(pkg.Dir, "*_test.go")); len(files) == 0 {
			continue
		}
		s, err := compile(work, pkg.Dir, planted)
		if err != nil {
			return nil, err
		}
		tests, err := s.tests()
		if err != nil {
			return nil, err
		}
		t.tests = append(t.tests, tests...)
	}
	t.budget = budgetOf(t.tests, stride)
	return t, nil
}

// budgetOf returns the budget of each mutant. For a sample it is a share of the time of all tests, so that a faster machine runs the same ones.
func budgetOf(tests []test, stride uint64) time.Duration {
	if seconds := setting("MUTANT_SECONDS", 0); seconds > 0 {
		return time.Duration(seconds) * time.Second
	}
	if stride == 1 {
		return time.Hour
	}
	var all time.Duration
	for _, x := range tests {
		all += x.cpu
	}
	return max(all/10, 5*time.Second)
}

// judge tests a mutant with the tests of its own package, and then with those of the root package.
func (t *trial) judge(m *mutant) (v verdict, err error) {
	v = unreached
	for _, dir := range slices.Compact([]string{filepath.Dir(m.at.Filename), t.root}) {
		tests := slices.DeleteFunc(slices.Clone(t.tests), func(x test) bool { return x.dir != dir || m.number > 0 && !x.meets[m.number] })
		switch {
		case len(tests) == 0:
			continue
		case m.number > 0:
			v, err = t.try(tests[0].suite, tests, m.number)
		default:
			v, err = t.tryCompiled(m, tests)
		}
		if v != lived {
			break
		}
	}
	return v, err
}

// tryCompiled is try for a mutant that must be compiled separately.
func (t *trial) tryCompiled(m *mutant, tests []test) (verdict, error) {
	work, err := os.MkdirTemp(t.work, "")
	if err != nil {
		return "", err
	}
	defer os.RemoveAll(work)
	name := m.at.Filename
	at := m.at.Offset
	text := slices.Concat(t.sources[name][:at], []byte(m.to.String()), t.sources[name][at+len(m.from.String()):])
	s, err := compile(work, tests[0].dir, map[string][]byte{name: text})
	switch {
	case err == nil:
		return t.try(s, tests, 0)
	case strings.Contains(err.Error(), ".go:"):
		return unbuilt, nil
	}
	return "", err
}

// try runs tests in growing batches until one fails. It starts with the tests that are fast or have caught other faults.
func (t *trial) try(s suite, tests []test, number int) (verdict, error) {
	price := map[string]int64{}
	for _, x := range tests {
		price[x.name] = int64(x.cpu) / (1 + 3*x.kills.Load())
	}
	slices.SortFunc(tests, func(a, b test) int { return cmp.Compare(price[a.name], price[b.name]) })
	all := tests
	left := t.budget
	for budget := 30 * time.Millisecond; len(tests) > 0 && left > 0; budget = min(2*budget, left) {
		var names []string
		var cpu time.Duration
		for ; len(tests) > 0 && cpu < budget; tests = tests[1:] {
			names = append(names, tests[0].name)
			cpu += tests[0].cpu
		}
		out, _, err := s.run(3*cpu+2*time.Second, fmt.Sprint(fault.Chosen, "=", number), "-test.run=^("+strings.Join(names, "|")+")$")
		var exit *exec.ExitError
		switch {
		case err == nil:
			left -= cpu
		case !errors.As(err, &exit) || exit.ExitCode() > 2:
			return "", fmt.Errorf("running the tests of %s: %w", s.dir, err)
		case exit.Exited():
			for _, x := range all {
				if strings.Contains(out, "--- FAIL: "+x.name+" ") {
					x.kills.Add(1)
				}
			}
			return killed, nil
		default:
			return endless, nil
		}
	}
	return lived, nil
}
