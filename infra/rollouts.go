package main

import (
	"github.com/aws/aws-cdk-go/awscdk/v2/awsevents"
	"github.com/aws/aws-cdk-go/awscdk/v2/awssqs"
	"github.com/aws/aws-cdk-go/awscdk/v2/awsstepfunctions"
	"github.com/aws/jsii-runtime-go"

	"github.com/slipway-cdk/slipway/pkg/controlplane"
	"github.com/slipway-cdk/slipway/statemachine"
)

// rolloutMachineARN builds the rollout state machine's ARN from its name. The rollout function needs the ARN before the machine exists.
func (p parameters) rolloutMachineARN() string {
	return arn("states", "stateMachine:"+*p.name("rollout"))
}

func (p parameters) rolloutExecutionsARN() string {
	return arn("states", "execution:"+*p.name("rollout")+":*")
}

// startRollouts lets the planner invoke the rollout function, for an upload with a flow. The ARN is built from the function's name, because
// that function is created after the planner.
func (p parameters) startRollouts() []statement {
	return []statement{{Sid: "StartRollouts", Action: []string{"lambda:InvokeFunction"}, Resource: []any{arn("lambda", "function:"+*p.name("rollout"))}}}
}

// newRolloutFunction adds the Lambda function that executes the steps of rollouts. A rollout deploys one app to several environments. The
// function requests deploys and reads state, but it can't itself change a stack or the admission policy (who may deploy which stack).
func newRolloutFunction(s settings, storage stores, undelivered awssqs.CfnQueue, found archives) function {
	fn := newFunction(s, storage, found, functionSpec{
		// This Lambda function runs the script that defines a rollout (a sequence of deploys) in a child process. The default memory size
		// allows for that process, which may use almost 1 GB before it is killed. In one invocation, the script may start new calls for
		// three minutes. The timeout leaves five more minutes for the last call to finish.
		id: "Rollout", name: "rollout", description: "Admits rollouts and decisions, and advances rollouts by replay", memory: s.memory, timeout: maxTimeout,
	}, []condition{s.stateKeyUse(), s.tableKeyUse(), s.uploadsKeyUse("kms:Decrypt", "kms:GenerateDataKey"), s.topicUse()},
		runLogAccess(storage, []string{"dynamodb:GetItem", "dynamodb:PutItem", "dynamodb:Query"}), secretsKeyUse(storage, "kms:GenerateDataKey", "kms:Decrypt"),
		s.assumeExecutionRoles(), s.notify(), sendDeadLetters(undelivered),
		// A rollout can watch CloudWatch alarms for a while after a deploy. It reads them with this Lambda function's own permissions,
		// unless the admission policy (who may deploy which stack) names a role to assume. The resource is "*", because CloudWatch
		// otherwise returns no composite alarms (https://docs.aws.amazon.com/AmazonCloudWatch/latest/APIReference/API_DescribeAlarms.html).
		statement{Sid: "Alarms", Action: []string{"cloudwatch:DescribeAlarms", "cloudwatch:DescribeAlarmHistory"}, Resource: []any{"*"}},
		statement{Sid: "Carry", Action: []string{"states:StartExecution"}, Resource: []any{s.rolloutMachineARN()}},
		statement{Sid: "DescribeRollouts", Action: []string{"states:DescribeExecution"}, Resource: []any{s.rolloutExecutionsARN()}},
		resumeExecutions())
	fn.AddPropertyOverride(jsii.String("Environment.Variables."+controlplane.RolloutStateMachineVariable), s.rolloutMachineARN())
	return fn
}

// newRolloutMachine adds the state machine that executes rollouts, which deploy one app to several environments. For each deploy, it starts
// an execution of the state machine in the run argument and waits for it. It also starts new executions of itself to continue a rollout,
// and waits for those too.
func newRolloutMachine(s settings, fn function, run awsstepfunctions.CfnStateMachine) awsstepfunctions.CfnStateMachine {
	return newMachine(s, "RolloutMachine", "rollout", statemachine.Rollout,
		map[string]any{statemachine.RolloutFunction: fn.AttrArn(), statemachine.RunStateMachine: run.AttrArn()},
		statement{Sid: "Functions", Action: []string{"lambda:InvokeFunction"}, Resource: []any{fn.AttrArn()}},
		statement{Sid: "Start", Action: []string{"states:StartExecution"}, Resource: []any{run.AttrArn(), s.rolloutMachineARN()}},
		statement{Sid: "Wait", Action: []string{"states:DescribeExecution", "states:StopExecution"}, Resource: []any{s.runExecutionsARN(), s.rolloutExecutionsARN()}},
		managedRule())
}

// newRolloutRules adds two EventBridge rules that close a rollout (a sequence of deploys) whose Step Functions execution ended early. One
// rule fires as soon as an execution is stopped or times out. The other rule runs on a schedule, and also covers failed executions.
// Failures wait for the schedule to avoid an endless loop: the new execution that closes the rollout could fail in the same way.
func newRolloutRules(s settings, fn function, machine awsstepfunctions.CfnStateMachine, queue *string) []awsevents.CfnRule {
	newFailureTarget(s, fn, queue, 5*60)
	return []awsevents.CfnRule{
		newSweepRule(s, "RolloutSweep", fn, queue, &awsevents.CfnRuleProps{
			Description: jsii.String("Slipway: closes rollouts that have no running execution"), ScheduleExpression: jsii.String(sweepSchedule),
		}),
		newSweepRule(s, "RolloutStopped", fn, queue, &awsevents.CfnRuleProps{
			Description: jsii.String("Slipway: closes rollouts whose execution was stopped"), EventPattern: executionEndPattern(machine, "TIMED_OUT", "ABORTED"),
		}),
	}
}
