// Package ending ends a run that performs no further operation. It writes the last versions of a stack's files, and puts the run's result,
// counts and warnings into its header. Package run stores that header and releases the stack's lock afterwards.
//
// # Terms
//
// An ending is the way in which the run of a stack comes to its end:
//
//   - It is done if it has no work left, whether that work has succeeded, has failed or was rolled back.
//   - It is cancelled if a cancellation has prevented some of its work.
//   - It has died if its execution has ended early. Another process recovers its open operations, and then ends it.
//   - It has lost its lock if somebody has removed the lock by force. A later run may have changed the stack, so this ending writes least.
//
// All four take the steps of one table, in steps.go. A step that is right for a cancelled run is nearly always right for a dead one, so a
// row that leaves out an ending says why.
//
// # Guarantees
//
// Every step is idempotent, and the header changes only in memory. An ending that is interrupted is therefore repeated from the stored
// plan and the run log. Writes are conditional on the ETags that were read under the run's lock.
package ending
