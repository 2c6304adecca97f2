package ecs

import (
	"cmp"
	"context"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/providers/internal/mapped"
	"github.com/slipway-cdk/slipway/pkg/providers/sdk"
)

func cluster() mapped.Kind {
	r := &mapped.Resource{
		Type: "AWS::ECS::Cluster", Fixed: "ClusterName", Create: "CreateCluster", Get: "DescribeClusters", At: "clusters/0", Delete: "DeleteCluster",
		ID: "{ClusterName}", Key: mapped.Templates{"cluster": "{id}", "resourceArn": "{arn:ecs}:cluster/{id}"},
		KeyOf: func(id string) mapped.Doc {
			return mapped.Doc{"clusters": []any{id}, "include": []any{"ATTACHMENTS", "CONFIGURATIONS", "SETTINGS", "TAGS"}}
		},
		Attributes: mapped.Templates{"Arn": "{.clusterArn}"}, Renames: sdk.Renames{"ClusterSettings": "settings"}, Tags: tagging,
	}
	providers := []string{"CapacityProviders", "DefaultCapacityProviderStrategy"}
	r.Reading = func(ctx context.Context, c *mapped.Call, described mapped.Doc) error {
		// Report the capacity providers only if the template or the state has them, or the caller asks for them. Otherwise a separate
		// AWS::ECS::ClusterCapacityProviderAssociations resource may be managing them.
		if !mapped.Wanted(c, strings.Join(providers, " ")) {
			described["capacityProviders"] = nil
			described["defaultCapacityProviderStrategy"] = nil
		}
		return alive(ctx, c, described)
	}
	k := r.Kind(
		r.Update("UpdateCluster", "ClusterSettings Configuration ServiceConnectDefaults", mapped.Doc{
			"ClusterSettings": []any{mapped.Doc{"Name": "containerInsights", "Value": "disabled"}},
			"Configuration":   mapped.Doc{}, "ServiceConnectDefaults": mapped.Doc{"Namespace": ""},
		}),
		mapped.Facet{Properties: providers, Created: true, Put: func(ctx context.Context, c *mapped.Call) error {
			return r.Do(ctx, c, "PutClusterCapacityProviders", sdk.Filled(c.Given(providers...), mapped.Doc{providers[0]: []any{}, providers[1]: []any{}}))
		}},
	)
	k.LookFirst = true
	k.Find = func(ctx context.Context, c *mapped.Call) (sdk.Found, error) {
		return sdk.FoundAt(ctx, c, c.Text("ClusterName"), r.Read)
	}
	k.Stable = func(ctx context.Context, c *mapped.Call) (sdk.Level, error) {
		described, err := r.Describe(ctx, c)
		switch mapped.Text(described, "status") {
		case "ACTIVE":
			return attachmentsLevel(c, described)
		case "FAILED":
			return sdk.NotYet, sdk.Broken("the resources that the cluster's capacity providers need could not be created")
		}
		return sdk.NotYet, cmp.Or(err, alive(ctx, c, described))
	}
	k.Gone = sdk.UntilNotFound(r.Read)
	return k
}

// attachmentsLevel waits for the resources that ECS sets up for an active cluster, such as the namespace of Service Connect. CloudFormation
// waits for them too (https://github.com/go-to-k/cdkd/blob/24722778/src/provisioning/providers/ecs/cluster-attachments.ts).
//
// A failure counts only if this operation has seen the attachments change, because the cluster goes on reporting an earlier one.
func attachmentsLevel(c *mapped.Call, described mapped.Doc) (sdk.Level, error) {
	const attaching = "attaching"

	switch status := mapped.Text(described, "attachmentsStatus"); {
	case status == "UPDATE_IN_PROGRESS":
		c.Note(attaching, "yes")
		return sdk.NotYet, nil
	case status == "UPDATE_FAILED" && c.Noted(attaching) != "":
		return sdk.NotYet, sdk.Broken("ECS could not set up the cluster's capacity providers or its Service Connect namespace")
	}
	return sdk.Settled, nil
}
