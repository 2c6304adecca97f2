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

// newRolloutFunction adds the function that advances rollouts. It requests runs and reads state, but it can't change a stack or the
// admission policy.
func newRolloutFunction(s settings, storage stores, undelivered awssqs.CfnQueue, found archives) function {
	fn := newFunction(s, storage, found, functionSpec{
		// The memory size allows for the child process that runs rollout programs, which may use almost 1 GB before it is killed. The timeout
		// allows for three minutes in which the program may start new calls, plus five minutes for the last call.
		"Rollout", "rollout", "Admits rollouts and decisions, and advances rollouts by replay", 1769, maxTimeout, 0,
	}, []condition{s.stateKeyUse(), s.tableKeyUse(), s.uploadsKeyUse("kms:Decrypt", "kms:GenerateDataKey")},
		runLogAccess(storage, []string{"dynamodb:GetItem", "dynamodb:PutItem", "dynamodb:Query"}), secretsKeyUse(storage, "kms:GenerateDataKey", "kms:Decrypt"),
		s.assumeExecutionRoles(), s.notify(), sendDeadLetters(undelivered),
		// A bake step, which watches alarms after a deploy, uses these permissions if the admission rule has no execution roles. CloudWatch
		// returns composite alarms only if the policy allows the action on all resources
		// (https://docs.aws.amazon.com/AmazonCloudWatch/latest/APIReference/API_DescribeAlarms.html).
		statement{Sid: "Alarms", Action: []string{"cloudwatch:DescribeAlarms", "cloudwatch:DescribeAlarmHistory"}, Resource: []any{"*"}},
		statement{Sid: "Carry", Action: []string{"states:StartExecution"}, Resource: []any{s.rolloutMachineARN()}},
		statement{Sid: "DescribeRollouts", Action: []string{"states:DescribeExecution"}, Resource: []any{s.rolloutExecutionsARN()}},
		resumeExecutions())
	fn.AddPropertyOverride(jsii.String("Environment.Variables."+controlplane.RolloutStateMachineVariable), s.rolloutMachineARN())
	return fn
}

// newRolloutMachine adds the state machine that executes rollouts. The machine waits for a rollout's runs, and for the later executions
// that continue the rollout.
func newRolloutMachine(s settings, fn function, run awsstepfunctions.CfnStateMachine) awsstepfunctions.CfnStateMachine {
	return newMachine(s, "RolloutMachine", "rollout", statemachine.Rollout,
		map[string]any{statemachine.RolloutFunction: fn.AttrArn(), statemachine.RunStateMachine: run.AttrArn()},
		statement{Sid: "Functions", Action: []string{"lambda:InvokeFunction"}, Resource: []any{fn.AttrArn()}},
		statement{Sid: "Start", Action: []string{"states:StartExecution"}, Resource: []any{run.AttrArn(), s.rolloutMachineARN()}},
		statement{Sid: "Wait", Action: []string{"states:DescribeExecution", "states:StopExecution"}, Resource: []any{s.runExecutionsARN(), s.rolloutExecutionsARN()}},
		managedRule())
}

// newRolloutRules adds the rules that close a rollout whose execution ended early. A stopped execution is handled at once. A failed
// execution is left to the scheduled rule, because a new execution started immediately could fail in the same way and cause an endless
// loop.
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
