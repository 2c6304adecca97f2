package diff

import (
	"testing"

	"github.com/slipway-cdk/slipway/pkg/resource/provider"
)

func TestAWSDecidesOnARemovedSettingOnlyIfNothingIsKnown(t *testing.T) {
	for _, c := range []struct {
		typeName, property string
		route              provider.Route
		want               bool
	}{
		{"AWS::Events::Archive", "RetentionDays", provider.RouteCloudControl, true},
		{"AWS::RDS::DBInstance", "BackupRetentionPeriod", provider.RouteCloudControl, false},
		{"AWS::Logs::LogGroup", "RetentionInDays", provider.RouteSDK, false},
	} {
		change := Change{Type: c.typeName, Action: ActionUpdate, Changes: []PropertyChange{{Path: c.property, Old: 7}}}

		markLeftToAWS(&change, c.route, map[string]any{c.property: 7}, nil)

		if got := change.Changes[0].LeftToAWS; got != c.want {
			t.Errorf("%+v: got %t", c, got)
		}
	}
}
