// Package statemachine embeds the state machines of Slipway: the one definition that Step Functions and the
// local executor (pkg/asl) both run. Functions and machines stand in them as ${Name} placeholders.
//
// A task whose role is not yet in effect fails with States.TaskFailed, and as a name to retry that stands for every error
// but a timeout. Before it stands what another call cannot help, with no attempts: the engine's own refusals, and a function
// that died or panicked, which the Lambda runtime for Go names by the type of the panic's value.
//
// The first retrier of a task is for throttling. Its 240 attempts last two hours on average. Step Functions reports a throttled
// StartExecution as StepFunctions.AWSStepFunctionsException, like every error that the API does not list. The items of a wave give up
// after three tries, because 200 of them would fill the history and keep the planner from renewing the lock. They report the
// throttling to the planner, which repeats them in a later wave.
package statemachine

import _ "embed"

// Run is the definition of a run: open, waves, close.
//
//go:embed run.asl.json
var Run []byte

// Settle is the definition that settles a run whose execution has died.
//
//go:embed settle.asl.json
var Settle []byte

// Rollout is the definition that carries a rollout: replay, wait, replay.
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
	// Partition is that of the ARNs in them: aws, aws-cn or aws-us-gov.
	Partition = "Partition"
)
