package connections

import (
	"context"
	"errors"
	"io"
	"net/http"
	"strings"
	"sync/atomic"
	"time"

	"github.com/slipway-cdk/slipway/pkg/aws/requestlog"
)

const (
	// Inactivity is how long a request may make no progress. It is the default of the AWS CLI's --cli-read-timeout.
	Inactivity = time.Minute
	// invocationTime is how long a Lambda function may work before it responds.
	invocationTime = 15 * time.Minute
	// The operating system and proxies buffer up to maxBuffered bytes of an upload, whose progress the client can't see. The limit
	// includes the time that these bytes take at slowestLine bytes a second.
	maxBuffered = 8 << 20
	slowestLine = 16 << 10
	// Giving up a request does not close its HTTP/2 connection, which all requests to that host share. The transport therefore pings a
	// connection on which nothing has arrived for pingAfter, and closes it if there is no response within pingTimeout. The sum is less than
	// Inactivity, so that a repeated request gets a new connection.
	pingAfter   = 30 * time.Second
	pingTimeout = 20 * time.Second
)

// stalledError is a timeout in the sense of net.Error, so the SDK repeats the request. It is not an error of a context, which callers
// would take for their own cancellation.
type stalledError struct{}

func (stalledError) Error() string   { return "the request has made no progress for a minute or more" }
func (stalledError) Timeout() bool   { return true }
func (stalledError) Temporary() bool { return true }

// Do implements aws.HTTPClient.
func (c *client) Do(r *http.Request) (*http.Response, error) {
	if err := requestlog.Inspect(r); err != nil {
		return nil, err
	}

	w := &watchdog{limit: Inactivity}
	if runsCode(r) {
		w.limit += invocationTime
	}
	w.ctx, w.cancel = context.WithCancelCause(r.Context())
	w.timer = time.AfterFunc(w.limit, func() { w.cancel(stalledError{}) })
	var conn connection
	watched := r.WithContext(conn.trace(w.ctx))
	if r.Body != nil && r.Body != http.NoBody {
		watched.Body = &upload{ReadCloser: r.Body, watchdog: w}
	}
	sent := time.Now()
	response, err := c.next.Do(watched)
	w.returned.Store(true)
	w.timer.Stop()
	if err = conn.result(r, w.explain(err)); err != nil {
		defer w.cancel(nil)
		return response, err
	}
	c.measureOffset(sent, response.Header)
	if response.Body == nil {
		response.Body = http.NoBody
	}
	response.Body = download{ReadCloser: response.Body, watchdog: w}
	return response, nil
}

// runsCode reports whether the response to a request waits for a function or an express state machine.
func runsCode(r *http.Request) bool {
	return r.Method == http.MethodPost && strings.HasSuffix(r.URL.Path, "/invocations") ||
		strings.HasSuffix(r.Header.Get("X-Amz-Target"), ".StartSyncExecution")
}

// watchdog cancels one request when its timer fires.
type watchdog struct {
	ctx    context.Context
	cancel context.CancelCauseFunc
	timer  *time.Timer
	limit  time.Duration
	// returned is true once the response has begun. The transport may still read the request's body then.
	returned atomic.Bool
}

// explain replaces the error of a request that the watchdog has cancelled.
func (w *watchdog) explain(err error) error {
	if err != nil && errors.Is(context.Cause(w.ctx), stalledError{}) {
		return stalledError{}
	}
	return err
}

// upload restarts the timer whenever the transport takes more of a request's body.
type upload struct {
	io.ReadCloser
	*watchdog
	buffered int
}

func (u *upload) Read(p []byte) (int, error) {
	n, err := u.ReadCloser.Read(p)
	u.buffered = min(u.buffered+n, maxBuffered)
	if !u.returned.Load() {
		u.timer.Reset(u.limit + time.Duration(u.buffered/slowestLine)*time.Second)
	}
	return n, err
}

// download runs the timer only while its caller waits for a response's body, so a slow reader is not cut off.
type download struct {
	io.ReadCloser
	*watchdog
}

func (d download) Read(p []byte) (int, error) {
	d.timer.Reset(Inactivity)
	defer d.timer.Stop()
	n, err := d.ReadCloser.Read(p)
	return n, d.explain(err)
}

func (d download) Close() error {
	defer d.cancel(nil)
	return d.ReadCloser.Close()
}
