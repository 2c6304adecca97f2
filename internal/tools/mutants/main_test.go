package main

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"
)

func TestEachKindOfFaultGetsItsVerdict(t *testing.T) {
	report := filepath.Join(t.TempDir(), "report.txt")
	mutants, err := testAllMutants("testdata/sample", report, 1, func(*mutant, verdict) bool { return false })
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

func TestMutantsDoNotRewriteGoldenFiles(t *testing.T) {
	t.Setenv("SLIPWAY_TEST_UPDATE", "1")
	dir := t.TempDir()
	s := suite{dir: dir, program: filepath.Join(dir, "tests")}
	if err := os.WriteFile(s.program, []byte("#!/bin/sh\necho \"update=$SLIPWAY_TEST_UPDATE\"\n"), 0o700); err != nil {
		t.Fatal(err)
	}
	if o, err := s.run("", nil, time.Minute); err != nil || !strings.HasSuffix(o.output, "update=\n") {
		t.Errorf("the tests print %q with the error %v, want the switch to be empty", o.output, err)
	}
}
