//go:build outsidedata

package drift

import (
	"bytes"
	"fmt"
	"maps"
	"strings"
	"testing"

	"github.com/slipway-cdk/slipway/internal/testsupport/outsidedata"
	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/lib/format"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/state"
)

// otherSetting has the records that were taken after a change by hand. Their live value is another number or choice than the declared one.
var otherSetting = map[string]string{
	"AWS__DynamoDB__Table.HuntTable71D348F5":         "ProvisionedThroughput",
	"AWS__Events__Rule.MatrixRuleF1E32BBB.drifted":   "State",
	"AWS__Lambda__EventSourceMapping.QueueTrigger":   "BatchSize",
	"AWS__Lambda__Function.MatrixFn0598BE1E.drifted": "MemorySize",
	"AWS__Logs__LogGroup.MatrixLogsDDD521D9.drifted": "RetentionInDays",
	"AWS__SQS__Queue.MatrixQueueEEAE6F08.drifted":    "VisibilityTimeout",
	"AWS__SQS__Queue.WorkQueue":                      "VisibilityTimeout",
}

// The records have what AWS has returned for real resources. The update writes every property.
func TestAnUpdateOfARecordedResourceOverwritesNothing(t *testing.T) {
	records := 0
	for line := range bytes.Lines(outsidedata.LiveModels(t)) {
		var r struct {
			Record, Type   string
			Declared, Live map[string]any
		}
		if err := format.Unmarshal(line, &r); err != nil {
			t.Fatal(err)
		}
		records++
		maps.DeleteFunc(r.Declared, func(_ string, v any) bool { return strings.Contains(strings.ToLower(fmt.Sprint(v)), "unresolved") })
		entry := &state.Resource{ResourceType: r.Type, Properties: r.Declared, ObservedProperties: r.Live}
		AfterCreate(entry, nil)
		w := Write{Changed: collections.UnionKeys(r.Declared, r.Live), Route: provider.RouteCloudControl}
		for name, value := range (Subject{Resource: entry}).Overwritten(w, r.Live) {
			if otherSetting[r.Record] == name {
				continue
			}
			t.Errorf("%s: %s %s is declared as %.200s, and counts as changed to %.200s", r.Record, r.Type, name, text(r.Declared[name]), text(value))
		}
	}
	t.Logf("%d records", records)
}
