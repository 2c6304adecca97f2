package direct

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net/url"
	"sync"
	"time"

	"github.com/slipway-cdk/slipway/pkg/aws/awscall"
	"github.com/slipway-cdk/slipway/pkg/lib/clock"
	"github.com/slipway-cdk/slipway/pkg/mode/inprocess"
	"github.com/slipway-cdk/slipway/pkg/store/layout"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore"
)

const (
	// heartbeatInterval is the interval between the heartbeats of a process that executes runs.
	heartbeatInterval = 15 * time.Second
	// heartbeatDeadline is how long one heartbeat may take, and heartbeatRetry is the pause after one that has failed.
	heartbeatDeadline = 10 * time.Second
	heartbeatRetry    = 2 * time.Second
	// heartbeatValidity is how long a process may keep sending requests after its last heartbeat. If a process is suspended or offline for longer, it
	// gives up its runs so that other processes can recover them.
	heartbeatValidity = time.Minute
	// heartbeatTimeout is how long a process may go without a heartbeat before other processes consider it dead. It is longer than
	// heartbeatValidity, after which the process itself stops sending requests. Requests in flight can therefore finish before another
	// process takes over.
	heartbeatTimeout = 2 * time.Minute
)

func processKey(name string) string { return layout.Process.Key(url.PathEscape(name)) }

// ErrSilent is returned instead of sending a request if this process has missed its heartbeats. Other processes may already be recovering
// its runs.
var ErrSilent = errors.New("this process was suspended or offline for too long, and others may have taken over its runs")

// heartbeater sends this process's heartbeats, and checks those of other processes. It implements inprocess.Holder.
//
// The age of a heartbeat is the difference between S3's clock and the heartbeat object's modification time. The process learns S3's time
// by writing an object. Clock skew between machines therefore does not matter.
type heartbeater struct {
	process *inprocess.Process
	objects objectstore.Store
	clock   clock.Clock
	logger  *slog.Logger
	network *network

	// startMu is held while the first heartbeat is sent or the offset is measured. Holding mu instead would block all requests to AWS.
	startMu sync.Mutex

	mu sync.Mutex
	// began is set after the first heartbeat.
	began bool
	// last is the local time of the latest successful heartbeat.
	last time.Time
	lost bool
	// failure is the error of the latest heartbeat, or the reason for which the process has given up its runs.
	failure error
	// clockOffset is how far S3's clock is ahead of this machine's clock.
	clockOffset time.Duration
	// offsetKnown is true once clockOffset has been measured.
	offsetKnown bool

	// dead has the processes on this machine that are known to have ended.
	dead map[string]bool

	stop context.CancelFunc
	done chan struct{}
}

var _ inprocess.Holder = (*heartbeater)(nil)

// Name implements inprocess.Holder.
func (p *heartbeater) Name() string { return p.process.Name() }

// wall returns the wall-clock time. It strips the monotonic reading, because the monotonic clock stops while the machine sleeps.
func (p *heartbeater) wall() time.Time { return p.clock.Now().UTC() }

