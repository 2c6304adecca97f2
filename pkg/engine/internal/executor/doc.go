// Package executor executes one operation on a resource or an asset. Package scheduler chooses the operations and resolves their inputs,
// and its package comment defines wave, slice and provisioner.
//
// An attempt has three steps. The executor records its intent in the run log, with an idempotency token and a lease. It then calls the
// provider, and polls until the operation ends or the slice is over. Finally it records the result. A crash therefore leaves
// no entry, an open entry or a result. A repeated invocation returns a recorded result, and resumes an open entry with
// the same token or handle. The executor does not save the stack's state: the scheduler applies the results to it.
//
// # Files
//
//   - operation.go: Executor and the three steps. publish.go has the same steps for assets.
//   - publish_attend.go: the lease and the cancellation of an asset that is published without a time limit.
//   - runlog.go: the reads and writes of the run log, which both share.
//   - calls.go and route.go: the provider calls, and the choice between an SDK provider and Cloud Control.
//   - spare.go: the provider of an operation that must not empty a store.
//   - results.go: the state entry after a success, with credential.go for secret attributes and nested.go for nested stacks.
//   - baseline.go and former.go: the values that are read before an update, for drift detection and for a rollback.
//   - waiting.go: the events that say what an operation waits for.
//   - stop.go: what an operation does when its run is stopping. unfinished.go: the entry that this leaves, and the requests that follow it.
//   - failures.go: errors, and what a failed create or update leaves behind.
//   - recovery.go and atwork.go: finishing the open operations of an interrupted run.
//   - poll.go: polling an operation between two waves.
//   - chain.go: one provisioner's part of a wave, which is an operation and the links that follow it.
//   - release.go and release_remote.go: ending a wave early, within one process and across processes.
//   - release_retry.go: ending a wave early so that a request can be repeated.
package executor
