package executor

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"github.com/slipway-cdk/slipway/internal/aws/requestlog"
	"github.com/slipway-cdk/slipway/pkg/clock"
	"github.com/slipway-cdk/slipway/pkg/provider"
	"github.com/slipway-cdk/slipway/pkg/runlog"
)

// distantLog is a run log whose writes take a while.
type distantLog struct {
	runlog.Store
	latency time.Duration
}

func (l distantLog) PutOp(_ context.Context, _ string, _ runlog.Status, op runlog.Op) (runlog.Op, error) {
	time.Sleep(l.latency)
	return op, nil
}

// neverReady is a provider that notes the time of a poll, and asks for the next one in an hour.
type neverReady struct {
	provider.Provider
	polled time.Time
}

func (p *neverReady) Poll(context.Context, provider.Request, provider.Handle) (provider.Progress, error) {
	p.polled = time.Now()
	return provider.Progress{Handle: &provider.Handle{}, RetryAfter: time.Hour}, nil
}

func TestRecordingTheProgressCountsTowardTheWaitForAPoll(t *testing.T) {
	for _, c := range []struct {
		name          string
		latency, want time.Duration
	}{
		{"a quick write does not delay the poll", 200 * time.Millisecond, time.Second},
		{"a slow write still precedes the poll", 3 * time.Second, 3 * time.Second},
	} {
		t.Run(c.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				e := Executor{Clock: clock.Real{}, Log: distantLog{latency: c.latency}}
				p := &neverReady{}
				began := time.Now()
				call := &providerCall{provider: p, until: began.Add(time.Minute)}
				accepted := provider.Progress{Handle: &provider.Handle{}, RetryAfter: time.Second}
				if _, err := e.pollUntilDone(t.Context(), Invocation{trail: requestlog.Continue(nil)}, call, runlog.Op{}, accepted); err != nil {
					t.Fatal(err)
				}
				if got := p.polled.Sub(began); got != c.want {
					t.Errorf("the poll came after %s, want %s", got, c.want)
				}
			})
		})
	}
}
