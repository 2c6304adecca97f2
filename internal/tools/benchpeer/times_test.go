package main

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/slipway-cdk/slipway/internal/tools/figures"
)

// slowMachine has figures as a machine with slow processors records them.
const slowMachine = `{
	"destroy, 0 ms away: calls": 345, "destroy, 0 ms away: times cdkd": 0.32,
	"destroy, 100 ms away: calls": 345, "destroy, 100 ms away: times cdkd": 0.32,
	"edit: calls to S3": 78, "edit: times cdk deploy --hotswap": 0.29,
	"python: times cdk diff": 0.49, "python: times cdk watch": 0.16
}`

// destroys returns the figures of a destroy that makes some calls, and takes each tool some seconds.
func destroys(awayMS, calls int, seconds map[string]float64) []figures.Figure {
	taken := map[string][]row{}
	for name, s := range seconds {
		taken[name] = []row{{AwayMS: awayMS, Command: "destroy", cost: cost{WallS: s, Others: calls}}}
	}
	return stackFigures(taken)
}

// edits returns the figures of the "edit" benchmark, in which each tool takes some seconds.
func edits(seconds map[string]float64) []figures.Figure {
	costs := map[string][]cost{}
	for name, s := range seconds {
		costs[name] = []cost{{WallS: s, S3: 78}}
	}
	return editFigures(costs)
}

// inPython returns the figures of one command of the "python" benchmark, beside one other tool.
func inPython(how string, ours float64, other string, theirs float64) []figures.Figure {
	return bench{}.sourceFigures([]contender{
		{tool: tool{name: "slipway"}, live: map[string][]float64{how: {ours}}},
		{tool: tool{name: other}, live: map[string][]float64{how: {theirs}}},
	}, pythonCase)
}

// recordFigures changes to a directory in which figures.Check finds these recorded figures.
func recordFigures(t *testing.T, recorded string) {
	t.Helper()
	t.Setenv("SLIPWAY_TEST_UPDATE", "")
	t.Chdir(t.TempDir())

	const dir = "internal/tools/figures/recorded"
	if err := os.MkdirAll(dir, 0o755); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(filepath.Join(dir, "bench-peer.json"), []byte(recorded), 0o644); err != nil {
		t.Fatal(err)
	}
}

func TestAFasterMachineIsNotARegression(t *testing.T) {
	recordFigures(t, slowMachine)
	for name, results := range map[string][]figures.Figure{
		"a destroy takes 0.43 of cdkd's time":   destroys(100, 345, map[string]float64{"slipway": 3.7, "before": 3.7, "cdkd": 8.6}),
		"an edit takes half of the CDK's time":  edits(map[string]float64{"slipway": 2, "before": 2, "cdk": 4}),
		"watch takes 0.31 of the CDK's time":    inPython("watch", 1.55, "cdk", 5),
		"an early save is a second slower once": inPython("watch after 2 s", 3, "before", 2),
	} {
		t.Run(name, func(t *testing.T) {
			if err := figures.Check("bench-peer", results); err != nil {
				t.Error(err)
			}
		})
	}
}

func TestARegressionFails(t *testing.T) {
	recordFigures(t, slowMachine)
	for name, c := range map[string]struct {
		results []figures.Figure
		figure  string
	}{
		"a destroy makes more calls":               {destroys(100, 500, map[string]float64{"slipway": 3.7}), "destroy, 100 ms away: calls"},
		"a destroy is slower than BEFORE":          {destroys(100, 345, map[string]float64{"slipway": 5, "before": 3.7}), "destroy, 100 ms away: seconds, beside BEFORE"},
		"an edit is slower than BEFORE":            {edits(map[string]float64{"slipway": 3, "before": 2}), "edit: seconds, beside BEFORE"},
		"watch is slower than BEFORE":              {inPython("watch", 2.5, "before", 1.8), "python: watch: seconds, beside BEFORE"},
		"a destroy without latency loses its lead": {destroys(0, 345, map[string]float64{"slipway": 3.7, "cdkd": 8.6}), "destroy, 0 ms away: times cdkd"},
		"diff loses its lead":                      {inPython("diff", 9, "cdk", 12), "python: times cdk diff"},
	} {
		t.Run(name, func(t *testing.T) {
			err := figures.Check("bench-peer", c.results)
			if err == nil {
				t.Fatal("the check has passed")
			}
			if !strings.HasPrefix(err.Error(), c.figure+": regression") {
				t.Errorf("the error is %q, want a regression of %q", err, c.figure)
			}
		})
	}
}
