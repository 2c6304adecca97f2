package run_test

import (
	"context"
	"strings"
	"testing"
	"time"

	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
)

// configured is a group as the CDK writes it with init. credentials is what includeRole adds.
func configured(content any, credentials string) object {
	script := "/opt/aws/bin/cfn-init -v --stack App --resource G -c default" + credentials + "\n/opt/aws/bin/cfn-signal -e $? --stack App --resource G" + credentials
	return resources(object{
		"Grant": typed("IAM::Policy", object{"PolicyName": "p", "Roles": []any{"r"}, "PolicyDocument": object{"Statement": []any{object{
			"Effect": "Allow", "Action": []any{"cloudformation:DescribeStackResource", "cloudformation:SignalResource"}, "Resource": ref("AWS::StackId"),
		}}}}),
		"Launch": typed("EC2::LaunchTemplate", object{"LaunchTemplateData": object{"UserData": object{"Fn::Base64": script}}}),
		"G": with(typed("AutoScaling::AutoScalingGroup", object{"MinSize": "1", "MaxSize": "2", "Context": content}), object{
			"CreationPolicy": object{"ResourceSignal": object{"Count": 2, "Timeout": "PT10M"}},
			"Metadata":       object{"aws:cdk:path": "App/G", "AWS::CloudFormation::Init": object{"content": content}},
		}),
	})
}

// receiving records the Signals of the calls for G, and notes them in the attributes as the receiver does.
func receiving(w *world) *[]*provider.Signals {
	var sent []*provider.Signals
	w.cloud.around = func(_ context.Context, _ string, req provider.Request, do try) (provider.Progress, error) {
		progress, err := do()
		if req.LogicalID == "G" {
			sent = append(sent, req.Signals)
			if req.Signals != nil && progress.Done {
				progress.Attributes[provider.SignalsAttribute] = req.Signals.Metadata
			}
		}
		return progress, err
	}
	return &sent
}

func TestTheReceiverFollowsAGroupThroughItsLife(t *testing.T) {
	w := newWorld(t)
	sent := receiving(w)
	w.succeeded(w.deploy(configured("one", " --role r")), silent("health checks", "cfn-init"))
	grant := string(encoded(w.record("App").Resources["Grant"].Properties))
	if !strings.Contains(grant, `"arn:aws:cloudformation:eu-west-1:111111111111:stack/App/*"`) {
		t.Errorf("the grant does not reach the receiver: %s", grant)
	}
	failing := configured("two", " --role r")
	failing["Resources"].(object)["Bad"] = with(topic(object{}), object{"DependsOn": "G"})
	w.failed(w.deploy(failing))
	w.succeeded(w.destroy())
	metadata := func(content string) string { return `{"AWS::CloudFormation::Init":{"content":"` + content + `"}}` }
	same(w, "the create, the update, its rollback and the delete", []*provider.Signals{
		{Metadata: metadata("one"), Count: 2, Timeout: 10 * time.Minute}, {Metadata: metadata("two")}, {Metadata: metadata("one")}, {},
	}, *sent)
}

func TestCallsWithoutCredentialsAreNotServedAndThePlanWarns(t *testing.T) {
	w := newWorld(t)
	sent := receiving(w)
	w.succeeded(w.deploy(configured("one", "")), warns("G", "cfn-init will fail", "without credentials"), warns("G", "health checks"))
	same(w, "the signals", []*provider.Signals{nil}, *sent)
}

func TestASecretInTheMetadataOfCfnInitIsRefused(t *testing.T) {
	w := secretWorld(t)
	template := configured("one", " --role r")
	template["Parameters"] = object{"Key": object{"Type": "String", "NoEcho": true}}
	template["Resources"].(object)["G"].(object)["Metadata"] = object{"AWS::CloudFormation::Init": object{"content": ref("Key")}}
	m := w.submit(order{template: template, change: func(r *request.Request) { r.Stacks[0].Parameters = map[string]string{"Key": "hunter2-hunter2"} }})
	w.failed(w.finish(m), warns("G", "contains a secret"), silent("hunter2"), lives(0))
}

func TestTheWarningOfAProviderIsReported(t *testing.T) {
	w := newWorld(t)
	w.cloud.around = func(_ context.Context, _ string, _ provider.Request, do try) (provider.Progress, error) {
		progress, err := do()
		progress.Warning = "cfn-init and cfn-signal are not answered"
		return progress, err
	}
	w.succeeded(w.deploy(one("T", topic(object{}))), warns("T", "are not answered"), did(counts{Created: 1}))
}
