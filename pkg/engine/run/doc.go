// Package run is Slipway's engine. It implements the steps that the state machines in statemachine/ invoke. One [Engine] serves the Lambda
// functions of a control plane, --direct and --local.
//
// # Steps
//
// [Engine.HandlePlanner] takes the steps admit, open, next and close. One invocation takes as many of them as it can, up to a wave, a
// wait or the end of the run.
//
//   - [Engine.Admit] turns an upload into a run, in a control plane. Elsewhere the caller uses [Engine.Submit].
//   - Open takes the stack's lock, plans, and stores the plan.
//   - Next merges the results of the last wave into the state, and chooses the next wave.
//   - Provision executes one operation on one resource, and [Engine.Publish] publishes one asset.
//   - Close saves the outputs, ends the run and releases the lock.
//   - [Engine.Settle] recovers a run whose execution has died, and [Engine.Sweep] looks for such runs.
//
// # Terms
//
// A run is one execution of a command. A deployment is a run whose operations are assets and stacks. Each of its stacks has a stack run,
// whose operations are resources. A task is the run of a state command, such as import or drift, and has no waves.
//
// An execution is the Step Functions execution that drives a run. When its history grows too long, the run continues in a successor
// execution. A run is dead, or interrupted, if its execution has ended before the run was closed.
//
// The run of a deployment's only stack is inline: it uses the execution of the deployment.
//
// The header is a run's item in the run log. It has the status, the epoch and the result. The status moves from NEW through OPEN to
// CLOSED, and is SETTLING during a recovery. To fence a run is to set that status and raise the epoch.
//
// A wave is a set of operations that start together. The journal has one item for each operation of a run. It is not the rollback journal,
// which belongs to a stack and lists the changes that a rollback reverts. A decision is the stored response to one call of Next.
//
// The gate is where a NEW run waits for its approval, and for its capacity in the control plane's queue.
//
// # Crashes and repeated calls
//
// A step can die on any line, and can be invoked twice, even concurrently. So every step reads what is stored and does only the rest:
//
//   - Every write of the header is conditional on its version. The late steps of a fenced run fail with runlog.ErrFenced.
//   - The run log records an operation's intent before the call to AWS, and its result after it. A repeated call sends the same
//     idempotency token.
//   - Decision n is stored once, and a repeated Next returns it.
//   - One write of the header decides the result. The terminal event repeats that result, and only then is the run CLOSED.
//   - A run has one writer of state.json, and its writes are conditional. If another tool has written the state, package workingstate
//     merges the result or reads the live resource.
//   - A run that finds the lock of a dead run fences that run, recovers its open operations with their original tokens, saves the state
//     and releases the lock.
//
// # Files
//
//   - engine.go has the Engine. mode.go derives its mode from its fields, and components.go builds the internal packages' types.
//   - handlers.go has the functions' entry points and error names, and messages.go has their payloads.
//   - admit.go, open.go, next.go, provision.go, poll.go, unstarted.go, close.go and cancel.go each have one step.
//   - proceed.go takes consecutive steps in one invocation, and prefetch.go starts their reads early.
//   - flow.go hands an upload with a flow to the rollout function.
//   - showplan.go reports plans to the caller.
//   - decisions.go stores the decisions, and estimates the size of an execution's history.
//   - header.go moves the header from NEW to CLOSED.
//   - recovery.go fences and recovers a dead run. sweep.go and sweep_inbox.go find the dead runs that no event has reported.
//     recovery_rollback.go recovers a run before a rollback is planned, and prune.go before a prune is. lasting.go has the warnings
//     that outlast a dead run.
//   - lockwait.go waits for a stack's lock, and gate*.go for earlier runs, an approval and the queue. wait.go has what they share.
//   - work.go has the interface for the kinds of run, which deploymentrun.go, stackrun.go and taskrun.go implement.
package run
