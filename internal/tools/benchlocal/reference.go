package main

import (
	"fmt"
	"io"
	"maps"
	"os"
	"os/exec"
	"slices"

	"github.com/slipway-cdk/slipway/internal/tools/benchrun"
)

// referenceTolerance is the allowed regression, as a fraction, for times that are divided by the time of referenceWork. It is wide because
// the cost of system calls, compared with computation, varies between machines.
const referenceTolerance = 0.5

// referenceWork is a fixed workload that allocates, hashes and sorts, as a deploy does. Measured times are divided by its processor time,
// to cancel out the speed of the machine. If you change this function, record the benchmark's expected results again.
func referenceWork() {
	for range 20 {
		values := map[string]any{}
		for i := range 20_000 {
			values[fmt.Sprint("Resource", i)] = []any{i}
		}
		fmt.Fprint(io.Discard, slices.Sorted(maps.Keys(values)))
	}
}

// referenceSeconds returns the processor time of a process that does referenceWork.
func referenceSeconds() (float64, error) {
	self, err := os.Executable()
	if err != nil {
		return 0, err
	}
	cmd := exec.Command(self, "-reference")
	if err := cmd.Run(); err != nil {
		return 0, fmt.Errorf("running the reference work: %w", err)
	}
	return processorSeconds(cmd), nil
}

// processorSeconds returns the processor time of a command that has ended.
func processorSeconds(cmd *exec.Cmd) float64 {
	return benchrun.ProcessorTime(cmd).Seconds()
}
