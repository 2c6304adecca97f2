package onboarding

import (
	"cmp"
	"encoding/json"
	"path"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/accounts/executionrole"
	"github.com/slipway-cdk/slipway/pkg/accounts/readonlyrole"
	"github.com/slipway-cdk/slipway/pkg/accounts/storage"
	"github.com/slipway-cdk/slipway/pkg/asset/assetstore"
	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/lib/jsonvalue"
)

// These placeholders are later replaced with Fn::Sub variables. Each starts with a NUL byte, which can't occur in valid input, so
// user-supplied text is never mistaken for a placeholder.
const (
	anyPartition  = "\x00{AWS::Partition}"
	anyAccount    = "\x00{AWS::AccountId}"
	anyRegion     = "\x00{AWS::Region}"
	anyExternalID = "\x00{ExternalId}"
)

type object = map[string]any

// Template returns a CloudFormation template that onboards any account, for use with StackSets. It makes no AWS calls.
//
// Each stack instance creates one asset bucket and one repository. Unless the request sets a qualifier, they get Slipway's own names,
// because the CDK's names may already be taken in some accounts. Roles are global, so only the instance in the request's first region
// creates the role.
func Template(r Request) (any, error) {
	names := assetstore.CDKNames(r.Qualifier, anyAccount, anyRegion)
	if r.OwnStorage {
		names = assetstore.OnboardedNames(anyAccount, anyRegion)
	}
	resources := object{
		// S3 makes a new bucket private and encrypted by default. The template does not repeat those settings, because organizations often deny
		// the requests that set them.
		"Bucket": retained(r.resource("AWS::S3::Bucket", object{
			"BucketName": names.Bucket,
			"LifecycleConfiguration": object{"Rules": []object{{
				"Status": "Enabled", "AbortIncompleteMultipartUpload": object{"DaysAfterInitiation": storage.AbortDays},
			}}},
		})),
		"BucketPolicy": retained(object{"Type": "AWS::S3::BucketPolicy", "Properties": object{
			"Bucket":         object{"Ref": "Bucket"},
			"PolicyDocument": storage.BucketPolicy("arn:"+anyPartition+":s3:::"+names.Bucket, anyAccount),
		}}),
		"Repository": retained(r.resource("AWS::ECR::Repository", object{
			"RepositoryName": names.Repository, "ImageTagMutability": "IMMUTABLE",
			"RepositoryPolicyText": storage.RepositoryPolicy(anyPartition, anyAccount, anyRegion),
		})),
	}
	template := object{"AWSTemplateFormatVersion": "2010-09-09", "Description": "Prepares an account for deploys with Slipway", "Resources": resources}
	if !r.AssetsOnly {
		role, err := r.roleResource()
		if err != nil {
			return nil, err
		}
		resources["Role"] = role
		if readers := changed(nil, r.ReadOnly.Readers); len(readers) > 0 {
			resources["ReadOnlyRole"] = r.readOnlyRoleResource(readers)
		} else if len(changed(nil, r.ReadOnly.LogPrefixes)) > 0 {
			return nil, noReaders()
		}
		template["Parameters"] = object{
			"ExternalId": object{
				"Type": "String", "NoEcho": true, "AllowedPattern": externalID().String(),
				"Description": "The external ID that the control plane must send. Its admission policy has the same value.",
			},
			"RoleRegion": object{"Type": "String", "Default": r.Regions[0], "Description": "The one region whose stack instance creates the role."},
		}
		// Don't create the role in the control plane's own account. There the role needs extra Deny statements that protect the control
		// plane. Only `slipway bootstrap` and `slipway onboard` add those.
		template["Conditions"] = object{"HasRole": object{"Fn::And": []any{
			object{"Fn::Equals": []any{object{"Ref": "AWS::Region"}, object{"Ref": "RoleRegion"}}},
			object{"Fn::Not": []any{object{"Fn::Equals": []any{object{"Ref": "AWS::AccountId"}, r.PlaneAccount}}}},
		}}}
	}
	var plain any
	text, err := json.Marshal(template)
	if err == nil {
		err = json.Unmarshal(text, &plain)
	}
	return jsonvalue.Map(plain, substituted), err
}

func (r Request) roleResource() (object, error) {
	switch {
	case r.PlaneAccount == "" || len(r.Principals) > 0:
		return nil, problem("invalid_usage", "the template's role trusts only control planes", "", "Pass --trust ACCOUNT, and leave out --trust-principal.")
	case r.ExternalID != "":
		return nil, problem("invalid_usage", "the template must not contain the external ID", "",
			"Leave out --external-id, and set the template's parameter ExternalId.")
	case len(r.Policies) == 0:
		return nil, noPolicies()
	}
	trust := Trust{PlaneAccount: r.PlaneAccount, PlaneRoles: r.trustedRoles(nil), ExternalID: anyExternalID, SourceIdentity: true}
	rolePath, name := path.Split("/" + r.RoleName)
	definition := executionrole.Definition{
		Partition: anyPartition, Account: anyAccount, Name: name, Path: rolePath,
		Trust: trust.document(anyPartition), Policies: sorted(collections.Map(r.Policies, inAnyAccount)),
	}
	if r.Boundary != "" && r.Boundary != None {
		definition.Boundary = inAnyAccount(r.Boundary)
	}
	role := r.resource("AWS::IAM::Role", definition.Properties())
	role["Condition"] = "HasRole"
	return role, nil
}

func (r Request) readOnlyRoleResource(readers []string) object {
	policy := readonlyrole.Policy(anyPartition, anyAccount, changed(nil, r.ReadOnly.LogPrefixes))
	properties := object{
		"RoleName": readonlyrole.Name, "Description": readonlyrole.Description, "Path": cmp.Or(r.RolePath, "/"),
		"AssumeRolePolicyDocument": readonlyrole.TrustPolicy(readers),
		"Policies":                 []executionrole.InlinePolicy{{PolicyName: executionrole.InlinePolicyName, PolicyDocument: policy}},
	}
	if boundary := boundaryAfter("", r.Boundary); boundary != "" {
		properties["PermissionsBoundary"] = inAnyAccount(boundary)
	}
	role := r.resource("AWS::IAM::Role", properties)
	role["Condition"] = "HasRole"
	return role
}

// resource returns a template resource with the request's tags. It omits the tag with which `slipway onboard` marks its own resources.
// This keeps that command from changing a resource that CloudFormation manages.
func (r Request) resource(typeName string, properties object) object {
	if len(r.Tags) > 0 {
		properties["Tags"] = storage.BucketTags(r.Tags)
	}
	return object{"Type": typeName, "Properties": properties}
}

func retained(resource object) object {
	resource["DeletionPolicy"] = "RetainExceptOnCreate"
	resource["UpdateReplacePolicy"] = "Retain"
	return resource
}

// inAnyAccount rewrites the ARN of a customer managed policy to refer to the policy with the same name in the stack's account.
func inAnyAccount(policy string) string {
	head, name, _ := strings.Cut(policy, ":policy/")
	if strings.HasSuffix(head, ":aws") {
		return policy
	}
	return "arn:" + anyPartition + ":iam::" + anyAccount + ":policy/" + name
}

func substituted(leaf any) any {
	if text, _ := leaf.(string); strings.Contains(text, "\x00") {
		return object{"Fn::Sub": strings.NewReplacer("${", "${!", "\x00", "$").Replace(text)}
	}
	return leaf
}
