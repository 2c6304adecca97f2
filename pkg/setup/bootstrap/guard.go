package bootstrap

import (
	"strings"

	"github.com/slipway-cdk/slipway/pkg/accounts/descriptor"
	"github.com/slipway-cdk/slipway/pkg/accounts/storage"
	"github.com/slipway-cdk/slipway/pkg/asset"
	"github.com/slipway-cdk/slipway/pkg/aws/iampolicy"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
	"github.com/slipway-cdk/slipway/pkg/store/layout"
)

// Installation identifies a control plane. The names of its resources follow from these fields.
type Installation struct {
	Plane, Account, Region, StateBucket string
}

// GuardSid is the Sid of the statement that Guard returns.
const GuardSid = "ProtectControlPlane"

// Guard returns an IAM statement that protects a control plane from the stacks that it deploys in its own account. The statement is for the
// IAM role under which those stacks are deployed. It denies all actions on the control plane's resources except reads.
//
// It lists each resource explicitly, because a pattern such as slipway-* would also match users' resources. A test in the infra directory
// compares the list with the control plane's template.
func (in Installation) Guard() iampolicy.Statement {
	partition := asset.PartitionOf(in.Region)
	resources := []string{
		in.regional("dynamodb", "table/"+GeneratedPrefix(resourcetype.DynamoDBTable, in.Plane, "RunLog")+"*"),
		in.regional("ssm", "parameter"+descriptor.Parameter(in.Plane)),
	}
	// The pattern covers the objects too, and the code of the control planes in other regions.
	resources = append(resources, "arn:"+partition+":s3:::"+descriptor.CodeBucket(in.Account, "*"))
	for _, name := range []string{in.StateBucket, in.Plane + "-" + in.Account + "-" + in.Region} {
		bucket := "arn:" + partition + ":s3:::" + name
		resources = append(resources, bucket, bucket+"/*")
	}
	for _, name := range []string{"planner", "provisioner", "publisher", "janitor", "trigger", "rollout"} {
		function := in.regional("lambda", "function:"+in.Plane+"-"+name)
		resources = append(resources, function, function+":*")
	}
	for _, name := range []string{"run", "settle", "died", "rollout"} {
		machine := in.regional("states", "stateMachine:"+in.Plane+"-"+name)
		resources = append(resources, machine, machine+":*", in.regional("states", "execution:"+in.Plane+"-"+name+":*"))
	}
	for _, id := range []string{"Sweep", "RolloutSweep", "RunDied", "RolloutStopped", "InboxObject", "Drift", "Collect"} {
		resources = append(resources, in.regional("events", "rule/"+GeneratedPrefix(resourcetype.EventsRule, in.Plane, id)+"*"))
	}
	return iampolicy.Statement{
		Sid: GuardSid, Effect: "Deny", Resource: resources,
		NotAction: []string{
			"s3:Get*", "s3:List*", "dynamodb:Describe*", "dynamodb:List*", "ssm:Get*", "ssm:List*", "lambda:Get*", "lambda:List*",
			"states:DescribeStateMachine", "states:List*", "events:Describe*", "events:List*",
		},
	}
}

// Guards returns all IAM statements that protect a control plane: the one from Guard, which denies changes to its resources, and those that
// deny access to its secrets. Each Sid begins with GuardSid.
func (in Installation) Guards() []iampolicy.Statement {
	// Deny reading the objects that may hold secrets. The admission policy and the files of runs and rollouts contain the external IDs of IAM
	// roles. A custom resource's response may contain NoEcho attributes.
	secrets := iampolicy.Statement{Sid: GuardSid + "Secrets", Effect: "Deny", Action: []string{"s3:GetObject*"}}
	for _, prefix := range []string{layout.PolicyKey, layout.RunFolder.Prefix(), layout.RolloutFolder.Prefix(), layout.ResponsesPrefix} {
		secrets.Resource = append(secrets.Resource, "arn:"+asset.PartitionOf(in.Region)+":s3:::"+in.StateBucket+"/"+prefix+"*")
	}
	responses := iampolicy.Statement{Sid: GuardSid + "Responses", Effect: "Deny", NotAction: []string{"s3:List*", "s3:GetBucket*"}}
	responses.Resource = []string{"arn:" + asset.PartitionOf(in.Region) + ":s3:::" + storage.ResponseBucketName(in.Account, "*")}
	// The KMS key is matched by its alias, because its ID is not known before installation. The execution role can't escape this Deny by
	// removing the alias. Removing an alias requires a permission on the key, which this statement also denies
	// (https://docs.aws.amazon.com/kms/latest/developerguide/alias-access.html).
	key := iampolicy.Statement{Sid: GuardSid + "Key", Effect: "Deny", Action: []string{"kms:*"}, Resource: []string{in.regional("kms", "key/*")}}
	return []iampolicy.Statement{in.Guard(), secrets, responses, key.If("ForAnyValue:StringEquals", "kms:ResourceAliases", "alias/"+in.Plane+"-vault")}
}

func (in Installation) regional(service, resource string) string {
	return "arn:" + asset.PartitionOf(in.Region) + ":" + service + ":" + in.Region + ":" + in.Account + ":" + resource
}

// GeneratedPrefix returns the fixed part of the physical name that Slipway generates for one of the control plane's resources. It is built
// from the stack name and the logical ID. The full name adds a suffix that differs between installations.
func GeneratedPrefix(typeName, plane, logicalID string) string {
	rule, _ := provider.NameRuleOf(typeName)
	const suffix = "000000000000"
	return strings.TrimSuffix(provider.StableName(rule, StackName(plane), logicalID, suffix, nil), "-"+suffix)
}
