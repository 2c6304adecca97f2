package timeline

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"golang.org/x/sync/errgroup"

	"github.com/slipway-cdk/slipway/pkg/runlog"
)

// Log is the part of a run log that a chronicle is read from.
type Log interface {
	Header(ctx context.Context, runID string) (runlog.Header, error)
	Events(ctx context.Context, runID, after string) ([]runlog.Event, error)
}

const (
	// abreast is how many runs are read at once.
	abreast = 8
	// perLook is how many old events a look may cost on average.
	perLook = 16
)

// position is how far a run has been read. Ids sort by wave, not by time, so the two newest waves are read again at every look; the
// whole run now and then, and at its end.
type position struct {
	seen        map[string]bool
	wave, looks int
	over        bool
}

func (p *position) after(closed bool) string {
	if p.looks++; closed || p.wave == 0 || p.looks > max(perLook, len(p.seen)/perLook) {
		p.looks = 0
		return ""
	}
	return fmt.Sprintf("%05d", max(1, p.wave-1))
}

// look is what one reading of a run has found.
type look struct {
	header runlog.Header
	events []runlog.Event
	err    error
}

// read reads the header first: when that says CLOSED, no event can come later.
func (r *Run) read(ctx context.Context, log Log) (l look) {
	if l.header, l.err = log.Header(ctx, r.RunID); l.err == nil {
		l.events, l.err = log.Events(ctx, r.RunID, r.after(l.header.Status == runlog.StatusClosed))
	}
	return l
}

// ReadOn reads what is new. After an error the chronicle has all that could be read, and ReadOn may be called again.
func (c *Chronicle) ReadOn(ctx context.Context, log Log) error {
	var failure error
	for done := 0; done < len(c.Runs); { // each round learns of the runs one level down
		round := c.Runs[done:]
		done = len(c.Runs)
		looks := make([]look, len(round))
		var reading errgroup.Group
		reading.SetLimit(abreast)
		for i, r := range round {
			if !r.over {
				reading.Go(func() error { looks[i] = r.read(ctx, log); return nil })
			}
		}
		_ = reading.Wait() // each look has its own error
		for i, r := range round {
			switch err := looks[i].err; {
			case r.over:
			case err == nil:
				c.take(r, looks[i])
			case r != c.Runs[0] && errors.Is(err, runlog.ErrNotFound):
				r.over = c.Runs[0].over // a nested stack is told of before its run is made
			default:
				failure = fmt.Errorf("reading run %s: %w", r.RunID, err)
			}
		}
	}
	return failure
}

func (c *Chronicle) take(r *Run, l look) {
	if l.header.Status != r.Status || l.header.Result != r.Result {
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

// FindAbandoned marks the runs whose process is gone. dead is plane.Capabilities.Dead; a plane without it settles such runs by itself.
func (c *Chronicle) FindAbandoned(ctx context.Context, dead func(context.Context) ([]runlog.Header, error)) error {
	if dead == nil || c.Over() {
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
