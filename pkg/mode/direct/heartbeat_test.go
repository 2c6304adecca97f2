package direct

import (
	"errors"
	"log/slog"
	"net/http"
	"os"
	"path/filepath"
	"runtime"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"

	"github.com/slipway-cdk/slipway/pkg/lib/clock"
	"github.com/slipway-cdk/slipway/pkg/lib/clock/clocktest"
	"github.com/slipway-cdk/slipway/pkg/mode/inprocess"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore"
)

var noon = time.Date(2026, 5, 4, 12, 0, 0, 0, time.UTC)

// machine registers a process on a separate simulated machine, whose clock may be skewed.
func machine(t *testing.T, b objectstore.Store, clk clock.Clock) *heartbeater {
	t.Helper()
	process, err := inprocess.OpenProcess(t.TempDir(), "@host")
	if err != nil {
		t.Fatal(err)
	}
	return &heartbeater{process: process, objects: b, network: newNetwork(nil, clk), clock: clk, logger: slog.New(slog.DiscardHandler)}
}

// pass advances the server's clock and a process's clock in steps, so that the process keeps sending heartbeats.
func pass(d time.Duration, server, own *clocktest.Fake) {
	for ; d > 0; d -= heartbeatInterval {
		server.Advance(heartbeatInterval)
		own.Advance(heartbeatInterval) // wakes the heartbeat goroutine
		for own.Sleepers() == 0 {
			runtime.Gosched()
		}
	}
}

func begin(t *testing.T, p *heartbeater, clk *clocktest.Fake) {
	t.Helper()
	if err := p.Begin(t.Context()); err != nil {
		t.Fatal(err)
	}
	for clk.Sleepers() == 0 {
		runtime.Gosched()
	}
}

func TestAProcessIsAliveWhileItSendsHeartbeatsDespiteClockSkew(t *testing.T) {
	server := clocktest.NewFake(noon)
	b := bucket(t, server)
	slow, quick := clocktest.NewFake(noon.Add(-time.Hour)), clocktest.NewFake(noon.Add(10*time.Minute))
	one, other := machine(t, b, slow), machine(t, b, quick)
	begin(t, one, slow)
	begin(t, other, quick)
	if !other.Alive(t.Context(), one.Name()) || !one.Alive(t.Context(), other.Name()) {
		t.Fatal("two processes that have just begun do not know of each other")
	}
	// The first process is suspended. Only the clocks of the other process and of the bucket advance.
	pass(heartbeatTimeout-2*heartbeatInterval, server, quick)
	if !other.Alive(t.Context(), one.Name()) {
		t.Error("it is taken for dead too early")
	}
	pass(4*heartbeatInterval, server, quick)
	if other.Alive(t.Context(), one.Name()) {
		t.Error("a process that says nothing is taken for alive")
	}
	if !one.Alive(t.Context(), other.Name()) {
		t.Error("a process that says that it is alive is taken for dead")
	}
	if err := errors.Join(one.Close(t.Context()), other.Close(t.Context())); err != nil {
		t.Error(err)
	}
	if left, err := b.List(t.Context(), "slipway/log/processes/", objectstore.Bounds{}); err != nil || len(left) != 0 {
		t.Errorf("%v, %v", left, err)
	}
}

func TestAProcessThatExitsCleanlyIsDeadImmediately(t *testing.T) {
	server := clocktest.NewFake(noon)
	b := bucket(t, server)
	one, other := machine(t, b, server), machine(t, b, server)
	begin(t, one, server)
	if err := one.Close(t.Context()); err != nil {
		t.Fatal(err)
	}
	if other.Alive(t.Context(), one.Name()) || other.Alive(t.Context(), "") {
		t.Error("it is taken for alive")
	}
	if !other.Alive(t.Context(), other.Name()) {
		t.Error("a process takes itself for dead")
	}
	if err := other.Close(t.Context()); err != nil {
		t.Error(err)
	}
}

func TestAKilledProcessOfThisMachineIsDeadAtOnceAndStaysDead(t *testing.T) {
	server := clocktest.NewFake(noon)
	b := bucket(t, server)
	dir := t.TempDir()
	process, err := inprocess.OpenProcess(dir, "")
	if err != nil {
		t.Fatal(err)
	}
	p := &heartbeater{process: process, objects: b, clock: server, logger: slog.New(slog.DiscardHandler)}
	elsewhere := machine(t, b, server)
	// A killed process leaves behind a local lock file that is no longer locked, and a heartbeat object in the bucket.
	if err := os.WriteFile(filepath.Join(dir, "killed.lock"), nil, 0o600); err != nil {
		t.Fatal(err)
	}
	if _, err := b.Put(t.Context(), processKey("killed"), []byte("{}"), objectstore.Condition{}); err != nil {
		t.Fatal(err)
	}
	if !elsewhere.Alive(t.Context(), "killed") {
		t.Error("another machine can't know yet")
	}
	for range 3 {
		if p.Alive(t.Context(), "killed") {
			t.Error("it is taken for alive")
		}
	}
	if elsewhere.Alive(t.Context(), "killed") {
		t.Error("another machine does not learn of it")
	}
	if err := errors.Join(p.Close(t.Context()), elsewhere.Close(t.Context())); err != nil {
		t.Error(err)
	}
}

type counting struct{ n int }

func (c *counting) Do(*http.Request) (*http.Response, error) {
	c.n++
	return &http.Response{StatusCode: http.StatusOK, Body: http.NoBody}, nil
}

func TestASuspendedProcessSendsNoMoreRequests(t *testing.T) {
	server, own := clocktest.NewFake(noon), clocktest.NewFake(noon)
	b := bucket(t, server)
	p := machine(t, b, own)
	next := &counting{}
	client := p.guard(aws.Config{HTTPClient: next}).HTTPClient
	ask := func() error {
		r, err := http.NewRequest(http.MethodGet, "http://localhost/", nil)
		if err != nil {
			t.Fatal(err)
		}
		response, err := client.Do(r)
		if err == nil {
			err = response.Body.Close()
		}
		return err
	}
	// The process has not started a deploy yet, so there is nothing that another process could take over. It may therefore still send
	// requests after an hour without a heartbeat.
	own.Advance(time.Hour)
	server.Advance(time.Hour)
	if err := ask(); err != nil {
		t.Error(err)
	}
	begin(t, p, own)
	if err := ask(); err != nil {
		t.Error(err)
	}
	// Simulate a sleeping machine, whose clock jumps forward when it wakes.
	server.Advance(heartbeatValidity)
	own.Advance(heartbeatValidity)
	if err := ask(); !errors.Is(err, ErrSilent) {
		t.Errorf("the error is %v", err)
	}
	if next.n != 2 {
		t.Errorf("%d requests were sent, want 2", next.n)
	}
	// A process that has missed its heartbeats must not become alive again.
	if err := p.Close(t.Context()); err != nil {
		t.Fatal(err)
	}
	if p.Fresh() {
		t.Error("it has come back to life")
	}
}
