// Command benchlocal measures how long the CLI takes to start, and to deploy, redeploy and destroy a stack of 200 resources in a sandbox
// without latency. Each measurement runs the CLI as a separate process. The command prints the median and the slowest round, and the
// project's goal if there is one. It then runs the Go benchmarks of the packages given as arguments. With -growth, it instead measures how
// the cost of a deploy grows with the size of the stack, and with -stacks how it grows with the number of stacks. With -memory, it
// measures how large an app fits into the smallest planner.
//
// The command exits with status 1 if memory use, allocations or a ratio of processor times has regressed. Such a ratio is reliable even on
// a busy machine. `make bench` and `make bench-growth` run this command.
package main

import (
	"bytes"
	"flag"
	"fmt"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"time"

	"github.com/slipway-cdk/slipway/examples/gen"
	"github.com/slipway-cdk/slipway/internal/tools/benchrun"
	"github.com/slipway-cdk/slipway/internal/tools/figures"
)

func main() {
	slipway := flag.String("slipway", "bin/slipway", "the command to measure")
	rounds := flag.Int("rounds", 5, "rounds of the deploy; the start is measured four times as often")
	growth := flag.Bool("growth", false, "measure how the cost of a deploy grows with its stack")
	stacks := flag.Bool("stacks", false, "measure how the cost of a deploy grows with the number of its stacks")
	memory := flag.Bool("memory", false, "measure how large an app fits into a function with 512 MB")
	reference := flag.Bool("reference", false, "only do the fixed work that processor times are compared with")
	flag.Parse()
	if *reference {
		referenceWork()
		return
	}
	benchrun.Main("benchlocal", *rounds, func(work string) error {
		bin, err := filepath.Abs(*slipway)
		if err != nil {
			return err
		}
		if *growth {
			return grow(bin, work, *rounds)
		}
		if *memory {
			return fitMemory(bin, work)
		}
		if *stacks {
			return growStacks(bin, work, *rounds)
		}
		return run(bin, work, *rounds, flag.Args())
	})
}

func run(bin, work string, rounds int, packages []string) error {
	spec, err := gen.Stack200(filepath.Join(work, "assembly"))
	if err != nil {
		return err
	}
	var b bench
	fmt.Printf("%-44s %10s %10s %10s\n", "measure", "median", "slowest", "goal")
	if err := b.measure("slipway --help", 4*rounds, 50*time.Millisecond, func(int) []string { return []string{"--help"} }, bin); err != nil {
		return err
	}
	state := func(i int) string { return filepath.Join(work, "state"+strconv.Itoa(i)) }
	local := func(command string) func(int) []string {
		return func(i int) []string {
			return []string{command, "--all", "--yes", "--local", "--local-dir", state(i), "--app", spec.Dir, "--json"}
		}
	}
	if err := b.measure("deploy, 200 resources", rounds, 5*time.Second, local("deploy"), bin); err != nil {
		return err
	}
	if err := b.measure("deploy again, no changes", rounds, 0, local("deploy"), bin); err != nil {
		return err
	}
	if err := b.measure("destroy, 200 resources", rounds, 0, local("destroy"), bin); err != nil {
		return err
	}
	allocations, err := goBenchmarks(packages)
	if err != nil {
		return err
	}
	return figures.Check("bench", append(b.results, allocations...))
}

type bench struct{ results []figures.Figure }

// measure runs a command n times and prints how long it took. A goal of 0 means that there is none.
func (b *bench) measure(name string, n int, goal time.Duration, args func(i int) []string, bin string) error {
	var times []time.Duration
	var ratios []float64
	for i := range n {
		cmd := exec.Command(bin, args(i)...)
		var stderr bytes.Buffer
		cmd.Stderr = &stderr
		began := time.Now()
		if err := cmd.Run(); err != nil {
			return fmt.Errorf("%s: %w\n%s", name, err, stderr.String())
		}
		times = append(times, time.Since(began))
		reference, err := referenceSeconds()
		if err != nil {
			return err
		}
		ratios = append(ratios, processorSeconds(cmd)/reference)
	}
	b.results = append(b.results, figures.Figure{Name: name + ": times the reference work", Value: benchrun.Median(ratios), Tolerance: referenceTolerance})
	goalText := ""
	if goal > 0 {
		goalText = "< " + goal.String()
	}
	fmt.Printf("%-44s %10s %10s %10s\n", name, round(benchrun.Median(times)), round(slices.Max(times)), goalText)
	return nil
}

func round(d time.Duration) time.Duration { return d.Round(100 * time.Microsecond) }
