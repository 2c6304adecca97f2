package main

import (
	"github.com/aws/aws-cdk-go/awscdk/v2/awsevents"
	"github.com/aws/aws-cdk-go/awscdk/v2/awssqs"
	"github.com/aws/aws-cdk-go/awscdk/v2/awsstepfunctions"
	"github.com/aws/jsii-runtime-go"

	"github.com/slipway-cdk/slipway/pkg/controlplane"
	"github.com/slipway-cdk/slipway/statemachine"
)

// The function knows the machine of rollouts by its name, as the others know that of runs.
func (p parameters) rolloutMachineARN() string {
	return arn("states", "stateMachine:"+*p.name("rollout"))
}

func (p parameters) rolloutExecutionsARN() string {
	return arn("states", "execution:"+*p.name("rollout")+":*")
}

// newRolloutFunction is the function of rollouts. It asks for runs and reads records; it can change no stack, nor the policy.
func newRolloutFunction(s settings, kept stores, undelivered awssqs.CfnQueue, found archives) function {
	fn := newFunction(s, kept, found, size{
		// The process for drivers may take most of a gigabyte before it is ended. A turn begins calls of five minutes for three minutes.
		"Rollout", "rollout", "Admits rollouts and decisions, and advances rollouts by replay", 1769, longest, 0,
	}, []condition{s.stateKeyUse(), s.tableKeyUse(), s.uploadsKeyUse("kms:Decrypt", "kms:GenerateDataKey")},
		journal(kept, []string{"dynamodb:GetItem", "dynamodb:PutItem", "dynamodb:Query"}), vault(kept, "kms:GenerateDataKey", "kms:Decrypt"),
		s.executionRolesMay(), s.notify(), tellFailure(undelivered),
		// Bake steps use these for a rule without roles. CloudWatch returns composite alarms only to a policy for all resources
		// (https://docs.aws.amazon.com/AmazonCloudWatch/latest/APIReference/API_DescribeAlarms.html).
		statement{Sid: "Alarms", Action: []string{"cloudwatch:DescribeAlarms", "cloudwatch:DescribeAlarmHistory"}, Resource: []any{"*"}},
		statement{Sid: "Carry", Action: []string{"states:StartExecution"}, Resource: []any{s.rolloutMachineARN()}},
		statement{Sid: "DescribeRollouts", Action: []string{"states:DescribeExecution"}, Resource: []any{s.rolloutExecutionsARN()}},
		wake())
	fn.AddPropertyOverride(jsii.String("Environment.Variables."+controlplane.RolloutStateMachineVariable), s.rolloutMachineARN())
	return fn
}

// newRolloutMachine is the machine that waits for the runs of a rollout, and for its own successors.
func newRolloutMachine(s settings, fn function, run awsstepfunctions.CfnStateMachine) awsstepfunctions.CfnStateMachine {
	return newMachine(s, "RolloutMachine", "rollout", statemachine.Rollout,
		map[string]any{statemachine.RolloutFunction: fn.AttrArn(), statemachine.RunStateMachine: run.AttrArn()},
		statement{Sid: "Functions", Action: []string{"lambda:InvokeFunction"}, Resource: []any{fn.AttrArn()}},
		statement{Sid: "Start", Action: []string{"states:StartExecution"}, Resource: []any{run.AttrArn(), s.rolloutMachineARN()}},
		statement{Sid: "Wait", Action: []string{"states:DescribeExecution", "states:StopExecution"}, Resource: []any{s.runExecutionsARN(), s.rolloutExecutionsARN()}},
		managedRule())
}

// newRolloutRules have rollouts closed out whose execution has ended before them: at once where it was stopped, else by the schedule. One
// that has failed is not followed by another at once, which could fail the same way without end.
func newRolloutRules(s settings, fn function, machine awsstepfunctions.CfnStateMachine, queue *string) []awsevents.CfnRule {
	newFailureTarget(s, fn, queue, 5*60)
	return []awsevents.CfnRule{
		newSweepRule(s, "RolloutSweep", fn, queue, &awsevents.CfnRuleProps{
			Description: jsii.String("Slipway: closes rollouts that have no running execution"), ScheduleExpression: jsii.String(sweepSchedule),
		}),
		newSweepRule(s, "RolloutStopped", fn, queue, &awsevents.CfnRuleProps{
			Description: jsii.String("Slipway: closes rollouts whose execution was stopped"), EventPattern: endings(machine, "TIMED_OUT", "ABORTED"),
		}),
	}
}
