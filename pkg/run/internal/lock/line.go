package lock

import (
	"context"
	"fmt"
	"strings"
	"time"

	"github.com/slipway-cdk/slipway/pkg/run/internal/runstore"
)

// Runs that wait for the lock of a stack stand in a line: a ticket for each, an object below the stack's own prefix
// whose key sorts by when the run came. Whoever comes looks at the line first, so nobody overtakes. A ticket counts as
// long as its run can still use it; that of a run that has ended or died, or whose time is over, is removed by whoever
// sees it. Where that was a mistake, the run puts it back in the same place at its next look.

// arrival is slipway/runs/{id}/queue.json: when a run began to wait for the lock, and until when it does. It is
// written once, before the ticket, so that every try finds the same place in the line.
type arrival struct {
	At    time.Time `json:"at"`
	Until time.Time `json:"until"`
}

// ticket is one place in the line.
type ticket struct {
	RunID string `json:"runId"`
	arrival
}

// ArrivalKey is where it is written when a run began to wait.
func ArrivalKey(runID string) string { return "slipway/runs/" + runID + "/queue.json" }

func (d Locker) ticketKey(r Run, a arrival) string {
	return fmt.Sprintf("%s%013d~%s.json", d.States.Of(r.Stack).QueuePrefix(), a.At.UnixMilli(), r.ID)
}

// runOfTicket is the run that a ticket's key names.
func runOfTicket(key string) string {
	_, id, _ := strings.Cut(key[strings.LastIndex(key, "/")+1:], "~")
	return strings.TrimSuffix(id, ".json")
}

// look counts the runs that are ahead in the line for the lock, and removes the tickets that don't count any more. own is the
// key of this run's ticket, wherever it stands or would stand; "" for a run that has not begun to wait.
func (d Locker) look(ctx context.Context, r Run) (ahead int, own string, err error) {
	infos, err := d.Objects.List(ctx, d.States.Of(r.Stack).QueuePrefix())
	if err != nil {
		return 0, "", fmt.Errorf("listing the runs that wait for stack %s: %w", r.Stack.Name, err)
	}
	var others []string
	for _, info := range infos {
		if runOfTicket(info.Key) == r.ID {
			own = info.Key
			continue
		}
		waits, err := d.waits(ctx, info.Key)
		if err != nil {
			return 0, "", err
		}
		if waits {
			others = append(others, info.Key)
			continue
		}
		if err := runstore.Drop(ctx, d.Objects, info.Key); err != nil {
			return 0, "", err
		}
	}
	if own == "" && len(others) > 0 {
		var a arrival
		err := runstore.Get(ctx, d.Objects, ArrivalKey(r.ID), &a)
		switch {
		case err == nil:
			own = d.ticketKey(r, a)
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
func (d Locker) waits(ctx context.Context, key string) (bool, error) {
	obj, err := d.Objects.Get(ctx, key)
	if runstore.IsAbsent(err) {
		return false, nil
	}
	if err != nil {
		return false, fmt.Errorf("reading %s: %w", key, err)
	}
	var t ticket
	if runstore.Unmarshal(obj.Body, &t) != nil || !d.Clock.Now().Before(t.Until) {
		return false, nil // its time is over, or it is no ticket
	}
	return d.Waits(ctx, runOfTicket(key))
}

// arrive puts a run into the line, unless it stands there.
func (d Locker) arrive(ctx context.Context, r Run) (arrival, error) {
	at := d.Clock.Now().UTC().Truncate(time.Millisecond)
	a := arrival{At: at, Until: at.Add(r.Patience)}
	if err := runstore.PutOnce(ctx, d.Objects, ArrivalKey(r.ID), &a); err != nil {
		return a, err
	}
	return a, runstore.PutOnce(ctx, d.Objects, d.ticketKey(r, a), &ticket{RunID: r.ID, arrival: a})
}

// Leave gives up a run's place in the line, if it has one.
func (d Locker) Leave(ctx context.Context, r Run) error {
	var a arrival
	err := runstore.Get(ctx, d.Objects, ArrivalKey(r.ID), &a)
	if runstore.IsAbsent(err) {
		return nil
	}
	if err != nil {
		return err
	}
	return runstore.Drop(ctx, d.Objects, d.ticketKey(r, a))
}
