package main

import (
	_ "embed"
	"strings"

	"github.com/aws/aws-cdk-go/awscdk/v2"
	"github.com/aws/aws-cdk-go/awscdk/v2/awsstepfunctions"
	"github.com/aws/jsii-runtime-go"

	"github.com/slipway-cdk/slipway/statemachine"
)

// interruptedDefinition defines a state machine that receives the EventBridge event for an interrupted execution and converts the event to the
// input of the recovery state machine. Unlike the other definitions, this one is not run by Slipway's local executor for state machines,
// because the definition is not part of a run and calls an intrinsic function.
//
//go:embed died.asl.json
var interruptedDefinition []byte

type machines struct {
	run, recovery, interrupted, rollout awsstepfunctions.CfnStateMachine
}

// all returns the state machines in the order in which the dashboard shows them.
func (m machines) all() []awsstepfunctions.CfnStateMachine {
	return []awsstepfunctions.CfnStateMachine{m.run, m.recovery, m.interrupted, m.rollout}
}

// newMachines adds the state machines. If machine A starts machine B, then B is added first, because A's definition needs B's ARN.
func newMachines(s settings, fns functions) machines {
	var m machines
	m.recovery = newMachine(s, "SettleMachine", "settle", statemachine.Settle,
		map[string]any{statemachine.JanitorFunction: fns.janitor.AttrArn()},
		statement{Sid: "Functions", Action: []string{"lambda:InvokeFunction"}, Resource: []any{fns.janitor.AttrArn()}})
	startRecovery := statement{Sid: "Settle", Action: []string{"states:StartExecution"}, Resource: []any{m.recovery.AttrArn()}}
	m.run = newMachine(s, "RunMachine", "run", statemachine.Run,
		map[string]any{
			statemachine.PlannerFunction: fns.planner.AttrArn(), statemachine.ProvisionerFunction: fns.provisioner.AttrArn(),
			statemachine.PublisherFunction: fns.publisher.AttrArn(), statemachine.SettleStateMachine: m.recovery.AttrArn(),
		},
		statement{Sid: "Functions", Action: []string{"lambda:InvokeFunction"}, Resource: []any{
			fns.planner.AttrArn(), fns.provisioner.AttrArn(), fns.publisher.AttrArn(),
		}},
		startRecovery,
		// The state machine starts new executions of itself: one for each stack of a deployment, and one whenever a long run must continue in a
		// new execution.
		statement{Sid: "StartRuns", Action: []string{"states:StartExecution"}, Resource: []any{s.runMachineARN()}},
		statement{Sid: "WaitForSuccessor", Action: []string{"states:DescribeExecution", "states:StopExecution"}, Resource: []any{s.runExecutionsARN()}},
		managedRule())
	m.rollout = newRolloutMachine(s, fns.rollout, m.run)
	m.interrupted = newMachine(s, "DiedMachine", "died", interruptedDefinition, map[string]any{statemachine.SettleStateMachine: m.recovery.AttrArn()}, startRecovery)
	return m
}

// managedRule lets a state machine wait for another Step Functions execution to finish. Step Functions does that with an EventBridge rule
// that it manages (https://docs.aws.amazon.com/step-functions/latest/dg/connect-stepfunctions.html).
func managedRule() statement {
	return statement{Sid: "ManagedRule", Action: []string{"events:PutTargets", "events:PutRule", "events:DescribeRule"}, Resource: []any{
		arn("events", "rule/StepFunctionsGetEventsForStepFunctionsExecutionRule"),
	}}
}

// integrations names the service integrations that the state machines call.
var integrations = map[string]string{
	"InvokeFunction":        "lambda:invoke",
	"InvokeFunctionAndWait": "lambda:invoke.waitForTaskToken",
	"StartExecution":        "states:startExecution",
	"StartExecutionAndWait": "states:startExecution.sync:2",
}

// substituteIntegrations replaces the ARN of each service integration in a definition with a placeholder, and adds the ARN to substitutions.
// `sam validate --lint` rejects an ARN in which only the partition is a placeholder.
func substituteIntegrations(definition string, substitutions map[string]any) string {
	for name, action := range integrations {
		arn := `"arn:${` + statemachine.Partition + `}:states:::` + action + `"`
		if strings.Contains(definition, arn) {
			definition = strings.ReplaceAll(definition, arn, `"${`+name+`}"`)
			substitutions[name] = "arn:" + *awscdk.Aws_PARTITION() + ":states:::" + action
		}
	}
	return definition
}

// newMachine adds a standard state machine for the stack's partition. It logs errors, without the input and output of states.
func newMachine(s settings, id, name string, definition []byte, substitutions map[string]any, may ...statement) awsstepfunctions.CfnStateMachine {
	// Names under /aws/vendedlogs/ do not count towards the size of the account's log resource policy
	// (https://docs.aws.amazon.com/step-functions/latest/dg/bp-cwl.html).
	log := newLogGroup(s, id+"Log", "/aws/vendedlogs/states/"+*s.name(name))
	role := newRole(s, id+"Role", "states.amazonaws.com", "Slipway: the state machine "+name, append(may, machineObservability()...)...)
	return awsstepfunctions.NewCfnStateMachine(s.stack, jsii.String(id), &awsstepfunctions.CfnStateMachineProps{
		StateMachineName: s.name(name), StateMachineType: jsii.String("STANDARD"), RoleArn: role.AttrArn(),
		DefinitionString: jsii.String(substituteIntegrations(string(definition), substitutions)), DefinitionSubstitutions: substitutions,
		TracingConfiguration: &awsstepfunctions.CfnStateMachine_TracingConfigurationProperty{Enabled: true},
		LoggingConfiguration: &awsstepfunctions.CfnStateMachine_LoggingConfigurationProperty{
			Level: jsii.String("ERROR"), IncludeExecutionData: false,
			Destinations: []any{&awsstepfunctions.CfnStateMachine_LogDestinationProperty{
				CloudWatchLogsLogGroup: &awsstepfunctions.CfnStateMachine_CloudWatchLogsLogGroupProperty{LogGroupArn: log.AttrArn()},
			}},
		},
	})
}
