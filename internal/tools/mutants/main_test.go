package main

import (
	"fmt"
	"path/filepath"
	"slices"
	"testing"
)

func TestEachKindOfFaultGetsItsVerdict(t *testing.T) {
	report := filepath.Join(t.TempDir(), "report.txt")
	mutants, err := judgeAll("testdata/sample", report, 1, func(*mutant, verdict) bool { return false })
	if err != nil {
		t.Fatal(err)
	}
	var got []string
	for _, m := range mutants {
		got = append(got, fmt.Sprintf("%d %s %s", m.at.Line, m.to, verdictsIn(report)[m.key]))
	}
	want := []string{
		"3 / unbuilt", "5 + killed", "5 + killed", "5 * killed", "7 < killed", "7 > killed", "9 >= killed", "9 <= unreached",
		"11 != lived", "13 - unbuilt", "16 == killed", "17 -- endless",
	}
	if !slices.Equal(got, want) {
		t.Errorf("verdicts:\n%q, want\n%q", got, want)
	}
}
