// Command benchpeer compares how long Slipway and other tools take to deploy to the same emulator. A proxy delays each request by one
// round-trip time. The first request on a connection is delayed by two more round-trip times.
//
//	make bench-peer CDKD=cdkd.mjs CDK=node_modules/aws-cdk/bin/cdk
//
// In the "stack" benchmark, Slipway and cdkd deploy and destroy 48 resources, first without added latency and then with 100 ms. CDKD is the
// path of cdkd's Node.js program. If it is not given, Slipway is compared with the results in baseline.json. Those results come from
// another machine, so the call counts are comparable, but the times are only roughly comparable.
//
// In the "edit" benchmark, the code of one function changes in a stack of 40 resources, with 100 ms of added latency. CDK is the path of
// the CDK CLI's Node.js program, which deploys the change with --hotswap. BEFORE is a second Slipway executable to compare with. CDK and
// BEFORE are optional.
//
// The "source", "init" and "python" benchmarks measure the time from saving a file in examples/functions until Lambda has accepted the
// function's code. They also time diff, without added latency, and use different commands to run the app. ONLY chooses among diff, watch
// and deploy. The "large" benchmark times watch for 80 functions in ten stacks, whose handlers import libraries. MODULES names other npm
// packages for the app, such as ones whose install scripts have run. The "trips" benchmark counts the sequential round trips that Slipway
// needs for the same app.
//
// The "assets" benchmark measures what a large directory asset adds to a deploy, beside CDK and BEFORE. The "stacks" benchmark deploys
// apps of 20 and 200 stacks, of which none or one has changed, beside BEFORE and CDKD.
//
// The "library" benchmark changes all 36 functions of an app in 13 stacks, with 100 ms of added latency, beside BEFORE and CDKD.
//
// The "apis" benchmark deploys a REST API and an HTTP API through the slow account, which pushes back as AWS does, beside BEFORE and CDKD.
//
// The "commands-small" and "commands-large" benchmarks count the sequential round trips and the requests of the other commands, for an app
// of 2 stacks and for one of 30 with a long history. ONLY chooses among their rows.
//
// The command exits with 1 if the number of calls or round trips has regressed. Without added latency, it also checks the ratio of the
// times to another tool that was measured in the same run. With added latency, that ratio depends on the machine and is only printed, and
// the times are checked against BEFORE.
package main

import (
	"cmp"
	"context"
	_ "embed"
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"maps"
	"os"
	"os/exec"
	"os/signal"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"syscall"
	"time"

	"github.com/slipway-cdk/slipway/examples/gen"
	"github.com/slipway-cdk/slipway/internal/tools/benchrun"
	"github.com/slipway-cdk/slipway/internal/tools/figures"
	"github.com/slipway-cdk/slipway/pkg/lib/collections"
)

//go:embed baseline.json
var baselineJSON []byte

// baseline holds saved benchmark results of cdkd, the deploy tool that Slipway is compared with.
type baseline struct {
	Peer    string `json:"peer"`
	Machine string `json:"machine"`
	Rows    []row  `json:"rows"`
}

// row holds the measurements of one command at one simulated network latency.
type row struct {
	AwayMS  int    `json:"awayMs"`
	Command string `json:"command"`
	cost
}

// commands are the measured commands, in the order in which they run.
var commands = []string{"deploy", "no change", "destroy"}

// tolerance is the allowed regression, as a fraction. It also applies to request counts, which vary because Slipway combines more or fewer
// writes depending on timing.
const tolerance = 0.25

// goals holds the targets for Slipway's wall time, as a fraction of the time of cdkd (the tool that it is compared with). It is keyed by
// added latency in milliseconds, and then by command. For example, goals[100]["deploy"] is the target for a deploy with 100 ms of latency.
var goals = map[int]map[string]float64{
	0:   {"deploy": 1, "no change": 1, "destroy": 1},
	100: {"deploy": 0.45, "no change": 0.3, "destroy": 0.6},
}

func main() {
	var b bench
	flag.StringVar(&b.slipway, "slipway", "bin/slipway", "the program to measure")
	flag.StringVar(&b.cdkd, "cdkd", "", "cdkd's program, one `file` for Node.js")
	flag.StringVar(&b.emulators, "emulators", "internal/emulators", "the directory of the emulators' launchers and Python environment")
	flag.IntVar(&b.rounds, "rounds", 3, "how often each is measured; medians are printed")
	flag.StringVar(&b.cdk, "cdk", "", "the CDK CLI's program, a `file` for Node.js")
	flag.StringVar(&b.before, "before", "", "a second Slipway `program` to compare with")
	flag.StringVar(&b.calls, "calls", "", "write the requests of the case stack, edit, library, trips or commands to `file`")
	flag.StringVar(&b.modules, "modules", "", "a node_modules `directory` for the app, instead of that of examples/orders")
	flag.StringVar(&b.commands, "commands", "", "in the cases source, init, python and large, measure only these: a `list` of diff, watch, deploy and job; in the cases of commands, one of rows")
	only := flag.String("case", "", "measure only this case: stack, edit, source, init, python, large, trips, assets, stacks, library, apis, commands-small or commands-large")
	flag.BoolVar(&b.farOnly, "far", false, "in the case stack, skip the rounds without added latency")
	write := flag.String("write", "", "write what cdkd took to `file`, as the new baseline")
	flag.Parse()
	benchrun.Main("benchpeer", b.rounds, func(dir string) error {
		ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
		defer stop()
		return b.run(ctx, dir, *only, *write)
	})
}

