// Package task runs the state commands, which work on the state of stacks without deploying a template. It gives them their turns, their
// locks and their atomic saves. The commands themselves are in pkg/engine/commands, and work on a [Session].
//
// # Terms
//
//   - A task is a run of one of these commands. A [Kind] describes the command, and package commands lists all kinds.
//   - A turn is one invocation of a task by the planner function. A task that has to wait, or has much to do, takes several turns.
//   - The task file, slipway/runs/{id}/task.json, has everything that a task keeps between turns.
//   - The memo is the part of the task file in which a command keeps its own progress.
//
// # Guarantees
//
// A turn can be interrupted at any point, and can be repeated. One run holds the locks of all of the task's stacks, and the task file is
// only written with conditional requests:
//
//   - A lock is recorded in the task file before it is acquired, so the process that ends the run can always release it.
//   - All changes of a save are written to the task file before the first state is. After an interruption, the next turn or the recovery
//     writes the rest before it releases the locks. Either all states change or none does.
//   - The result is recorded in the task file, and a turn that arrives later can save nothing.
//
// A save renews each lock, writes the task file up to twice, and writes the files of each changed stack.
//
// # Files
//
//   - runner.go executes turns, previews and recovery. taskfile.go and save.go store their results.
//   - session.go and stack.go are what a command works with, and open.go opens its stacks.
//   - locks.go locks stacks. owners.go has the lock for changes of ownership, and owned.go finds the stack that owns a resource.
//   - deployment.go lets a deployment take a command's turns. moves.go records where resources have moved.
//   - events.go writes the events and the child run of each stack.
package task
