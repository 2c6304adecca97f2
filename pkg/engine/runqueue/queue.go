package runqueue

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/slipway-cdk/slipway/pkg/lib/clock"
	"github.com/slipway-cdk/slipway/pkg/lib/format"
	"github.com/slipway-cdk/slipway/pkg/store/layout"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore"
)

// Queue is the run queue of one control plane. It is stored as a single object in the state bucket and updated with conditional writes.
type Queue struct {
	Objects objectstore.Store
	Clock   clock.Clock
	// Name identifies the control plane that the queue belongs to. Several control planes can store their queues in the same bucket.
	Name string
	// Limit is the total number of concurrent Lambda invocations that the queue can grant to runs. It is at least 2.
	Limit int
	// Granted is called for each waiting run that has been granted capacity.
	Granted func(ctx context.Context, runID string)
}

// Position is where a run is in the queue. Both fields are 0 for a run that is not in it.
type Position struct {
	// Slots is the number of concurrent invocations granted to the run, or 0 while the run waits. Place is the run's place in line, or 0 once
	// it has been granted capacity.
	Slots, Place int
}

// ErrBusy is returned if other runs keep changing the queue. The call can be retried.
var ErrBusy = objectstore.ErrBusy

const attempts = 8

var document = format.Document{Member: "version", Newest: 1}

type stored struct {
	Runs entries `json:"runs"`
}

// Key returns the key of the queue's object.
func (q Queue) Key() string { return layout.Queue.Key(q.Name) }

func (list entries) position(runID string) Position {
	switch at := list.index(runID); {
	case at < 0:
		return Position{}
	case list[at].Slots > 0:
		return Position{Slots: list[at].Slots}
	default:
		return Position{Place: list.place(at)}
	}
}

// Position returns the position of a run in the queue.
func (q Queue) Position(ctx context.Context, runID string) (Position, error) {
	list, _, err := q.read(ctx)
	return list.position(runID), err
}

// Join adds a run to the queue unless it is already there, and returns the run's position.
func (q Queue) Join(ctx context.Context, e Entry) (Position, error) {
	return q.JoinUnlessServed(ctx, e, e.RunID)
}

// JoinUnlessServed adds the run e to the queue, unless the run with the ID other has already been granted capacity (concurrent Lambda
// invocations). If so, e shares that capacity. JoinUnlessServed then adds nothing to the queue, and returns the position of other.
func (q Queue) JoinUnlessServed(ctx context.Context, e Entry, other string) (Position, error) {
	e.Wants = max(e.Wants, 1)
	e.Slots = 0
	list, err := q.update(ctx, e.RunID, func(list entries) entries {
		if list.index(e.RunID) >= 0 || list.position(other).Slots > 0 {
			return list
		}
		return append(list, e)
	})
	if shared := list.position(other); shared.Slots > 0 {
		return shared, err
	}
	return list.position(e.RunID), err
}

// Leave removes runs and grants their capacity to waiting runs. It is idempotent.
func (q Queue) Leave(ctx context.Context, runIDs ...string) error {
	_, err := q.update(ctx, "", func(list entries) entries {
		return slices.DeleteFunc(list, func(e Entry) bool { return slices.Contains(runIDs, e.RunID) })
	})
	return err
}

// Prune removes the runs that ended without leaving the queue. It then grants the free capacity under the current Limit, so a changed Limit
// takes effect too. It returns how many runs were waiting.
func (q Queue) Prune(ctx context.Context, ended func(runID string) (bool, error)) (waiting int, err error) {
	list, _, err := q.read(ctx)
	if err != nil || len(list) == 0 {
		return 0, err
	}
	var gone []string
	for _, e := range list {
		over, err := ended(e.RunID)
		switch {
		case err != nil:
			return 0, err
		case over:
			gone = append(gone, e.RunID)
		case e.Slots == 0:
			waiting++
		}
	}
	return waiting, q.Leave(ctx, gone...)
}

// update applies the change callback to the queue, grants free capacity to waiting runs, and stores the result. It calls q.Granted for each
// of those runs except own, which is the ID of the run that makes the change.
func (q Queue) update(ctx context.Context, own string, change func(entries) entries) (entries, error) {
	var list entries
	var granted []string
	err := objectstore.Shared{Store: q.Objects, Key: q.Key(), Clock: q.Clock, Attempts: attempts}.Update(ctx, func() ([]byte, string, error) {
		before, etag, err := q.read(ctx)
		if err != nil {
			return nil, "", err
		}
		list = change(slices.Clone(before))
		granted = list.grant(q.Limit)
		if slices.Equal(list, before) {
			return nil, "", nil
		}
		body, err := document.Encode(stored{Runs: list})
		return body, etag, err
	})
	if err != nil {
		return nil, err
	}
	for _, id := range granted {
		if id != own {
			q.Granted(ctx, id)
		}
	}
	return list, nil
}

func (q Queue) read(ctx context.Context) (list entries, etag string, err error) {
	obj, err := q.Objects.Get(ctx, q.Key())
	if errors.Is(err, objectstore.ErrNotFound) {
		return nil, "", nil
	}
	if err != nil {
		return nil, "", fmt.Errorf("reading the queue: %w", err)
	}
	var doc stored
	err = document.Decode(q.Key(), obj.Body, &doc)
	return doc.Runs, obj.ETag, err
}
