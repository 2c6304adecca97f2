package drift

import (
	"testing"

	"github.com/slipway-cdk/slipway/pkg/state"
)

func TestAFeatureOfAReplicaThatIsOffEqualsOneThatWasNotRead(t *testing.T) {
	table := func(recovery any) map[string]any {
		replica := map[string]any{"Region": "eu-west-1", "TableClass": "STANDARD"}
		if recovery != nil {
			replica["PointInTimeRecoverySpecification"] = map[string]any{"PointInTimeRecoveryEnabled": recovery}
		}
		return map[string]any{"Replicas": []any{replica}}
	}
	for _, c := range []struct {
		baseline, live any
		drifted        bool
	}{{nil, false, false}, {false, false, false}, {nil, true, true}, {true, false, true}} {
		s := Subject{Resource: &state.Resource{
			ResourceType: "AWS::DynamoDB::GlobalTable", ObservedProperties: table(c.baseline),
			Properties: map[string]any{"Replicas": []any{map[string]any{"Region": "eu-west-1"}}},
		}}
		if found, _ := s.Compare(table(c.live)); (len(found) > 0) != c.drifted {
			t.Errorf("recovery was %v and is %v: the differences are %v", c.baseline, c.live, found)
		}
	}
}
