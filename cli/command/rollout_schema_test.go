package command

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/santhosh-tekuri/jsonschema/v6"
)

func TestTheSchemaOfFlowsTakesTheExampleAndNoFlawInIt(t *testing.T) {
	schema := jsonschema.NewCompiler().MustCompile("../../pkg/rollout/flow.schema.json")
	example, err := os.ReadFile("../../examples/rollout/flow.yaml")
	if err != nil {
		t.Fatal(err)
	}
	for good, bad := range map[string]string{
		"":                             "",
		"environments:":                "places:",
		"services:":                    "stacks:",
		"name: staging":                "name: []",
		"reason:":                      "why:",
		"seconds: 5":                   "seconds: -5",
		"wait,":                        "wait, environment: staging,",
		"verify, environment: staging": "verify",
		"steps.approval":               "steps.own\n    environment: staging",
	} {
		path := filepath.Join(t.TempDir(), "flow.yaml")
		if err := os.WriteFile(path, []byte(strings.Replace(string(example), good, bad, 1)), 0o600); err != nil {
			t.Fatal(err)
		}
		o, err := (&flowFlags{}).order(t.Context(), path)
		if err != nil {
			t.Fatal(err)
		}
		if err := schema.Validate(o.Flow); (err == nil) != (good == bad) {
			t.Errorf("with %q: %v", bad, err)
		}
	}
}
