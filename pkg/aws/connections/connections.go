// Package connections has the HTTP client for all requests to AWS. It shares connections, opens them in advance, gives up a request
// that makes no progress, reports one that got no connection, and corrects signatures if this machine's clock is wrong. The proxy and the
// CA bundle are those of the AWS configuration.
package connections

import (
	"net/http"
	"slices"
	"sync/atomic"

	"github.com/aws/aws-sdk-go-v2/aws"
	awshttp "github.com/aws/aws-sdk-go-v2/aws/transport/http"

	"github.com/slipway-cdk/slipway/pkg/aws/requestlog"
)

// idlePerHost is the number of idle connections to keep for each host. It is enough for the concurrent writes of one wave. The SDK would
// keep ten for each of its clients, and a new connection costs two round trips.
const idlePerHost = 128

type client struct {
	next aws.HTTPClient
	// spares is nil if next comes from the caller.
	spares *Spares
	// offset is how far AWS's clock is ahead of this machine's, in nanoseconds.
	offset atomic.Int64
}

// Shared returns the client that has the settings of base, which may be nil. It returns base itself if that is already such a client.
func Shared(base aws.HTTPClient) aws.HTTPClient { return clientOf(base) }

func clientOf(base aws.HTTPClient) *client {
	switch base := base.(type) {
	case nil:
		return clientOf(awshttp.NewBuildableClient())
	case *client:
		return base
	case *awshttp.BuildableClient:
		return withSpares(base.WithTransportOptions(func(t *http.Transport) {
			t.MaxIdleConnsPerHost = idlePerHost
			t.MaxIdleConns = 4 * idlePerHost
			t.HTTP2 = &http.HTTP2Config{SendPingTimeout: pingAfter, PingTimeout: pingTimeout}
		}))
	}
	return &client{next: base}
}

// withSpares builds a client whose requests prefer its spare connections.
func withSpares(base *awshttp.BuildableClient) *client {
	c := &client{next: base.Freeze()}
	if built, ok := c.next.(*http.Client); ok {
		c.spares = newSpares(base.GetTransport(), built.Transport)
		built.Transport = c.spares
	}
	return c
}

// Configure returns cfg with the shared client, the request log, and signatures by AWS's clock. It is idempotent.
func Configure(cfg aws.Config) aws.Config {
	c := clientOf(cfg.HTTPClient)
	cfg.HTTPClient = c
	cfg.APIOptions = append(slices.Clip(cfg.APIOptions), requestlog.FromEnvironment().Middleware)
	if !cfg.DisableClockSkewCorrection {
		cfg.APIOptions = append(slices.Clip(cfg.APIOptions), c.correctClock)
	}
	return cfg
}

// Transport lets a library other than the SDK send its requests with the client of cfg.
func Transport(cfg aws.Config) http.RoundTripper {
	if cfg.HTTPClient == nil {
		return transport{Shared(nil)}
	}
	return transport{cfg.HTTPClient}
}

type transport struct{ client aws.HTTPClient }

// RoundTrip implements http.RoundTripper.
func (t transport) RoundTrip(r *http.Request) (*http.Response, error) { return t.client.Do(r) }
