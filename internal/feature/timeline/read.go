package timeline

import (
	"context"
	"errors"
	"fmt"
	"reflect"
	"slices"

	"golang.org/x/sync/errgroup"

	"github.com/slipway-cdk/slipway/pkg/runlog"
)

// Log is the part of a run log that a timeline is read from.
type Log interface {
	Header(ctx context.Context, runID string) (runlog.Header, error)
	Events(ctx context.Context, runID, after string) ([]runlog.Event, error)
}

const (
	// parallelReads is how many runs are read at once.
	parallelReads = 8
	// perPoll is how many old events a poll may read again, on average.
	perPoll = 16
)

// position is how far a run has been read. Event IDs sort by wave and not by time, so every poll reads the two newest waves again. The
// whole run is read again periodically, and when it has ended.
type position struct {
	seen        map[string]bool
	wave, polls int
	over        bool
}

func (p *position) after(closed bool) string {
	if p.polls++; closed || p.wave == 0 || p.polls > max(perPoll, len(p.seen)/perPoll) {
		p.polls = 0
		return ""
	}
	return fmt.Sprintf("%05d", max(1, p.wave-1))
}

// poll is the result of reading a run once.
type poll struct {
	header runlog.Header
	events []runlog.Event
	err    error
}

// read reads the header before the events. If the header says CLOSED, the events are therefore complete.
func (r *Run) read(ctx context.Context, log Log) (l poll) {
	if l.header, l.err = log.Header(ctx, r.RunID); l.err == nil {
		l.events, l.err = log.Events(ctx, r.RunID, r.after(l.header.Status == runlog.StatusClosed))
	}
	return l
}

// Refresh reads new headers and events. After an error, the timeline has everything that could be read, and Refresh may be called again.
func (c *Timeline) Refresh(ctx context.Context, log Log) error {
	var failure error
	for done := 0; done < len(c.Runs); { // each round discovers the runs one level down
		round := c.Runs[done:]
		done = len(c.Runs)
		polls := make([]poll, len(round))
		var reading errgroup.Group
		reading.SetLimit(parallelReads)
		for i, r := range round {
			if !r.over {
				reading.Go(func() error { polls[i] = r.read(ctx, log); return nil })
			}
		}
		_ = reading.Wait() // each poll has its own error
		for i, r := range round {
			switch err := polls[i].err; {
			case r.over:
			case err == nil:
				c.merge(r, polls[i])
			case r != c.Runs[0] && errors.Is(err, runlog.ErrNotFound):
				r.over = c.Runs[0].over // the event that refers to a nested stack's run is written before that run is created
			default:
				failure = fmt.Errorf("reading run %s: %w", r.RunID, err)
			}
		}
	}
	return failure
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
	if r.over = r.Status == runlog.StatusClosed; r.over {
		c.conclude(r, r.FinishedAt)
	}
}

// FindAbandoned marks the runs whose process has died. The dead callback is plane.Capabilities.Dead, and is nil in a mode that recovers
// such runs automatically.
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
