// Package planner decides what a deploy, destroy or rollback will do. It loads a stack's state, gathers the values that the template
// depends on, computes the changes, and refuses those that can't be made before any resource is touched. Packages scheduler and executor
// carry out the plan.
//
// # Two plans for each stack
//
// [Planner.All] makes the plan of a deployment. It plans all stacks and their nested stacks in order, without locks, and runs the checks
// that span stacks. Users see and approve this plan. [Planner.Run] plans each stack again in the stack's own run, under its lock and with
// the values that earlier stacks have published. The result is the [File] that the run executes. Run refuses a plan that starts from
// different state than the one that was shown, or that deletes more.
//
// # Terms
//
//   - Facts are the values from outside the template, such as parameters, imports and resource schemas.
//   - The cleanup is the last phase of a run. It deletes removed resources and the old resources of replacements.
//   - A leftover is a resource that awaits deletion after an earlier run. A remnant is a leftover of a failed create.
//   - A route is the way to a resource's API: an SDK provider or Cloud Control.
//   - A stack is undecided if its template can't be evaluated until another stack is deployed.
//   - A lenient plan is only displayed, as by slipway diff. Many errors are warnings in it.
//
// # Slots
//
// A slot is a setting of one resource that the template describes as a resource of its own, such as a queue's policy (see
// internal/model/slot). A resource that fills a slot is its owner. The planner gives each slot one owner, and keeps the slot filled when
// the owner changes.
//
// An owner that is renamed or moved takes over the state entry of its predecessor before anything is sent to AWS. From then on it is an
// ordinary resource: a difference is an update, and a rollback reverts that update. A resource that gives up a slot which still has
// another owner leaves the state without a request to AWS, or first loses that slot from its entry. See [SlotEdit].
//
// The planner finds the owners in other stacks by reading their state. The plan of a deployment adds what its stacks are about to do,
// and passes that to their runs in request.Request.Slots, so the order in which the stacks run does not matter.
//
// # Files
//
//   - Entry points: all.go and slots_plan.go (a deployment), run.go (a stack's own run), stack.go (one stack), deploy.go (the steps of
//     a deploy's plan).
//   - Results: file.go (plan.json), display.go, idle.go, wanted.go, assets.go.
//   - Loading state: load.go, cdkd_references.go, overwritten.go, sidecar_mismatch.go.
//   - Checks: refusals.go (data loss, termination protection), routes.go (providers), resourcepolicies.go and signals.go (CreationPolicy,
//     UpdatePolicy, cfn-init), destinations.go (asset storage), cloudformation.go, moved.go and move_suggestions.go (resources that change
//     stacks), review.go (plan policies), shown.go (the approved plan), preflight*.go (taken names, quotas, permissions).
//   - Options of a deploy: imports.go and recreate.go.
//   - When resources are deleted: pending.go decides. leftovers.go, exports.go, deferred_cleanup.go and inuse*.go find the resources and
//     their users.
//   - Between stacks: predict*.go follow changed values, and claims.go lists what a run must claim.
//   - Values that cross stacks: secrets.go, written.go. outside.go binds them to an approval.
//   - Reverts and the other deploys of rollouts: restore.go.
//   - Groups, pruning, previews and stacks that have left the app: group*.go. Stacks without resources: empty.go.
//   - Nested stacks: nested*.go. Slots: slots*.go.
package planner
