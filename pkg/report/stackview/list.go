package stackview

import (
	"context"
	"errors"
	"slices"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/slipway-cdk/slipway/pkg/engine/freeze"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/state/deployed"
	"github.com/slipway-cdk/slipway/pkg/state/driftrecord"
	"github.com/slipway-cdk/slipway/pkg/state/stackstate"
)

// Listing is the response to a List query.
type Listing struct {
	// Stacks lists the top-level stacks that have state or a lock.
	Stacks []Entry `json:"stacks"`
	// Admitted is the subset of Query.Stacks that the caller may see.
	Admitted []addrs.StackRef `json:"admitted,omitempty"`
	// Approves lists the stacks whose runs the caller may approve.
	Approves []addrs.StackRef `json:"approves,omitempty"`
	// Problem says why the entries lack their records.
	Problem string `json:"problem,omitempty"`
}

// Entry holds the information about a stack that is available without reading its state.
type Entry struct {
	addrs.StackRef
	// Group is the name of the stack's group or preview.
	Group string `json:"group,omitempty"`
	// ETag and Modified describe the state file. They are empty if the stack has no state.
	ETag     string    `json:"etag,omitempty"`
	Modified time.Time `json:"modified,omitzero"`
	// LastRun is the newest run of Slipway or cdkd that has changed the stack, or has tried to.
	LastRun string `json:"lastRun,omitempty"`
	// Journal is true if a failed deploy has left a rollback journal (the list of changes that `slipway rollback` would revert).
	Journal bool     `json:"journal,omitempty"`
	Lock    *Lock    `json:"lock,omitempty"`
	Problem *Problem `json:"problem,omitempty"`
	// Record says what the stack runs. It lacks the app's first stack, which the caller may not be allowed to see.
	Record *deployed.Record `json:"record,omitempty"`
	// Drift is the known drift of the stack and its nested stacks.
	Drift *driftrecord.Record `json:"drift,omitempty"`
	// Freezes are the stack's current and coming freezes. Only a control plane's response to a Details query has them.
	Freezes []freeze.Notice `json:"freezes,omitempty"`
}

func (e *Entry) setRecord(record *deployed.Record) {
	if record != nil {
		e.Record = new(*record)
		e.Record.App = addrs.StackRef{}
	}
}

// setDrift leaves out the physical IDs unless the caller may read values. record may be nil.
func (e *Entry) setDrift(record *driftrecord.Record, rights Rights) {
	e.Drift = record.Within(e.Name)
	if record == nil || rights.Values {
		return
	}

	for i := range e.Drift.Findings {
		e.Drift.Findings[i].PhysicalID = ""
	}
}

// Lock describes the lock of a stack.
type Lock struct {
	Owner     string    `json:"owner"`
	Operation string    `json:"operation,omitempty"`
	Since     time.Time `json:"since,omitzero"`
	Expires   time.Time `json:"expires,omitzero"`
}

// Problem says why a stack's files can't be used.
type Problem struct {
	// Damaged is true if the state is not valid. It is false if the problem is a failed request, or a state written by a newer release.
	Damaged bool   `json:"damaged,omitempty"`
	Text    string `json:"text"`
}

func entryOf(l stackstate.Listed) Entry {
	e := Entry{StackRef: l.StackRef, ETag: l.Object.ETag, Modified: l.Object.LastModified, LastRun: l.LastRun, Journal: l.Journal}
	if l.Err != nil {
		e.Problem = &Problem{Text: l.Err.Error()}
	}
	return e
}