type bench struct {
	slipway, before, cdkd, cdk string
	emulators, calls           string
	modules, commands          string
	rounds                     int
	farOnly                    bool
}

// run measures the case with the given name, or all cases if the name is empty.
func (b bench) run(ctx context.Context, dir, only, write string) error {
	for _, program := range []*string{&b.slipway, &b.before, &b.cdkd, &b.cdk} {
		if *program == "" {
			continue
		}
		var err error
		if *program, err = filepath.Abs(*program); err != nil { // the path must be absolute, because the tools run in another directory
			return err
		}
		if _, err := os.Stat(*program); err != nil {
			return err
		}
	}
	cases := map[string]func(context.Context, site) error{
		"stack":   func(ctx context.Context, s site) error { return b.compare(ctx, s, write) },
		"edit":    b.compareEdits,
		"source":  func(ctx context.Context, s site) error { return b.compareFromSource(ctx, s, tsxCase) },
		"init":    func(ctx context.Context, s site) error { return b.compareFromSource(ctx, s, initCase) },
		"python":  func(ctx context.Context, s site) error { return b.compareFromSource(ctx, s, pythonCase) },
		"large":   func(ctx context.Context, s site) error { return b.compareFromSource(ctx, s, largeCase) },
		"trips":   b.countTrips,
		"assets":  b.compareAssets,
		"stacks":  b.compareStacks,
		"library": b.compareLibraryEdits,
		"apis":    b.compareAPIs,

		"commands-small": func(ctx context.Context, s site) error { return b.countCommands(ctx, s, smallTeam) },
		"commands-large": func(ctx context.Context, s site) error { return b.countCommands(ctx, s, largeTeam) },
	}
	names := slices.Sorted(maps.Keys(cases))
	if only != "" && cases[only] == nil {
		return fmt.Errorf("%q is not a valid case; use one of %s", only, strings.Join(names, ", "))
	}
	var problems []error
	for _, name := range names {
		if only == "" || only == name {
			problems = append(problems, b.atNewSite(ctx, dir, cases[name]))
		}
	}
	return errors.Join(problems...)
}

// compare runs the "stack" benchmark, in which Slipway and cdkd deploy and destroy the same stack.
func (b bench) compare(ctx context.Context, s site, write string) error {
	var peer baseline
	if err := json.Unmarshal(baselineJSON, &peer); err != nil {
		return fmt.Errorf("reading the baseline: %w", err)
	}
	taken, err := b.measure(ctx, s)
	if err != nil {
		return err
	}
	measured := taken["cdkd"] != nil
	if measured {
		peer = baseline{b.version(ctx), fmt.Sprintf("%s/%s, %d processors", runtime.GOOS, runtime.GOARCH, runtime.NumCPU()), taken["cdkd"]}
		fmt.Printf("Slipway / %s, medians of %d\n", peer.Peer, b.rounds)
	} else {
		fmt.Printf("CDKD names no program. Slipway / %s as it was measured before, on %s\n", peer.Peer, peer.Machine)
	}
	peer.Rows = slices.DeleteFunc(peer.Rows, func(r row) bool { return b.farOnly && r.AwayMS == 0 })
	if err := show(taken["slipway"], peer.Rows); err != nil {
		return err
	}
	if b.before != "" {
		fmt.Println("Slipway / before")
		if err := show(taken["slipway"], taken["before"]); err != nil {
			return err
		}
	}
	if measured && write != "" {
		text, err := json.MarshalIndent(peer, "", "  ")
		if err != nil {
			return err
		}
		if err := os.WriteFile(write, append(text, '\n'), 0o644); err != nil {
			return err
		}
	}
	return figures.Check("bench-peer", stackFigures(taken))
}

// version returns cdkd's name and version.
func (b bench) version(ctx context.Context) string {
	out, err := exec.CommandContext(ctx, "node", b.cdkd, "--version").Output()
	if err != nil {
		return "cdkd"
	}
	return "cdkd " + strings.TrimSpace(string(out))
}

