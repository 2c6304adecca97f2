package main

import (
	"bytes"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"

	"github.com/slipway-cdk/slipway/examples/gen"
)

// used is the cost of a deploy: seconds of processor time, and peak memory in megabytes, or 0 if the system does not report it.
type used struct{ seconds, megabytes float64 }

// grow deploys large stacks to a sandbox without latency, and compares their median costs over several rounds.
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
		cmd := exec.Command(bin, "deploy", "--all", "--yes", "--local", "--local-dir", filepath.Join(dir, "state"), "--app", spec.Dir, "--json")
		var stderr bytes.Buffer
		cmd.Stderr = &stderr
		if err := cmd.Run(); err != nil {
			return used{}, fmt.Errorf("deploying %d resources: %w\n%s", n, err, stderr.String())
		}
		took := cmd.ProcessState.UserTime() + cmd.ProcessState.SystemTime()
		return used{took.Seconds(), peak(cmd.ProcessState)}, nil
	}
	stacks := []struct {
		write func(string, int) (gen.Spec, error)
		n     int
	}{{gen.Wide, 1000}, {gen.Wide, 10000}, {gen.Deep, 1000}, {gen.Deep, 3000}}
	var seconds, megabytes [4][]float64
	for range max(rounds, 1) {
		for i, s := range stacks {
			u, err := deploy(s.write, s.n)
			if err != nil {
				return err
			}
			seconds[i], megabytes[i] = append(seconds[i], u.seconds), append(megabytes[i], u.megabytes)
		}
	}
	middle := func(all []float64) float64 { return slices.Sorted(slices.Values(all))[len(all)/2] }
	missed := 0
	fmt.Printf("%-52s %10s %10s\n", "measure", "result", "bound")
	for _, m := range []struct {
		name          string
		result, bound float64
	}{
		{"processor seconds of 1,000 resources side by side", middle(seconds[0]), 6},
		{"10,000 side by side: times those of 1,000", middle(seconds[1]) / middle(seconds[0]), 11},
		{"3,000 in 300 levels: times those of 1,000 in 100", middle(seconds[3]) / middle(seconds[2]), 3.5},
		{"megabytes at the peak of 10,000", middle(megabytes[1]), 400},
	} {
		fmt.Printf("%-52s %10.1f %10.1f\n", m.name, m.result, m.bound)
		if m.result > m.bound {
			missed++
		}
	}
	if missed > 0 {
		return fmt.Errorf("%d of the measures are above their bound", missed)
	}
	return nil
}
