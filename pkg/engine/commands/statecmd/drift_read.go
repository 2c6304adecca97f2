package statecmd

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/slipway-cdk/slipway/pkg/engine/internal/observer"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/runstore"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/task"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/workingstate"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/parallel"
	"github.com/slipway-cdk/slipway/pkg/plan/drift"
	"github.com/slipway-cdk/slipway/pkg/providers/pace"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/state"
)

// This file reads the resources of a drift check. All stacks share one pool of reads, which begin in the order of the report. The reads
// change nothing in the session, so that the check can apply their results in that order afterwards.

const (
	// driftBatchSize is the largest number of resources in a batch.
	driftBatchSize = 64
	// narrowReads is how many reads a service gets at once after it has throttled one. So few never wait longer than pace.MaxWait for the
	// rate limiter, even at its lowest rate.
	narrowReads = 4
	// maxRereads is how often a resource is read again if all attempts of its read were throttled.
	maxRereads = 3
	// progressInterval is the time between two reports of a check's progress.
	progressInterval = 5 * time.Second
)

// batch has consecutive resources of one stack. A turn applies either all of its results or none.
type batch struct {
	stack    *task.Stack
	subjects map[string]drift.Subject
	ids      []string
	// etag is the ETag that the state had when the check of the stack began.
	etag string
	// notes are the problems with the stack's schemas.
	notes diag.Diagnostics
	// endsStack is true for the last batch of a stack. leads is true for the first batch of a turn, whose results always count.
	endsStack, leads bool

	// begins reports whether the turn has time for the batch. The first read decides that.
	begins func() bool
	seen   []observer.Observation
	// unread counts the resources without a result. busy is set once there are none.
	unread atomic.Int64
	busy   bool
}

// batches divides the resources that are left to check. A stack without any gets an empty batch.
func (c *driftCheck) batches(ctx context.Context, stacks []*task.Stack) []*batch {
	ofStacks, _ := parallel.Map(stacks, func(st *task.Stack) ([]*batch, error) { return c.batchesOf(ctx, st), nil }) // No call fails.
	return slices.Concat(ofStacks...)
}

func (c *driftCheck) batchesOf(ctx context.Context, st *task.Stack) (list []*batch) {
	at := cmp.Or(c.Cursors[runstore.StackID(st.StackRef)], &driftCursor{ETag: st.Working.StateETag})
	if at.Done {
		return nil
	}

	subjects, notes := c.subjectsOf(ctx, st)
	left := slices.DeleteFunc(slices.Sorted(maps.Keys(subjects)), func(id string) bool { return id <= at.After })
	for len(left) > 0 || len(list) == 0 {
		n := min(len(left), driftBatchSize)
		b := &batch{stack: st, subjects: subjects, ids: left[:n], etag: at.ETag, notes: notes, endsStack: n == len(left), seen: make([]observer.Observation, n)}
		b.unread.Store(int64(n))
		list = append(list, b)
		left = left[n:]
	}
	return list
}

// readPool reads the batches of one turn.
type readPool struct {
	*driftCheck

	mu sync.Mutex
	// narrowed has a semaphore for each service that has throttled a read.
	narrowed map[service]chan struct{}
	// done and total count the resources of the whole run. reported is the time of the last report of those numbers.
	done, total int
	reported    time.Time
	// damaged has the stacks of each account that the search for attachments could not read.
	damaged map[string][]state.Ref
}

// service is what shares a rate limit.
type service struct{ account, region, name string }

// readAll reads the batches until the turn runs out of time.
func (c *driftCheck) readAll(ctx context.Context, batches []*batch) error {
	p := &readPool{driftCheck: c, narrowed: map[service]chan struct{}{}, reported: c.began, damaged: map[string][]state.Ref{}}
	for _, stack := range c.driftProgress.Report.Stacks {
		p.done += stack.InSync + len(stack.Resources)
	}

	type resource struct {
		batch *batch
		index int
	}
	var all []resource
	for _, b := range batches {
		b.leads = len(all) == 0
		b.begins = sync.OnceValue(func() bool { return b.leads || !c.outOfTime() })
		for i := range b.ids {
			all = append(all, resource{b, i})
		}
	}
	p.total = p.done + len(all)

	c.attachments.Visit = p.visitOwned
	err := parallel.Each(all, func(r resource) error { return p.read(ctx, r.batch, r.index) })
	c.attachments.Visit = c.VisitOwned

	for _, account := range slices.Sorted(maps.Keys(p.damaged)) {
		c.NoteUnchecked(p.damaged[account])
	}
	return cmp.Or(err, ctx.Err())
}

