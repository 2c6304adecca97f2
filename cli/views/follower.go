package views

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync/atomic"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/slipway-cdk/slipway/pkg/clock"
	"github.com/slipway-cdk/slipway/pkg/runlog"
)

// Renderer shows events. Follower calls it from one goroutine, so it needs no lock.
type Renderer interface {
	// Events gets new events in the order in which they happened, each exactly once.
	Events(list []runlog.Event)
	// Tick is called at every poll, with or without events, so that clocks and heartbeats move on.
	Tick(now time.Time)
	// Finish is called once, at the end: nothing may be left that a later print would disturb.
	Finish()
}

// RunSource is the part of a run log that is followed.
type RunSource interface {
	Header(ctx context.Context, runID string) (runlog.Header, error)
	Events(ctx context.Context, runID, after string) ([]runlog.Event, error)
}

const (
	// followInterval is short enough to look live and long enough to cost nothing on a local store.
	followInterval = 60 * time.Millisecond
	// followPerRun stretches the interval when many stacks deploy at once, so that reads stay bounded.
	followPerRun = 4 * time.Millisecond
	// followWhole is how many events a run may have to be read as a whole at every poll, and followSweep the
	// least number of polls after which a larger one is.
	followWhole = 256
	followSweep = 16
	// followPatience is how long a failing store is asked again before the follower gives up.
	followPatience = 30 * time.Second
	// followAtOnce is how many runs are read concurrently where each read is a request.
	followAtOnce = 16
)

// Follower reads the events of a deployment run and of every run it starts, until the deployment's run is
// closed, and hands them to its renderers.
type Follower struct {
	Log       RunSource
	Clock     clock.Clock
	Renderers []Renderer
	// Notices, when set, are lines that somebody else has to say while the run is followed.
	Notices <-chan string
	// Every, when set, is the least time between two looks.
	// Each look is then a request, so the runs are read concurrently.
	Every time.Duration
	// Ended, when set, delivers the run's CLOSED header. The follower then reads the last events at once.
	Ended <-chan runlog.Header

	runs  []*followedRun
	known map[string]bool
}

// teller is a RunSource that knows in which order the events of some runs have come: of those only new ones are read.
type teller interface {
	News(runID string, known int) (list []runlog.Event, ok bool)
}

// followedRun is the reading position in one run.
//
// Event ids sort by wave and then by operation, so a later event may have a smaller id than one already read:
// within a wave, and where the planner itself ends an operation outside of any wave. Known ids are therefore
// dropped and much is read again: a small run as a whole, of a large one the two newest waves at every poll
// and the whole from time to time, the more rarely the larger it is, and at its end.
type followedRun struct {
	id   string
	seen map[string]bool
	wave int
	// sweep is how many polls are left until the whole is read.
	sweep int
	// heard counts the events that have been reported.
	heard  int
	closed bool
}

// after is the id to read from.
func (r *followedRun) after() string {
	if r.sweep--; len(r.seen) <= followWhole || r.sweep <= 0 || r.wave <= 1 {
		r.sweep = max(followSweep, len(r.seen)/followSweep)
		return ""
	}
	return fmt.Sprintf("%05d", r.wave-1)
}

// Follow returns when the run's header is CLOSED and all its events have been shown, or when ctx ends. A
// failing store is retried for a while; the run itself is not touched in any case.
func (f *Follower) Follow(ctx context.Context, runID string) (runlog.Header, error) {
	defer func() {
		for _, r := range f.Renderers {
			r.Finish()
		}
	}()
	f.known = map[string]bool{}
	f.runs = nil
	f.add(runID)
	// The end of the run interrupts the current poll or pause, by cancelling open. closed is set before that.
	var closed atomic.Pointer[runlog.Header]
	open, ended := context.WithCancel(ctx)
	defer ended()
	go func() {
		select {
		case h := <-f.Ended:
			closed.Store(&h)
			ended()
		case <-open.Done():
		}
	}()
	var failingSince time.Time
	for {
		current := open
		known := closed.Load()
		if known != nil {
			current = ctx
		}
		header, err := f.poll(current, runID, known)
		if err != nil && known == nil && closed.Load() != nil {
			continue
		}
		now := f.Clock.Now()
		switch {
		case ctx.Err() != nil:
			return header, ctx.Err()
		case err == nil:
			failingSince = time.Time{}
			if header.Status == runlog.StatusClosed {
				return header, nil
			}
		case errors.Is(err, runlog.ErrNotFound):
			return header, err
		case failingSince.IsZero():
			failingSince = now
		case now.Sub(failingSince) > followPatience:
			return header, err
		}
		f.notice()
		for _, r := range f.Renderers {
			r.Tick(now)
		}
		interval := max(followInterval, followPerRun*time.Duration(f.open()), f.Every)
		if err := f.Clock.Sleep(current, interval); err != nil && (ctx.Err() != nil || closed.Load() == nil) {
			return header, err
		}
	}
}

