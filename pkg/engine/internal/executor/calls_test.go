package executor

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"github.com/slipway-cdk/slipway/pkg/aws/requestlog"
	"github.com/slipway-cdk/slipway/pkg/lib/clock"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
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
				o := Invocation{trail: requestlog.Continue(nil), watch: &stopWatch{checked: began}, checkEvery: time.Minute}
				if _, err := e.pollUntilDone(t.Context(), o, call, runlog.Op{}, accepted); err != nil {
					t.Fatal(err)
				}
				if got := p.polled.Sub(began); got != c.want {
					t.Errorf("the poll came after %s, want %s", got, c.want)
				}
			})
		})
	}
}

// countingLog is a run log that counts the writes of operations.
type countingLog struct {
	runlog.Store
	writes *int
}

func (l countingLog) PutOp(_ context.Context, _ string, _ runlog.Status, op runlog.Op) (runlog.Op, error) {
	*l.writes++
	return op, nil
}

// scriptedPolls is a provider that returns the given responses to its polls, and then asks for the next one in an hour.
type scriptedPolls struct {
	provider.Provider
	responses []provider.Progress
}

func (p *scriptedPolls) Poll(context.Context, provider.Request, provider.Handle) (provider.Progress, error) {
	if len(p.responses) == 0 {
		return provider.Progress{Handle: &provider.Handle{}, RetryAfter: time.Hour}, nil
	}
	next := p.responses[0]
	p.responses = p.responses[1:]
	return next, nil
}

func TestAPollIsRecordedIfItHasProgressedOrTheNextOneMayWrite(t *testing.T) {
	at := func(position string, onlyReads bool) provider.Progress {
		return provider.Progress{Handle: &provider.Handle{Data: []byte(position)}, OnlyReads: onlyReads}
	}
	for name, c := range map[string]struct {
		responses []provider.Progress
		writes    int
	}{
		"it only reads":     {[]provider.Progress{at("1", true), at("1", true), at("1", true)}, 1},
		"it has progressed": {[]provider.Progress{at("1", true), at("2", true), at("2", true)}, 2},
		"it may write":      {[]provider.Progress{at("1", false), at("1", false), at("1", false)}, 3},
	} {
		writes := 0
		e := Executor{Clock: clock.Real{}, Log: countingLog{writes: &writes}}
		call := &providerCall{provider: &scriptedPolls{responses: c.responses[1:]}, until: time.Now().Add(30 * time.Minute)}
		_, err := e.pollUntilDone(t.Context(), Invocation{trail: requestlog.Continue(nil), watch: &stopWatch{checked: time.Now()}, checkEvery: time.Hour}, call, runlog.Op{}, c.responses[0])
		if err != nil || writes != c.writes {
			t.Errorf("%s: %d writes and the error %v, want %d writes", name, writes, err, c.writes)
		}
	}
}
