package main

import (
	"bytes"
	"encoding/json"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/slipway-cdk/slipway/internal/testsupport/functionroles"
)

// mayConcernStores reports whether an action can be one of the services that package functionroles checks.
func mayConcernStores(action string) bool {
	service, _, _ := strings.Cut(action, ":")
	return slices.Contains([]string{"s3", "dynamodb", "kms", "*"}, service)
}

func TestTheEngineIsTestedUnderTheseRoles(t *testing.T) {
	const file = "../internal/testsupport/functionroles/policies.jsonl"
	f := readTemplate(t)
	var want bytes.Buffer
	for _, name := range functionNames {
		for _, s := range policiesOf(t, f, name).Statement {
			if s.NotAction == nil && !slices.ContainsFunc(s.Action, mayConcernStores) {
				continue
			}
			if err := json.NewEncoder(&want).Encode(functionroles.Statement{Function: functionroles.Function(name), Statement: s}); err != nil {
				t.Fatal(err)
			}
		}
	}
	if os.Getenv("SLIPWAY_TEST_UPDATE") != "" {
		if err := os.WriteFile(file, want.Bytes(), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	got, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	if d := cmp.Diff(string(got), want.String()); d != "" {
		t.Errorf("%s differs from the template. Run this test with SLIPWAY_TEST_UPDATE=1, then the tests of pkg/run.\n%s", file, d)
	}
}
