package run_test

import (
	"context"
	"strings"
	"testing"
	"time"

	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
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

func TestInstancesWhoseCfnInitMustFailAreRefused(t *testing.T) {
	w := newWorld(t)
	w.failed(w.deploy(configured("one", "")), warns("G", "cfn-init will fail", "without credentials"), lives(0))

	w = newWorld(t, "the metadata of a launch template")
	launch := typed("EC2::LaunchTemplate", object{"LaunchTemplateData": object{"UserData": "cfn-init --resource Launch --role r"}})
	w.failed(w.deploy(resources(object{
		"Launch": with(launch, object{"Metadata": object{"AWS::CloudFormation::Init": object{}}}),
		"G":      typed("AutoScaling::AutoScalingGroup", object{"MinSize": "1", "MaxSize": "2", "LaunchConfigurationName": ref("Launch")}),
	})), warns("G", "cfn-init will fail", "that of Launch"), lives(0))
}

func TestAnUpdateWithAFailingCfnInitIsRefusedOnlyIfItLaunchesInstances(t *testing.T) {
	rolling := object{"UpdatePolicy": rollingBy(object{})}
	for name, c := range map[string]struct {
		properties, policy object
		want               runlog.Result
	}{
		"another setting changes":  {object{"Cooldown": "9"}, rolling, runlog.ResultSucceeded},
		"nothing replaces them":    {object{"LaunchConfigurationName": "new"}, nil, runlog.ResultSucceeded},
		"a policy replaces them":   {object{"LaunchConfigurationName": "new"}, rolling, runlog.ResultFailed},
		"the group gets more room": {object{"MaxSize": "3"}, rolling, runlog.ResultSucceeded},
		"the group grows":          {object{"MinSize": "2"}, nil, runlog.ResultFailed},
	} {
		w := newWorld(t, name)
		w.succeeded(w.deploy(configured("one", " --role r")))
		next := configured("one", "")
		all := next["Resources"].(object)
		group := all["G"].(object)
		group["Properties"] = with(group["Properties"].(object), c.properties)
		all["G"] = with(group, c.policy)

		same(w, "the result", c.want, w.deploy(next).Result)
	}
}

func TestARollingUpdateThatWaitsForSignalsNeedsATargetGroup(t *testing.T) {
	w := newWorld(t)
	layered(w)
	policy := rollingBy(object{"WaitOnResourceSignals": true})
	w.succeeded(w.deploy(resources(object{"G": scalingGroup("one", policy)})))
	w.succeeded(w.deploy(resources(object{"G": scalingGroup("one", policy, "HealthCheckGracePeriod")})), silent("signals"))

	w.failed(w.deploy(resources(object{"G": scalingGroup("two", policy)})), warns("G", "no target group"))
	same(w, "the launch configuration", any("one"), w.record("App").Resources["G"].Properties["LaunchConfigurationName"])

	w.succeeded(w.deploy(resources(object{"G": scalingGroup("two", rollingBy(object{"WaitOnResourceSignals": false}))})))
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
