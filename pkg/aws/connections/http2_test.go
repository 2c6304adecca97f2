package connections_test

import (
	"context"
	"net"
	"net/http"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	awshttp "github.com/aws/aws-sdk-go-v2/aws/transport/http"

	"github.com/slipway-cdk/slipway/pkg/aws/connections"
	"github.com/slipway-cdk/slipway/pkg/lib/clock"
)

// line is a network in memory, and the listener of its only server.
type line struct {
	accepted chan net.Conn
	dialed   atomic.Int32
	// silent is the number of the connection that loses everything, or 0.
	silent atomic.Int32
}

func (l *line) dial(context.Context, string, string) (net.Conn, error) {
	near, far := net.Pipe()
	n := l.dialed.Add(1)
	l.accepted <- lossy{far, l, n}
	return lossy{near, l, n}, nil
}

func (l *line) Accept() (net.Conn, error) {
	if c, ok := <-l.accepted; ok {
		return c, nil
	}
	return nil, net.ErrClosed
}

func (l *line) Close() error   { close(l.accepted); return nil }
func (l *line) Addr() net.Addr { return &net.TCPAddr{} }

type lossy struct {
	net.Conn
	line   *line
	number int32
}

func (c lossy) Write(p []byte) (int, error) {
	if c.line.silent.Load() == c.number {
		return len(p), nil
	}
	return c.Conn.Write(p)
}

func TestOnlyASilentHTTP2ConnectionIsReplaced(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const invoke = "/2015-03-31/functions/f/invocations"
		network := &line{accepted: make(chan net.Conn)}
		var onlyHTTP2 http.Protocols
		onlyHTTP2.SetUnencryptedHTTP2(true)
		server := &http.Server{Protocols: &onlyHTTP2, ReadHeaderTimeout: time.Hour, Handler: http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
			if r.URL.Path == invoke {
				_ = clock.Real{}.Sleep(r.Context(), 10*time.Minute)
			}
		})}
		go func() { _ = server.Serve(network) }()
		defer func() { _ = server.Close() }()
		client := connections.Shared(awshttp.NewBuildableClient().WithTransportOptions(func(t *http.Transport) {
			t.Protocols = &onlyHTTP2
			t.Proxy = nil
			t.DialContext = network.dial
		}))
		post := func(path string) error {
			r, err := http.NewRequestWithContext(t.Context(), http.MethodPost, "http://aws.invalid"+path, nil)
			if err != nil {
				return err
			}
			response, err := client.Do(r)
			if err != nil {
				return err
			}
			return response.Body.Close()
		}

		if err := post(invoke); err != nil || network.dialed.Load() != 1 {
			t.Fatalf("a long invocation got %v with %d connections, want success with 1", err, network.dialed.Load())
		}
		network.silent.Store(1)
		began := time.Now()
		if err := post(invoke); err == nil || time.Since(began) >= connections.Inactivity {
			t.Errorf("a request on the silent connection got %v after %s, want an error within a minute", err, time.Since(began))
		}
		if err := post("/"); err != nil {
			t.Errorf("the next request got %v, want success on a new connection", err)
		}
	})
}
