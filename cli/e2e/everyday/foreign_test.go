//go:build emulators

package everyday

import (
	"fmt"
	"slices"
	"strings"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/iam"
	"github.com/aws/aws-sdk-go-v2/service/s3"
	"github.com/aws/aws-sdk-go-v2/service/ssm"
)

// These are the names of resources that the apps refer to but don't own.
const (
	foreignParameter = "/foreign/parameter"
	foreignRole      = "foreign-role"
	foreignUser      = "foreign-user"
	foreignGroup     = "foreign-group"
)

const (
	trustsEC2     = `{"Version":"2012-10-17","Statement":[{"Effect":"Allow","Principal":{"Service":"ec2.amazonaws.com"},"Action":"sts:AssumeRole"}]}`
	listQueues    = `{"Version":"2012-10-17","Statement":[{"Effect":"Allow","Action":"sqs:ListQueues","Resource":"*"}]}`
	queueTemplate = `{
		"Parameters": {"Delay": {"Type": "Number"}},
		"Resources": {"Queue": {"Type": "AWS::SQS::Queue", "Properties": {"DelaySeconds": {"Ref": "Delay"}}}},
		"Outputs": {"Url": {"Value": {"Ref": "Queue"}}}
	}`
)

func (a *account) createForeign() {
	ctx, identities, bucket := a.t.Context(), iam.NewFromConfig(a.plain), "foreign-"+a.id
	must(ssm.NewFromConfig(a.plain).PutParameter(ctx, &ssm.PutParameterInput{Name: new(foreignParameter), Value: new("theirs"), Type: "String"}))
	must(identities.CreateRole(ctx, &iam.CreateRoleInput{RoleName: new(foreignRole), AssumeRolePolicyDocument: new(trustsEC2)}))
	policy := must(identities.CreatePolicy(ctx, &iam.CreatePolicyInput{PolicyName: new("foreign-policy"), PolicyDocument: new(listQueues)}))
	must(identities.AttachRolePolicy(ctx, &iam.AttachRolePolicyInput{RoleName: new(foreignRole), PolicyArn: policy.Policy.Arn}))
	must(identities.CreateUser(ctx, &iam.CreateUserInput{UserName: new(foreignUser)}))
	must(identities.CreateGroup(ctx, &iam.CreateGroupInput{GroupName: new(foreignGroup)}))
	must(identities.AddUserToGroup(ctx, &iam.AddUserToGroupInput{UserName: new(foreignUser), GroupName: new(foreignGroup)}))
	must(a.s3().CreateBucket(ctx, &s3.CreateBucketInput{Bucket: &bucket}))
	must(a.s3().PutObject(ctx, &s3.PutObjectInput{Bucket: &bucket, Key: new("queue.json"), Body: strings.NewReader(queueTemplate)}))
}

// foreign describes the existing resources that the apps use but don't own, with one string for each fact, such as "ROLE has POLICY". A
// deploy may add facts, for example by attaching another policy, but it must not remove any.
func (a *account) foreign() []string {
	ctx, identities := a.t.Context(), iam.NewFromConfig(a.plain)
	var facts []string
	if out, err := ssm.NewFromConfig(a.plain).GetParameter(ctx, &ssm.GetParameterInput{Name: new(foreignParameter)}); err == nil {
		facts = append(facts, fmt.Sprintf("%s is %q in version %d", foreignParameter, aws.ToString(out.Parameter.Value), out.Parameter.Version))
	}
	if out, err := identities.ListAttachedRolePolicies(ctx, &iam.ListAttachedRolePoliciesInput{RoleName: new(foreignRole)}); err == nil {
		for _, p := range out.AttachedPolicies {
			facts = append(facts, foreignRole+" has "+aws.ToString(p.PolicyName))
		}
	}
	if out, err := identities.ListGroupsForUser(ctx, &iam.ListGroupsForUserInput{UserName: new(foreignUser)}); err == nil {
		for _, g := range out.Groups {
			facts = append(facts, foreignUser+" is in "+aws.ToString(g.GroupName))
		}
	}
	if _, err := a.s3().HeadObject(ctx, &s3.HeadObjectInput{Bucket: new("foreign-" + a.id), Key: new("queue.json")}); err == nil {
		facts = append(facts, "the template exists")
	}
	slices.Sort(facts)
	return facts
}
