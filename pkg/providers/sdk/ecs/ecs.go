// Package ecs provisions clusters, task definitions and services through the API of Amazon Elastic Container Service. ECS keeps
// describing a deleted resource for a while, with the status INACTIVE.
package ecs

import (
	"context"

	"github.com/slipway-cdk/slipway/pkg/providers/internal/mapped"
	"github.com/slipway-cdk/slipway/pkg/providers/sdk"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
)

// Service returns the service's resource types.
func Service() sdk.Set {
	const invalid, client = "InvalidParameterException", "ClientException"
	return mapped.Service("ecs", []mapped.Refusal{
		{Code: "ClusterNotFoundException", Is: provider.KindNotFound},
		{Code: client, Saying: "Cluster was not ACTIVE", Is: provider.KindNotFound},
		{Code: invalid, Saying: "Cluster was not ACTIVE", Is: provider.KindNotFound},
		{Code: "ServiceNotFoundException", Is: provider.KindNotFound},
		{Code: "ServiceNotActiveException", Is: provider.KindNotFound},
		{Code: client, Saying: "Unable to describe task definition", Is: provider.KindNotFound},
		{Code: "ClusterContainsServicesException", Is: provider.KindDependencyViolation},
		{Code: "ClusterContainsTasksException", Is: provider.KindDependencyViolation},
		{Code: "ClusterContainsContainerInstancesException", Is: provider.KindDependencyViolation},
		{Code: "ClusterContainsCapacityProviderException", Is: provider.KindDependencyViolation},
		{Code: "UpdateInProgressException", Is: provider.KindConflict},
		{Code: client, Saying: "Too many concurrent attempts", Is: provider.KindConflict},
		{Code: invalid, Saying: "was not idempotent", Is: provider.KindAlreadyExists},
		{Code: client, Saying: "was not idempotent", Is: provider.KindAlreadyExists},
		{Code: invalid, Saying: "is still registered", Is: provider.KindRecentlyDeleted},
		{Code: invalid, Saying: "still Draining", Is: provider.KindRecentlyDeleted},
		// This error is temporary, because an account's first call to ECS creates the service-linked role.
		{Code: invalid, Saying: "Unable to assume the service linked role", Is: provider.KindPropagation},
	}, cluster(), taskDefinition(), service())
}

var tagging = mapped.Tagging{At: "tags", Add: "TagResource", Remove: "UntagResource"}

// alive returns a NotFound error if an ECS response describes a resource that is deleted or being deleted. It is used as a
// mapped.Resource.Reading hook.
func alive(_ context.Context, c *mapped.Call, described mapped.Doc) error {
	if status := mapped.Text(described, "status"); status == "INACTIVE" || status == "DELETE_IN_PROGRESS" {
		return sdk.NotFound(c.Type, c.PhysicalID)
	}
	return nil
}
