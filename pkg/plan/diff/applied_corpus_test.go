//go:build outsidedata

package diff_test

import (
	"encoding/json"
	"errors"
	"os"
	"path/filepath"
	"regexp"
	"testing"

	"github.com/slipway-cdk/slipway/internal/testsupport/outsidedata"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/plan/diff"
	"github.com/slipway-cdk/slipway/pkg/resource/schema"
	"github.com/slipway-cdk/slipway/pkg/state"
)

func TestTheVerboseDiffOfEveryUpgradeGivesItsNewValues(t *testing.T) {
	folders, err := filepath.Glob(filepath.Join(outsidedata.Corpus(t), "cdk-tests", "upgrades", "*"))
	if err != nil || len(folders) < 141 {
		t.Fatalf("%d upgrades, %v", len(folders), err)
	}
	stacks, resources := 0, 0
	for _, folder := range folders {
		files, _ := filepath.Glob(filepath.Join(folder, "after", "*.template.json"))
		for _, file := range files {
			name := filepath.Base(folder) + "/" + filepath.Base(file)
			was, existed := upgradeInput(t, filepath.Join(folder, "before", filepath.Base(file)))
			in, exists := upgradeInput(t, file)
			if !exists {
				continue
			}
			rec := &state.Record{}
			if existed {
				var diags diag.Diagnostics
				if rec, diags = diff.Deploy(was); rec == nil {
					t.Errorf("%s: %v", name, diags)
					continue
				}
			}
			in.Record = rec
			result, _ := diff.Compute(in) // a replacement that needs consent is an error, and still has its changes
			stacks++
			for _, c := range result.Changes {
				if c.Action == diff.ActionDelete || c.OldType != "" {
					continue
				}
				var old map[string]any
				if r := rec.Resources[c.LogicalID]; r != nil {
					old = r.Properties
				}
				resources++
				typ, _ := schema.Lookup(c.Type)
				if problem := checkApplied(typ, old, result.Desired[c.LogicalID], c.Changes); problem != "" {
					t.Errorf("%s: %s: %s", name, c.LogicalID, problem)
				}
			}
		}
	}
	if resources < 600 {
		t.Errorf("only %d resources change", resources)
	}
	t.Logf("%d stacks, %d resources", stacks, resources)
}

var selectedIndex = regexp.MustCompile(`("Fn::Select":\s*\[\s*)\d+`)

// upgradeInput reads a template. ok is false if it is missing or has no resources.
func upgradeInput(t *testing.T, file string) (in diff.Input, ok bool) {
	source, err := os.ReadFile(file)
	if os.IsNotExist(err) {
		return in, false
	}
	var sections struct {
		Parameters map[string]struct{ Default any }
		Resources  map[string]any
	}
	if err := errors.Join(err, json.Unmarshal(source, &sections)); err != nil {
		t.Fatalf("%s: %v", file, err)
	}
	if len(sections.Resources) == 0 {
		return in, false
	}
	passed := map[string]string{} // by the parent of a nested stack
	for name, parameter := range sections.Parameters {
		if parameter.Default == nil {
			passed[name] = name
		}
	}
	// The attributes of the simulated deploy have too few parts for Fn::Split.
	if in, err = diff.InputOf(selectedIndex.ReplaceAll(source, []byte("${1}0")), passed); err != nil {
		t.Errorf("%s: %v", file, err)
	}
	return in, err == nil
}
