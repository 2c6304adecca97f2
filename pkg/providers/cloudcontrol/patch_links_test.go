package cloudcontrol

import (
	"testing"

	"github.com/slipway-cdk/slipway/pkg/lib/jsonvalue"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/resource/slot"
)

func TestARewrittenListKeepsTheLinksOfOtherResources(t *testing.T) {
	const user, cluster = "AWS::IAM::User", "AWS::ECS::Cluster"
	lists := map[string]string{user: "Groups", cluster: "CapacityProviders"}
	shared := slot.Links("", cluster, "id", map[string]any{"CapacityProviders": []any{"shared"}})[0].Key

	for name, c := range map[string]struct {
		typeName                string
		previous, desired, want []any
	}{
		"a user gets another group":            {user, []any{"old"}, []any{"new"}, []any{"new", "shared", "foreign"}},
		"a user loses its last group":          {user, []any{"old"}, nil, []any{"shared", "foreign"}},
		"an unchanged list is not sent":        {user, []any{"old"}, []any{"old"}, []any{"old"}},
		"a cluster keeps only the shared link": {cluster, []any{"old"}, []any{"new"}, []any{"new", "shared"}},
	} {
		t.Run(name, func(t *testing.T) {
			list := lists[c.typeName]
			req := provider.Request{
				Type: c.typeName, PhysicalID: "id", SharedLinks: []string{shared},
				Previous: map[string]any{list: c.previous}, Properties: map[string]any{list: c.desired},
			}

			_, desired := modelsOf(req, map[string]any{list: []any{"old", "shared", "foreign"}})

			if !jsonvalue.Equal(desired[list], c.want) {
				t.Errorf("the list is %v, want %v", desired[list], c.want)
			}
		})
	}
}
