package main

import (
	"bytes"
	"context"
	"errors"
	"io"
	"maps"
	"net"
	"net/http"
	"net/http/httptest"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/slipway-cdk/slipway/internal/emulators/faultproxy"
)

// call is a request that has passed the proxy.
type call struct {
	service, operation string
	began, ended       time.Time
	// trip says which of the process's sequential round trips this request belongs to. It is set only while the proxy counts round trips
	// (see lockstep).
	trip int
}

// handshakes is how many round trips a new connection costs: one for TCP, and one for TLS 1.3.
const handshakes = 2

// endpointSuffixes are appended to AWS_ENDPOINT_URL to form variable names such as AWS_ENDPOINT_URL_S3. Each variable points to a different
// port of the proxy. A tool then needs separate connections for each service, as it does on AWS.
var endpointSuffixes = []string{"", "_S3", "_STS", "_IAM", "_LAMBDA", "_SQS", "_SNS", "_SSM", "_DYNAMODB", "_CLOUDWATCH_LOGS", "_CLOUDFORMATION"}

// latencyProxy is a proxy in front of the emulator that delays and records every request.
type latencyProxy struct {
	next   *faultproxy.Proxy
	server *http.Server
	// endpoints are the environment variables that point clients at the proxy.
	endpoints []string
	// steps is set while the proxy counts round trips instead of simulating latency. The proxy then adds no delay, and leaves it to this
	// lockstep value to decide when each response is sent.
	steps atomic.Pointer[lockstep]

	mu      sync.Mutex
	latency time.Duration
	calls   []*call
	// account serves the delayed requests. It is next, or a handler in front of that.
	account http.Handler
}

// openedKey is the context key of the time at which a request's connection was accepted.
type openedKey struct{}

// startLatencyProxy starts a proxy that adds no latency yet.
func startLatencyProxy(emulator string) (*latencyProxy, error) {
	next, err := faultproxy.Start(emulator)
	if err != nil {
		return nil, err
	}
	p := &latencyProxy{next: next, account: next}
	p.server = &http.Server{Handler: p, ConnContext: func(ctx context.Context, _ net.Conn) context.Context {
		return context.WithValue(ctx, openedKey{}, time.Now())
	}}
	for _, suffix := range endpointSuffixes {
		l, err := net.Listen("tcp", "127.0.0.1:0")
		if err != nil {
			return nil, errors.Join(err, p.stop())
		}
		p.endpoints = append(p.endpoints, "AWS_ENDPOINT_URL"+suffix+"=http://"+l.Addr().String())
		go func() { _ = p.server.Serve(l) }()
	}
	return p, nil
}

// setLatency sets the simulated round-trip time.
func (p *latencyProxy) setLatency(away time.Duration) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.latency = away
}

// setAccount puts a handler in front of the emulator.
func (p *latencyProxy) setAccount(account http.Handler) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.account = account
}

func (p *latencyProxy) stop() error { return errors.Join(p.server.Close(), p.next.Close()) }

// ServeHTTP implements http.Handler.
func (p *latencyProxy) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	body, err := io.ReadAll(r.Body)
	if err != nil {
		panic(http.ErrAbortHandler) // the client has disconnected
	}
	r.Body = io.NopCloser(bytes.NewReader(body))
	c := &call{}
	c.service, c.operation = faultproxy.Name(r, body)
	if prefix := r.URL.Query().Get("prefix"); prefix != "" {
		c.operation += "?prefix=" + prefix
	}
	p.mu.Lock()
	c.began = time.Now()
	opened, _ := r.Context().Value(openedKey{}).(time.Time)
	delay := p.latency + max(0, handshakes*p.latency-c.began.Sub(opened))
	c.ended = c.began.Add(delay)
	p.calls = append(p.calls, c)
	account := p.account
	p.mu.Unlock()
	if steps := p.steps.Load(); steps != nil {
		response := httptest.NewRecorder()
		trip := steps.hold(r.Context(), func() { account.ServeHTTP(response, r.WithContext(context.WithoutCancel(r.Context()))) })
		p.mu.Lock()
		c.trip = trip
		p.mu.Unlock()
		maps.Copy(w.Header(), response.Header())
		w.WriteHeader(response.Code)
		_, _ = response.Body.WriteTo(w) // ignore the error, because the client may have disconnected
		return
	}
	time.Sleep(delay)
	account.ServeHTTP(w, r)
	p.mu.Lock()
	c.ended = time.Now()
	p.mu.Unlock()
}

// take returns the requests received since the previous call to take, in order of arrival.
func (p *latencyProxy) take() []call {
	p.next.Use(nil)
	p.mu.Lock()
	defer p.mu.Unlock()
	var calls []call
	for _, c := range p.calls {
		calls = append(calls, *c)
	}
	p.calls = nil
	return calls
}

// byService counts requests by the signing name of their service.
func byService(calls []call) map[string]int {
	counts := map[string]int{}
	for _, c := range calls {
		counts[c.service]++
	}
	return counts
}

// roundTrips returns the length of the longest series of requests that don't overlap in time. This count is much less sensitive to machine
// load than a duration is.
func roundTrips(calls []call) (n int) {
	var last time.Time
	for _, c := range slices.SortedFunc(slices.Values(calls), func(a, b call) int { return a.ended.Compare(b.ended) }) {
		if !c.began.Before(last) {
			n++
			last = c.ended
		}
	}
	return n
}
