package grants

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/slipway-cdk/slipway/pkg/aws/iampolicy"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
)

func policies(t *testing.T, texts ...string) (out []iampolicy.Document) {
	t.Helper()
	for _, text := range texts {
		d, err := iampolicy.Parse([]byte(`{"Version":"2012-10-17","Statement":[` + text + `]}`))
		if err != nil {
			t.Fatal(err)
		}
		out = append(out, d)
	}
	return out
}

// formatMissing formats each missing permission as a string.
func formatMissing(lacks []Lack) []string {
	var out []string
	for _, l := range lacks {
		text := l.For + " " + l.Action
		if l.Resource != "" {
			text += " on " + l.Resource
		}
		if len(l.Conditions) > 0 {
			text += " by " + strings.Join(l.Conditions, ",")
		}
		out = append(out, text)
	}
	return out
}

const orders = "arn:aws:sqs:eu-west-1:111122223333:orders"

var (
	session = Session{Role: "arn:aws:iam::111122223333:role/slipway-execution-web", Account: "111122223333", Region: "eu-west-1"}
	queue   = Resource{Stack: "web", Type: "AWS::SQS::Queue", Route: provider.RouteSDK, ARN: orders}
)

func TestPoliciesAreCheckedAgainstDeployedResources(t *testing.T) {
	const all = `{"Effect":"Allow","Action":"sqs:*","Resource":"*"}`
	for _, c := range []struct {
		name     string
		policies []string
		boundary string
		resource Resource
		lacks    []string
		depends  []string
	}{
		{name: "a wildcard", policies: []string{all}, resource: queue},
		{name: "all but tagging", policies: []string{`{"Effect":"Allow","NotAction":["sqs:TagQueue"],"Resource":"*"}`}, resource: queue, lacks: []string{"AWS::SQS::Queue sqs:TagQueue"}},
		{name: "tagging by another policy", policies: []string{`{"Effect":"Allow","NotAction":["sqs:TagQueue"],"Resource":"*"}`, `{"Effect":"Allow","Action":"sqs:Tag*","Resource":"*"}`}, resource: queue},
		{name: "a denial", policies: []string{all, `{"Effect":"Deny","Action":"sqs:DeleteQueue","Resource":"*"}`}, resource: queue, lacks: []string{"AWS::SQS::Queue sqs:DeleteQueue"}},
		{name: "a boundary", policies: []string{all}, boundary: `{"Effect":"Allow","Action":["sqs:C*","sqs:G*","sqs:L*","sqs:S*","sqs:T*"],"Resource":"*"}`, resource: queue,
			lacks: []string{"AWS::SQS::Queue sqs:DeleteQueue"}},
		{name: "other queues only", policies: []string{all, `{"Effect":"Deny","Action":"sqs:DeleteQueue","NotResource":"arn:aws:sqs:*:*:web-*"}`}, resource: queue,
			lacks: []string{"AWS::SQS::Queue sqs:DeleteQueue on " + orders}},
		{name: "the stack's own", policies: []string{`{"Effect":"Allow","Action":"sqs:*","Resource":"arn:aws:sqs:*:*:${aws:PrincipalTag/slipway:stack}-*"}`},
			resource: Resource{Stack: "web", Type: "AWS::SQS::Queue", ARN: "arn:aws:sqs:eu-west-1:111122223333:web-q"}},
		{name: "in a region", policies: []string{`{"Effect":"Allow","Action":"sqs:*","Resource":"*","Condition":{"StringEquals":{"aws:RequestedRegion":["eu-west-1"]}}}`}, resource: queue},
		{name: "with a tag", policies: []string{all, `{"Effect":"Deny","Action":"sqs:DeleteQueue","Resource":"*","Condition":{"StringEquals":{"aws:ResourceTag/keep":"yes"}}}`}, resource: queue,
			depends: []string{"AWS::SQS::Queue sqs:DeleteQueue by aws:ResourceTag/keep"}},
		{name: "a role for a function", policies: []string{
			`{"Effect":"Allow","Action":["lambda:*","s3:GetObject"],"Resource":"*"},{"Effect":"Allow","Action":"iam:PassRole","Resource":"*","Condition":{"StringEquals":{"iam:PassedToService":"ecs-tasks.amazonaws.com"}}}`,
		}, resource: Resource{Type: "AWS::Lambda::Function"}, lacks: []string{"AWS::Lambda::Function iam:PassRole"}},
		{name: "a custom resource", policies: []string{all}, resource: Resource{Type: "Custom::Thing"}, lacks: []string{"custom resources lambda:InvokeFunction"}},
		{name: "what nobody needs a permission for", resource: Resource{Type: "AWS::CDK::Metadata"}},
	} {
		t.Run(c.name, func(t *testing.T) {
			g := iampolicy.Grants{Policies: policies(t, c.policies...)}
			if c.boundary != "" {
				g.Boundary = &policies(t, c.boundary)[0]
			}
			got, err := Of(g, session, []Resource{c.resource, c.resource})
			if err != nil || !slices.Equal(formatMissing(got.Lacks), c.lacks) || !slices.Equal(formatMissing(got.Depends), c.depends) || len(got.Listed) > 0 {
				t.Errorf("lacks %q, depends %q, listed %q, %v", formatMissing(got.Lacks), formatMissing(got.Depends), formatMissing(got.Listed), err)
			}
		})
	}
}