// noticer is a renderer that can show a line of text among the events.
type noticer interface{ Notice(text string) }

func (f *Follower) notice() {
	for len(f.Notices) > 0 {
		text := <-f.Notices
		for _, r := range f.Renderers {
			if n, ok := r.(noticer); ok {
				n.Notice(text)
			}
		}
	}
}

func (f *Follower) add(runID string) {
	if runID == "" || f.known[runID] {
		return
	}
	f.known[runID] = true
	f.runs = append(f.runs, &followedRun{id: runID, seen: map[string]bool{}})
}

func (f *Follower) open() int {
	n := 0
	for _, r := range f.runs {
		if !r.closed {
			n++
		}
	}
	return n
}

// poll reads what is new in every followed run and shows it. The header is read before the events: when it
// says CLOSED, no event can come after this read. closed is that header, if it is known.
func (f *Follower) poll(ctx context.Context, root string, closed *runlog.Header) (header runlog.Header, err error) {
	if closed != nil {
		header = *closed
	} else if header, err = f.Log.Header(ctx, root); err != nil {
		return header, fmt.Errorf("reading the header of run %s: %w", root, err)
	}
	last := header.Status == runlog.StatusClosed
	var batch []runlog.Event
	// f.runs grows while it is walked: a child is read in the same poll that learns of it.
	for next := 0; next < len(f.runs) && err == nil; {
		var list []runlog.Event
		list, err = f.readAll(ctx, f.runs[next:], last)
		next = len(f.runs)
		batch = append(batch, list...)
		for _, e := range list {
			f.add(e.ChildRun)
		}
	}
	f.show(batch)
	return header, err
}

// readAll reads the new events of runs. With an error it returns those that it could read.
func (f *Follower) readAll(ctx context.Context, runs []*followedRun, last bool) ([]runlog.Event, error) {
	var reads errgroup.Group
	reads.SetLimit(1)
	if f.Every > 0 {
		reads.SetLimit(followAtOnce)
	}
	lists := make([][]runlog.Event, len(runs))
	for i, r := range runs {
		if !r.closed || last {
			reads.Go(func() (err error) {
				lists[i], err = f.read(ctx, r, last)
				return err
			})
		}
	}
	err := reads.Wait()
	return slices.Concat(lists...), err
}

func (f *Follower) read(ctx context.Context, r *followedRun, all bool) ([]runlog.Event, error) {
	if log, tells := f.Log.(teller); tells {
		if list, ok := log.News(r.id, r.heard); ok {
			r.heard += len(list)
			return r.fresh(list), nil
		}
	}
	after := ""
	if !all {
		after = r.after()
	}
	list, err := f.fetch(ctx, r, after)
	if err != nil {
		return nil, err
	}
	if r.closed && after != "" {
		rest, err := f.fetch(ctx, r, "")
		if err != nil {
			r.closed = false
			return list, err
		}
		list = append(list, rest...)
	}
	return list, nil
}

func (f *Follower) fetch(ctx context.Context, r *followedRun, after string) ([]runlog.Event, error) {
	stored, err := f.Log.Events(ctx, r.id, after)
	if err != nil {
		return nil, fmt.Errorf("reading the events of run %s: %w", r.id, err)
	}
	return r.fresh(stored), nil
}

// fresh are the events that were not seen before.
func (r *followedRun) fresh(read []runlog.Event) (list []runlog.Event) {
	for _, e := range read {
		if r.seen[e.ID] {
			continue
		}
		r.seen[e.ID] = true
		list = append(list, e)
		if e.Wave > r.wave && e.Wave < runlog.FinalWave {
			r.wave = e.Wave
		}
		if e.Type == runlog.RunFinished {
			r.closed = true
		}
	}
	return list
}

func (f *Follower) show(batch []runlog.Event) {
	if len(batch) == 0 {
		return
	}
	SortEvents(batch)
	for _, r := range f.Renderers {
		r.Events(batch)
	}
}

// SortEvents puts events of any number of runs in the order in which they happened.
func SortEvents(list []runlog.Event) { runlog.InOrder(list) }

// Runs lists the ids of the followed runs, the deployment's first, the others as they became known.
func (f *Follower) Runs() []string {
	ids := make([]string, 0, len(f.runs))
	for _, r := range f.runs {
		ids = append(ids, r.id)
	}
	return ids
}
