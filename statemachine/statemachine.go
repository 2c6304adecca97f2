// Package statemachine embeds Slipway's state machines. Step Functions and the local executor (pkg/lib/asl) run the same definitions, which
// refer to Lambda functions and state machines with ${Name} placeholders.
//
// A task whose IAM role has not propagated yet fails with States.TaskFailed, and must be retried. But a retrier for States.TaskFailed
// matches every error except a timeout. An earlier retrier with zero attempts therefore catches the errors that a retry can't fix. These
// are the errors with which Slipway rejects a request, and the errors of a Lambda function that died or panicked. For a panic, the Lambda
// runtime for Go uses the Go type of the panic value as the error name. A planner that has died gets two more attempts first, because the
// run would otherwise end without a rollback. The planner itself repeats the work of other functions that have died.
//
// A function that is not ready (awscall.NotReadyCodes) is treated like a server error of Lambda.
//
// The first retrier of a task handles throttling. Its 240 attempts last two hours on average. Step Functions reports a throttled
// StartExecution as StepFunctions.AWSStepFunctionsException, the name that it uses for every error that the API does not list.
//
// The tasks that change resources get only three attempts when they are throttled. They run in batches called waves. With more attempts,
// the retries of 200 such tasks would fill the execution history. They would also delay the planner Lambda function, which runs between
// waves and renews the stack's lock. A task that is still throttled reports that to the planner, which schedules the work again in a later
// wave.
package statemachine

import _ "embed"

// Run is the definition of the state machine that carries out one command, such as a deploy. The state machine plans the work, performs the
// resource operations in batches called waves, and then records the result.
//
//go:embed run.asl.json
var Run []byte

// Settle is the definition of the state machine that recovers a command, such as a deploy, whose Step Functions execution has died.
//
//go:embed settle.asl.json
var Settle []byte

// Rollout is the state machine of a rollout, which deploys one app to several environments in steps. It loops between advancing the rollout
// and waiting. To advance, it runs the rollout's program again from the start, and reuses the recorded results of earlier calls.
//
//go:embed rollout.asl.json
var Rollout []byte

// These are the names of the ${Name} placeholders in the state machine definitions.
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