func TestCloudControlHandlerPermissionsAreReportedSeparately(t *testing.T) {
	g := iampolicy.Grants{Policies: policies(t, `{"Effect":"Allow","Action":["cloudformation:*Resource*","elasticache:*"],"Resource":"*"}`)}
	got, err := Of(g, session, []Resource{{Type: "AWS::ElastiCache::SubnetGroup", Route: provider.RouteCloudControl}})
	if err != nil || len(got.Lacks)+len(got.Depends)+len(got.Listed) > 0 {
		t.Errorf("got %+v, %v; want no findings", got, err)
	}
	got, err = Of(iampolicy.Grants{}, session, []Resource{{Type: "AWS::SQS::Queue", Route: provider.RouteCloudControl}})
	if err != nil || !slices.Contains(formatMissing(got.Listed), "AWS::SQS::Queue sqs:CreateQueue") || !slices.Contains(formatMissing(got.Lacks), cloudControl+" cloudformation:CreateResource") {
		t.Errorf("got %+v, %v; want sqs:CreateQueue in Listed and cloudformation:CreateResource in Lacks", got, err)
	}
}

func TestAPolicyIsCheckedForTheTypesThatItAllowsToCreate(t *testing.T) {
	general := `{"Effect":"Allow","Action":["s3:PutObject","s3:GetObject","s3:ListBucket","ssm:GetParameter","ec2:DescribeAvailabilityZones","lambda:InvokeFunction","cloudformation:*"],"Resource":"*"}`
	for _, c := range []struct {
		name, policy string
		lacks        []string
	}{
		{"everything", `{"Effect":"Allow","Action":"*","Resource":"*"}`, nil},
		{"nothing but queues, without tags", general + `,{"Effect":"Allow","Action":["sqs:Create*","sqs:Get*","sqs:List*","sqs:Set*","sqs:Delete*"],"Resource":"arn:aws:sqs:*:*:web-*"}`,
			[]string{"AWS::SQS::Queue sqs:TagQueue"}},
		{"the actions that every deploy needs of CloudFormation", strings.Replace(general, `"cloudformation:*"`, `"cloudformation:*Resource*","cloudformation:DescribeStacks"`, 1), nil},
		{"queues alone", `{"Effect":"Allow","Action":"sqs:*","Resource":"*"}`, []string{
			"Fn::GetAZs ec2:DescribeAvailabilityZones", "custom resources lambda:InvokeFunction",
			"files of assets s3:PutObject", "files of assets s3:GetObject", "files of assets s3:ListBucket",
			"parameters and references that are read from Systems Manager ssm:GetParameter",
			cloudControl + " cloudformation:CreateResource", cloudControl + " cloudformation:GetResource", cloudControl + " cloudformation:GetResourceRequestStatus",
			cloudControl + " cloudformation:UpdateResource", cloudControl + " cloudformation:DeleteResource",
		}},
	} {
		got, err := Foreseen(iampolicy.Grants{Policies: policies(t, c.policy)}, Session{Account: "111122223333", Region: "eu-west-1"})
		if err != nil || !slices.Equal(formatMissing(got.Lacks), c.lacks) || len(got.Depends) > 0 {
			t.Errorf("%s: lacks %s, depends %q, %v", c.name, fmt.Sprintf("%q", formatMissing(got.Lacks)), formatMissing(got.Depends), err)
		}
	}
}

func TestAnUnsupportedPolicyIsNotEvaluated(t *testing.T) {
	g := iampolicy.Grants{Policies: policies(t, `{"Effect":"Deny","Action":"*","Resource":"*","Condition":{"StringSounds":{"aws:RequestedRegion":"like"}}}`)}
	if got, err := Of(g, session, []Resource{queue}); err == nil {
		t.Errorf("it is judged: %+v", got)
	}
	if got, err := Foreseen(g, session); err == nil {
		t.Errorf("it is judged before: %+v", got)
	}
}
