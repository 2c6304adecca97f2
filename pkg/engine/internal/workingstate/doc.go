// Package workingstate holds the state of one stack in memory while a run changes it. It applies the results of operations, merges them
// with what another tool has written in the meantime, and saves the state and its sidecar. It also maintains the rollback journal, and
// decides what happens to orphans. Package state defines the stored files. The callers decide which operations to run.
//
// # Terms
//
//   - The working state is a [State]. Its persisted state is what the state bucket had at the last load or save.
//   - An entry is the state.Resource of one logical ID.
//   - A result is the outcome of one attempt at an operation. The run log has it, with the entries from before and after the operation.
//   - A write is foreign if another tool, such as cdkd, made it during the run.
//   - The cleanup list has the resources that await deletion. Most are the old resources of replacements. A remnant is one that was never
//     in the state, such as what a failed create left behind.
//   - An orphan is a resource that a rollback retained. The state still lists it, so that a later deploy can adopt it.
//   - A state.Generation is what the sidecar stores about one version of the state, such as its parameters and the digests of its secrets.
//     A name generation is unrelated: it counts the generated names of a logical ID, so that a new resource gets an unused one.
//   - The signal receiver is a CloudFormation stack that receives the signals of the stack's instances.
//
// # Files
//
//   - state.go: State, Load and Save. unmatched.go handles a state that the sidecar does not describe.
//   - writer.go: when a run saves its state, and how it makes sure that it still may.
//   - apply.go, results.go: how one result changes the state, and which results have been applied.
//   - attributes.go: the attributes that a write records.
//   - merge.go, live.go: ApplyResults, conflicts with another tool, and the reads from AWS that resolve them.
//   - edit.go, entries.go: renaming and removing resources, and helpers for entries.
//   - leftovers.go, orphans.go, orphans_swap.go: resources that are no longer in use, and their adoption.
//   - journal.go: writing the rollback journal. journal_series.go recognizes its obsolete segments, and the other journal_*.go files
//     plan and display a rollback.
//   - identity.go, names.go: the stack's instance ID, and name generations.
//   - assets.go: the assets that the stack uses, which gc keeps.
//   - protection.go, receiver.go: termination protection and the signal receiver.
package workingstate
