package sdk

import (
	"sync"
	"time"

	"golang.org/x/time/rate"

	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
)

// A process polls the resources of one type, account and region at most pollRate times a second, after a burst of pollBurst. That leaves a
// fifth of Lambda's 100 GetFunction requests a second to other calls, however many stacks deploy at once.
const (
	pollRate  = 80
	pollBurst = 40
)

// pollBudget spreads the polls of many resources over time. The zero value is ready to use, and safe for concurrent use.
type pollBudget struct {
	mu       sync.Mutex
	limiters map[[2]string]*rate.Limiter
}

// reserve counts a poll, and returns how long it has to wait at least.
func (b *pollBudget) reserve(req provider.Request, now time.Time) time.Duration {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.limiters == nil {
		b.limiters = map[[2]string]*rate.Limiter{}
	}
	key := [2]string{req.Account, req.Region}
	if b.limiters[key] == nil {
		b.limiters[key] = rate.NewLimiter(pollRate, pollBurst)
	}
	return b.limiters[key].ReserveN(now, 1).DelayFrom(now)
}

// nextPoll returns the pause before the next poll of a resource that AWS is still working on.
func (m *machine[C]) nextPoll(req provider.Request, pos *position) time.Duration {
	now := m.clock.Now()
	return max(resourcetype.PollPause(m.kind.Type, now.Sub(pos.Entered)), m.polls.reserve(req, now))
}
