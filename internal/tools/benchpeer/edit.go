package main

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"text/tabwriter"
	"time"

	"github.com/slipway-cdk/slipway/examples/gen"
	"github.com/slipway-cdk/slipway/internal/tools/figures"
)

// editLatency is the network latency added in the benchmark cases that change a function's code.
const editLatency = 100 * time.Millisecond

// editTools returns the tools that the "edit" benchmark compares. Each tool deploys the assembly cdk.out in its own directory.
func (b bench) editTools() []tool {
	tools := b.slipways("cdk.out")
	if b.cdk != "" {
		deploy := []string{"deploy", "--all", "--app", "cdk.out", "--require-approval", "never"}
		tools = append(tools, tool{
			name: "cdk", program: []string{"node", b.cdk, "--no-notices"},
			setUp: []string{"bootstrap", "aws://000000000000/us-east-1"}, deploy: deploy, edit: append(slices.Clone(deploy), "--hotswap"),
			watch: []string{"watch", "*", "--no-logs"}, deployed: "Total time",
			diff: []string{"diff", "--no-change-set"},
		})
	}
	return tools
}

// compareEdits runs the "edit" benchmark, which deploys a change to one function's code.
func (b bench) compareEdits(ctx context.Context, s site) error {
	tools := b.editTools()
	costs, err := b.measureEdits(ctx, s, tools)
	if err != nil {
		return err
	}
	fmt.Printf("One changed function among 40 resources, %d ms away, medians of %d; cdk deploys with --hotswap\n", editLatency.Milliseconds(), b.rounds)
	ours := median(costs["slipway"])
	w := tabwriter.NewWriter(os.Stdout, 0, 0, 2, ' ', 0)
	fmt.Fprintln(w, "tool\twall time\tslipway / tool\tof that, start\tCPU\tmemory\tserial round trips\tcalls")
	for _, t := range tools {
		all := costs[t.name]
		c := median(all)
		fmt.Fprintf(w, "%s\t%.2f s\t× %.2f\t%.2f s\t%.1f s\t%d MB\t%d\t%s\n", t.name, c.WallS, ours.WallS/c.WallS, c.StartS, c.CPUS, c.MemoryMB,
			middle(all, func(c cost) int { return roundTrips(c.calls) }), medianCalls(all))
	}
	return errors.Join(w.Flush(), b.writeCalls(costs), figures.Check("bench-peer", editFigures(costs)))
}

// editFigures returns the figures of the "edit" benchmark.
func editFigures(costs map[string][]cost) []figures.Figure {
	ours := median(costs["slipway"])
	results := []figures.Figure{{Name: "edit: calls to S3", Value: float64(ours.S3), Tolerance: tolerance}}
	if before := costs["before"]; before != nil {
		results = append(results, secondsBesideBefore("edit", ours.WallS, median(before).WallS))
	}
	if cdk := costs["cdk"]; cdk != nil {
		results = append(results, ratioToPeer("edit: times cdk deploy --hotswap", ours.WallS/median(cdk).WallS, 0, editLatency))
	}
	return results
}

// measureEdits deploys a series of code edits with each tool, and returns what each deploy cost, keyed by tool. Each tool has its own
// stack, and the tools take turns.
func (b bench) measureEdits(ctx context.Context, s site, tools []tool) (map[string][]cost, error) {
	s.proxy.setLatency(editLatency)
	costs := map[string][]cost{}
	for edit := range b.rounds + 1 { // Iteration 0 creates the stack, and each later one deploys an edit.
		for _, t := range tools {
			fmt.Fprintf(os.Stderr, "edit %d: %s\n", edit, t.name)
			home := filepath.Join(s.work, t.name)
			if _, err := gen.Edited(filepath.Join(home, "cdk.out"), "Edited-"+t.name, edit); err != nil {
				return nil, err
			}
			if edit == 0 {
				if err := t.create(ctx, s.proxy, home); err != nil {
					return nil, err
				}
				continue
			}
			c, err := t.run(ctx, s.proxy, home, t.edit)
			if err != nil {
				return nil, err
			}
			if _, err := onlyCodeUpdate(c.calls); err != nil {
				return nil, fmt.Errorf("%s: %w", t.name, err)
			}
			costs[t.name] = append(costs[t.name], c)
		}
	}
	return costs, nil
}

// codeUpdates returns the UpdateFunctionCode requests among the calls.
func codeUpdates(calls []call) (updates []call) {
	for _, c := range calls {
		if c.service == "lambda" && strings.HasPrefix(c.operation, "PUT ") && strings.HasSuffix(c.operation, "/code") {
			updates = append(updates, c)
		}
	}
	return updates
}

// onlyCodeUpdate returns the UpdateFunctionCode request among the calls. It fails unless there is exactly one.
func onlyCodeUpdate(calls []call) (call, error) {
	updates := codeUpdates(calls)
	if len(updates) != 1 {
		return call{}, fmt.Errorf("the code of %d functions was updated, and not of one", len(updates))
	}
	return updates[0], nil
}

// medianCalls lists the median number of requests to each service.
func medianCalls(all []cost) string {
	services := map[string]int{}
	for _, c := range all {
		maps.Copy(services, byService(c.calls))
	}
	var list []string
	for _, service := range slices.Sorted(maps.Keys(services)) {
		list = append(list, fmt.Sprint(service, " ", middle(all, func(c cost) int { return byService(c.calls)[service] })))
	}
	return strings.Join(list, ", ")
}

// writeCalls writes the requests of each series' last round to the file given by the -calls flag, with their start and end times in
// milliseconds.
func (b bench) writeCalls(costs map[string][]cost) error {
	var text bytes.Buffer
	for _, name := range slices.Sorted(maps.Keys(costs)) {
		calls := costs[name][b.rounds-1].calls
		for _, c := range calls {
			fmt.Fprintf(&text, "%s %5d %5d %s %s\n", name, c.began.Sub(calls[0].began).Milliseconds(), c.ended.Sub(calls[0].began).Milliseconds(), c.service, c.operation)
		}
	}
	return b.saveCalls(text.Bytes())
}

// saveCalls writes text to the file given by the -calls flag, if the flag is set.
func (b bench) saveCalls(text []byte) error {
	if b.calls == "" {
		return nil
	}
	return os.WriteFile(b.calls, text, 0o644)
}
