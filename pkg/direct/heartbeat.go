package direct

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net/http"
	"net/url"
	"sync"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	awshttp "github.com/aws/aws-sdk-go-v2/aws/transport/http"

	"github.com/slipway-cdk/slipway/internal/model/layout"
	"github.com/slipway-cdk/slipway/pkg/clock"
	"github.com/slipway-cdk/slipway/pkg/inprocess"
	"github.com/slipway-cdk/slipway/pkg/objectstore"
)

const (
	// heartbeatInterval is the interval between the heartbeats of a process that executes runs.
	heartbeatInterval = 15 * time.Second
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

	// startMu is held while the first heartbeat is sent. Holding mu instead would block all requests to AWS, because each of them locks mu.
	startMu sync.Mutex

	mu sync.Mutex
	// began is set after the first heartbeat.
	began bool
	// last is the local time of the latest successful heartbeat.
	last time.Time
	lost bool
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
	now := p.wall()
	if err := p.beat(ctx); err != nil {
		return fmt.Errorf("registering this process in the state bucket: %w", err)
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
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.offsetKnown {
		return nil
	}
	if err := p.beat(ctx); err != nil {
		return fmt.Errorf("asking the state bucket for its time: %w", err)
	}
	info, err := p.objects.Head(ctx, processKey(p.Name()))
	if err != nil {
		return fmt.Errorf("reading the clock of the state bucket: %w", err)
	}
	p.clockOffset = info.LastModified.Sub(p.wall())
	p.offsetKnown = true
	return nil
}

func (p *heartbeater) heartbeatLoop(ctx context.Context) {
	defer close(p.done)
	for p.clock.Sleep(ctx, heartbeatInterval) == nil {
		now := p.wall()
		if !p.Fresh() {
			// Other processes may already have taken over this process's runs. Another heartbeat would make it appear alive again.
			return
		}
		if err := p.beat(ctx); err != nil {
			if ctx.Err() == nil {
				p.logger.WarnContext(ctx, "could not send this process's heartbeat", "error", err)
			}
			continue
		}
		p.mu.Lock()
		p.last = now
		p.mu.Unlock()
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
	if err := p.Begin(ctx); err != nil {
		return true
	}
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
		if err := p.objects.Delete(ctx, processKey(p.Name()), objectstore.Condition{}); err != nil {
			// The heartbeat object could not be deleted, so in S3 this process still looks alive. Keep the local lock file. The next
			// command on this machine will find that file unlocked, and know at once that this process has ended.
			return fmt.Errorf("taking this process out of the state bucket: %w", err)
		}
	}
	return p.process.Close()
}

// fencedClient is the HTTP client for all requests about resources. It refuses to send a request if this process's last heartbeat is too
// old, because another process may have taken over the run. The check is made for each request, so it also stops a process that was
// suspended just before sending one.
type fencedClient struct {
	next      aws.HTTPClient
	heartbeat *heartbeater
}

// Do implements aws.HTTPClient.
func (g fencedClient) Do(r *http.Request) (*http.Response, error) {
	if !g.heartbeat.Fresh() {
		return nil, ErrSilent
	}
	return g.next.Do(r)
}

// guard returns a copy of cfg whose HTTP client refuses to send requests once this process's last heartbeat is too old.
func (p *heartbeater) guard(cfg aws.Config) aws.Config {
	cfg = cfg.Copy()
	next := cfg.HTTPClient
	if next == nil {
		next = awshttp.NewBuildableClient()
	}
	cfg.HTTPClient = fencedClient{next: next, heartbeat: p}
	return cfg
}
