// Package ecr provisions the repositories of Amazon Elastic Container Registry through its own API.
package ecr

import (
	"cmp"
	"context"

	"github.com/slipway-cdk/slipway/pkg/providers/internal/mapped"
	"github.com/slipway-cdk/slipway/pkg/providers/sdk"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
)

// Service returns the service's resource types.
func Service() sdk.Set {
	return mapped.Service("ecr", []mapped.Refusal{
		{Code: "RepositoryAlreadyExistsException", Is: provider.KindAlreadyExists},
		{Code: "RepositoryNotFoundException", Is: provider.KindNotFound},
		{Code: "RepositoryPolicyNotFoundException", Is: provider.KindNotFound},
		{Code: "LifecyclePolicyNotFoundException", Is: provider.KindNotFound},
		// This error can mean that the policy names a new IAM principal that has not propagated yet.
		{Code: "InvalidParameterException", Saying: "Invalid repository policy provided", Is: provider.KindPropagation},
	}, repository())
}

func repository() mapped.Kind {
	const filter = "ImageTagMutabilityExclusionFilters/*/ImageTagMutabilityExclusionFilter"
	r := &mapped.Resource{
		Type: "AWS::ECR::Repository", Fixed: "RepositoryName EncryptionConfiguration",
		Create: "CreateRepository", Get: "DescribeRepositories", At: "repositories/0",
		ID:         "{RepositoryName}",
		Key:        mapped.Templates{"repositoryName": "{id}", "resourceArn": "{arn:ecr}:repository/{id}", "imageTagMutability": "MUTABLE"},
		KeyOf:      func(id string) mapped.Doc { return mapped.Doc{"repositoryNames": []any{id}} },
		Attributes: mapped.Templates{"Arn": "{.repositoryArn}", "RepositoryUri": "{.repositoryUri}"},
		Renames:    sdk.Renames{filter + "Type": "filterType", filter + "Value": "filter"},
		Tags:       mapped.Tagging{Get: "ListTagsForResource", At: "tags", Add: "TagResource", Remove: "UntagResource"},
	}
	r.Reading = func(ctx context.Context, c *mapped.Call, live mapped.Doc) error {
		return cmp.Or(r.Also(ctx, c, live, "LifecyclePolicy", "GetLifecyclePolicy", ""), r.Also(ctx, c, live, "RepositoryPolicyText", "GetRepositoryPolicy", "policyText"))
	}
	lifecycle := r.Setting("LifecyclePolicy", "PutLifecyclePolicy", "", "DeleteLifecyclePolicy")
	mutability := r.Update("PutImageTagMutability", "ImageTagMutability ImageTagMutabilityExclusionFilters", nil)
	k := r.Kind(
		r.Update("PutImageScanningConfiguration", "ImageScanningConfiguration", mapped.Doc{"ImageScanningConfiguration": mapped.Doc{"ScanOnPush": false}}),
		mapped.Facet{Properties: mutability.Properties, Created: true, Put: func(ctx context.Context, c *mapped.Call) error {
			if !c.Has("ImageTagMutability") {
				return nil // If the template omits ImageTagMutability, the repository keeps that setting, including its exclusion filters.
			}
			return mutability.Put(ctx, c)
		}},
		mapped.After("LifecyclePolicy", func(ctx context.Context, c *mapped.Call) error {
			if mapped.Text(c.Properties, "LifecyclePolicy/LifecyclePolicyText") == "" { // A LifecyclePolicy that has only a RegistryId counts as no policy.
				delete(c.Properties, "LifecyclePolicy")
			}
			return lifecycle.Put(ctx, c)
		}),
		r.Setting("RepositoryPolicyText", "SetRepositoryPolicy", "policyText", "DeleteRepositoryPolicy"),
		// EmptyOnDelete needs no API call. It is stored in the state and used when the repository is deleted.
		mapped.After("EmptyOnDelete", func(context.Context, *mapped.Call) error { return nil }),
	)
	k.Delete = func(ctx context.Context, c *mapped.Call) error {
		return r.Do(ctx, c, "DeleteRepository", mapped.Doc{"force": c.DeleteContents || mapped.True(c.Previous, "EmptyOnDelete")})
	}
	return k
}
