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

// buildTags includes the "mutants" tag, which adds complete simulated deployments to the tests of pkg/engine/run.
const buildTags = "-tags=mutants,lambda.norpc"

// suite is the compiled test binary of one package. It must run only one test at a time, because a file in the binary's directory selects
// the enabled mutants, and concurrent tests would share that file.
type suite struct {
	dir, program string
	// faults is the highest number given to a fault. A fault is a wrong operator that can be enabled by its number at run time.
	faults int
	// sweepStride is passed to the tests as SLIPWAY_TEST_SAMPLE, to shorten them. If it is N, a test that normally tries every possible
	// input tries only every Nth.
	sweepStride int
}

// outcome is the result of one run of a test.
type outcome struct {
	// verdict is "lived" if the test passed, and "killed" if it failed. It is "endless" if the test used up its processor time, and
	// "stalled" if it hung.
	verdict verdict
	output  string
	cpu     time.Duration
	// reached holds the numbers of the faults (wrong operators) that changed a value in this run of the test, or would have done so if they
	// were enabled. Enabling any other fault can't change the test's result.
	reached map[int]bool
}

// compile builds the tests in dir, with the given source files replaced. It writes the binary to the work directory.
func compile(work, dir string, files map[string][]byte) (suite, error) {
	replace := map[string]string{}
	for name, text := range files {
		replace[name] = filepath.Join(work, strconv.Itoa(len(replace))+".go")
		if err := os.WriteFile(replace[name], text, 0o600); err != nil {
			return suite{}, err
		}
	}
	overlay := filepath.Join(work, "overlay.json")
	// the error is ignored, because a map of strings can always be encoded
	text, _ := json.Marshal(map[string]any{"Replace": replace})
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

// remove deletes the directory that contains the test binary.
func (s suite) remove() {
	_ = os.RemoveAll(filepath.Dir(s.program)) // an error is ignored, because it only leaves a temporary directory behind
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
		n, _ := strconv.Atoi(number) // the number is valid, because the fault package wrote it
		o.reached[n] = true
	}
	return o, err
}

// execute runs the test binary with a limit on processor time, because that time does not depend on the machine's load. A test that hangs
// while idle uses no processor time, so there is also a longer wall-clock timeout.
// The -short flag speeds up the tests that inject a failure into every call in turn: they try only a sample of the calls.
func (s suite) execute(pattern string, limit time.Duration) (outcome, error) {
	ctx, cancel := context.WithTimeout(context.Background(), 20*limit)
	defer cancel()
	limited := fmt.Sprintf(`ulimit -t %.0f; ulimit -d 8000000; exec "$@"`, limit.Seconds())
	cmd := exec.CommandContext(ctx, "sh", "-c", limited, "sh", s.program, "-test.short", "-test.failfast", "-test.run="+pattern)
	cmd.Dir = s.dir
	cmd.WaitDelay = time.Second
	cmd.Env = append(os.Environ(), "GOGC=400", "GOMAXPROCS=1", "RAPID_NOFAILFILE=true", "RAPID_SEED=1", "RAPID_SHRINKTIME=1ms",
		fmt.Sprint("SLIPWAY_TEST_SAMPLE=", s.sweepStride),
		// The user may have set SLIPWAY_TEST_UPDATE to record a new baseline score. The variable also makes tests rewrite their golden files,
		// which must not happen while a mutant is enabled.
		"SLIPWAY_TEST_UPDATE=",
		// Some tests run `go build`, and the program that they build would contain no mutants. Without a build cache, such a test fails at
		// once, even with no mutant enabled. The search then skips the test.
		"GOCACHE=off",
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
	case ctx.Err() == nil && o.cpu >= limit/2:
		// The kernel killed the process for reaching its CPU limit. The kernel measures in coarse clock ticks and may kill a process early.
		// The condition therefore accepts half of the limit.
		o.verdict = endless
	default:
		o.verdict = stalled
	}
	return o, nil
}
