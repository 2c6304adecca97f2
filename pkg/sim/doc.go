// Package sim runs whole deployments in virtual time and injects faults. It uses the real engine (pkg/run), state machines
// (statemachine, pkg/asl), state and locks (pkg/state) and Cloud Control provider. The object store, run log, Cloud Control API and
// services are in-memory fakes. One simulation is called a history.
//
// Every call that leaves the engine blocks at a gate. One scheduler decides which goroutine continues, which fault the call gets, and
// when time advances. It releases one goroutine at a time and derives every decision from the seed, so a seed determines its history
// regardless of the Go scheduler. The exception is steps of one --direct process that are released together: they race for its memory
// in about one history of forty. If an invariant fails, the report has the full history and the smallest set of faults that still
// causes the failure.
//
// The files:
//
//   - scheduler.go and gate.go control execution, and faults.go defines the faults.
//   - stores.go, executions.go, cloud.go and direct.go are the fakes.
//   - graph.go generates templates, history.go the users' commands, and second.go the concurrent actions of another tool.
//   - invariants.go has the checks. shrink.go, report.go and coverage.go report the results.
//   - accounts.go copies the app to other accounts, and providers.go routes requests to each account's fake cloud.
//   - ownership.go finds the owner of a key, and access.go finds whom a process acts for. isolation.go checks each access against both.
//   - rollout.go and rolloutsite.go simulate a rollout with the same fakes.
package sim
