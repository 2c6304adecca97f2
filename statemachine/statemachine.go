// Package statemachine embeds Slipway's state machines. Step Functions and the local executor (pkg/asl) run the same definitions, which
// refer to functions and state machines with ${Name} placeholders.
//
// A task whose IAM role has not propagated yet fails with States.TaskFailed. In a retrier, that name matches every error except a
// timeout. An earlier retrier with zero attempts therefore lists the errors that a retry can't fix: the engine's own rejections, and a
// function that died or panicked. The Lambda runtime for Go names a panic after the type of its value.
//
// The first retrier of a task is for throttling. Its 240 attempts last two hours on average. Step Functions reports a throttled
// StartExecution as StepFunctions.AWSStepFunctionsException, like every error that the API does not list. The items of a wave give up
// after three tries, because 200 of them would fill the history and keep the planner from renewing the lock. They report the
// throttling to the planner, which repeats them in a later wave.
package statemachine

import _ "embed"

// Run is the state machine that opens a run, executes its waves of operations and closes it.
//
//go:embed run.asl.json
var Run []byte

// Settle is the state machine that recovers a run whose execution has died.
//
//go:embed settle.asl.json
var Settle []byte

// Rollout is the state machine of a rollout. It alternates between replaying the rollout's program and waiting.
//
//go:embed rollout.asl.json
var Rollout []byte

// The placeholders in the definitions.
const (
	PlannerFunction     = "PlannerFunction"
	ProvisionerFunction = "ProvisionerFunction"
	PublisherFunction   = "PublisherFunction"
	JanitorFunction     = "JanitorFunction"
	SettleStateMachine  = "SettleStateMachine"
	RolloutFunction     = "RolloutFunction"
	RunStateMachine     = "RunStateMachine"
	// Partition is the placeholder for the partition in ARNs: aws, aws-cn or aws-us-gov.
	Partition = "Partition"
)
