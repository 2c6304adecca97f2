package state

import (
	"cmp"
	"errors"
	"fmt"
	"time"

	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/store/layout"
)

// LockedError says that somebody else holds a stack's lock.
type LockedError struct {
	Holder LockInfo
	// Stack is the stack's name. A caller that knows the account may put the address ACCOUNT/REGION/NAME here, for the advised command.
	Stack  string
	Region string
	// Standing is the existing lock as it was read.
	Standing StandingLock
	// Now is when the lock was read. The durations in the message are relative to it.
	Now time.Time
}

// AsLocked returns the *LockedError in err's chain, or nil.
func AsLocked(err error) *LockedError {
	if l, ok := errors.AsType[*LockedError](err); ok {
		return l
	}
	return nil
}

// Expired reports whether the lock had expired when it was read.
func (e *LockedError) Expired() bool { return !e.Standing.Unreadable && e.Holder.Expired(e.Now) }

// Summary describes the lock's holder, the operation, and when the lock was acquired.
func (e *LockedError) Summary() string {
	name := withoutEnvironment(e.Stack)
	return fmt.Sprintf("stack %s in %s is locked by %s since %s", Printable(name), Printable(e.Region), holder(e.Standing), stamp(e.Holder.Timestamp))
}

// Error describes the lock's holder, the operation, when the lock was acquired and when it expires. It also tells the user what to do.
func (e *LockedError) Error() string { return e.message().Plain }

// AdvisedCommands implements diag.Advisor.
func (e *LockedError) AdvisedCommands() diag.Advised { return e.message().Advised }

func (e *LockedError) message() diag.Text {
	stack := Printable(withoutEnvironment(e.Stack))
	region := Printable(e.Region)
	unlock := diag.Slipway("force-unlock").On(diag.Address(Printable(e.Stack)))
	if e.Standing.Unreadable {
		return diag.Sayf("stack %s in %s is locked by an unreadable lock file: make sure that no deploy of the stack is running, then run %s",
			stack, region, unlock)
	}
	until := time.UnixMilli(e.Holder.ExpiresAt)
	what := e.Summary()
	if e.Expired() {
		return diag.Sayf("%s; the lock expired %s ago (%s), but its owner may still be working, since not every tool renews its locks: make sure that it is not, then run %s",
			what, round(e.Now.Sub(until)), stamp(e.Holder.ExpiresAt), unlock)
	}
	advice := diag.Say("wait for it, or, if its owner is dead, run ", unlock)
	if _, ours := layout.RunOfOwner(e.Holder.Owner); ours {
		// A Slipway command holds the lock, so don't advise a force-unlock. If that command has died, a force-unlock would skip its
		// recovery. If it is still running, two commands could change the stack at once.
		advice = diag.Say("wait for it, or cancel it in the mode or control plane that started it; if it has died, the next deploy there recovers it")
	}
	return diag.Sayf("%s, until %s (%s left): %s", what, stamp(e.Holder.ExpiresAt), round(until.Sub(e.Now)), advice)
}

// Who describes the lock's holder and operation.
func (l StandingLock) Who() string { return holder(l) }

func holder(l StandingLock) string {
	if l.Unreadable {
		return "an unreadable lock file"
	}
	owner := clip(Printable(l.Owner))
	if runID, ours := layout.RunOfOwner(l.Owner); ours {
		owner = clip(Printable(l.Owner[:len(l.Owner)-len(layout.OwnerMark)-len(runID)])) + " (run " + Printable(runID) + ")"
	}
	owner = cmp.Or(owner, "an unknown owner")
	if op := clip(Printable(l.Operation)); op != "" {
		owner += " for " + op
	}
	return owner
}

func stamp(ms int64) string { return time.UnixMilli(ms).UTC().Format("2006-01-02 15:04:05 UTC") }

func round(d time.Duration) time.Duration { return d.Round(time.Second) }
