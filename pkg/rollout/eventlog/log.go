package eventlog

import (
	"cmp"
	"context"
	"crypto/sha256"
	"fmt"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/rollout/spec"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// Log stores the events of rollouts in the run log. Each rollout event is encoded as JSON and stored in the Message field of a
// runlog.Event. All writes are idempotent.
type Log struct{ Store runlog.Store }

// index is the ID under which the list of all rollouts is stored in the run log. No real run has this ID.
const index = "rollouts"

// maxNumber is the highest number that eventID keeps in order.
const maxNumber = 99_999_999

// successID is the ID of a copy of the event with which a rollout has succeeded. It sorts after all numbers, so it can be read alone. A
// reader of all events ignores it, because its number does not follow the last one.
const successID = "succeeded"

func eventsOf(id string) string      { return "rollout-" + id }
func receiptOf(upload string) string { return fmt.Sprintf("receipt-%x", sha256.Sum256([]byte(upload))) }
func eventID(number int) string      { return fmt.Sprintf("%08d", number) }

// Append adds events to a rollout's log. The Started event also adds the rollout to the list of rollouts.
func (l Log) Append(ctx context.Context, id string, events ...Event) error {
	var entries []runlog.Event
	for _, e := range events {
		entry, err := entryOf(eventsOf(id), eventID(e.Number), e)
		if err != nil {
			return err
		}
		entry.Type = runlog.EventType(e.Type)
		entry.Time = e.Time
		entries = append(entries, entry)
		if e.isSuccess() {
			entry.ID = successID
			entries = append(entries, entry)
		}
		if e.Type == Started {
			entry.RunID = index
			entry.ID = cmp.Or(e.Sequence, e.Time.UTC().Format(spec.RankTime)+"-"+id)
			entry.ChildRun = id
			// Leave the steps out of the entry in the list of rollouts. That list is read as a whole, so its entries must be small.
			e.Steps = nil
			listed, err := entryOf(index, entry.ID, e)
			if err != nil {
				return err
			}
			entry.Message = listed.Message
			entries = append(entries, entry)
		}
	}
	if len(entries) == 0 {
		return nil
	}
	return l.Store.Append(ctx, entries...)
}

func entryOf(run, id string, v any) (runlog.Event, error) {
	body, err := spec.Documents.Encode(v)
	return runlog.Event{Version: runlog.EventVersion, RunID: run, ID: id, Message: string(body)}, err
}

// Events returns the events of a rollout that follow the first "known" events. Events that were written together may become visible in any
// order, so it stops at the first gap in the event numbers.
func (l Log) Events(ctx context.Context, id string, known int) ([]Event, error) {
	entries, err := l.Store.Events(ctx, eventsOf(id), eventID(known))
	if err != nil {
		return nil, err
	}
	return decodeAfter(id, known, entries)
}

// Success returns the event with which a rollout has succeeded, and reads no other. It returns nil if the rollout has not succeeded, or if
// release 0.11.0 or an earlier one has ended it.
func (l Log) Success(ctx context.Context, id string) (*Event, error) {
	entries, err := l.Store.Events(ctx, eventsOf(id), eventID(maxNumber))
	if err != nil || len(entries) == 0 {
		return nil, err
	}

	e, err := decode(id, entries[0])
	return &e, err
}

func (e Event) isSuccess() bool { return e.Type == Ended && e.Result == string(runlog.ResultSucceeded) }

// EventsOrEnds returns all events of a rollout, or only the first and the last one if it has succeeded. Most rollouts have, and decoding
// their events would take most of the time of a reader that looks for trouble.
func (l Log) EventsOrEnds(ctx context.Context, id string) ([]Event, error) {
	entries, err := l.Store.Events(ctx, eventsOf(id), eventID(0))
	if err != nil || len(entries) == 0 {
		return nil, err
	}

	last, err := decode(id, entries[len(entries)-1])
	if err != nil {
		return nil, err
	}
	if !last.isSuccess() || last.Number != len(entries) {
		return decodeAfter(id, 0, entries)
	}

	first, err := decode(id, entries[0])
	return []Event{first, last}, err
}

// decodeAfter decodes the entries that follow the first "known" events, up to the first gap.
func decodeAfter(id string, known int, entries []runlog.Event) (events []Event, _ error) {
	events = slices.Grow(events, len(entries))
	for i, entry := range entries {
		e, err := decode(id, entry)
		if err != nil {
			return nil, err
		}
		if e.Number != known+i+1 {
			break
		}
		events = append(events, e)
	}
	return events, nil
}

func decode(id string, entry runlog.Event) (e Event, _ error) {
	err := spec.Documents.Decode("an event of rollout "+id, []byte(entry.Message), &e)
	e.fillInCode()
	return e, err
}

// IDs lists the rollouts, newest first.
func (l Log) IDs(ctx context.Context) ([]string, error) {
	entries, err := l.Store.Events(ctx, index, "")
	var ids []string
	for _, entry := range slices.Backward(entries) {
		ids = append(ids, entry.ChildRun)
	}
	return ids, err
}

// LatestOfRole returns the ID of the newest rollout that any session of a principal's role has started on a control plane, or "" if there is
// none. principal is an aws:userid.
func (l Log) LatestOfRole(ctx context.Context, principal string) (string, error) {
	entries, err := l.Index(ctx)
	if err != nil {
		return "", err
	}

	role, _, _ := strings.Cut(principal, ":")
	for _, entry := range entries {
		if theirs, _, _ := strings.Cut(entry.Principal(), ":"); theirs == role {
			return entry.ID, nil
		}
	}
	return "", nil
}

// Receipt is a control plane's response to a spec.Message. A caller uploads such a message to S3, for example to approve a rollout.
type Receipt struct {
	Refusal diag.Diagnostics `json:"refusal,omitempty"`
}

// PutReceipt stores the control plane's response to the request that a caller uploaded under the given S3 key. If a response is already
// stored, that one is kept.
func (l Log) PutReceipt(ctx context.Context, upload string, r Receipt) error {
	entry, err := entryOf(receiptOf(upload), "receipt", r)
	if err != nil {
		return err
	}
	return l.Store.Append(ctx, entry)
}

// Receipt returns the receipt for the message with the given object key, or nil if there is none yet.
func (l Log) Receipt(ctx context.Context, upload string) (*Receipt, error) {
	entries, err := l.Store.Events(ctx, receiptOf(upload), "")
	if err != nil || len(entries) == 0 {
		return nil, err
	}
	r := &Receipt{}
	return r, spec.Documents.Decode("the receipt for "+upload, []byte(entries[0].Message), r)
}
