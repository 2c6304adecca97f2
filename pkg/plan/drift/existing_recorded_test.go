//go:build outsidedata

package drift

import (
	"bytes"
	"fmt"
	"maps"
	"strings"
	"testing"

	"github.com/slipway-cdk/slipway/internal/testsupport/outsidedata"
	"github.com/slipway-cdk/slipway/pkg/lib/format"
	"github.com/slipway-cdk/slipway/pkg/state"
)

// expectedDrift has the drift that the check of a migration does not list as a mismatch, by type and path.
var expectedDrift = map[string]string{
	"AWS::CloudTrail::Trail EventSelectors":                    "AWS puts a default item into a list that is declared as empty",
	"AWS::Lambda::Function Environment.Variables.testtesttess": "the variable was added by hand",
}

// stackTag is on every recorded stack. The records lack it among the declared properties of some resources.
const stackTag = "Tags.cdkrd:ephemeral"

// A migration may leave drift only where its check reports a difference.
func TestAMigrationOfARecordedResourceLeavesNoUnreportedDrift(t *testing.T) {
	records := 0
	drifted := 0
	for line := range bytes.Lines(outsidedata.LiveModels(t)) {
		var r struct {
			Record, Type   string
			Declared, Live map[string]any
		}
		if err := format.Unmarshal(line, &r); err != nil {
			t.Fatal(err)
		}
		if strings.Contains(strings.ToLower(fmt.Sprint(r.Declared)), "unresolved") {
			continue
		}
		records++
		s := Subject{Resource: &state.Resource{ResourceType: r.Type, Properties: r.Declared}}
		reported := s.CompareDeclared(r.Live)
		s.ObservedProperties = s.AsDeployed(maps.Clone(r.Live))
		AfterCreate(s.Resource, nil)
		found, _ := s.Compare(r.Live)
		if len(found) > 0 {
			drifted++
		}
		for _, d := range found {
			name, _, _ := strings.Cut(d.Path, ".")
			if !reported.Has(name, Extended, Missing, Different) && expectedDrift[r.Type+" "+d.Path] == "" && d.Path != stackTag {
				t.Errorf("%s: %s %s is expected to be %.200s, and is %.200s", r.Record, r.Type, d.Path, text(d.Expected), text(d.Actual))
			}
		}
	}
	t.Logf("%d of %d records have drift", drifted, records)
}
