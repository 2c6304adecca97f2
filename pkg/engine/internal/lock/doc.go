// Package lock acquires the lock of a stack for a run, either at once or in the order in which the runs have arrived. Package state
// defines how a lock is stored, and package run recovers a dead run that holds one.
//
// The runs that wait for a lock form a line. Each has a ticket, which is an object below the stack's prefix whose key sorts by the run's
// arrival. Every run checks the line before it tries the lock, so no run overtakes another. A ticket is valid while its run can still use
// it. Any run deletes a ticket that has expired, or whose run has ended or died. If that was a mistake, the ticket's run restores it in
// the same place at its next attempt.
//
// The line only makes the order fair. Mutual exclusion comes from the conditional write of the lock.
//
// lock.go takes the lock, and several.go those of many stacks. line.go has the tickets, refusal.go explains why a run did not get the lock,
// and sweeper.go removes what closed runs have left. owners.go names the lock that all stacks share.
package lock
