package main

import (
	"bytes"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"

	"github.com/slipway-cdk/slipway/examples/gen"
	"github.com/slipway-cdk/slipway/internal/tools/benchrun"
	"github.com/slipway-cdk/slipway/internal/tools/figures"
)

// used is the cost of a deploy: processor time in seconds, and peak memory in megabytes. The memory is 0 if the system does not report it.
type used struct{ seconds, megabytes float64 }

// deployAll deploys an app to a simulated AWS without latency, whose files are in localDir.
func deployAll(bin, localDir string, app gen.Spec) (used, error) {
	cmd := exec.Command(bin, "deploy", "--all", "--yes", "--local", "--local-dir", localDir, "--app", app.Dir, "--json")
	var stderr bytes.Buffer
	cmd.Stderr = &stderr
	if err := cmd.Run(); err != nil {
		return used{}, fmt.Errorf("deploying %s: %w\n%s", app.About, err, stderr.String())
	}
	return used{processorSeconds(cmd), peak(cmd.ProcessState)}, nil
}

// grow deploys stacks of growing size to a simulated AWS without latency. It compares their processor time and memory, as medians of
// several rounds.
func grow(bin, work string, rounds int) error {
	deploy := func(write func(string, int) (gen.Spec, error), n int) (used, error) {
		dir, err := os.MkdirTemp(work, "stack-")
		if err != nil {
			return used{}, err
		}
		spec, err := write(filepath.Join(dir, "assembly"), n)
		if err != nil {
			return used{}, err
		}
		return deployAll(bin, filepath.Join(dir, "state"), spec)
	}
	stacks := []struct {
		write func(string, int) (gen.Spec, error)
		n     int
	}{{gen.Wide, 1000}, {gen.Wide, 10000}, {gen.Deep, 1000}, {gen.Deep, 3000}}
	var seconds, megabytes [4][]float64
	var references []float64
	for range rounds {
		reference, err := referenceSeconds()
		if err != nil {
			return err
		}
		references = append(references, reference)
		for i, s := range stacks {
			u, err := deploy(s.write, s.n)
			if err != nil {
				return err
			}
			seconds[i] = append(seconds[i], u.seconds)
			megabytes[i] = append(megabytes[i], u.megabytes)
		}
	}
	const goalSeconds = 6
	thousand := benchrun.Median(seconds[0])
	reference := benchrun.Median(references)
	fmt.Printf("1,000 resources side by side take %.1f processor seconds. The goal is %d.\n", thousand, goalSeconds)
	return figures.Check("bench-growth", []figures.Figure{
		{Name: "1,000 side by side: times the reference work", Value: thousand / reference, Goal: goalSeconds / reference, Tolerance: referenceTolerance},
		{Name: "10,000 side by side: times 1,000", Value: benchrun.Median(seconds[1]) / thousand, Goal: 11, Tolerance: 0.25},
		{Name: "3,000 in 300 levels: times 1,000 in 100", Value: benchrun.Median(seconds[3]) / benchrun.Median(seconds[2]), Goal: 3.5, Tolerance: 0.25},
		{Name: "10,000 side by side: peak memory, MB", Value: benchrun.Median(megabytes[1]), Goal: 400, Tolerance: 0.25},
	})
}
