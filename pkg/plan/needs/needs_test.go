package needs

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/plan/diff"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/resource/resourcepolicy"
	"github.com/slipway-cdk/slipway/pkg/template/intrinsic"
)

func TestActionsAreNarrowedToTheResourcesThatTheyApplyTo(t *testing.T) {
	type object = map[string]any
	role := intrinsic.Unknown{Refs: []string{"Role.Arn"}}
	s := Stack{Name: "web", Account: "1", Region: "cn-north-1", Resources: []Resource{
		{LogicalID: "Role", Type: "AWS::IAM::Role"},
		{LogicalID: "Policy", Type: "AWS::IAM::Policy", Properties: object{"Roles": []any{role}}},
		{LogicalID: "Task", Type: "AWS::ECS::TaskDefinition", Properties: object{"TaskRoleArn": role}},
		{LogicalID: "Service", Type: "AWS::ECS::Service", Dependencies: []string{"Task"}},
		{LogicalID: "Alarm", Type: "AWS::CloudWatch::Alarm", Properties: object{"AlarmName": "5** ${x}"}},
		{LogicalID: "Topic", Type: "AWS::SNS::Topic", Properties: object{"TopicName": "***"}},
		{LogicalID: "Queue", Type: "AWS::SQS::Queue", Action: diff.ActionUpdate},
		{LogicalID: "Queue", Type: "AWS::SQS::Queue", Action: diff.ActionUpdate, PhysicalID: "https://sqs.example/1/imported"},
	}}
	for i := range s.Resources {
		s.Resources[i].Route = provider.RouteSDK
	}
	for _, test := range []struct {
		of           func(Stack) []plan.Need
		action, want string
	}{
		{WholeLife, "iam:PassRole", "iam::1:role/web-Role*"},
		{WholeLife, "iam:PutRolePolicy", "iam::1:role/web-Role*"},
		{WholeLife, "cloudwatch:DeleteAlarms", "cloudwatch:cn-north-1:1:alarm:5?? ?{x}"},
		{WholeLife, "sns:DeleteTopic", "sns:cn-north-1:1:*"},
		{WholeLife, "sqs:DeleteQueue", "sqs:cn-north-1:1:imported sqs:cn-north-1:1:web-Queue*"},
		{Planned, "sqs:SetQueueAttributes", "sqs:cn-north-1:1:imported"},
		{Planned, "sqs:DeleteQueue", ""},
		{Planned, "iam:CreateRole", ""},
	} {
		var on []string
		for _, n := range test.of(s) {
			if slices.Contains(n.Actions, test.action) {
				on = append(on, n.Resources...)
			}
		}
		if got := strings.ReplaceAll(strings.Join(collections.SortUnique(on), " "), "arn:aws-cn:", ""); got != test.want {
			t.Errorf("%s is needed on %q, want %q", test.action, got, test.want)
		}
	}
}

func TestOnlyAGroupThatRefreshesItsInstancesNeedsTheActionsForThat(t *testing.T) {
	for policy, want := range map[string]bool{resourcepolicy.InstanceRefresh: true, resourcepolicy.RollingUpdate: false} {
		declared := map[string]any{"Fn::If": []any{"Always", map[string]any{policy: map[string]any{}}, nil}}
		s := Stack{Name: "web", Account: "1", Region: "eu-west-1", Resources: []Resource{{
			LogicalID: "Group", Type: "AWS::AutoScaling::AutoScalingGroup", Route: provider.RouteSDK, Shifted: true, Refreshed: resourcepolicy.MayRefresh(declared),
		}}}
		if got := strings.Contains(fmt.Sprint(WholeLife(s)), "autoscaling:StartInstanceRefresh"); got != want {
			t.Errorf("with %s, the policy has the action: %t", policy, got)
		}
	}
}

func TestOnlyACompletePolicyHasTheActionsThatStopSomething(t *testing.T) {
	for typeName, action := range map[string]string{
		"AWS::AutoScaling::AutoScalingGroup": "autoscaling:CancelInstanceRefresh",
		"AWS::CloudFormation::WaitCondition": "cloudformation:CancelUpdateStack",
		"AWS::Lambda::Alias":                 "codedeploy:StopDeployment",
	} {
		s := Stack{Resources: []Resource{{LogicalID: "R", Type: typeName, Route: provider.RouteSDK, Action: diff.ActionUpdate, Shifted: true, Refreshed: true}}}
		has := func(n plan.Need) bool { return slices.Contains(n.Actions, action) }
		if slices.ContainsFunc(Planned(s), has) {
			t.Errorf("a plan needs %s", action)
		}
		if !slices.ContainsFunc(WholeLife(s), has) {
			t.Errorf("a complete policy lacks %s", action)
		}
	}
}
