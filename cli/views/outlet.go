package views

import (
	"context"
	"errors"
	"io"
	"runtime"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/slipway-cdk/slipway/pkg/lib/clock"
)

// pipeWriter wraps a non-interactive output, such as a pipe, a file or a CI log. It ignores a broken pipe, so that the command continues when a
// reader such as head exits early.
type pipeWriter struct {
	to io.Writer
	// used is set by every write. readerClosed is set once the reader has closed the pipe.
	used, readerClosed atomic.Bool
}

// Windows returns these errors instead of EPIPE.
const (
	windowsBrokenPipe = syscall.Errno(109)
	windowsNoData     = syscall.Errno(232)
)

func (o *pipeWriter) Write(p []byte) (int, error) {
	o.used.Store(true)
	n, err := o.to.Write(p)
	if errors.Is(err, syscall.EPIPE) || runtime.GOOS == "windows" && (errors.Is(err, windowsBrokenPipe) || errors.Is(err, windowsNoData)) {
		o.readerClosed.Store(true)
		return len(p), nil
	}
	return n, err
}

// KeepAlive prints a "still running" line whenever the command has written nothing to a CI log or pipe for longer than maxHeartbeat. It
// does so until stop is called. CI systems end a job after ten silent minutes, and a command may wait that long for an app, a build or an
// approval.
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
