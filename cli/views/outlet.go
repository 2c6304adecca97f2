package views

import (
	"context"
	"errors"
	"io"
	"runtime"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/slipway-cdk/slipway/pkg/clock"
)

// outlet is an output that nobody watches: a pipe, a file, the log of a job. A reader that leaves, as head does, has had all it
// wanted: that is no error, and the command goes on.
type outlet struct {
	to io.Writer
	// used is set by every write, gone once the reader has left.
	used, gone atomic.Bool
}

// Windows has these for EPIPE.
const (
	windowsBrokenPipe = syscall.Errno(109)
	windowsNoData     = syscall.Errno(232)
)

func (o *outlet) Write(p []byte) (int, error) {
	o.used.Store(true)
	n, err := o.to.Write(p)
	if errors.Is(err, syscall.EPIPE) || runtime.GOOS == "windows" && (errors.Is(err, windowsBrokenPipe) || errors.Is(err, windowsNoData)) {
		o.gone.Store(true)
		return len(p), nil
	}
	return n, err
}

// KeepAlive writes a line into a log that has been silent for longer than a run's heartbeat ever is, whatever the command waits
// for: an app, a build, an approval. CI systems end a job after ten silent minutes. It goes on until stop is called.
func (s *Streams) KeepAlive(clk clock.Clock) (stop func()) {
	if s.log == nil {
		return func() {}
	}
	ctx, cancel := context.WithCancel(context.Background())
	over := make(chan struct{})
	go func() {
		defer close(over)
		began := clk.Now()
		silence := time.Duration(0)
		for clk.Sleep(ctx, time.Minute) == nil {
			silence += time.Minute
			if s.log.used.Swap(false) {
				silence = 0
			}
			now := clk.Now()
			if silence > maxHeartbeat {
				_, _ = io.WriteString(s.log, now.UTC().Format(time.TimeOnly)+"  still running after "+Elapsed(now.Sub(began))+"\n")
			}
		}
	}()
	return func() {
		cancel()
		<-over
	}
}
