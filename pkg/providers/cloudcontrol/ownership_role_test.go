package cloudcontrol

import (
	"errors"
	"testing"

	"github.com/slipway-cdk/slipway/pkg/resource/provider"
)

func TestACreateThatFailsForItsNewRoleOwnsWhatItLeavesUnlessThatHasData(t *testing.T) {
	for _, c := range []struct {
		typeName, property string
		name               availability
		want               string
	}{
		{"AWS::Synthetics::Canary", "Name", nameFree, "site"},
		{"AWS::Synthetics::Canary", "Name", nameTaken, ""},
		{"AWS::DynamoDB::Table", "TableName", nameFree, ""},
	} {
		req := provider.Request{Type: c.typeName, Properties: map[string]any{c.property: "site"}}
		tooEarly := provider.Refined(&provider.Error{
			Kind: provider.KindFailed, Code: "GeneralServiceException", Message: "The role defined for the function cannot be assumed by Lambda.",
		})

		if got, _ := errors.AsType[*provider.Error](failedCreate(req, handle{Name: c.name}, "site", tooEarly)); got.PhysicalID != c.want {
			t.Errorf("%+v: the remnant is %q", c, got.PhysicalID)
		}
	}
}
