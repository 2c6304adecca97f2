package resend

import (
	"encoding/json"
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/slipway-cdk/slipway/pkg/resource/schema"
	"github.com/slipway-cdk/slipway/pkg/state"
)

func decode(t *testing.T, text string) (object map[string]any) {
	t.Helper()
	if err := json.Unmarshal([]byte(text), &object); err != nil {
		t.Fatal(err)
	}
	return object
}

func TestPreviousLacksOnlyTheReferencesThatStay(t *testing.T) {
	for _, c := range []struct{ name, previous, desired, want string }{
		{"a string", `{"P": "web", "Q": "web"}`, `{"P": "web", "Q": "web"}`, `{"Q": "web"}`},
		{"a field", `{"P": {"A": "web", "B": "db"}}`, `{"P": {"A": "web", "B": "db"}}`, `{"P": {"B": "db"}}`},
		{"a list that loses another item", `{"P": ["web", "db"]}`, `{"P": ["web"]}`, `{"P": ["db"]}`},
		{"a reference that is removed", `{"P": ["web", "db"]}`, `{"P": ["db"]}`, `{"P": ["web", "db"]}`},
	} {
		got := Previous(decode(t, c.previous), decode(t, c.desired), []string{"P"}, []string{"web"})
		if !reflect.DeepEqual(got, decode(t, c.want)) {
			t.Errorf("%s: got %v, want %s", c.name, got, c.want)
		}
	}
}

func TestAPropertyWithSideEffectsIsNotSentAgain(t *testing.T) {
	for _, c := range []struct{ typeName, properties, sent, unsent string }{
		{"AWS::SecretsManager::Secret", `{"Description": "of web", "GenerateSecretString": {"SecretStringTemplate": "web"}}`, "Description", "GenerateSecretString"},
		{"AWS::SecretsManager::RotationSchedule", `{"RotationLambdaARN": "function:web"}`, "", "RotationLambdaARN"},
		{"AWS::ApplicationAutoScaling::ScalableTarget", `{"ResourceId": "service/main/web", "MinCapacity": 1}`, "", "ResourceId"},
		{"AWS::EC2::LaunchTemplate", `{"LaunchTemplateData": {"KeyName": "web"}}`, "", "LaunchTemplateData"},
		{"AWS::Lambda::Function", `{"FunctionName": "web", "Role": "role/web"}`, "Role", ""},
	} {
		described, _ := schema.Lookup(c.typeName)
		r := &state.Resource{ResourceType: c.typeName, Properties: decode(t, c.properties)}
		sent, unsent := Split(described, r, r.Properties, []string{"web"}, []string{"LatestVersionNumber"})
		if !slices.Equal(sent, strings.Fields(c.sent)) || !slices.Equal(unsent, strings.Fields(c.unsent)) {
			t.Errorf("%s sends %v and not %v", c.typeName, sent, unsent)
		}
	}
}
