// Package scheduler decides what a run does next. Package plan computes which operations are ready, package executor executes them, and
// package run stores each decision and returns it to the state machine. Package ending takes over when no work is left.
//
// # Terms
//
//   - A turn is one call of the scheduler for a run. It starts from stored data, so any process can take the next turn.
//   - A decision is the numbered, stored result of a turn. Its step tells the state machine to run a wave, to wait or to close the run.
//   - A wave is a set of operations that run concurrently. The state machine invokes a provisioner for each operation on a resource.
//   - A slice is how long a provisioner may poll its operation before it returns. A later wave resumes the operation.
//   - The run log has an entry for each operation that has begun. A turn applies ("folds") the results in it to the stack's state.
//   - A strike is a wave in which an operation's function recorded no result, or its execution did not start.
//   - A run is fenced when another process takes it over, for example to recover it. The run log then rejects the old process's writes.
//
// # Files
//
//   - turn.go, decision.go and memory.go: what every turn reads, stores and caches.
//   - stack.go: the turn of a stack. stack_inputs.go resolves properties and names, stack_inline.go ends the operations that need no
//     provider, stack_chains.go prepares the operations that follow within a wave, stack_rollback.go starts a rollback,
//     stack_siblings.go groups the operations that change one parent, and stack_nested.go follows nested stacks.
//     stack_queue.go, stack_pacing.go and stack_width.go limit a wave, stack_consistency.go tracks recent writes for eventual
//     consistency, and stack_stability.go sets the wait modes.
//   - stack_identity.go and stack_emptying.go: the deletes that are not sent. stack_conflicts.go: the last attempt of a revert.
//   - stack_follow.go: the IDs and attributes that a rollback has changed, and their readers.
//   - deployment.go: the turn of a deployment. deployment_plan.go builds its plan, deployment_identify.go locates its stacks, and
//     deployment_start_errors.go explains why an execution did not start.
//   - waits.go, polling.go and notifier.go: how long waits and slices last, and how a waiting run is woken.
//   - strikes.go, throttling.go and cancellation.go: functions that crash or are throttled, and cancelled runs.
//   - stack_stop.go: when a run is stopping, and how a failure reaches the other nested stacks.
//   - save_background.go and save_final.go: the saves that overlap with a wave, or anticipate the end of the run.
package scheduler
