//go:build emulators

package endtoend

import (
	"bytes"
	"context"
	"fmt"
	"testing"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/cloudformation"

	"github.com/slipway-cdk/slipway/pkg/store/layout"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

func TestAPlanIsRehearsedCheckedDeployedAndAnnounced(t *testing.T) {
	w := newWorld(t)
	u, stack := userOf(t, w.prefix), "Planned"+randomHex(3)
	refused := func(why string, args ...string) {
		t.Helper()
		if out, stderr, code := u.run(t, args...); code != 1 || !bytes.Contains(stderr, []byte(why)) {
			t.Errorf("%v has ended with %d, and not for %q:\n%s\n%s", args, code, why, out, stderr)
		}
	}
	old, stacks := "Old"+stack, cloudformation.NewFromConfig(w.cfg)
	if _, err := stacks.CreateStack(t.Context(), &cloudformation.CreateStackInput{StackName: &old, TemplateBody: aws.String(
		`{"Resources":{"H":{"Type":"AWS::CloudFormation::WaitConditionHandle"}},"Outputs":{"N":{"Value":"7","Export":{"Name":"` + old + `"}}}}`,
	)}); err != nil {
		t.Fatal(err)
	}
	w.until("CloudFormation has its stack", func(ctx context.Context) (bool, error) {
		out, err := stacks.DescribeStacks(ctx, &cloudformation.DescribeStacksInput{StackName: &old})
		return err == nil && len(out.Stacks[0].Outputs) > 0, err
	})
	template := fmt.Sprintf(`{"Resources":{"Q":{"Type":"AWS::SQS::Queue","Properties":{"QueueName":%q,"DelaySeconds":{"Fn::ImportValue":%q},
		"VisibilityTimeout":{"Fn::GetStackOutput":{"StackName":%[2]q,"OutputName":"N","RoleArn":"arn:aws:iam::%s:role/%[1]s"}}}}}}`, stack, old, account)
	app := assemblyFromTemplate(t, stack, template).Dir
	refused("no stack exports", "plan", "--app", app, "--no-cfn-fallback")
	refused("can't be assumed", "plan", "--app", app)
	role := assemblyFromTemplate(t, "Reader"+stack, `{"Resources":{"R":{"Type":"AWS::IAM::Role","Properties":{"RoleName":"`+stack+`",
		"AssumeRolePolicyDocument":{"Version":"2012-10-17","Statement":[{"Effect":"Allow","Action":"sts:AssumeRole","Principal":{"AWS":"*"}}]},
		"Policies":[{"PolicyName":"read","PolicyDocument":{"Version":"2012-10-17","Statement":[{"Effect":"Allow","Action":"cloudformation:DescribeStacks","Resource":"*"}]}}]}}}}`).Dir
	u.must(t, "deploy", "--app", role, "--yes")
	w.until("the new role can be assumed", func(context.Context) (bool, error) { // IAM is eventually consistent
		_, _, code := u.run(t, "rehearse", "--app", app)
		return code == 0, nil
	})
	u.must(t, "plan", "--app", app, "-o", "plan.json", "--tags", "team=shop")

	take := w.notices(`{"source":["slipway"],"detail-type":["Run Finished"],"detail":{"stack":["` + stack + `"]}}`)
	if _, stderr, code := u.run(t, "deploy", "--plan", "plan.json"); code != 0 || !bytes.Contains(stderr, []byte("The rehearsal estimated")) {
		t.Fatalf("got exit code %d, want 0 and the rehearsal's estimate in:\n%s", code, stderr)
	}
	if notice := take(); !bytes.Contains(notice, []byte(runlog.ResultSucceeded)) {
		t.Errorf("EventBridge tells %s", notice)
	}
	if got := fmt.Sprint(w.stackState(stack).Resources["Q"].Properties); got != "map[DelaySeconds:7 QueueName:"+stack+" Tags:[map[Key:team Value:shop]] VisibilityTimeout:7]" {
		t.Error(got)
	}
	refused("the plan is stale", "deploy", "--plan", "plan.json")
	refused("the plan is stale", "deploy", "--plan", "plan.json", "--direct", "--state-bucket", w.descriptor.StateBucket)
	refused("the name "+stack+" is taken", "rehearse", "--app", assemblyFromTemplate(t, "Rival"+stack, template).Dir)

	strict := bytes.Replace(policy(w.descriptor, w.prefix), []byte(`"rules"`), []byte(`"plans":[{"name":"keep","cel":"changes.filter(c, c.action == 'delete')"}],"rules"`), 1)
	if _, err := w.plane.Engine.Objects.Put(t.Context(), layout.PolicyKey, strict, objectstore.Condition{}); err != nil {
		t.Fatal(err)
	}
	refused("the policy keep does not allow this", "destroy", "--app", app, "--yes")
	w.admit()
	u.must(t, "destroy", "--app", app, "--yes")
	u.must(t, "destroy", "--app", role, "--yes")
}
