package figures

import (
	"fmt"
	"io"
	"math"
	"path/filepath"
	"strings"
	"testing"
)

func TestOnlyARegressionFails(t *testing.T) {
	for name, c := range map[string]struct {
		figure Figure
		row    string
		fails  bool
	}{
		"at the limit":                      {Figure{Name: "a", Value: 12, Tolerance: 0.1, Slack: 1}, "a 12 10 12 - ok", false},
		"a missed goal":                     {Figure{Name: "a", Value: 10, Goal: 5}, "a 10 10 10 5 ok, misses its goal", false},
		"a regression within the goal":      {Figure{Name: "a", Value: 12, Goal: 20, Tolerance: 0.1}, "a 12 10 11 20 REGRESSION", true},
		"a score that has risen":            {Figure{Name: "a", Value: 50, Goal: 40, Slack: 2, HigherIsBetter: true}, "a 50 10 8 40 ok", false},
		"a score that has fallen":           {Figure{Name: "a", Value: 7, Slack: 2, HigherIsBetter: true}, "a 7 10 8 - REGRESSION", true},
		"not a number":                      {Figure{Name: "a", Value: math.NaN()}, "a NaN 10 10 - REGRESSION", true},
		"a new figure":                      {Figure{Name: "b"}, "b 0 - - - NOT RECORDED", true},
		"a new figure that meets its goal":  {Figure{Name: "b", Value: 1, Goal: 2}, "b 1 - 2 2 ok", false},
		"a new figure that misses its goal": {Figure{Name: "b", Value: 3, Goal: 2}, "b 3 - 2 2 NOT RECORDED", true},
		"within a baseline of the same run": {Figure{Name: "a", Value: 22, Baseline: 20, Tolerance: 0.1}, "a 22 20 22 - ok", false},
		"beyond a baseline of the same run": {Figure{Name: "b", Value: 3, Baseline: 2, Tolerance: 0.1}, "b 3 2 2.2 - REGRESSION", true},
		"a figure that is only shown":       {Figure{Name: "a", Value: 30, Goal: 5, OnlyShown: true}, "a 30 10 - 5 not checked", false},
	} {
		t.Run(name, func(t *testing.T) {
			var out strings.Builder
			err := compare(&out, map[string]float64{"a": 10}, []Figure{c.figure})
			if (err != nil) != c.fails {
				t.Errorf("the error is %v, want a failure: %t", err, c.fails)
			}
			if got := strings.Join(strings.Fields(out.String()), " "); !strings.HasSuffix(got, c.row) {
				t.Errorf("the table is %q, want the row %q", got, c.row)
			}
		})
	}
}

func TestAnUpdateKeepsTheFiguresThatWereNotMeasured(t *testing.T) {
	file := filepath.Join(t.TempDir(), "bench.json")
	for _, step := range []struct {
		results []Figure
		update  bool
		want    string
	}{
		{[]Figure{{Name: "a", Value: 1, Goal: 2}}, false, "reading the recorded figures"},
		{[]Figure{{Name: "a", Value: 1}, {Name: "b", Value: 1}}, true, "<nil>"},
		{[]Figure{{Name: "a", Value: 2}}, true, "<nil>"},
		{[]Figure{{Name: "a", Value: 2}, {Name: "b", Value: 2}}, false, "b: regression from 1 to 2"},
		{[]Figure{{Name: "b", Value: 5, Baseline: 5}}, true, "<nil>"},
		{[]Figure{{Name: "b", Value: 2}}, false, "b: regression from 1 to 2"},
		{nil, false, "nothing was measured"},
	} {
		if got := fmt.Sprint(check(io.Discard, file, step.results, step.update)); !strings.HasPrefix(got, step.want) {
			t.Fatalf("the error for %+v is %q, want %q", step.results, got, step.want)
		}
	}
}
