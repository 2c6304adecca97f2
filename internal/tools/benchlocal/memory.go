package main

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"

	"github.com/slipway-cdk/slipway/examples/gen"
	"github.com/slipway-cdk/slipway/internal/tools/figures"
)

const (
	// smallestPlanner is the least memory that the planner function can be given, in MB.
	smallestPlanner = 512
	// fullStack is the most resources that CloudFormation allows in a stack.
	fullStack = 500
)

// fitMemory deploys apps of full stacks twice, and compares the peak memory with that of the smallest planner. The garbage collector is
// set as package heap sets it in that function. The process also holds the provisioners and the sandbox, so the planner alone needs less.
func fitMemory(bin, work string) error {
	if err := errors.Join(os.Setenv("GOGC", "400"), os.Setenv("GOMEMLIMIT", fmt.Sprint(smallestPlanner*3/4, "MiB"))); err != nil {
		return err
	}

	var results []figures.Figure
	for _, stacks := range []int{20, 40} {
		dir := filepath.Join(work, fmt.Sprint(stacks))
		app, err := gen.Independent(filepath.Join(dir, "assembly"), slices.Repeat([]int{fullStack}, stacks)...)
		if err != nil {
			return err
		}

		var megabytes float64
		for range 2 { // The second plan has the state as well as the templates.
			u, err := deployAll(bin, filepath.Join(dir, "state"), app)
			if err != nil {
				return err
			}
			megabytes = max(megabytes, u.megabytes)
		}
		results = append(results, figures.Figure{
			Name: fmt.Sprintf("%d stacks of %d resources: peak memory, MB", stacks, fullStack), Value: megabytes, Goal: smallestPlanner, Tolerance: 0.25,
		})
	}
	return figures.Check("bench-growth", results)
}