// Begin sends the first heartbeat, and keeps sending heartbeats until Close. Call it before the process starts a run.
func (p *heartbeater) Begin(ctx context.Context) error {
	p.startMu.Lock()
	defer p.startMu.Unlock()
	if p.began {
		return nil
	}
	var now time.Time
	for now.IsZero() || p.wall().Sub(now) >= heartbeatValidity/2 { // A heartbeat that has waited for the network is too old to start with.
		now = p.wall()
		if err := p.beat(ctx); err != nil {
			return fmt.Errorf("registering this process in the state bucket: %w", err)
		}
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	p.began = true
	p.last = now
	beating, stop := context.WithCancel(context.WithoutCancel(ctx))
	p.stop = stop
	p.done = make(chan struct{})
	go p.heartbeatLoop(beating)
	return nil
}

// beat sends one heartbeat. The object's modification time is the time of the heartbeat.
func (p *heartbeater) beat(ctx context.Context) error {
	_, err := p.objects.Put(ctx, processKey(p.Name()), []byte("{}"), objectstore.Condition{})
	return err
}

// measureClockOffset measures how far S3's clock is ahead of this machine's, unless that is already known. It writes an object and reads
// the object's LastModified time. That time has a resolution of one second, which is precise enough for timeouts of minutes.
func (p *heartbeater) measureClockOffset(ctx context.Context) error {
	p.startMu.Lock()
	defer p.startMu.Unlock()
	if p.offsetKnown {
		return nil
	}
	if !p.Fresh() {
		return ErrSilent
	}
	if err := p.beat(ctx); err != nil {
		return fmt.Errorf("asking the state bucket for its time: %w", err)
	}
	info, err := p.objects.Head(ctx, processKey(p.Name()))
	if err != nil {
		return fmt.Errorf("reading the clock of the state bucket: %w", err)
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	p.clockOffset = info.LastModified.Sub(p.wall())
	p.offsetKnown = true
	return nil
}

func (p *heartbeater) heartbeatLoop(ctx context.Context) {
	defer close(p.done)
	for p.clock.Sleep(ctx, heartbeatInterval) == nil {
		if !p.beatUntilStored(ctx) {
			return
		}
	}
}

// beatUntilStored repeats a heartbeat until it succeeds. It returns false once the last one is too old. Other processes may have taken
// over this process's runs by then, and another heartbeat would make it appear alive again.
func (p *heartbeater) beatUntilStored(ctx context.Context) bool {
	for ctx.Err() == nil && p.Fresh() {
		sent := p.wall()
		limited, cancel := context.WithTimeout(ctx, heartbeatDeadline)
		err := p.beat(limited)
		cancel()
		p.record(sent, err)
		if err == nil || ctx.Err() != nil {
			return err == nil
		}
		p.logger.WarnContext(ctx, "could not send this process's heartbeat", "error", err)
		_ = p.clock.Sleep(ctx, heartbeatRetry) // The loop checks the context.
	}
	return false
}

// record notes the result of a heartbeat.
func (p *heartbeater) record(sent time.Time, err error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if !p.lost {
		p.failure = err
	}
	if err == nil {
		p.last = sent
	}
}

// giveUp ends the heartbeats, so that this process sends nothing more and others recover its runs.
func (p *heartbeater) giveUp(cause error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if !p.lost {
		p.lost = true
		p.failure = cause
	}
}

// Fresh reports whether other processes still consider this process alive. Once Fresh has returned false, it never returns true again.
func (p *heartbeater) Fresh() bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.began && p.wall().Sub(p.last) >= heartbeatValidity {
		p.lost = true
	}
	return !p.lost
}

// lapsed reports whether this process has given up its runs for a reason that passes, and returns the time of its last heartbeat.
func (p *heartbeater) lapsed() (last time.Time, ok bool) {
	fresh := p.Fresh()
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.last, !fresh && (awscall.Code(p.failure) == "" || awscall.Temporary(p.failure))
}

// Alive implements inprocess.Holder. It checks a process on this machine directly, and any other process by its heartbeat.
func (p *heartbeater) Alive(ctx context.Context, name string) bool {
	switch p.process.Look(name) {
	case inprocess.Alive:
		return true
	case inprocess.Dead:
		// Remember that the process is dead. The check above found that out from the process's lock file, and then removed the file. A
		// later check would have only the heartbeat in S3, which may still look recent.
		p.mu.Lock()
		if p.dead == nil {
			p.dead = map[string]bool{}
		}
		p.dead[name] = true
		p.mu.Unlock()
		if err := p.objects.Delete(ctx, processKey(name), objectstore.Condition{}); err != nil {
			p.logger.WarnContext(ctx, "could not mark a process as ended", "process", name, "error", err)
		}
		return false
	}
	p.mu.Lock()
	dead := p.dead[name]
	p.mu.Unlock()
	if dead || name == "" {
		return false
	}
	info, err := p.objects.Head(ctx, processKey(name))
	if errors.Is(err, objectstore.ErrNotFound) {
		return false // The heartbeat object is gone, so the process has ended.
	}
	if err != nil {
		return true // If the status can't be determined, assume that the process is alive.
	}
	// The age of the heartbeat is measured by S3's clock. To learn S3's time, this process must write a heartbeat of its own.
	if err := p.measureClockOffset(ctx); err != nil {
		return true
	}
	p.mu.Lock()
	now := p.wall().Add(p.clockOffset)
	p.mu.Unlock()
	return now.Sub(info.LastModified) < heartbeatTimeout
}

// Close stops the heartbeats and deletes the heartbeat object, so that other processes can see that this process has ended.
func (p *heartbeater) Close(ctx context.Context) error {
	p.startMu.Lock()
	defer p.startMu.Unlock()
	p.mu.Lock()
	began := p.began
	stop := p.stop
	done := p.done
	p.mu.Unlock()
	if began {
		stop()
		<-done
	}
	if began || p.offsetKnown {
		ctx, cancel := context.WithTimeout(ctx, heartbeatDeadline)
		defer cancel()
		if err := p.objects.Delete(ofHeartbeat(ctx), processKey(p.Name()), objectstore.Condition{}); err != nil {
			// In S3 this process looks alive for two more minutes. That only delays other machines, and only if it has left a run open.
			p.logger.WarnContext(ctx, "could not take this process out of the state bucket", "error", err)
			return p.process.Abandon()
		}
	}
	return p.process.Close()
}
