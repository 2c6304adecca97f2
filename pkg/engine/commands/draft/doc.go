// Package draft builds the state that a deploy of a template would leave, from resources that already exist. Such a state is a draft.
//
// The commands that change which stack owns an existing resource share it. They are in the packages imports, refactoring and migration.
// Each runs as a task of package task, which provides the locks, the turns and the atomic saves.
//
// To claim a resource is to supply an existing one where a deploy would create it. An import and a migration search AWS for it, a refactor
// takes it from another place in the state, and an export claims nothing.
//
// # Files
//
//   - draft.go has the draft, and puts it into the working state.
//   - walk.go visits the resources of a template, batches.go reads them concurrently, and nested.go enters nested stacks.
//   - secrets.go keeps the secret attributes of a draft's resources.
//   - task.go has the steps that the commands have in common.
//
// The tests run all of those commands on the whole engine. They are in this package, so that they share one harness and one test program.
package draft
