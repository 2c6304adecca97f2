// Package imports adds resources that exist in AWS to a stack's state, and removes resources from it without deleting them. It builds on
// package draft, which also has the tests of the commands.
//
// # Files
//
//   - import.go is the import command, and orphan.go is the orphan command.
//   - deploy.go builds the entries for a deploy with --import-existing-resources.
//   - search.go finds live resources, and entry.go builds their entries. A migration uses both.
//   - reconcile.go records how a resource differs from the template.
//   - mismatch.go refuses a resource that would need a replacement, and owners.go refuses one that has an owner.
package imports
