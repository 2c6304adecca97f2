// Package sim runs whole deployments in virtual time and injects faults. It uses the real engine (pkg/engine/run), state machines
// (statemachine, pkg/lib/asl), state and locks (pkg/state) and Cloud Control provider. The object store, run log, Cloud Control API and
// services are in-memory fakes. One simulation is called a history.
//
// Every outgoing call of the engine blocks at a gate, where it waits for the scheduler. The scheduler decides which goroutine continues,
// which fault the call gets, and when time advances. It releases one goroutine at a time and derives every decision from the seed. A seed
// therefore determines its history regardless of the Go scheduler. The README lists the rare exceptions. If an invariant fails, the report
// has the full history and the smallest set of faults that still causes the failure.
//
// The files:
//
//   - scheduler.go and gate.go control execution, and faults.go defines the faults.
//   - engine.go builds the engines. stores.go, executions.go, stepfunctions.go, vault.go, cloud.go and direct.go are the fakes.
//   - graph.go and assembly.go generate the app. history.go generates the users' commands, and second.go simulates another tool that
//     works on the same stacks.
//   - submit.go and uploads.go turn a command into a run.
//   - secrets.go, approvals.go, queue.go, inbox.go and freezes.go each simulate one feature and check its invariants.
//   - invariants.go has the checks. shrink.go, report.go and coverage.go report the results.
//   - accounts.go copies the app to other accounts, and providers.go routes requests to each account's fake cloud.
//   - ownership.go determines which stack owns an object key, and access.go determines which stacks a process may access. isolation.go
//     uses both to check each read and write.
//   - incident.go plays deploys that hang, and story.go enumerates short ones. incidentoracle.go, goingback.go and stops.go judge both.
//   - rollout.go and rolloutsite.go simulate a rollout with the same fakes.
package sim
