package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"

	"github.com/slipway-cdk/slipway/examples/gen"
	"github.com/slipway-cdk/slipway/internal/tools/benchrun"
	"github.com/slipway-cdk/slipway/internal/tools/figures"
)

// The app of the "library" benchmark has a stack for each service, and one for their table.
const (
	services         = 12
	serviceFunctions = 3 * services
)

// compareLibraryEdits runs the "library" benchmark, in which all functions of an app in 13 stacks change, as after an edit of a library
// that they share.
func (b bench) compareLibraryEdits(ctx context.Context, s site) error {
	tools := b.slipways("cdk.out")
	if b.cdkd != "" {
		tools = append(tools, cdkdAt(b.cdkd, "cdk.out"))
	}
	costs := map[string][]cost{}
	err := b.atNewSites(ctx, s.work, len(tools), []site{s}, func(sites []site) error {
		for edit := range b.rounds + 1 { // Iteration 0 creates the stacks. The tools take turns, so that load affects them equally.
			for i, t := range tools {
				fmt.Fprintf(os.Stderr, "edit %d: %s\n", edit, t.name)
				c, err := editLibrary(ctx, sites[i], t, edit)
				if err != nil {
					return err
				}
				if edit > 0 {
					costs[t.name] = append(costs[t.name], c)
				}
			}
		}
		return nil
	})
	if err != nil {
		return err
	}
	fmt.Printf("%d changed functions in %d stacks, %d ms away, medians of %d\n", serviceFunctions, services+1, editLatency.Milliseconds(), b.rounds)
	ours := median(costs["slipway"])
	ratio := func(c cost) float64 { return (ours.WallS - ours.StartS) / (c.WallS - c.StartS) }
	w := benchrun.Table(os.Stdout)
	fmt.Fprintln(w, "tool\twall time\tof that, start\tslipway / tool, without the start\tCPU\tmemory\trequests\t")
	for _, t := range tools {
		c := median(costs[t.name])
		fmt.Fprintf(w, "%s\t%.1f s\t%.1f s\t× %.2f\t%.1f s\t%d MB\t%d\t\n", t.name, c.WallS, c.StartS, ratio(c), c.CPUS, c.MemoryMB, c.S3+c.Others)
	}
	results := []figures.Figure{{Name: "library: calls", Value: float64(ours.S3 + ours.Others), Tolerance: tolerance}}
	if b.before != "" {
		results = append(results, secondsBesideBefore("library", ours.WallS, median(costs["before"]).WallS))
	}
	if b.cdkd != "" {
		results = append(results, ratioToPeer("library: times cdkd, both without their start", ratio(median(costs["cdkd"])), 0, editLatency))
	}
	return errors.Join(w.Flush(), b.writeCalls(costs), figures.Check("bench-peer", results))
}

// editLibrary deploys an edit of all functions, and returns its cost. Edit 0 creates the stacks.
func editLibrary(ctx context.Context, s site, t tool, edit int) (cost, error) {
	// The number of the edit is part of each function's code, so all assets are new.
	if _, err := gen.Services(filepath.Join(s.work, "cdk.out"), services, gen.OwnStacks, gen.AllFunctions+gen.Edit(edit)); err != nil {
		return cost{}, err
	}
	if edit == 0 {
		return cost{}, t.create(ctx, s.proxy, s.work)
	}
	s.proxy.setLatency(editLatency)
	c, err := t.run(ctx, s.proxy, s.work, t.edit)
	if n := len(codeUpdates(c.calls)); err == nil && n != serviceFunctions {
		err = fmt.Errorf("%s has updated the code of %d functions, and not of %d", t.name, n, serviceFunctions)
	}
	return c, err
}
