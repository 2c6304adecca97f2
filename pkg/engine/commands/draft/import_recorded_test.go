//go:build outsidedata

package draft_test

import (
	"bytes"
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/slipway-cdk/slipway/internal/testsupport/outsidedata"
	"github.com/slipway-cdk/slipway/pkg/engine/tasks"
	"github.com/slipway-cdk/slipway/pkg/lib/format"
	"github.com/slipway-cdk/slipway/pkg/lib/jsonvalue"
	"github.com/slipway-cdk/slipway/pkg/plan/drift"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// withExtraItems says why the recorded resources of a type have list items or keys that their declared properties lack.
var withExtraItems = map[string]string{
	"AWS::EC2::Instance BlockDeviceMappings":       "a volume was attached after the launch",
	"AWS::EC2::SecurityGroup SecurityGroupIngress": "the CDK declares some rules as resources of their own",
	"AWS::ElasticLoadBalancingV2::Listener Tags":   stackTag,
	"AWS::GuardDuty::ThreatEntitySet Tags":         stackTag,
	"AWS::GuardDuty::TrustedEntitySet Tags":        stackTag,
	"AWS::IAM::ManagedPolicy Roles":                "another role has attached the policy",
	"AWS::IAM::Role Policies":                      "the CDK declares a role's default policy as a resource of its own",
	"AWS::Lambda::Function Environment":            "a variable was added by hand",
}

const stackTag = "the recorded stack had a tag, which the test's stack lacks"

// anyID answers a read with the recorded model, whatever the ID is. Some records lack a part of their identifier.
type anyID struct{ recordedResource }

func (r anyID) Read(_ context.Context, req provider.Request) (provider.Snapshot, error) {
	return provider.Snapshot{PhysicalID: req.PhysicalID, Properties: r.Live, Attributes: r.Live}, nil
}

// importRecorded imports a recorded resource under its declared properties. It returns what the import has found, by property.
func importRecorded(t *testing.T, r recordedResource) (found map[string]string, imported bool) {
	w := newWorld(t)
	w.engine.Providers = &provider.Registry{Fallback: anyID{r}}
	app := w.stack("App", resources(object{"X": object{"Type": r.Type, "Properties": r.Declared}}))
	h := w.task(tasks.Import, selecting("X", tasks.Selector{Name: cmp.Or(r.PhysicalID, "x")}), app)
	if h.Result != runlog.ResultSucceeded {
		t.Logf("%s is refused: %s", r.Record, w.messages(h))
		return nil, false
	}
	found = map[string]string{}
	entry := w.state("App").Resources["X"]
	drifted, _ := drift.Subject{Resource: entry}.Compare(r.Live)
	for _, name := range drift.Properties(drifted) {
		found[name] = "drift"
	}
	for name, declared := range r.Declared {
		if strings.Contains(w.messages(h), "AWS reports another "+name+" than") {
			found[name] = "warning"
		} else if !jsonvalue.Equal(entry.Properties[name], declared) {
			found[name] = "update"
		}
	}
	return found, true
}

func TestRecordedResourcesAreImportedAsTheyWereDeclared(t *testing.T) {
	counts := map[string]int{}
	for line := range bytes.Lines(outsidedata.LiveModels(t)) {
		var r recordedResource
		if err := format.Unmarshal(line, &r); err != nil {
			t.Fatal(err)
		}
		maps.DeleteFunc(r.Declared, func(_ string, v any) bool { return strings.Contains(strings.ToLower(fmt.Sprint(v)), "unresolved") })
		found, imported := importRecorded(t, r)
		counts["records"]++
		if imported {
			counts["imported"]++
		}
		for _, name := range slices.Sorted(maps.Keys(found)) {
			counts[found[name]]++
			t.Logf("%s %s: %s", r.Record, name, found[name])
			if found[name] == "drift" && withExtraItems[r.Type+" "+name] == "" {
				t.Errorf("%s has drifted in %s: %v is declared, and AWS has %v", r.Record, name, r.Declared[name], r.Live[name])
			}
		}
	}
	// Some resources were changed on purpose before they were recorded. In the others, AWS has its own spelling or omits a property.
	want := map[string]int{"records": 1023, "imported": 1015, "update": 72, "warning": 22, "drift": 19}
	if !maps.Equal(counts, want) {
		t.Errorf("the counts are %v, want %v; -v lists the properties", counts, want)
	}
}
