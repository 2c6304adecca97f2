package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"time"

	"github.com/slipway-cdk/slipway/internal/tools/mutants/fault"
)

// buildTags has "mutants", which adds complete simulated deployments to the tests of pkg/run.
const buildTags = "-tags=mutants,lambda.norpc"

// suite is the compiled tests of a package. It runs one test at a time, because the files that enable faults lie beside its program.
type suite struct {
	dir, program string
	// faults is the highest fault number.
	faults int
	// sweepStride makes each sweep take every Nth case.
	sweepStride int
}

// outcome is the result of one run of a test.
type outcome struct {
	// verdict is lived if the test passed, and otherwise killed, endless or stalled.
	verdict verdict
	output  string
	cpu     time.Duration
	// reached has the faults that changed a value, or would have. No other fault can affect this run.
	reached map[int]bool
}

// compile builds a directory's tests into work, with some files replaced.
func compile(work, dir string, files map[string][]byte) (suite, error) {
	replace := map[string]string{}
	for name, text := range files {
		replace[name] = filepath.Join(work, strconv.Itoa(len(replace))+".go")
		if err := os.WriteFile(replace[name], text, 0o600); err != nil {
			return suite{}, err
		}
	}
	overlay := filepath.Join(work, "overlay.json")
	text, _ := json.Marshal(map[string]any{"Replace": replace}) // strings can always be encoded
	if err := os.WriteFile(overlay, text, 0o600); err != nil {
		return suite{}, err
	}
	s := suite{dir: dir, program: filepath.Join(work, filepath.Base(dir)+".test"), sweepStride: 1}
	link := fmt.Sprintf("-ldflags=-s -w -X '%s.dir=%s'", faultPackage, work)
	out, err := exec.Command("go", "test", "-c", "-vet=off", link, buildTags, "-overlay", overlay, "-o", s.program, dir).CombinedOutput()
	if err != nil {
		return s, fmt.Errorf("compiling the tests of %s: %w\n%s", dir, err, out)
	}
	return s, nil
}

// remove deletes the program and the files beside it.
func (s suite) remove() {
	_ = os.RemoveAll(filepath.Dir(s.program)) // the directory is temporary
}

// run runs the tests that match a pattern, with some mutants enabled and with a limit on processor time.
func (s suite) run(pattern string, enabled []*mutant, limit time.Duration) (outcome, error) {
	work := filepath.Dir(s.program)
	switches := make([]byte, s.faults+1)
	for _, m := range enabled {
		switches[m.number] = 1
	}
	if err := errors.Join(os.WriteFile(work+fault.Switches, switches, 0o600), os.WriteFile(work+fault.Reached, nil, 0o600)); err != nil {
		return outcome{}, err
	}
	o, err := s.execute(pattern, limit.Round(time.Second))
	if err != nil {
		return o, err
	}
	numbers, err := os.ReadFile(work + fault.Reached)
	o.reached = map[int]bool{}
	for number := range strings.FieldsSeq(string(numbers)) {
		n, _ := strconv.Atoi(number) // package fault has written it
		o.reached[n] = true
	}
	return o, err
}

// execute starts the program. Load on the machine does not affect the limit on processor time. The limit on wall time, for tests that hang
// without using the processor, is twenty times as long. -short samples the tests that make every call fail in turn.
func (s suite) execute(pattern string, limit time.Duration) (outcome, error) {
	ctx, cancel := context.WithTimeout(context.Background(), 20*limit)
	defer cancel()
	limited := fmt.Sprintf(`ulimit -t %.0f; ulimit -d 8000000; exec "$@"`, limit.Seconds())
	cmd := exec.CommandContext(ctx, "sh", "-c", limited, "sh", s.program, "-test.short", "-test.failfast", "-test.run="+pattern)
	cmd.Dir = s.dir
	cmd.WaitDelay = time.Second
	cmd.Env = append(os.Environ(), "GOGC=400", "GOMAXPROCS=1", "RAPID_NOFAILFILE=true", "RAPID_SEED=1", "RAPID_SHRINKTIME=1ms",
		fmt.Sprint("SLIPWAY_TEST_SAMPLE=", s.sweepStride),
		"SLIPWAY_TEST_UPDATE=", // The switch that records this tool's figures must not let a mutant rewrite golden files.
		"GOCACHE=off",          // A program that a test builds would contain no mutants, so such a test fails at once and is not used.
	)
	output, err := cmd.CombinedOutput()
	end := cmd.ProcessState
	if end == nil {
		return outcome{}, fmt.Errorf("running the tests of %s: %w", s.dir, err)
	}
	o := outcome{output: string(output), cpu: end.UserTime() + end.SystemTime()}
	switch {
	case end.Success():
		o.verdict = lived
	case end.ExitCode() > 2:
		return o, fmt.Errorf("running the tests of %s: %w\n%s", s.dir, err, output)
	case end.Exited():
		o.verdict = killed
	case ctx.Err() == nil && o.cpu >= limit/2: // The kernel enforces the limit by counting clock ticks, which can overstate the time.
		o.verdict = endless
	default:
		o.verdict = stalled
	}
	return o, nil
}
