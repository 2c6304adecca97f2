package lock

import (
	"context"
	"fmt"
	"path"
	"time"

	"github.com/slipway-cdk/slipway/pkg/engine/internal/runstore"
	"github.com/slipway-cdk/slipway/pkg/store/layout"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore"
)

// arrival is slipway/runs/{id}/queue.json. It records when a run started to wait for the lock, and when it will give up. It is written
// once, before the ticket, so that every attempt gets the same place in the line.
type arrival struct {
	At    time.Time `json:"at"`
	Until time.Time `json:"until"`
}

// ticket is a run's place in the line.
type ticket struct {
	RunID string `json:"runId"`
	arrival
}

// ArrivalKey returns the key of the object that records when a run started to wait.
func ArrivalKey(runID string) string { return layout.Arrival.Key(runID) }

func (l Locker) ticketKey(r Run, a arrival) string {
	// A ticket has the same name under every prefix.
	name := path.Base(layout.LockTicket.Key(r.Stack.Name, r.Stack.Region, fmt.Sprintf("%013d", a.At.UnixMilli()), r.ID))
	return l.States.Of(r.Stack).QueuePrefix() + name
}

// runOfTicket returns the run ID in a ticket's key.
func runOfTicket(key string) string {
	return layout.Lookup(key).Value(key, "run")
}

// position counts the runs that are ahead in the line, and deletes the tickets that are no longer valid. own is the key that this run's
// ticket has, or would have if it had not been deleted. It is "" for a run that has not started to wait.
func (l Locker) position(ctx context.Context, r Run) (ahead int, own string, err error) {
	infos, err := l.Objects.List(ctx, l.States.Of(r.Stack).QueuePrefix(), objectstore.Bounds{})
	if err != nil {
		return 0, "", fmt.Errorf("listing the runs that wait for stack %s: %w", r.Stack.Name, err)
	}
	var others []string
	for _, info := range infos {
		if runOfTicket(info.Key) == r.ID {
			own = info.Key
			continue
		}
		waits, err := l.waits(ctx, info.Key)
		if err != nil {
			return 0, "", err
		}
		if waits {
			others = append(others, info.Key)
			continue
		}
		if err := runstore.Delete(ctx, l.Objects, info.Key); err != nil {
			return 0, "", err
		}
	}
	if own == "" && len(others) > 0 {
		var a arrival
		err := runstore.Get(ctx, l.Objects, ArrivalKey(r.ID), &a)
		switch {
		case err == nil:
			own = l.ticketKey(r, a)
		case !runstore.IsAbsent(err):
			return 0, "", err
		}
	}
	for _, key := range others {
		if own == "" || key < own {
			ahead++
		}
	}
	return ahead, own, nil
}

// waits reads a ticket and reports whether its run still waits.
func (l Locker) waits(ctx context.Context, key string) (bool, error) {
	obj, err := l.Objects.Get(ctx, key)
	if runstore.IsAbsent(err) {
		return false, nil
	}
	if err != nil {
		return false, fmt.Errorf("reading %s: %w", key, err)
	}
	var t ticket
	if runstore.Unmarshal(obj.Body, &t) != nil || !l.Clock.Now().Before(t.Until) {
		return false, nil // the ticket has expired or is not valid
	}
	return l.Waits(ctx, runOfTicket(key))
}

// join adds a run to the line. It is idempotent.
func (l Locker) join(ctx context.Context, r Run) (arrival, error) {
	at := l.Clock.Now().UTC().Truncate(time.Millisecond)
	a := arrival{At: at, Until: at.Add(r.Timeout)}
	if err := runstore.PutOnce(ctx, l.Objects, ArrivalKey(r.ID), &a); err != nil {
		return a, err
	}
	return a, runstore.PutOnce(ctx, l.Objects, l.ticketKey(r, a), &ticket{RunID: r.ID, arrival: a})
}

// Leave removes a run from the line, if it is in it.
func (l Locker) Leave(ctx context.Context, r Run) error {
	var a arrival
	err := runstore.Get(ctx, l.Objects, ArrivalKey(r.ID), &a)
	if runstore.IsAbsent(err) {
		return nil
	}
	if err != nil {
		return err
	}
	return runstore.Delete(ctx, l.Objects, l.ticketKey(r, a))
}
