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

// A root that has lost its packages would still get a score.
func TestTheDefaultRootsCoverThePlannerAndTheLock(t *testing.T) {
	const module = "../../.."
	for _, file := range []string{"pkg/engine/internal/planner/rules.go", "pkg/engine/run/engine.go", "pkg/state/lock.go"} {
		if _, err := os.Stat(filepath.Join(module, file)); err != nil {
			t.Error(err)
		}
		if !slices.ContainsFunc(defaultRoots, func(root string) bool { return strings.HasPrefix(file, root+"/") }) {
			t.Errorf("%s is below none of %q", file, defaultRoots)
		}
	}

	for _, root := range defaultRoots {
		if tests, _ := filepath.Glob(filepath.Join(module, centerOf(root), "*_test.go")); len(tests) == 0 {
			t.Errorf("%s, the central package of %s, has no tests", centerOf(root), root)
		}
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
