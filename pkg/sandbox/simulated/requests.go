package simulated

import (
	"net/http"
	"strings"
	"time"

	"github.com/slipway-cdk/slipway/pkg/aws/requestlog"
)

// recorded returns a client that records the requests to the sandbox's direct API, which don't pass through the SDK. base may be nil.
func recorded(base *http.Client, rec requestlog.Recorder) *http.Client {
	if base == nil {
		base = http.DefaultClient
	}
	client := *base
	if client.Transport == nil {
		client.Transport = http.DefaultTransport
	}
	client.Transport = recordingTransport{next: client.Transport, rec: rec}
	return &client
}

type recordingTransport struct {
	next http.RoundTripper
	rec  requestlog.Recorder
}

// RoundTrip implements http.RoundTripper.
func (t recordingTransport) RoundTrip(r *http.Request) (*http.Response, error) {
	// The body has all previous properties. The URL has those that the service's own API would get.
	if err := requestlog.Inspect((&http.Request{URL: r.URL}).WithContext(r.Context())); err != nil {
		return nil, err
	}

	sent := time.Now()
	response, err := t.next.RoundTrip(r)
	var code string
	if err == nil {
		code = response.Header.Get("X-Amzn-Errortype")
	}
	service, operation, _ := strings.Cut(r.Header.Get("X-Slipway-Target"), ".")
	t.rec.Record(r.Context(), service, operation, code, sent, response)
	return response, err
}
