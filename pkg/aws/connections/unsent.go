package connections

import (
	"context"
	"errors"
	"net/http"
	"net/http/httptrace"
	"net/url"
	"sync/atomic"

	"github.com/slipway-cdk/slipway/pkg/aws/awscall"
	"github.com/slipway-cdk/slipway/pkg/aws/requestlog"
)

// connection finds out whether one request has got a connection. A reused connection counts. A tunnel counts once the proxy has accepted
// its CONNECT, and the TLS handshake has succeeded.
type connection struct {
	// wanted stays false if the HTTP client does not report its connections. Nothing is then known about the request.
	wanted, got atomic.Bool
}

func (c *connection) trace(ctx context.Context) context.Context {
	return httptrace.WithClientTrace(ctx, &httptrace.ClientTrace{
		GetConn: func(string) { c.wanted.Store(true) },
		GotConn: func(httptrace.GotConnInfo) { c.got.Store(true) },
	})
}

// result returns an *awscall.ConnectError if the request has failed without a connection. Otherwise it notes that the request may have
// reached AWS, and returns err. r must have the caller's context.
func (c *connection) result(r *http.Request, err error) error {
	unsent := err != nil && c.wanted.Load() && !c.got.Load()
	if !unsent {
		requestlog.Sent(r)
		return err
	}
	if r.Context().Err() != nil {
		return err
	}

	// The cause leaves out the URL, whose path and query may have a property's value or a signature.
	if failed, ok := errors.AsType[*url.Error](err); ok {
		return &url.Error{Op: failed.Op, URL: failed.URL, Err: &awscall.ConnectError{Host: r.URL.Host, Err: failed.Err}}
	}
	return &awscall.ConnectError{Host: r.URL.Host, Err: err}
}