func (r Reader) list(ctx context.Context, named []addrs.StackRef) (_ *Listing, complete bool, err error) {
	store := deployed.Store{States: r.bucket(), Cache: r.Records}
	var records map[string]*deployed.Record
	var reading errgroup.Group
	reading.Go(func() (err error) {
		records, err = store.Records(ctx)
		return err
	})
	var drift map[addrs.StackRef]*driftrecord.Record
	reading.Go(func() (err error) {
		drift, err = driftrecord.Store{States: r.bucket(), Cache: r.Records.Drift()}.All(ctx)
		return err
	})
	all, err := r.bucket().Inventory(ctx, r.Accounts)
	unread := reading.Wait()
	if err != nil {
		return nil, false, err
	}

	all = slices.DeleteFunc(all, func(l stackstate.Listed) bool { return l.Name != state.OutermostStack(l.Name) })
	existing := len(all)
	all = slices.DeleteFunc(all, func(l stackstate.Listed) bool { return !r.rights(l.StackRef).Names })
	out := &Listing{Stacks: make([]Entry, len(all))}
	if unread != nil {
		out.Problem = unread.Error()
	}
	each(len(all), func(i int) {
		out.Stacks[i] = entryOf(all[i])
		out.Stacks[i].setRecord(records[store.Key(all[i].StackRef)])
		out.Stacks[i].setDrift(drift[all[i].StackRef], r.rights(all[i].StackRef))
		if all[i].Locked {
			out.Stacks[i].readLock(ctx, r.bucket().Of(all[i].StateAddress))
		}
	})
	groups := r.groupNames(ctx)
	for i, e := range out.Stacks {
		out.Stacks[i].Group = groups[e.StackRef]
	}
	r.admit(out, named)
	return out, len(all) == existing, nil
}

// admit notes which of some stacks the caller may see and approve.
func (r Reader) admit(out *Listing, named []addrs.StackRef) {
	for _, ref := range named {
		rights := r.rights(ref)
		if rights.Names {
			out.Admitted = append(out.Admitted, ref)
		}
		if rights.Approves {
			out.Approves = append(out.Approves, ref)
		}
	}
}

// each calls do(i) concurrently for every i from 0 to n-1.
func each(n int, do func(i int)) {
	var group errgroup.Group
	group.SetLimit(concurrentReads)
	for i := range n {
		group.Go(func() error { do(i); return nil })
	}
	_ = group.Wait() // the goroutines always return nil
}

func (e *Entry) readLock(ctx context.Context, files stackstate.Files) {
	switch held, err := files.ReadLock(ctx); {
	case state.IsNotFound(err):
	case err != nil:
		e.Lock, e.Problem = &Lock{Owner: "an unknown owner"}, &Problem{Text: err.Error()}
	case held.Unreadable:
		e.Lock = &Lock{Owner: "an unreadable lock"}
	default:
		e.Lock = &Lock{
			Owner: state.Printable(held.Owner), Operation: state.Printable(held.Operation),
			Since: time.UnixMilli(held.Timestamp).UTC(), Expires: time.UnixMilli(held.ExpiresAt).UTC(),
		}
	}
}

func (r Reader) check(ctx context.Context, refs []addrs.StackRef) []Entry {
	refs = slices.DeleteFunc(slices.Clone(refs), func(ref addrs.StackRef) bool { return !r.rights(ref).Names })
	found := make([]Entry, len(refs))
	each(len(refs), func(i int) {
		files, rights, err := r.open(ctx, refs[i])
		if err == nil {
			_, _, err = files.Load(ctx)
		}
		found[i] = Entry{StackRef: refs[i], Problem: problemOf(err, rights)}
	})
	return slices.DeleteFunc(found, func(e Entry) bool { return e.Problem == nil })
}

// problemOf converts an error from reading a stack's state file to a Problem. It returns nil if err is nil or the file does not exist. The
// error for a damaged file can quote the file's contents, so its text is shown only to callers with Rights.Values.
func problemOf(err error, rights Rights) *Problem {
	version, versioned := errors.AsType[*state.VersionError](err)
	switch {
	case err == nil || state.IsNotFound(err):
		return nil
	case versioned && version.Newer():
		return &Problem{Text: version.Error()}
	case !versioned && !state.IsDamaged(err):
		return &Problem{Text: err.Error()}
	case !rights.Values:
		return &Problem{Damaged: true, Text: "the state is damaged"}
	}
	first := diag.From(err)[0]
	first.Stack = ""
	return &Problem{Damaged: true, Text: first.Error()}
}