// measure runs the "stack" benchmark, and returns each tool's median cost for each command and latency. The tools take turns, so that load
// on the machine affects both equally.
func (b bench) measure(ctx context.Context, s site) (map[string][]row, error) {
	published, err := gen.Published(filepath.Join(s.work, "assemblies"))
	if err != nil {
		return nil, err
	}
	app := published[slices.IndexFunc(published, func(s gen.Spec) bool { return s.Name == "wide" })].Dir
	tools := b.slipways(app)
	if b.cdkd != "" {
		tools = append(tools, cdkdAt(b.cdkd, app))
	}
	medians := map[string][]row{}
	for _, away := range []int{0, 100} {
		if b.farOnly && away == 0 {
			continue
		}
		costs, err := b.runRounds(ctx, s, time.Duration(away)*time.Millisecond, tools)
		if err != nil {
			return nil, err
		}
		if err := b.writeCalls(costs); err != nil {
			return nil, err
		}
		for _, t := range tools {
			for _, command := range commands {
				medians[t.name] = append(medians[t.name], row{away, command, median(costs[t.name+" "+command])})
			}
		}
	}
	return medians, nil
}

// runRounds runs all rounds of the benchmark with the given network latency.
func (b bench) runRounds(ctx context.Context, s site, away time.Duration, tools []tool) (map[string][]cost, error) {
	for _, t := range tools {
		if _, err := t.run(ctx, s.proxy, s.work, t.setUp); err != nil {
			return nil, err
		}
	}
	s.proxy.setLatency(away)
	costs := map[string][]cost{}
	for round := range b.rounds {
		for _, t := range tools {
			fmt.Fprintf(os.Stderr, "%d ms away, round %d: %s\n", away.Milliseconds(), round+1, t.name)
			for i, args := range [][]string{t.deploy, t.deploy, t.destroy} {
				c, err := t.run(ctx, s.proxy, s.work, args)
				if err != nil {
					return nil, err
				}
				costs[t.name+" "+commands[i]] = append(costs[t.name+" "+commands[i]], c)
			}
		}
	}
	return costs, nil
}

// median returns a cost in which each measurement is the median over all rounds. The medians may come from different rounds.
func median(all []cost) cost {
	return cost{
		WallS: middle(all, func(c cost) float64 { return c.WallS }), CPUS: middle(all, func(c cost) float64 { return c.CPUS }),
		StartS: middle(all, func(c cost) float64 { return c.StartS }), MemoryMB: middle(all, func(c cost) int { return c.MemoryMB }),
		S3: middle(all, func(c cost) int { return c.S3 }), Others: middle(all, func(c cost) int { return c.Others }),
	}
}

func middle[E any, T cmp.Ordered](all []E, of func(E) T) T {
	return benchrun.Median(collections.Map(all, of))
}

// show prints a table that compares Slipway with cdkd. For each measurement, it shows Slipway's value, a slash and cdkd's value, and then
// their ratio.
func show(ours, theirs []row) error {
	w := benchrun.Table(os.Stdout)
	fmt.Fprintln(w, "away\tcommand\twall time\t\tof that, start\tCPU\t\tmemory\t\tcalls to S3\t\tother calls\t\t")
	for i, o := range ours {
		// t has cdkd's results. If they come from a saved file, they may lack the startup time.
		t := theirs[i]
		start := "?"
		if t.StartS > 0 {
			start = fmt.Sprintf("%.2f", t.StartS)
		}
		fmt.Fprintf(w, "%d ms\t%s\t%.1f / %.1f s\t× %.2f\t%.2f / %s s\t%.1f / %.1f s\t× %.2f\t%d / %d MB\t× %.2f\t%d / %d\t× %.2f\t%d / %d\t× %.2f\t\n", o.AwayMS, o.Command,
			o.WallS, t.WallS, o.WallS/t.WallS, o.StartS, start, o.CPUS, t.CPUS, o.CPUS/t.CPUS, o.MemoryMB, t.MemoryMB, float64(o.MemoryMB)/float64(t.MemoryMB),
			o.S3, t.S3, float64(o.S3)/float64(t.S3), o.Others, t.Others, float64(o.Others)/float64(t.Others))
	}
	return w.Flush()
}

func (r row) name() string { return fmt.Sprintf("%s, %d ms away", r.Command, r.AwayMS) }

// stackFigures returns the figures of the "stack" benchmark. Each tool that was measured has the same rows in taken.
func stackFigures(taken map[string][]row) (results []figures.Figure) {
	for i, o := range taken["slipway"] {
		results = append(results, figures.Figure{Name: o.name() + ": calls", Value: float64(o.S3 + o.Others), Tolerance: tolerance})
		away := time.Duration(o.AwayMS) * time.Millisecond
		if before := taken["before"]; before != nil && away > 0 {
			results = append(results, secondsBesideBefore(o.name(), o.WallS, before[i].WallS))
		}
		if taken["cdkd"] == nil {
			continue
		}

		theirs := taken["cdkd"][i]
		goal := goals[o.AwayMS][o.Command]
		results = append(results, ratioToPeer(o.name()+": times cdkd", o.WallS/theirs.WallS, goal, away))
		if away > 0 && o.Command == "deploy" {
			ratio := (o.WallS - o.StartS) / (theirs.WallS - theirs.StartS)
			results = append(results, ratioToPeer(o.name()+": times cdkd, both without their start", ratio, goal, away))
		}
	}
	return results
}
