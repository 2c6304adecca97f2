package workingstate

import (
	"encoding/json"
	"testing"

	"github.com/slipway-cdk/slipway/pkg/state"
)

func TestTheValueOfAWrittenParameterIsTheDeclaredOne(t *testing.T) {
	for name, c := range map[string]struct {
		typeName             string
		declared, read, want any
	}{
		"a typed value": {"AWS::SSM::Parameter", "placeholder", "typed-in", "placeholder"},
		"a number":      {"AWS::SSM::Parameter", json.Number("5"), "5", "5"},
		"a secret":      {"AWS::SSM::Parameter", "***", "typed-in", "***"},
		"another type":  {"AWS::ApiGateway::ApiKey", "declared", "read", "read"},
	} {
		r := &state.Resource{ResourceType: c.typeName, Properties: map[string]any{"Value": c.declared}, Attributes: map[string]any{"Value": c.read, "Arn": "a"}}
		if got := AttributesAfterWrite(r); got["Value"] != c.want || got["Arn"] != "a" {
			t.Errorf("%s: the attributes are %v, want the value %v", name, got, c.want)
		}
	}
}
