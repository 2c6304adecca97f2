package views

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync/atomic"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/slipway-cdk/slipway/pkg/lib/activity"
	"github.com/slipway-cdk/slipway/pkg/lib/clock"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// Renderer shows events. Follower calls it from one goroutine, so it needs no lock.
type Renderer interface {
	// Events gets new events in the order in which they happened, each exactly once.
	Events(list []runlog.Event)
	// Tick is called at every poll, even if there are no events, so that the renderer can update elapsed times and print heartbeats.
	Tick(now time.Time)
	// Finish is called once, at the end. It must leave the terminal ready for ordinary output.
	Finish()
}

// RunSource has the methods of a run log that Follower needs.
type RunSource interface {
	Header(ctx context.Context, runID string) (runlog.Header, error)
	Events(ctx context.Context, runID, after string) ([]runlog.Event, error)
}

const (
	// followInterval is the time between polls. It is short enough for the display to look live, and long enough to put negligible load on a
	// local store.
	followInterval = 60 * time.Millisecond
	// followPerRun slows polling down when many stacks deploy at once, to limit the rate of reads. The time between polls is at least this
	// much for each followed run, so 50 runs are polled at most every 200 ms.
	followPerRun = 4 * time.Millisecond
	// fullReadLimit is the number of events up to which every poll rereads all of a run's events.
	fullReadLimit = 256
	// followSweep is the minimum number of polls between two rereads of all of a run's events. It applies to runs that have more than
	// fullReadLimit events.
	followSweep = 16
	// followRetryTimeout is how long the follower keeps retrying when reads of the run log fail.
	followRetryTimeout = 30 * time.Second
	// followConcurrency is how many runs are read concurrently from a remote store.
	followConcurrency = 16
)

// Follower polls for the events of a deployment, and passes them to its renderers. A deployment consists of a parent run and one child run
// for each stack. The Follower stops when the parent run has ended.
type Follower struct {
	Log       RunSource
	Clock     clock.Clock
	Renderers []Renderer
	// Repeats optionally reports whether an event only repeats what has been shown. Only an NDJSON renderer gets such an event.
	Repeats func(runlog.Event) bool
	// Notices optionally delivers extra lines to show between the events.
	Notices <-chan string
	// Activity optionally has the progress of the builds and uploads on this machine.
	Activity *activity.Board
	// Every is the optional minimum time between polls. Set it if Log reads over the network. Setting it also makes the Follower read
	// several runs concurrently.
	Every time.Duration
	// Ended is an optional channel that delivers the run's header once its status is CLOSED. The follower then reads the remaining events
	// without waiting for the next poll.
	Ended <-chan runlog.Header

	runs  []*followedRun
	known map[string]bool
}

// incrementalSource is implemented by a RunSource that knows the order in which a run's events arrived. It can return just the new events,
// so that the Follower need not reread old ones. News returns ok == false for a run for which it can't do that.
type incrementalSource interface {
	News(runID string, known int) (list []runlog.Event, ok bool)
}

// followedRun tracks which of a run's events have been read.
//
// Event IDs sort first by wave (a batch of operations that start together) and then by operation, not by time. So a new event may have a
// smaller ID than one that was already read. This happens within a wave, and when the planner ends an operation outside any wave. The
// follower therefore rereads events, and drops those that it has seen.
//
// For a small run, each poll rereads all events. For a large run, it rereads only the two newest waves. A large run is also read in full
// when it ends, and at intervals that grow with its size.
type followedRun struct {
	id   string
	seen map[string]bool
	wave int
	// sweep is the number of polls until all of the run's events are read again.
	sweep int
	// received counts the events that have been reported.
	received int
	closed   bool
}

// after returns the event ID after which the next poll starts reading. It returns "" if the poll must read all of the run's events.
func (r *followedRun) after() string {
	if r.sweep--; len(r.seen) <= fullReadLimit || r.sweep <= 0 || r.wave <= 1 {
		r.sweep = max(followSweep, len(r.seen)/followSweep)
		return ""
	}
	return fmt.Sprintf("%05d", r.wave-1)
}

// Follow shows a run's events as they arrive. It returns when the run has ended (status CLOSED) and all its events have been shown, or when
// ctx ends. It retries failed reads for up to followRetryTimeout. Follow never affects the run itself.
func (f *Follower) Follow(ctx context.Context, runID string) (runlog.Header, error) {
	defer func() {
		for _, r := range f.Renderers {
			r.Finish()
		}
	}()
	f.known = map[string]bool{}
	f.runs = nil
	f.add(runID)
	// When the run ends, the goroutine below stores its final header in closed and cancels the context open. That interrupts the current
	// poll or sleep.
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
		case now.Sub(failingSince) > followRetryTimeout:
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

// noticeRenderer is a renderer that can show a line of text among the events.
type noticeRenderer interface{ Notice(text string) }

func (f *Follower) notice() {
	for len(f.Notices) > 0 {
		text := <-f.Notices
		for _, r := range f.Renderers {
			if n, ok := r.(noticeRenderer); ok {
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

// poll reads and shows the new events of every followed run. It first reads the header (the status summary) of the top-level run, and then
// the events. With that order, no event can be missing if the header says that the run has ended. If closed is not nil, poll uses it as the
// header instead of reading one.
func (f *Follower) poll(ctx context.Context, root string, closed *runlog.Header) (header runlog.Header, err error) {
	if closed != nil {
		header = *closed
	} else if header, err = f.Log.Header(ctx, root); err != nil {
		return header, fmt.Errorf("reading the header of run %s: %w", root, err)
	}
	last := header.Status == runlog.StatusClosed
	var batch []runlog.Event
	// Reading a run may discover child runs, which are appended to f.runs. Loop until those have been read too.
	for next := 0; next < len(f.runs) && err == nil; {
		var list []runlog.Event
		list, err = f.readAll(ctx, f.runs[next:], last)
		next = len(f.runs)
		batch = append(batch, list...)
		for _, e := range list {
			f.add(e.ChildRun)
		}
	}
	f.showActivity() // The output of a build precedes the event that ends it.
	f.show(batch)
	return header, err
}

// readAll reads the new events of the given runs. If a read fails, it returns the error together with the events that it did read.
func (f *Follower) readAll(ctx context.Context, runs []*followedRun, last bool) ([]runlog.Event, error) {
	var reads errgroup.Group
	reads.SetLimit(1)
	if f.Every > 0 {
		reads.SetLimit(followConcurrency)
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
	if log, incremental := f.Log.(incrementalSource); incremental {
		if list, ok := log.News(r.id, r.received); ok {
			r.received += len(list)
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

// fresh returns the events that have not been seen before, and marks them as seen.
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
	news := batch
	if f.Repeats != nil {
		news = slices.DeleteFunc(slices.Clone(batch), f.Repeats)
	}
	for _, r := range f.Renderers {
		if _, complete := r.(*NDJSON); complete {
			r.Events(batch)
		} else {
			r.Events(news)
		}
	}
}

// SortEvents puts events of any number of runs in the order in which they happened.
func SortEvents(list []runlog.Event) { runlog.InOrder(list) }

// Runs returns the IDs of the followed runs in order of discovery, starting with the deployment's.
func (f *Follower) Runs() []string {
	ids := make([]string, 0, len(f.runs))
	for _, r := range f.runs {
		ids = append(ids, r.id)
	}
	return ids
}
