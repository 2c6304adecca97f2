package timeline

import (
	"context"
	"errors"
	"fmt"
	"reflect"
	"slices"

	"golang.org/x/sync/errgroup"

	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// Log is the part of a run log that a timeline is read from.
type Log interface {
	Header(ctx context.Context, runID string) (runlog.Header, error)
	Events(ctx context.Context, runID, after string) ([]runlog.Event, error)
}

const (
	// parallelReads is how many runs are read at once.
	parallelReads = 32
	// perPoll controls how often all of a run's events are read again. The more events a run has, the rarer these full reads are. Averaged
	// over all polls, they add at most perPoll events to each poll.
	perPoll = 16
)

// position tracks how much of a run's event log has been read. A run starts its operations in batches, called waves. Event IDs sort by wave
// and not by time, so a new event can sort before events that were already read. Every poll therefore rereads the events of the two newest
// waves. All events are reread periodically, and once more when the run ends.
type position struct {
	seen        map[string]bool
	wave, polls int
	closed      bool
}

func (p *position) after(closed bool) string {
	if p.polls++; closed || p.wave == 0 || p.polls > max(perPoll, len(p.seen)/perPoll) {
		p.polls = 0
		return ""
	}
	return fmt.Sprintf("%05d", max(1, p.wave-1))
}

// poll holds the status and the events that one read of a run returned.
type poll struct {
	header runlog.Header
	events []runlog.Event
	err    error
}

// read fetches the run's header (the record that has its status) first, and its events second. If the status is CLOSED, this order
// guarantees that no event is missing.
func (r *Run) read(ctx context.Context, log Log) (l poll) {
	l.header = r.Header
	if r.Status != runlog.StatusClosed {
		l.header, l.err = log.Header(ctx, r.RunID)
	}
	if l.err == nil {
		l.events, l.err = log.Events(ctx, r.RunID, r.after(l.header.Status == runlog.StatusClosed))
	}
	return l
}

// Refresh reads new headers and events. After an error, the timeline has everything that could be read, and Refresh may be called again.
func (c *Timeline) Refresh(ctx context.Context, log Log) error {
	var failure error
	for done := 0; done < len(c.Runs); { // Each iteration reads the child runs that the previous iteration discovered.
		round := c.Runs[done:]
		done = len(c.Runs)
		polls := make([]poll, len(round))
		var reading errgroup.Group
		reading.SetLimit(parallelReads)
		for i, r := range round {
			if !r.closed {
				reading.Go(func() error { polls[i] = r.read(ctx, log); return nil })
			}
		}
		_ = reading.Wait() // the goroutines store their errors in the polls slice instead of returning them
		for i, r := range round {
			switch err := polls[i].err; {
			case r.closed:
			case err == nil:
				c.merge(r, polls[i])
			case r != c.Runs[0] && errors.Is(err, runlog.ErrNotFound):
				// A parent's events mention a child run before that run exists, so keep polling for it until the top-level run ends.
				r.closed = c.Runs[0].closed
			default:
				failure = fmt.Errorf("reading run %s: %w", r.RunID, err)
			}
		}
	}
	return failure
}

// Alone reads the operations of one run, without its child runs.
func Alone(ctx context.Context, log Log, h runlog.Header) (*Run, error) {
	c := New(h.RunID)
	events, err := log.Events(ctx, h.RunID, "")
	if err != nil {
		return nil, fmt.Errorf("reading the events of run %s: %w", h.RunID, err)
	}
	c.merge(c.Runs[0], poll{header: h, events: events})
	return c.Runs[0], nil
}

func (c *Timeline) merge(r *Run, l poll) {
	if l.header.Status != r.Status || l.header.Result != r.Result || !reflect.DeepEqual(l.header.Waiting, r.Waiting) {
		c.Revision++
	}
	r.Header = l.header
	for _, e := range l.events {
		if r.seen[e.ID] {
			continue
		}
		r.seen[e.ID] = true
		if e.Wave < runlog.FinalWave {
			r.wave = max(r.wave, e.Wave)
		}
		c.add(r, e)
	}
	if r.closed = r.Status == runlog.StatusClosed; r.closed {
		c.conclude(r, r.FinishedAt)
	}
}

// FindAbandoned sets Run.Abandoned on the runs whose process has died. It calls dead, normally plane.Capabilities.Dead, to list those runs.
// If such runs are recovered automatically, dead is nil and FindAbandoned does nothing.
func (c *Timeline) FindAbandoned(ctx context.Context, dead func(context.Context) ([]runlog.Header, error)) error {
	if dead == nil || c.Finished() {
		return nil
	}
	list, err := dead(ctx)
	for _, r := range c.Runs {
		if is := slices.ContainsFunc(list, func(h runlog.Header) bool { return h.RunID == r.RunID }); is != r.Abandoned {
			r.Abandoned = is
			c.Revision++
		}
	}
	return err
}
