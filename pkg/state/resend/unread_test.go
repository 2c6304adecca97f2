package resend

import (
	"slices"
	"testing"

	"github.com/slipway-cdk/slipway/pkg/resource/schema"
	"github.com/slipway-cdk/slipway/pkg/state"
)

func TestUnreadLeavesOutWhatAnUpdateMustNotSendAgain(t *testing.T) {
	for _, c := range []struct {
		name, typeName   string
		properties, live map[string]any
		want             []string
	}{
		{
			"a write-only property is unread", "AWS::S3::Bucket",
			map[string]any{"AccessControl": "Private", "Tags": []any{}}, map[string]any{"Tags": []any{}}, []string{"AccessControl"},
		},
		{"a name would replace the resource", "AWS::S3::Bucket", map[string]any{"BucketName": "logs"}, nil, nil},
		{"a password may have been rotated", "AWS::RDS::DBInstance", map[string]any{"MasterUserPassword": "plain"}, nil, nil},
		{
			"a secret would get a new value", "AWS::SecretsManager::Secret",
			map[string]any{"GenerateSecretString": map[string]any{}, "Description": "key"}, nil, []string{"Description"},
		},
	} {
		t.Run(c.name, func(t *testing.T) {
			typ, _ := schema.Lookup(c.typeName)

			got := Unread(typ, &state.Resource{ResourceType: c.typeName, Properties: c.properties}, c.live)

			if !slices.Equal(got, c.want) {
				t.Errorf("got %v, want %v", got, c.want)
			}
		})
	}
}
