package main

import (
	"fmt"
	"os"
	"path/filepath"

	"github.com/slipway-cdk/slipway/examples/gen"
	"github.com/slipway-cdk/slipway/internal/tools/benchrun"
	"github.com/slipway-cdk/slipway/internal/tools/figures"
)

const (
	fewStacks  = 40
	manyStacks = 400
	// stacksGoal is the goal for the processor time of manyStacks, as a multiple of that of fewStacks.
	stacksGoal = 11
)

// stackDeploys are the consecutive deploys of an app, with the version that each deploys.
var stackDeploys = []struct {
	stacks  string
	version int
}{{"new", 1}, {"changed", 2}, {"unchanged", 2}}

// growStacks deploys a small and a large app, changes all their stacks, and deploys them once more. It compares the processor times of the
// two apps, as medians of several rounds.
func growStacks(bin, work string, rounds int) error {
	seconds := map[int][][]float64{fewStacks: make([][]float64, len(stackDeploys)), manyStacks: make([][]float64, len(stackDeploys))}
	for range rounds {
		for _, n := range []int{fewStacks, manyStacks} {
			dir, err := os.MkdirTemp(work, "app-")
			if err != nil {
				return err
			}
			for i, d := range stackDeploys {
				spec, err := gen.Importers(filepath.Join(dir, d.stacks), n, d.version)
				if err != nil {
					return err
				}
				u, err := deployAll(bin, filepath.Join(dir, "state"), spec)
				if err != nil {
					return err
				}
				seconds[n][i] = append(seconds[n][i], u.seconds)
			}
		}
	}
	var results []figures.Figure
	for i, d := range stackDeploys {
		few := benchrun.Median(seconds[fewStacks][i])
		many := benchrun.Median(seconds[manyStacks][i])
		fmt.Printf("%d %s stacks take %.2f processor seconds, and %d take %.2f.\n", fewStacks, d.stacks, few, manyStacks, many)
		results = append(results, figures.Figure{
			Name: fmt.Sprintf("%d %s stacks: times %d", manyStacks, d.stacks, fewStacks), Value: many / few, Goal: stacksGoal, Tolerance: 0.25,
		})
	}
	return figures.Check("bench-growth", results)
}
