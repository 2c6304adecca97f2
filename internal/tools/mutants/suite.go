package main

import (
	"context"
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"sync/atomic"
	"time"

	"github.com/slipway-cdk/slipway/internal/tools/mutants/fault"
)

// suite is the compiled tests of the package in a directory.
type suite struct{ dir, program string }

// test is one test of a suite, with the measurements of its run without a fault.
type test struct {
	suite
	name string
	cpu  time.Duration
	// meets has the faults that change a value in this test. No other fault can make it fail.
	meets map[int]bool
	kills *atomic.Int64
}

// compile builds a directory's tests into work, with some files replaced. The build tag "mutants" adds complete simulated deployments to
// the tests of pkg/run.
func compile(work, dir string, files map[string][]byte) (suite, error) {
	replace := map[string]string{}
	for name, text := range files {
		replace[name] = filepath.Join(work, flat(name))
		if err := os.WriteFile(replace[name], text, 0o600); err != nil {
			return suite{}, err
		}
	}
	overlay := filepath.Join(work, "overlay.json")
	text, _ := json.Marshal(map[string]any{"Replace": replace}) // strings can always be encoded
	if err := os.WriteFile(overlay, text, 0o600); err != nil {
		return suite{}, err
	}
	s := suite{dir, filepath.Join(work, flat(dir)+".test")}
	out, err := exec.Command("go", "test", "-c", "-vet=off", "-ldflags=-s -w", "-tags=mutants", "-overlay", overlay, "-o", s.program, dir).CombinedOutput()
	if err != nil {
		return s, fmt.Errorf("compiling the tests of %s: %w\n%s", dir, err, out)
	}
	return s, nil
}

// flat turns a path into a file name.
func flat(path string) string { return strings.ReplaceAll(path, string(filepath.Separator), "~") }

// tests runs each test by itself, without a fault.
func (s suite) tests() ([]test, error) {
	names, _, err := s.run(time.Minute, "", "-test.list=^(Test|Fuzz|Example)")
	if err != nil {
		return nil, fmt.Errorf("listing the tests of %s: %w\n%s", s.dir, err, names)
	}
	var all []test
	list := s.program + ".met"
	for name := range strings.FieldsSeq(names) {
		if err := os.WriteFile(list, nil, 0o600); err != nil {
			return nil, err
		}
		out, cpu, err := s.run(10*time.Minute, fault.Listed+"="+list, "-test.run=^"+name+"$")
		if err != nil {
			return nil, fmt.Errorf("%s fails without a fault, so its verdicts would be worth nothing: %w\n%s", name, err, out)
		}
		met, err := os.ReadFile(list)
		if err != nil {
			return nil, err
		}
		t := test{s, name, cpu, map[int]bool{}, new(atomic.Int64)}
		for number := range strings.FieldsSeq(string(met)) {
			n, _ := strconv.Atoi(number) // package fault has written it
			t.meets[n] = true
		}
		all = append(all, t)
	}
	return all, nil
}

// run runs tests with a limit on processor time, which load on the machine does not affect. The limit on wall time, for tests that hang
// without using the processor, is twenty times as long. -short samples the tests that make every call fail in turn.
func (s suite) run(most time.Duration, variable, which string) (out string, cpu time.Duration, err error) {
	ctx, cancel := context.WithTimeout(context.Background(), 20*most)
	defer cancel()
	limited := fmt.Sprintf(`ulimit -t %.0f; ulimit -v 8000000; exec "$@"`, most.Seconds())
	cmd := exec.CommandContext(ctx, "sh", "-c", limited, "sh", s.program, "-test.short", "-test.failfast", which)
	cmd.Dir = s.dir
	cmd.WaitDelay = time.Second
	// The switch that records this tool's figures must not let a mutant rewrite golden files.
	cmd.Env = append(os.Environ(), "GOGC=400", "GOMAXPROCS=1", "RAPID_NOFAILFILE=true", "RAPID_SEED=1", "SLIPWAY_TEST_UPDATE=", variable)
	output, err := cmd.CombinedOutput()
	if cmd.ProcessState != nil {
		cpu = cmd.ProcessState.UserTime() + cmd.ProcessState.SystemTime()
	}
	return string(output), cpu, err
}
