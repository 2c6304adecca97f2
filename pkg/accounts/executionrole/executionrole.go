// Package executionrole defines the execution role, under which Slipway deploys the stacks of an account. The roles of bootstrap, of
// onboard and of its template differ only in whom they trust, and in the statements that protect a control plane of the same account.
package executionrole

import (
	"encoding/json"
	"slices"

	"github.com/slipway-cdk/slipway/pkg/asset/assetstore"
	"github.com/slipway-cdk/slipway/pkg/aws/iampolicy"
	"github.com/slipway-cdk/slipway/pkg/state/ownstack"
)

// Description is the description of the role in IAM.
const Description = "Slipway deploys the stacks of this account under this role"

// Definition has the settings of one execution role.
type Definition struct {
	Partition, Account string
	Name               string
	// Path and Boundary are the role's IAM path and the ARN of its permissions boundary. Both may be empty.
	Path, Boundary string
	Trust          iampolicy.Document
	// Policies is the list of the ARNs of the managed policies, or an intrinsic function that returns it.
	Policies any
	// Guards are further inline policies, which protect the control planes of the role's account.
	Guards []InlinePolicy
}

// InlinePolicy is an entry in the Policies property of a role.
type InlinePolicy struct {
	PolicyName     string
	PolicyDocument iampolicy.Document
}

// inlineQuota is how many characters the inline policies of a role may have together
// (https://docs.aws.amazon.com/IAM/latest/UserGuide/reference_iam-quotas.html).
const inlineQuota = 10240

// inlinePolicies returns the guards and BasePolicy. It leaves BasePolicy out if the account is unknown, or if the guards of two control
// planes with very long names leave no room for it. The managed policies then have to allow its actions.
func (d Definition) inlinePolicies() []InlinePolicy {
	all := append(slices.Clone(d.Guards), InlinePolicy{InlinePolicyName, BasePolicy(d.Partition, d.Account)})
	size := 0
	for _, p := range all {
		text, _ := json.Marshal(p.PolicyDocument) // These documents have only strings.
		size += len(text)
	}
	if d.Account == "" || size > inlineQuota {
		return d.Guards
	}
	return all
}

// Properties returns the properties of the role in a template.
func (d Definition) Properties() map[string]any {
	properties := map[string]any{"RoleName": d.Name, "Description": Description, "AssumeRolePolicyDocument": d.Trust, "ManagedPolicyArns": d.Policies}
	if inline := d.inlinePolicies(); len(inline) > 0 {
		properties["Policies"] = inline
	}
	if d.Path != "" {
		properties["Path"] = d.Path
	}
	if d.Boundary != "" {
		properties["PermissionsBoundary"] = d.Boundary
	}
	return properties
}

// InlinePolicyName is the name of the role's inline policy.
const InlinePolicyName = "slipway"

// BasePolicy returns the permissions that Slipway itself needs in the execution role. They let Slipway call Cloud Control and
// CloudFormation, read schemas, check whether CloudFormation already has a stack, and publish assets to this account's storage in any
// region. The permissions to change the resources themselves must come from the role's other policies.
func BasePolicy(partition, account string) iampolicy.Document {
	var buckets, objects, repositories []string
	for _, s := range []assetstore.Storage{assetstore.CDKNames("*", account, "*"), assetstore.OwnNames(account, "*")} {
		bucket := "arn:" + partition + ":s3:::" + s.Bucket
		buckets = append(buckets, bucket)
		objects = append(objects, bucket+"/*")
		repositories = append(repositories, "arn:"+partition+":ecr:*:"+account+":repository/"+s.Repository)
	}
	return iampolicy.New(
		iampolicy.Allow("CloudControl", []string{
			"cloudformation:CreateResource", "cloudformation:UpdateResource", "cloudformation:DeleteResource",
			"cloudformation:GetResource", "cloudformation:GetResourceRequestStatus", "cloudformation:DescribeType",
		}, "*"),
		iampolicy.Allow("OwnStacks", ownstack.Actions(), "arn:"+partition+":cloudformation:*:"+account+":stack/"+ownstack.Prefix+"*"),
		iampolicy.Allow("FindStacks", []string{"cloudformation:DescribeStacks"}, "arn:"+partition+":cloudformation:*:"+account+":stack/*"),
		iampolicy.Allow("Zones", []string{"ec2:DescribeAvailabilityZones", "ec2:DescribeSubnets"}, "*"),
		iampolicy.Allow("FindAssetBuckets", []string{"s3:ListBucket", "s3:GetEncryptionConfiguration"}, buckets...).If("StringEquals", "aws:ResourceAccount", account),
		iampolicy.Allow("PublishAssets", []string{"s3:GetObject", "s3:PutObject", "s3:AbortMultipartUpload"}, objects...).If("StringEquals", "aws:ResourceAccount", account),
		iampolicy.Allow("LogInToRegistries", []string{"ecr:GetAuthorizationToken"}, "*"),
		iampolicy.Allow("PublishImages", ImageActions(), repositories...),
	)
}

// ImageActions returns the actions that are needed to check a repository and push to it
// (https://docs.aws.amazon.com/AmazonECR/latest/userguide/image-push-iam.html).
func ImageActions() []string {
	return []string{
		"ecr:DescribeRepositories", "ecr:BatchGetImage", "ecr:GetDownloadUrlForLayer", "ecr:BatchCheckLayerAvailability",
		"ecr:InitiateLayerUpload", "ecr:UploadLayerPart", "ecr:CompleteLayerUpload", "ecr:PutImage",
	}
}