// read reads one resource. The read that completes a batch also checks whether another run has had the stack.
func (p *readPool) read(ctx context.Context, b *batch, i int) (err error) {
	if !b.begins() {
		return nil
	}

	subject := b.subjects[b.ids[i]]
	o := p.observerOf(b.stack)
	o.Gate = func(attempt func() error) error {
		return p.gate(b, service{b.stack.Account, b.stack.Region, pace.Service(subject.ResourceType)}, attempt)
	}
	for n := 0; ; n++ {
		b.seen[i] = o.Observe(b.stack.Context(ctx), b.ids[i], subject, nil)
		if !b.seen[i].Throttled || n == maxRereads || p.overdue(b) {
			break
		}
	}
	if b.seen[i].Throttled && !b.leads {
		return nil // The next turn begins with this batch.
	}
	p.count(ctx)

	if b.unread.Add(-1) == 0 {
		b.busy, err = p.busy(ctx, b.stack, b.etag)
	}
	return err
}

// gate makes one attempt of a read. Once the service has throttled one, the attempt waits for its turn. It keeps its place in the pool
// meanwhile, so the check slows down to what the service accepts.
func (p *readPool) gate(b *batch, of service, attempt func() error) error {
	p.mu.Lock()
	turns := p.narrowed[of]
	p.mu.Unlock()

	if turns != nil {
		turns <- struct{}{}
		defer func() { <-turns }()

		if p.overdue(b) {
			return &provider.Error{Kind: provider.KindThrottled, Message: of.name + " is throttling requests"}
		}
	}
	err := attempt()

	p.mu.Lock()
	defer p.mu.Unlock()
	if provider.IsThrottled(err) && p.narrowed[of] == nil {
		p.narrowed[of] = make(chan struct{}, narrowReads)
	}
	return err
}

// overdue reports whether a batch has to give up its throttled reads, so that the turn ends before the planner function's timeout. The
// leading batch gets longer, because no later turn repeats it.
func (p *readPool) overdue(b *batch) bool {
	limit := 2 * maxTurnTime
	if b.leads {
		limit *= 2
	}
	return p.Clock.Now().Sub(p.began) > limit
}

// count counts a resource that was read, and reports the progress if that is due.
func (p *readPool) count(ctx context.Context) {
	now := p.Clock.Now()

	p.mu.Lock()
	p.done++
	done := p.done
	due := now.Sub(p.reported) >= progressInterval
	if due {
		p.reported = now
	}
	p.mu.Unlock()

	if due {
		p.Progress(ctx, fmt.Sprintf("checked %d of %d resources", done, p.total))
	}
}

// visitOwned is Session.VisitOwned for concurrent reads. It leaves the warnings to readAll.
func (p *readPool) visitOwned(ctx context.Context, account string, visit func(workingstate.Owner, *state.Resource)) (complete bool, _ error) {
	damaged, err := p.VisitReadable(ctx, account, visit)

	p.mu.Lock()
	defer p.mu.Unlock()
	p.damaged[account] = damaged
	return err == nil && len(damaged) == 0, err
}

// busy reports whether another run may have changed the resources that a dry run has read without the lock: the stack is locked, or its
// state has changed.
func (c *driftCheck) busy(ctx context.Context, st *task.Stack, etag string) (bool, error) {
	if !c.DryRun {
		return false, nil
	}

	// The lock is read first, because a run saves the state before it releases the lock.
	if _, err := st.Files().ReadLock(ctx); !state.IsNotFound(err) {
		return true, err
	}
	now, err := st.Files().ETag(ctx)
	return now != etag, err
}
