package executor

import (
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"

	"github.com/slipway-cdk/slipway/pkg/engine/internal/runstore"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

type object = map[string]any

func TestAnUpdateKeepsWhatItsResponseLeavesOut(t *testing.T) {
	before := &state.Resource{
		PhysicalID: "a", ResourceType: "AWS::SNS::Topic", Properties: object{"P": "old"}, Attributes: object{"Arn": "old"}, Metadata: object{"m": "1"},
	}
	for _, c := range []struct {
		name       string
		action     plan.Action
		answer     provider.Progress
		id         string
		attributes object
		properties object
	}{
		{"nothing is answered", plan.ActionUpdate, provider.Progress{Done: true}, "a", object{"Arn": "old"}, object{"P": "new"}},
		{"attributes are", plan.ActionUpdate, provider.Progress{Done: true, Attributes: object{"Arn": "new"}}, "a", object{"Arn": "new"}, object{"P": "new"}},
		{"what it really has is", plan.ActionUpdate, provider.Progress{Done: true, Effective: object{"P": "other"}}, "a", object{"Arn": "old"}, object{"P": "other"}},
		{"a creation keeps nothing", plan.ActionCreate, provider.Progress{Done: true}, "", nil, object{"P": "new"}},
	} {
		in := runstore.OperationInput{Operation: plan.Operation{Action: c.action}, Properties: object{"P": "new"}}
		op, err := Executor{}.succeeded(t.Context(), runlog.Op{Type: "AWS::SNS::Topic"}, in, provider.RouteSDK, before, c.answer)
		if err != nil || op.Status != runlog.OpSucceeded || op.PhysicalID != c.id {
			t.Fatalf("%s: got %+v, %v, want success with the physical ID %q", c.name, op, err, c.id)
		}
		var after struct{ Attributes, Properties, Metadata object }
		if err := runstore.Unmarshal([]byte(op.After.String()), &after); err != nil {
			t.Fatal(err)
		}
		if d := cmp.Diff(c.attributes, after.Attributes, cmpopts.EquateEmpty()); d != "" || cmp.Diff(c.properties, after.Properties) != "" || (len(after.Metadata) > 0) != (c.action == plan.ActionUpdate) {
			t.Errorf("%s: got the entry %s, want the attributes %v, the properties %v, and metadata only after an update", c.name, op.After, c.attributes, c.properties)
		}
	}
}
