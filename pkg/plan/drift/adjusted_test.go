package drift

import (
	"strings"
	"testing"

	"github.com/slipway-cdk/slipway/pkg/state"
)

func TestWhatAWSAdjustsByItselfIsNotDrift(t *testing.T) {
	type object = map[string]any
	index := func(name string, capacity, warm int) any {
		return object{"IndexName": name, "ProvisionedThroughput": object{"ReadCapacityUnits": capacity}, "WarmThroughput": object{"ReadUnitsPerSecond": warm}}
	}
	table := func(warm int, indexes ...any) object {
		return object{"WarmThroughput": object{"ReadUnitsPerSecond": warm}, "GlobalSecondaryIndexes": indexes}
	}
	database := func(version string, automatic bool) object {
		return object{"Engine": "postgres", "EngineVersion": version, "AutoMinorVersionUpgrade": automatic}
	}
	scaling := []*state.Resource{{ResourceType: "AWS::ApplicationAutoScaling::ScalableTarget"}}
	for _, c := range []struct {
		name, typeName string
		was, now       object
		dependents     []*state.Resource
		want           string
	}{
		{"warm throughput", "DynamoDB::Table", table(1, index("a", 5, 1)), table(9, index("a", 5, 9)), nil, ""},
		{"a scaled index", "DynamoDB::Table", table(1, index("a", 5, 1)), table(1, index("a", 800, 1)), scaling, ""},
		{"an index without auto scaling", "DynamoDB::Table", table(1, index("a", 5, 1)), table(1, index("a", 800, 1)), nil, "GlobalSecondaryIndexes"},
		{"an automatic minor upgrade", "RDS::DBInstance", database("16.3", true), database("16.8", true), nil, ""},
		{"a manual minor upgrade", "RDS::DBInstance", database("16.3", false), database("16.8", false), nil, "EngineVersion"},
		{"scaled storage", "RDS::DBInstance", object{"AllocatedStorage": 20, "MaxAllocatedStorage": 99}, object{"AllocatedStorage": 30, "MaxAllocatedStorage": 99}, nil, ""},
		{"storage without auto scaling", "RDS::DBInstance", object{"AllocatedStorage": 20}, object{"AllocatedStorage": 30}, nil, "AllocatedStorage"},
		{"a major upgrade", "RDS::DBInstance", database("16.3", true), database("17.1", true), nil, "EngineVersion"},
	} {
		s := Subject{Resource: &state.Resource{ResourceType: "AWS::" + c.typeName, Properties: c.was, ObservedProperties: c.was}, Dependents: c.dependents}
		if found, _ := s.Compare(c.now); strings.Join(Properties(found), " ") != c.want {
			t.Errorf("%s: the differences are %v, want them in %q", c.name, found, c.want)
		}
	}

	both := table(1, index("a", 5, 1), index("b", 5, 1))
	s := Subject{Resource: &state.Resource{ResourceType: "AWS::DynamoDB::Table", Properties: both, ObservedProperties: both}, Dependents: scaling}
	got := s.Revert(table(1, index("a", 800, 1)), []string{"GlobalSecondaryIndexes"}).Desired["GlobalSecondaryIndexes"]
	if want := []any{index("a", 800, 1), index("b", 5, 1)}; text(got) != text(want) {
		t.Errorf("the revert of a deleted index asks for %v, want %v", got, want)
	}
}
