//go:build emulators

package everyday

import (
	"slices"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/service/cloudfront"
	"github.com/aws/aws-sdk-go-v2/service/cloudfront/types"
	"github.com/aws/aws-sdk-go-v2/service/ec2"
	ec2types "github.com/aws/aws-sdk-go-v2/service/ec2/types"
	"github.com/aws/aws-sdk-go-v2/service/iam"
	"github.com/aws/aws-sdk-go-v2/service/lambda"
	lambdatypes "github.com/aws/aws-sdk-go-v2/service/lambda/types"
	"github.com/aws/aws-sdk-go-v2/service/s3"
	"github.com/aws/aws-sdk-go-v2/service/ssm"

	"github.com/slipway-cdk/slipway/internal/testsupport/slow"
)

// Each case makes the calls of a faulty deploy directly, and expects one invariant to be violated.
func TestEachInvariantCatchesItsInjectedFault(t *testing.T) {
	running := newEmulators(t)
	putPolicy := func(a *account, name string) {
		must(iam.NewFromConfig(a.client()).PutRolePolicy(t.Context(), &iam.PutRolePolicyInput{RoleName: new(foreignRole), PolicyName: &name, PolicyDocument: new(readLogs)}))
	}
	createDistribution := func(a *account, reference string) *types.Distribution {
		return must(cloudfront.NewFromConfig(a.client()).CreateDistribution(t.Context(), &cloudfront.CreateDistributionInput{DistributionConfig: &types.DistributionConfig{
			CallerReference: &reference, Comment: new(""), Enabled: new(true),
			Origins:              &types.Origins{Quantity: new(int32(1)), Items: []types.Origin{{Id: new("one"), DomainName: new("origin.s3.amazonaws.com")}}},
			DefaultCacheBehavior: &types.DefaultCacheBehavior{TargetOriginId: new("one"), ViewerProtocolPolicy: types.ViewerProtocolPolicyAllowAll},
		}})).Distribution
	}
	for _, test := range []struct {
		name, law string
		plant     func(*account)
	}{
		{"an origin is deleted", invariantInUse, func(a *account) {
			must(a.s3().CreateBucket(t.Context(), &s3.CreateBucketInput{Bucket: new("origin")}))
			createDistribution(a, "planted")
			must(s3.NewFromConfig(a.client(), func(o *s3.Options) { o.UsePathStyle = true }).DeleteBucket(t.Context(), &s3.DeleteBucketInput{Bucket: new("origin")}))
		}},
		{"a policy is deleted before its successor is put", invariantAccess, func(a *account) {
			putPolicy(a, "old")
			defer a.invariants.watchAccess()()
			must(iam.NewFromConfig(a.client()).DeleteRolePolicy(t.Context(), &iam.DeleteRolePolicyInput{RoleName: new(foreignRole), PolicyName: new("old")}))
			putPolicy(a, "new")
		}},
		{"a rule is revoked and authorized again", invariantAccess, func(a *account) {
			client := ec2.NewFromConfig(a.client())
			group := must(client.CreateSecurityGroup(t.Context(), &ec2.CreateSecurityGroupInput{GroupName: new("web"), Description: new("web")})).GroupId
			rules := https()
			must(client.AuthorizeSecurityGroupIngress(t.Context(), &ec2.AuthorizeSecurityGroupIngressInput{GroupId: group, IpPermissions: rules}))
			defer a.invariants.watchAccess()()
			must(client.RevokeSecurityGroupIngress(t.Context(), &ec2.RevokeSecurityGroupIngressInput{GroupId: group, IpPermissions: rules}))
			must(client.AuthorizeSecurityGroupIngress(t.Context(), &ec2.AuthorizeSecurityGroupIngressInput{GroupId: group, IpPermissions: rules}))
		}},
		{"code follows its policy at once", invariantPolicy, func(a *account) {
			client := lambda.NewFromConfig(a.client())
			must(client.CreateFunction(t.Context(), &lambda.CreateFunctionInput{
				FunctionName: new("worker"), Role: new("arn:aws:iam::" + a.id + ":role/" + foreignRole), Runtime: lambdatypes.RuntimePython312,
				Handler: new("index.handler"), Code: &lambdatypes.FunctionCode{ZipFile: emptyZip},
			}))
			putPolicy(a, "new")
			must(client.UpdateFunctionCode(t.Context(), &lambda.UpdateFunctionCodeInput{FunctionName: new("worker"), ZipFile: emptyZip}))
		}},
		{"a check runs against a distribution that is not deployed", invariantInvoked, func(a *account) {
			createDistribution(a, "planted")
			a.invariants.early.needs = map[string][]string{"Check": {slow.Distribution}}
			event := `{"LogicalResourceId": "Check", "ResourceType": "Custom::Check", "ResponseURL": "https://s3/cdkd-state-` + a.id + `/response"}`
			must(lambda.NewFromConfig(a.client()).Invoke(t.Context(), &lambda.InvokeInput{FunctionName: new("check"), Payload: []byte(event)}))
		}},
		{"a parameter moves to a distribution that is not deployed", invariantChanged, func(a *account) {
			for _, host := range []*string{new("balancer.example"), createDistribution(a, "planted").DomainName} {
				must(ssm.NewFromConfig(a.client()).PutParameter(t.Context(), &ssm.PutParameterInput{Name: new("host"), Value: host, Type: "String", Overwrite: new(true)}))
			}
		}},
		{"a distribution is disabled before its successor is deployed", invariantReplaced, func(a *account) {
			old := createDistribution(a, "old")
			a.clock.Advance(time.Hour)
			createDistribution(a, "new")
			client := cloudfront.NewFromConfig(a.client())
			live := must(client.GetDistributionConfig(t.Context(), &cloudfront.GetDistributionConfigInput{Id: old.Id}))
			live.DistributionConfig.Enabled = new(false)
			must(client.UpdateDistribution(t.Context(), &cloudfront.UpdateDistributionInput{Id: old.Id, IfMatch: live.ETag, DistributionConfig: live.DistributionConfig}))
		}},
		{"a parameter is overwritten", invariantForeign, func(a *account) {
			must(ssm.NewFromConfig(a.client()).PutParameter(t.Context(), &ssm.PutParameterInput{Name: new(foreignParameter), Value: new("ours"), Type: "String", Overwrite: new(true)}))
		}},
	} {
		t.Run(test.name, func(t *testing.T) {
			a := newAccount(t, running.url(t, "ministack"))
			test.plant(a)
			if broken := a.invariants.report(); !slices.Equal(broken, []string{test.law}) {
				t.Errorf("the broken laws are %q, want %q", broken, test.law)
			}
		})
	}
	t.Run("a parameter is left", func(t *testing.T) {
		l := lifecycleTest{account: newAccount(t, running.url(t, "ministack"))}
		must(ssm.NewFromConfig(l.client()).PutParameter(t.Context(), &ssm.PutParameterInput{Name: new("left"), Value: new("ours"), Type: "String"}))
		if l.nothingLeft() == nil {
			t.Error("the census does not see it")
		}
	})
}

const readLogs = `{"Version":"2012-10-17","Statement":[{"Effect":"Allow","Action":"logs:GetLogEvents","Resource":"*"}]}`

var emptyZip = append([]byte("PK\x05\x06"), make([]byte, 18)...)

func https() []ec2types.IpPermission {
	return []ec2types.IpPermission{{IpProtocol: new("tcp"), FromPort: new(int32(443)), ToPort: new(int32(443)), IpRanges: []ec2types.IpRange{{CidrIp: new("10.0.0.0/8")}}}}
}
