package direct

import (
	"context"
	"fmt"
	"net/http"
	"net/url"
	"sync/atomic"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"

	"github.com/slipway-cdk/slipway/pkg/lib/clock"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
)

const (
	// offlineLimit is how long a command waits for the network. Time asleep counts, so that no deploy starts when nobody expects it any more.
	offlineLimit = 30 * time.Minute
	// probeDeadline is how long one probe may take, and probeInterval is the pause after one that has failed.
	probeDeadline = 5 * time.Second
	probeInterval = time.Second
)

var errOfflineTooLong = fmt.Errorf("this machine was offline or asleep for more than %.0f minutes", offlineLimit.Minutes())

// network finds out whether this machine is offline, by probing an endpoint that has responded before. Until one has, it never waits, so
// that a wrong endpoint or proxy is reported quickly.
type network struct {
	client aws.HTTPClient
	clock  clock.Clock
	// notice tells the user why a command is delayed.
	notice atomic.Pointer[func(diag.Text)]

	endpoint atomic.Pointer[url.URL]
	// probing is a lock, which one of the waiting requests holds. It protects offlineSince, which is zero while the machine is online.
	probing      chan struct{}
	offlineSince time.Time
	// successes counts the probes that got a response.
	successes atomic.Int64
}

func newNetwork(client aws.HTTPClient, clk clock.Clock) *network {
	return &network{client: client, clock: clk, probing: make(chan struct{}, 1)}
}

// responded records an endpoint that can be probed.
func (n *network) responded(at *url.URL) {
	n.endpoint.Store(&url.URL{Scheme: at.Scheme, Host: at.Host, Path: "/"})
}

// await returns when the machine is online, or when wanted returns false.
func (n *network) await(ctx context.Context, wanted func() bool) error {
	before := n.successes.Load()
	select {
	case n.probing <- struct{}{}:
		defer func() { <-n.probing }()
	case <-ctx.Done():
		return ctx.Err()
	}
	for n.endpoint.Load() != nil && n.successes.Load() == before && wanted() {
		now := n.clock.Now().UTC() // UTC strips the monotonic clock, which stops while the machine sleeps.
		switch {
		case !n.offlineSince.IsZero() && now.Sub(n.offlineSince) > offlineLimit:
			return errOfflineTooLong
		case n.probe(ctx):
			n.offlineSince = time.Time{}
			n.successes.Add(1)
			return nil
		case n.offlineSince.IsZero() && ctx.Err() == nil:
			n.offlineSince = now
			n.notify(fmt.Sprintf("This machine is offline. The command waits for the network for up to %.0f minutes.", offlineLimit.Minutes()))
		}
		if err := n.clock.Sleep(ctx, probeInterval); err != nil {
			return err
		}
	}
	return nil
}

// probe reports whether the endpoint responds. The request is not signed, and any status will do.
func (n *network) probe(ctx context.Context) bool {
	ctx, cancel := context.WithTimeout(ctx, probeDeadline)
	defer cancel()
	r, err := http.NewRequestWithContext(ctx, http.MethodHead, n.endpoint.Load().String(), http.NoBody)
	if err != nil {
		return false
	}
	response, err := n.client.Do(r)
	if err == nil {
		_ = response.Body.Close() // The body is empty.
	}
	return err == nil
}

func (n *network) notify(message string) {
	if notice := n.notice.Load(); notice != nil {
		(*notice)(diag.Say(message))
	}
}
