package statemachine

import (
	"encoding/json"
	"os"
	"regexp"
	"slices"
	"testing"

	"github.com/slipway-cdk/slipway/pkg/lib/jsonvalue"
)

func TestThePageOfTheFunctionsHasEachStateOfARun(t *testing.T) {
	var definition any
	if err := json.Unmarshal(Run, &definition); err != nil {
		t.Fatal(err)
	}
	var states []string
	for key, value := range jsonvalue.Nodes(definition) {
		if byName, ok := value.(map[string]any); ok && key == "States" {
			for name := range byName {
				states = append(states, name)
			}
		}
	}
	page, err := os.ReadFile("../functions/README.md")
	if err != nil {
		t.Fatal(err)
	}
	var rows []string
	for _, row := range regexp.MustCompile(`(?m)^\| ([^|]+) \|(?:[^|\n]*\|){3}$`).FindAllSubmatch(page, -1) {
		rows = append(rows, string(row[1]))
	}
	rows = slices.DeleteFunc(rows, func(name string) bool { return name == "State" })
	slices.Sort(states)
	slices.Sort(rows)
	if len(states) == 0 || !slices.Equal(rows, states) {
		t.Errorf("functions/README.md has the states %q, want %q", rows, states)
	}
}
