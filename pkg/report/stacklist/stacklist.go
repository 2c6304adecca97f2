// Package stacklist describes deployed stacks for `slipway state list`, in the command line and in the control plane.
package stacklist

import (
	"context"
	"errors"
	"slices"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/slipway-cdk/slipway/pkg/lib/parallel"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/state/deployed"
	"github.com/slipway-cdk/slipway/pkg/state/driftrecord"
	"github.com/slipway-cdk/slipway/pkg/state/stackstate"
)

// Entry summarizes one deployed stack. It contains no property or output values from the stack's state.
type Entry struct {
	Stack   string `json:"stack"`
	Account string `json:"account,omitempty"`
	Region  string `json:"region"`
	// StatePrefix is the prefix of the state file's object key. It is the value to pass to cdkd as --state-prefix.
	StatePrefix  string    `json:"statePrefix,omitempty"`
	Resources    int       `json:"resources"`
	LastModified time.Time `json:"lastModified"`
	// Status is deployed, deploying, destroying, rolling back, rolled back, destroyed, failed, partial, cancelled or interrupted. It is
	// omitted if it is not known.
	Status string `json:"status,omitempty"`
	// LockedBy is the owner of the stack's lock, or "" if it is not locked.
	LockedBy string `json:"lockedBy,omitempty"`
	// Commit and Subject are those of the last successful deploy, as its requester has reported them. Version is the ID of the rollout that
	// has supplied its assembly. Each is omitted if it is not known, and for a nested stack.
	Commit  string `json:"commit,omitempty"`
	Subject string `json:"subject,omitempty"`
	Version string `json:"version,omitempty"`
	// Mark says why the stack may run something else than that deploy: "locked", "incomplete" or "changed since".
	Mark deployed.Mark `json:"mark,omitempty"`
	// Drift is what the checks for drift have found in the stack and its nested stacks. It is omitted if none is recorded.
	Drift *driftrecord.Summary `json:"drift,omitempty"`
	// Damaged is true if the state file is not valid.
	Damaged bool `json:"damaged,omitempty"`
	// Newer is true if a newer release of Slipway wrote the state, and this release can't read it.
	Newer bool `json:"newer,omitempty"`
}

// List is a control plane's list of stacks.
type List struct {
	Stacks []Entry `json:"stacks"`
	// Complete is true if the admission policy has hidden no stack from the caller.
	Complete bool `json:"complete,omitempty"`
}

// concurrentReads is how many stacks are read at once.
const concurrentReads = 16

// Describe reads the state, the lock, the history and the record of each stack. It leaves out a stack that has been destroyed since it
// was listed.
func Describe(ctx context.Context, states stackstate.Bucket, log stackstate.Runs, stacks []addrs.StateAddress) ([]Entry, error) {
	drift := parallel.Start(func() (map[addrs.StackRef]*driftrecord.Record, error) {
		return driftrecord.Store{States: states}.All(ctx)
	})

	entries := make([]Entry, len(stacks))
	var group errgroup.Group
	group.SetLimit(concurrentReads)
	for i, at := range stacks {
		group.Go(func() (err error) {
			entries[i], err = describe(ctx, states, at)
			if e := &entries[i]; err == nil && e.Stack != "" && !e.Damaged && !e.Newer {
				e.Status = statusOf(ctx, states.Of(at), log, *e)
			}
			return err
		})
	}
	err := group.Wait()

	known, _ := drift.Result() // A caller who may read only the state still gets the list.
	for i, at := range stacks {
		entries[i].Drift = known[addrs.Outermost(at.StackRef)].Within(at.Name).Summary()
	}
	return slices.DeleteFunc(entries, func(e Entry) bool { return e.Stack == "" }), err
}

func describe(ctx context.Context, states stackstate.Bucket, at addrs.StateAddress) (Entry, error) {
	files := states.Of(at)
	e := Entry{Stack: at.Name, Account: at.Account, Region: at.Region, StatePrefix: files.Prefix()}
	rec, etag, err := files.Load(ctx)
	var newer *state.VersionError
	switch {
	case err == nil:
		e.Resources, e.LastModified = len(rec.Resources), time.UnixMilli(rec.LastModified).UTC()
	case state.IsNotFound(err):
		return Entry{}, nil
	case errors.As(err, &newer) && newer.Newer():
		e.Newer = true
	case state.IsDamaged(err), newer != nil:
		e.Damaged = true
	default:
		return e, err
	}
	lock, err := files.ReadLock(ctx)
	switch {
	case err == nil && lock.Unreadable:
		e.LockedBy = "an unreadable lock"
	case err == nil:
		e.LockedBy = lock.Owner
	case !state.IsNotFound(err):
		return e, err
	}

	if at.Name == state.OutermostStack(at.Name) {
		// A caller who may read only the state still gets the list, without commits.
		record, _ := deployed.Store{States: states}.Record(ctx, at.StackRef)
		e.noteDeployed(deployed.Describe(record, deployed.Observed{StateAddress: at, StateETag: etag, Locked: e.LockedBy != ""}))
	}
	return e, nil
}

func (e *Entry) noteDeployed(runs deployed.Stack) {
	e.Mark = runs.Mark
	if has := runs.Has(); has != nil {
		e.Commit = has.Commit
		e.Subject = has.Subject
		e.Version = has.Version
	}
}
