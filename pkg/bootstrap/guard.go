package bootstrap

import (
	"strings"

	"github.com/slipway-cdk/slipway/internal/aws/descriptor"
	"github.com/slipway-cdk/slipway/pkg/asset"
	"github.com/slipway-cdk/slipway/pkg/iampolicy"
	"github.com/slipway-cdk/slipway/pkg/provider"
)

// Installation identifies a control plane. The names of its resources follow from these fields.
type Installation struct {
	Plane, Account, Region, StateBucket string
}

// GuardSid is the Sid of the statement that Guard returns.
const GuardSid = "ProtectControlPlane"

// Guard returns the statement that keeps an execution role of the control plane's account from changing the control plane.
// It denies everything but reading. It names each resource, because a pattern such as slipway-* would also match users' resources.
// A test in infra compares these names with the template.
func (in Installation) Guard() iampolicy.Statement {
	partition := asset.PartitionOf(in.Region)
	regional := func(service, resource string) string {
		return "arn:" + partition + ":" + service + ":" + in.Region + ":" + in.Account + ":" + resource
	}
	resources := []string{
		regional("dynamodb", "table/"+GeneratedPrefix("AWS::DynamoDB::Table", in.Plane, "RunLog")+"*"),
		regional("ssm", "parameter"+descriptor.Parameter(in.Plane)),
	}
	for _, name := range []string{in.StateBucket, in.Plane + "-" + in.Account + "-" + in.Region} {
		bucket := "arn:" + partition + ":s3:::" + name
		resources = append(resources, bucket, bucket+"/*")
	}
	for _, name := range []string{"planner", "provisioner", "publisher", "janitor", "trigger", "rollout"} {
		function := regional("lambda", "function:"+in.Plane+"-"+name)
		resources = append(resources, function, function+":*")
	}
	for _, name := range []string{"run", "settle", "died", "rollout"} {
		machine := regional("states", "stateMachine:"+in.Plane+"-"+name)
		resources = append(resources, machine, machine+":*", regional("states", "execution:"+in.Plane+"-"+name+":*"))
	}
	return iampolicy.Statement{
		Sid: GuardSid, Effect: "Deny", Resource: resources,
		NotAction: []string{
			"s3:Get*", "s3:List*", "dynamodb:Describe*", "dynamodb:List*", "ssm:Get*", "ssm:List*", "lambda:Get*", "lambda:List*",
			"states:DescribeStateMachine", "states:List*",
		},
	}
}

// GeneratedPrefix returns how the generated name of one of a control plane's resources begins. The rest is a suffix that differs
// between installations.
func GeneratedPrefix(typeName, plane, logicalID string) string {
	rule, _ := provider.NameRuleOf(typeName)
	const suffix = "000000000000"
	return strings.TrimSuffix(provider.StableName(rule, StackName(plane), logicalID, suffix, nil), "-"+suffix)
}
