package planfile

import (
	"encoding/json"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/plan/diff"
)

func TestReadRefusesAPlanWhoseChangesWereEdited(t *testing.T) {
	change := diff.Change{LogicalID: "Queue", Action: diff.ActionUpdate, Changes: []diff.PropertyChange{{Path: "DelaySeconds", New: json.Number("55")}}}
	f := File{Version: Version, Assembly: "cdk.out", Stacks: []string{"A"}}
	f.Plan = []plan.StackView{{Stack: "A", Outline: &plan.Outline{}, Changes: []diff.Change{change}}}
	if err := f.SetDigest(); err != nil {
		t.Fatal(err)
	}
	saved, err := json.MarshalIndent(f, "", "  ")
	if err != nil {
		t.Fatal(err)
	}

	for _, c := range []struct {
		name, from, to string
		refused        bool
	}{
		{"an edited value is refused", `"new": 55`, `"new": 66`, true},
		{"other formatting is accepted", "\n", "", false},
		{"another assembly directory is accepted", "cdk.out", "moved", false},
		{"a file without a digest is accepted", f.Digest, "", false},
	} {
		t.Run(c.name, func(t *testing.T) {
			path := filepath.Join(t.TempDir(), "plan.json")
			if err := os.WriteFile(path, []byte(strings.ReplaceAll(string(saved), c.from, c.to)), 0o600); err != nil {
				t.Fatal(err)
			}

			_, err := Read(t.Context(), path)

			if (err != nil) != c.refused {
				t.Errorf("got the error %v, want one: %t", err, c.refused)
			}
		})
	}
}
