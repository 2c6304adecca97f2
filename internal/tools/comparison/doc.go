// Package comparison has the test that compares this program with an earlier one, to show that a refactoring has not changed its behaviour.
// docs/maintainers/testing.md says how to run it.
//
// Both programs run each command with --local, on copies of one directory. The next command starts from the directory that the earlier
// program has left. Only the names and IDs that a command itself generates can therefore differ by chance.
//
// The cases are the everyday apps, the edits of edits_test.go, the command sequences of stories_test.go, and the corpus. The test compares
// the exit code, the output with its diagnostics in their order, and the stored requests, plans, run headers, state and sidecars. It
// ignores run IDs, times, generated names, and the new keys that differences_test.go lists.
//
// The files have the build tag "outsidedata", so that `make test` leaves them out. Only the cases of the corpus need that data.
package comparison
