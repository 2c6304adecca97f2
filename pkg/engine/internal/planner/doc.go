// Package planner decides what a deploy, destroy or rollback will do. It loads a stack's state, gathers the values that the template
// depends on, computes the changes, and refuses those that can't be made before any resource is touched. Packages scheduler and executor
// carry out the plan.
//
// # Two plans for each stack
//
// [Planner.Deployment] makes the plan of a deployment. It plans all stacks and their nested stacks without locks, in rounds, until their
// order, the prediction, the slots and the omitted stacks are stable. It then runs the checks that span stacks, once.
// Users see and approve this plan. [Planner.Run] plans each stack again in the stack's own run, under its lock and with
// the values that earlier stacks have published. The result is the [File] that the run executes. Run refuses a plan that starts from
// different state than the one that was shown, or that deletes or risks more. If nobody has reviewed the shown plan, as with --yes, a
// further risk only causes a warning. Both plans refuse a loss that nobody has agreed to (losses.go).
//
// # Terms
//
//   - Facts are the values from outside the template, such as parameters, imports and resource schemas.
//   - The cleanup is the last phase of a run. It deletes removed resources and the old resources of replacements.
//   - A leftover is a resource that awaits deletion after an earlier run. A remnant is a leftover of a failed create.
//   - A route is the way to a resource's API: an SDK provider or Cloud Control.
//   - A stack is undecided if its template can't be evaluated until another stack is deployed.
//   - A lenient plan is only displayed, as by slipway diff. The errors of a lenient rule are warnings in it.
//
// # Slots
//
// A slot is a setting of one resource that the template describes as a resource of its own, such as a queue's policy (see
// pkg/resource/slot). A resource that fills a slot is its owner. The planner gives each slot one owner, and keeps the slot filled when
// the owner changes.
//
// An owner that is renamed or moved takes over the state entry of its predecessor before anything is sent to AWS. From then on it is an
// ordinary resource: a difference is an update, and a rollback reverts that update. A resource that gives up a slot which still has
// another owner leaves the state without a request to AWS, or first loses that slot from its entry. See [SlotEdit].
//
// The planner finds the owners in other stacks by reading their state. The plan of a deployment adds what its stacks are about to do,
// and passes that to their runs in request.Request.Slots, so the order in which the stacks run does not matter.
//
// # Live values
//
// The plan of a deployment reads the resources that it updates, once its plans are final, and shows what the updates overwrite
// (live_values.go). With --on-drift it reads all resources first, and a revert becomes an update (live_drift.go). The runs of the stacks
// get the result in their forecast.
//
// # Steps and rules
//
// A step builds a part of a plan, and reports a problem only if that keeps it from doing its work. A rule judges a plan, and does not
// change it. rules.go lists every rule with its code, the situations in which it applies, and whether a diff only warns of it. A
// situation is the command, the pass, and whether the stack is nested or only displayed.
//
// Start with stack_plan.go, which plans the deploy, the destroy and the rollback of one stack. deploy.go lists the steps of a deploy, all.go
// plans a deployment, review.go judges it, and run.go plans a stack's own run. Each other file has the steps and the rules of one subject.
package planner
