// Package figures compares the results of benchmarks and mutation testing with recorded baseline figures. A result fails if it is worse
// than its baseline by more than a tolerance. The project's goal is printed next to the result, but missing the goal is not a failure.
//
// A figure should not depend on the speed or load of the machine. Suitable figures are counts, sizes, virtual times, and ratios of two
// measurements from the same run. Set SLIPWAY_TEST_UPDATE=1 to record the results of a run as the baseline.
package figures

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"math"
	"os"
	"path/filepath"
	"strconv"
	"text/tabwriter"

	"github.com/slipway-cdk/slipway/internal/testsupport/golden"
)

// dir is the directory of the baseline measurements, with one file per make target. The path is relative to the root of the repository,
// where the tools run.
const dir = "internal/tools/figures/recorded"

// Figure is one measurement from a benchmark or from mutation testing.
type Figure struct {
	Name  string  `json:"name"`
	Value float64 `json:"value"`
	// Goal is the value that the project aims for, or 0 if there is none. Until a baseline is recorded, a result must meet the goal to pass.
	Goal float64 `json:"goal"`
	// Tolerance is the fraction by which Value may be worse than the recorded baseline. For example, 0.1 allows 10%.
	Tolerance float64 `json:"tolerance"`
	// Slack is a fixed allowance on top of Tolerance, in the same unit as Value.
	Slack          float64 `json:"slack"`
	HigherIsBetter bool    `json:"higherIsBetter"`
	// Baseline takes the place of the recorded figure, unless it is 0. It was measured in the same run, so the result is not recorded.
	Baseline float64 `json:"baseline"`
	// OnlyShown is true for a result that depends on the machine. It is printed and recorded, but never fails.
	OnlyShown bool `json:"onlyShown"`
}

// limit returns the worst value that passes.
func (f Figure) limit(recorded float64) float64 {
	margin := math.Abs(recorded)*f.Tolerance + f.Slack
	if f.HigherIsBetter {
		return recorded - margin
	}
	return recorded + margin
}

// meets reports whether the value is at least as good as a limit. NaN meets no limit.
func (f Figure) meets(limit float64) bool {
	if f.HigherIsBetter {
		return f.Value >= limit
	}
	return f.Value <= limit
}

// Check prints the results of a make target beside their recorded figures and goals, and returns an error for each regression. It prints
// to standard error, because some tools print JSON.
func Check(target string, results []Figure) error {
	return check(os.Stderr, filepath.Join(dir, target+".json"), results, golden.Update())
}

func check(out io.Writer, file string, results []Figure, update bool) error {
	if len(results) == 0 {
		return errors.New("nothing was measured")
	}
	recorded := map[string]float64{}
	text, err := os.ReadFile(file)
	if err == nil {
		err = json.Unmarshal(text, &recorded)
	}
	if err != nil && !(update && errors.Is(err, fs.ErrNotExist)) {
		return fmt.Errorf("reading the recorded figures: %w", err)
	}
	if update {
		if err := record(file, recorded, results); err != nil {
			return fmt.Errorf("recording the figures: %w", err)
		}
	}
	return compare(out, recorded, results)
}

// record merges the results into the recorded figures and saves the file. It keeps the figures that this run did not measure.
func record(file string, recorded map[string]float64, results []Figure) error {
	for _, f := range results {
		if f.Baseline == 0 {
			recorded[f.Name] = round(f.Value)
		}
	}
	text, err := json.MarshalIndent(recorded, "", "  ")
	if err != nil {
		return err
	}
	return os.WriteFile(file, append(text, '\n'), 0o644)
}

func compare(out io.Writer, recorded map[string]float64, results []Figure) error {
	var problems []error
	w := tabwriter.NewWriter(out, 0, 0, 2, ' ', 0)
	fmt.Fprintln(w, "\nfigure\tresult\trecorded\tlimit\tgoal\tverdict")
	for _, f := range results {
		was, known := recorded[f.Name]
		if f.Baseline != 0 {
			was = f.Baseline
			known = true
		}
		limit := f.Goal
		if known {
			limit = f.limit(was)
		}
		hasGoal := f.Goal != 0
		hasLimit := (known || hasGoal) && !f.OnlyShown
		verdict := "ok"
		switch {
		case f.OnlyShown:
			verdict = "not checked"
		case !known && !(hasGoal && f.meets(f.Goal)):
			verdict = "NOT RECORDED"
			problems = append(problems, fmt.Errorf("%s: %g has no recorded figure and meets no goal; SLIPWAY_TEST_UPDATE=1 records it", f.Name, round(f.Value)))
		case !f.meets(limit):
			verdict = "REGRESSION"
			problems = append(problems, fmt.Errorf("%s: regression from %g to %g; the limit is %g", f.Name, was, round(f.Value), round(limit)))
		case hasGoal && !f.meets(f.Goal):
			verdict = "ok, misses its goal"
		}
		fmt.Fprintf(w, "%s\t%s\t%s\t%s\t%s\t%s\n", f.Name, cell(f.Value, true), cell(was, known), cell(limit, hasLimit), cell(f.Goal, hasGoal), verdict)
	}
	return errors.Join(append(problems, w.Flush())...)
}

func round(v float64) float64 { return math.Round(v*1000) / 1000 }

func cell(v float64, exists bool) string {
	if !exists {
		return "-"
	}
	return strconv.FormatFloat(round(v), 'f', -1, 64)
}
