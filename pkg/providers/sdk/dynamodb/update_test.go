package dynamodb

import (
	"testing"

	"github.com/aws/aws-sdk-go-v2/aws"

	"github.com/slipway-cdk/slipway/pkg/resource/provider"
)

func TestAnIndexBehindASecretIsRebuiltOnlyIfThePlanHasShownThat(t *testing.T) {
	projecting := func(attribute string) map[string]any {
		projection := map[string]any{"ProjectionType": "INCLUDE", "NonKeyAttributes": []any{attribute}}
		return map[string]any{"GlobalSecondaryIndexes": []any{map[string]any{"IndexName": "by-g", "Projection": projection}}}
	}

	for _, c := range []struct {
		guards provider.Guards
		want   bool
	}{
		{provider.Guards{}, true},
		{provider.Guards{Indexes: true, ShownRebuilds: []string{"by-g"}}, true},
		{provider.Guards{Indexes: true, ShownRebuilds: []string{"other"}}, false},
	} {
		update := &call{Request: provider.Request{Type: "AWS::DynamoDB::Table", Previous: projecting("a"), Properties: projecting("b"), Guards: c.guards}}
		if got := rebuilds(update, aws.String("by-g")); got != c.want {
			t.Errorf("with %+v, the index is rebuilt: %t", c.guards, got)
		}
	}
}
