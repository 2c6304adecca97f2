// Package refactoring moves resources to other logical IDs or stacks in the state, without changing them in AWS. It serves the refactor
// command and the moves of a deploy. It builds on package draft, which also has the tests of the command.
//
// # Files
//
//   - refactor.go is the refactor command, and deploy.go has what the moves of a deploy need besides.
//   - mapping.go validates the user's moves, match.go infers others, and parts.go adds the resources that move with them.
//   - due.go finds the due moves of the app's file, and write.go finds the entries for that file.
//   - remaining.go and nested.go find what is left to a deploy, and outside.go deals with the stacks that are not in the app.
//   - preview.go and rights.go check a move against previews and the admission policy, and readers.go records the references that it creates.
package refactoring
