package main

import (
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"slices"
	"strconv"
	"strings"

	"github.com/slipway-cdk/slipway/internal/tools/figures"
)

// goBenchmarks runs the Go benchmarks of the given packages, prints their output, and returns each benchmark's number of allocations.
func goBenchmarks(packages []string) ([]figures.Figure, error) {
	if len(packages) == 0 {
		return nil, nil
	}
	var output strings.Builder
	// The number of processors is fixed, because it is part of each benchmark's name.
	cmd := exec.Command("go", append([]string{"test", "-vet=off", "-run=^$", "-bench=.", "-benchmem", "-cpu=2"}, packages...)...)
	cmd.Stdout = io.MultiWriter(os.Stdout, &output)
	cmd.Stderr = os.Stderr
	if err := cmd.Run(); err != nil {
		return nil, fmt.Errorf("running the Go benchmarks: %w", err)
	}
	var results []figures.Figure
	var pkg string
	for line := range strings.Lines(output.String()) {
		words := strings.Fields(line)
		if strings.HasPrefix(line, "pkg: ") {
			pkg = strings.TrimPrefix(words[1], "github.com/slipway-cdk/slipway/")
		}
		if unit := slices.Index(words, "allocs/op"); unit > 0 {
			count, err := strconv.ParseFloat(words[unit-1], 64)
			if err != nil {
				return nil, fmt.Errorf("reading the result of %s: %w", words[0], err)
			}
			name := fmt.Sprintf("%s %s: allocations", pkg, strings.TrimSuffix(words[0], "-2"))
			results = append(results, figures.Figure{Name: name, Value: count, Tolerance: 0.25, Slack: 2})
		}
	}
	if len(results) == 0 {
		return nil, errors.New("the packages have no Go benchmarks")
	}
	return results, nil
}
