package local

import (
	"context"
	"fmt"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/slipway-cdk/slipway/internal/testsupport/sample"
	"github.com/slipway-cdk/slipway/pkg/app/assembly"
	"github.com/slipway-cdk/slipway/pkg/engine/run"
	"github.com/slipway-cdk/slipway/pkg/sandbox"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// eventualApp returns an app whose resources refer to other newly created resources. Deploying it triggers most of the eventual consistency
// errors that package eventual describes. "edition" is a value that the test changes between deploys.
func eventualApp(t *testing.T, edition string) *assembly.Assembly {
	trusts := func(service string) object {
		return object{"Version": "2012-10-17", "Statement": []any{object{"Effect": "Allow", "Principal": object{"Service": service}, "Action": "sts:AssumeRole"}}}
	}
	allows := func(action string) object {
		return object{"Version": "2012-10-17", "Statement": []any{object{"Effect": "Allow", "Action": action, "Resource": "*"}}}
	}
	letsIn := func(role, action string) object {
		return object{"Version": "2012-10-17", "Statement": []any{object{"Effect": "Allow", "Principal": object{"AWS": att(role, "Arn")}, "Action": action, "Resource": "*"}}}
	}
	return writeApp(t, map[string]object{"Young": {"Resources": object{
		"Role":    resource("AWS::IAM::Role", object{"AssumeRolePolicyDocument": trusts("lambda.amazonaws.com"), "Description": edition}),
		"Rights":  resource("AWS::IAM::Policy", object{"PolicyName": "rights", "PolicyDocument": allows("sqs:" + edition), "Roles": []any{ref("Role")}}),
		"Jobs":    resource("AWS::SQS::Queue", object{"QueueName": "jobs"}),
		"JobsLet": resource("AWS::SQS::QueuePolicy", object{"Queues": []any{ref("Jobs")}, "PolicyDocument": letsIn("Role", "sqs:SendMessage")}),
		"Worker": resource("AWS::Lambda::Function", object{
			"Role": att("Role", "Arn"), "Runtime": "nodejs22.x", "Handler": "index.handler", "Code": object{"ZipFile": "exports.handler = async () => {}"}, "Description": edition,
		}),
		"Reads":      with(resource("AWS::Lambda::EventSourceMapping", object{"FunctionName": ref("Worker"), "EventSourceArn": att("Jobs", "Arn")}), "DependsOn", "Rights"),
		"Conductor":  resource("AWS::IAM::Role", object{"RoleName": "conductor-" + edition, "AssumeRolePolicyDocument": trusts("states.amazonaws.com")}),
		"Machine":    resource("AWS::StepFunctions::StateMachine", object{"StateMachineName": "machine", "RoleArn": att("Conductor", "Arn"), "DefinitionString": `{"StartAt":"A","States":{"A":{"Type":"Succeed"}}}`}),
		"Timetable":  resource("AWS::IAM::Role", object{"AssumeRolePolicyDocument": trusts("scheduler.amazonaws.com")}),
		"Nightly":    resource("AWS::Scheduler::Schedule", object{"ScheduleExpression": "rate(1 day)", "FlexibleTimeWindow": object{"Mode": "OFF"}, "Target": object{"Arn": ref("Machine"), "RoleArn": att("Timetable", "Arn")}}),
		"Password":   resource("AWS::SecretsManager::Secret", object{"Name": "password", "SecretString": "x"}),
		"PasswordTo": resource("AWS::SecretsManager::ResourcePolicy", object{"SecretId": ref("Password"), "ResourcePolicy": letsIn("Role", "secretsmanager:GetSecretValue")}),
		"Key":        resource("AWS::KMS::Key", object{"KeyPolicy": letsIn("Conductor", "kms:*")}),
		"Log":        resource("AWS::Logs::LogGroup", object{"LogGroupName": "log", "KmsKeyId": att("Key", "Arn")}),
		"Network":    resource("AWS::EC2::VPC", object{"CidrBlock": "10.0.0.0/16"}),
		"Left":       resource("AWS::EC2::Subnet", object{"VpcId": ref("Network"), "CidrBlock": "10.0.0.0/24"}),
		"Right":      resource("AWS::EC2::Subnet", object{"VpcId": ref("Network"), "CidrBlock": "10.0.1.0/24"}),
		"Door":       resource("AWS::EC2::SecurityGroup", object{"VpcId": ref("Network"), "GroupDescription": "door"}),
	}}}, nil)
}

// retriedErrors runs a command, which must succeed, and returns the service errors that it retried.
func retriedErrors(t *testing.T, p *Plane, asm *assembly.Assembly, command runlog.Command) []string {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), 5*time.Minute)
	defer cancel()
	id := must(p.Submit(ctx, asm, asm.Stacks, run.Submission{Command: command, Caller: "me@host"}))(t)
	h := must(p.Wait(ctx, id))(t)
	var reported []string
	all := must(p.Engine.Log.ListRuns(ctx, runlog.Filter{Root: id}))(t)
	for _, one := range all {
		events := must(p.Engine.Log.Events(ctx, one.RunID, ""))(t)
		for _, e := range events {
			if e.Error != nil {
				reported = append(reported, fmt.Sprintf("%s: %s: %s", e.LogicalID, e.Error.Code, e.Error.Message))
			}
		}
	}
	if h.Result != runlog.ResultSucceeded {
		t.Errorf("%s ended as %s: %+v %v\n%s", command, h.Result, h.Failure, h.Diagnostics, strings.Join(reported, "\n"))
	}
	return reported
}

func TestDeploysAndDestroysSurviveEventualConsistency(t *testing.T) {
	sample.Slow(t)
	seeds := uint64(sample.Count(t, 24))
	if testing.Short() {
		seeds = 4
	}
	var mu sync.Mutex
	var all strings.Builder
	t.Run("seeds", func(t *testing.T) {
		for seed := uint64(1); seed <= seeds; seed++ {
			t.Run(fmt.Sprint(seed), func(t *testing.T) {
				t.Parallel()
				p := openPlane(t, Options{Dir: t.TempDir(), Eventual: true, Seed: seed})
				first, second := eventualApp(t, "one"), eventualApp(t, "two")
				for _, step := range []struct {
					asm     *assembly.Assembly
					command runlog.Command
				}{
					{first, runlog.CommandDeploy}, {second, runlog.CommandDeploy}, {second, runlog.CommandDestroy},
					{first, runlog.CommandDeploy}, {first, runlog.CommandDestroy}, // this deploy reuses names that were only just freed
				} {
					reported := retriedErrors(t, p, step.asm, step.command)
					mu.Lock()
					all.WriteString(strings.Join(reported, "\n"))
					mu.Unlock()
				}
				left, err := p.Sandbox().List(t.Context(), sandbox.Filter{})
				if err != nil || len(left) > 0 {
					t.Errorf("%d resources are left, %v: %+v", len(left), err, left)
				}
			})
		}
	})
	if all.Len() == 0 {
		t.Error("no service has refused anything")
	}
}
