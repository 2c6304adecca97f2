// Package faultproxy is a proxy between clients and an AWS emulator that injects network and service faults into selected requests. It
// can throttle or fail a request, drop or truncate its response, stall it, or deliver it late or twice. Every injected error uses the
// wire protocol of the requested service.
package faultproxy

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptrace"
	"net/http/httputil"
	"net/textproto"
	"net/url"
	"slices"
	"strings"
	"sync"
)

// Fault is what happens to a call.
type Fault string

// The faults. With Throttled, Failing, Unavailable and Held, the call never reaches the service.
const (
	// None forwards the call.
	None Fault = ""
	// Throttled responds with the service's throttling error.
	Throttled Fault = "throttled"
	// Failing responds with the service's internal error (500).
	Failing Fault = "failing"
	// Unavailable responds with a 503 page that is not in the service's protocol, as a load balancer would.
	Unavailable Fault = "unavailable"
	// Lost forwards the call, and closes the connection without a response.
	Lost Fault = "lost"
	// Held sends no response until the caller gives up.
	Held Fault = "held"
	// Late closes the connection, and forwards the call only after the service has handled the following call.
	Late Fault = "late"
	// Twice forwards the call normally, and forwards it again after the service has handled the following call.
	Twice Fault = "twice"
	// Cut forwards the call, and closes the connection in the middle of the response.
	Cut Fault = "cut"
)

// OperationHeader lets a caller specify the operation name, because a REST request does not contain it. The proxy does not forward this
// header.
const OperationHeader = "X-Faultproxy-Operation"

// Call is a call that the proxy has received.
type Call struct {
	// N is the call's sequence number. Numbering restarts at 1 whenever Proxy.Use is called.
	N int
	// Service is the signing name: "sqs".
	Service string
	// Operation is the API operation, such as "CreateQueue". For a REST call without OperationHeader, it is the method and path.
	Operation string
	Fault     Fault
}

// Proxy is a running proxy. It is safe for concurrent use.
type Proxy struct {
	target   *url.URL
	listener net.Listener
	server   *http.Server
	next     *http.Transport

	mu      sync.Mutex
	rule    func(Call) Fault
	calls   []Call
	pending []delivery // requests with the fault Late or Twice that still have to be forwarded
	failed  error      // the error from calling the emulator
	account *account   // nil unless eventual consistency is simulated
}

// delivery is a buffered copy of an HTTP request, which the proxy can send to the emulator any number of times.
type delivery struct {
	method, uri, host string
	header            http.Header
	body              []byte
}

// Start starts a proxy for the service at target, on a loopback port.
func Start(target string) (*Proxy, error) {
	u, err := url.Parse(target)
	if err != nil {
		return nil, fmt.Errorf("the address of the emulator: %w", err)
	}
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		return nil, fmt.Errorf("starting the proxy: %w", err)
	}
	p := &Proxy{target: u, listener: l, next: &http.Transport{DisableCompression: true, MaxIdleConnsPerHost: 64}}
	p.server = &http.Server{Handler: p} //nolint:gosec // no timeouts are needed, because the only clients are this process's tests
	go func() { _ = p.server.Serve(l) }()
	return p, nil
}

// URL is the proxy's address.
func (p *Proxy) URL() string { return "http://" + p.listener.Addr().String() }

// Close stops the proxy and closes its connections.
func (p *Proxy) Close() error {
	err := p.server.Close()
	p.next.CloseIdleConnections()
	return err
}

// Use sets the callback that chooses each call's fault. With a nil callback, all calls are forwarded. Use first forwards any delayed
// requests (see Deliver), and it clears the list of recorded calls.
func (p *Proxy) Use(rule func(Call) Fault) {
	p.Deliver()
	p.mu.Lock()
	defer p.mu.Unlock()
	p.rule = rule
	p.calls = nil
}

// Calls returns the calls since the last Use.
func (p *Proxy) Calls() []Call {
	p.mu.Lock()
	defer p.mu.Unlock()
	return slices.Clone(p.calls)
}

// Err returns the error from a call that could not reach the emulator, or nil.
func (p *Proxy) Err() error {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.failed
}

// Deliver forwards the pending Late and Twice requests now.
func (p *Proxy) Deliver() {
	p.mu.Lock()
	late := p.pending
	p.pending = nil
	p.mu.Unlock()
	for _, d := range late {
		if a, err := p.send(context.Background(), d); err == nil {
			a.discard()
		}
	}
}

// Transport wraps a client's transport so that tests don't have to wait for real timeouts. If the proxy withholds a response (the fault
// Held), the call fails immediately with a timeout error like that of net/http.
func (p *Proxy) Transport(next http.RoundTripper) http.RoundTripper {
	return timeoutTransport{next: next}
}

// statusHeld is the interim response that tells timeoutTransport which of its concurrent requests is held.
const statusHeld = http.StatusProcessing

type timeoutTransport struct {
	next http.RoundTripper
}

// RoundTrip implements http.RoundTripper.
func (i timeoutTransport) RoundTrip(r *http.Request) (*http.Response, error) {
	ctx, cancel := context.WithCancelCause(r.Context())
	ctx = httptrace.WithClientTrace(ctx, &httptrace.ClientTrace{Got1xxResponse: func(status int, _ textproto.MIMEHeader) error {
		if status == statusHeld {
			cancel(errClientTimeout)
		}
		return nil
	}})

	response, err := i.next.RoundTrip(r.WithContext(ctx))
	if err != nil {
		cancel(nil)
		return nil, err
	}
	response.Body = &body{ReadCloser: response.Body, done: func() { cancel(nil) }}
	return response, nil
}

// errClientTimeout is what net/http returns for a call that took too long: a net.Error that is a timeout.
var errClientTimeout error = timeout{}

type timeout struct{}

func (timeout) Error() string   { return "the caller has waited long enough" }
func (timeout) Timeout() bool   { return true }
func (timeout) Temporary() bool { return true }

// body cancels a request's context after its response has been read.
type body struct {
	io.ReadCloser
	done func()
}

func (b *body) Close() error {
	defer b.done()
	return b.ReadCloser.Close()
}

// ServeHTTP implements http.Handler.
func (p *Proxy) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	content, err := io.ReadAll(r.Body)
	if err != nil {
		panic(http.ErrAbortHandler) // the caller is gone
	}
	d := delivery{method: r.Method, uri: r.URL.RequestURI(), host: r.Host, header: r.Header.Clone(), body: content}
	from := apiCallOf(d)
	d.header.Del(OperationHeader)
	fault, propagationError := p.chooseFault(d, from)
	switch fault {
	case Unheard:
		w.Header().Set(FaultHeader, string(fault))
		from.writeError(w, propagationError.refusal, propagationError.message)
		return
	case Throttled:
		from.throttle(w)
		return
	case Failing:
		from.fail(w)
		return
	case Unavailable:
		w.Header().Set("Content-Type", "text/html")
		w.WriteHeader(http.StatusServiceUnavailable)
		_, _ = io.WriteString(w, "<html><body><h1>503 Service Unavailable</h1></body></html>")
		return
	case Held:
		w.WriteHeader(statusHeld)
		<-r.Context().Done()
		panic(http.ErrAbortHandler)
	case Late:
		p.deliverLater(d)
		panic(http.ErrAbortHandler) // closes the connection
	}
	if old := p.stale(d, from); old != nil && fault == None {
		old.writeTo(w)
		return
	}
	a, err := p.send(context.WithoutCancel(r.Context()), d)
	if err != nil {
		p.mu.Lock()
		p.failed = err
		p.mu.Unlock()
		panic(http.ErrAbortHandler)
	}
	p.recordCall(d, from, a)
	// Forward the delayed and duplicated requests now: after this call has taken effect, but before its caller gets the response.
	p.Deliver()
	switch fault {
	case Lost:
		a.discard()
		panic(http.ErrAbortHandler)
	case Cut:
		a.writeTruncated(w)
		panic(http.ErrAbortHandler)
	case Twice:
		p.deliverLater(d)
	}
	a.writeTo(w)
}

// chooseFault records a call and chooses its fault.
func (p *Proxy) chooseFault(d delivery, from apiCall) (Fault, propagationError) {
	p.mu.Lock()
	defer p.mu.Unlock()
	c := Call{N: len(p.calls) + 1, Service: from.service, Operation: from.operation}
	if p.rule != nil {
		c.Fault = p.rule(c)
	}
	var u propagationError
	if c.Fault == None && p.account != nil {
		var refused bool
		if u, refused = p.account.propagationError(d, from); refused {
			c.Fault = Unheard
		}
	}
	p.calls = append(p.calls, c)
	return c.Fault, u
}

// stale simulates a list request that does not show new resources yet, by returning an earlier response to the same request. It returns nil
// if the request should get a current response.
func (p *Proxy) stale(d delivery, from apiCall) *bufferedResponse {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.account == nil {
		return nil
	}
	return p.account.stale(d, from)
}

// recordCall records a successful call for the simulation of eventual consistency.
func (p *Proxy) recordCall(d delivery, from apiCall, a *bufferedResponse) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.account != nil && a.response.StatusCode/100 == 2 {
		p.account.recordChanges(d, from, a)
	}
}

func (p *Proxy) deliverLater(d delivery) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.pending = append(p.pending, d)
}

// send forwards a request.
func (p *Proxy) send(ctx context.Context, d delivery) (*bufferedResponse, error) {
	r, err := http.NewRequestWithContext(ctx, d.method, strings.TrimSuffix(p.target.String(), "/")+d.uri, bytes.NewReader(d.body))
	if err != nil {
		return nil, err
	}
	r.Header = d.header.Clone()
	r.Host = d.host
	for _, name := range []string{"Connection", "Expect", "Transfer-Encoding"} {
		r.Header.Del(name)
	}
	response, err := p.next.RoundTrip(r)
	if err != nil {
		return nil, fmt.Errorf("passing a call on: %w", err)
	}
	defer response.Body.Close()
	content, err := io.ReadAll(response.Body)
	if err != nil {
		return nil, fmt.Errorf("reading the answer of a call: %w", err)
	}
	return &bufferedResponse{response: response, body: content, head: d.method == http.MethodHead}, nil
}

// bufferedResponse is the service's buffered response.
type bufferedResponse struct {
	response *http.Response
	body     []byte
	head     bool
}

func (*bufferedResponse) discard() {}

// writeTo writes the response to the caller.
func (a *bufferedResponse) writeTo(w http.ResponseWriter) {
	for name, values := range a.response.Header {
		if name != "Connection" && name != "Transfer-Encoding" {
			w.Header()[name] = values
		}
	}
	w.WriteHeader(a.response.StatusCode)
	if !a.head {
		_, _ = w.Write(a.body)
	}
}

// writeTruncated writes the response up to the middle of its body, or to the middle of its headers if it has no body.
func (a *bufferedResponse) writeTruncated(w http.ResponseWriter) {
	hijacker, ok := w.(http.Hijacker)
	if !ok {
		return
	}
	conn, _, err := hijacker.Hijack()
	if err != nil {
		return
	}
	defer conn.Close() //nolint:errcheck // the connection is dropped on purpose, so an error does not matter
	whole := *a.response
	whole.Body, whole.ContentLength, whole.TransferEncoding = io.NopCloser(bytes.NewReader(a.body)), int64(len(a.body)), nil
	head, err := httputil.DumpResponse(&whole, false)
	if err != nil {
		return
	}
	if len(a.body) == 0 || a.head {
		_, _ = conn.Write(head[:len(head)/2])
		return
	}
	_, _ = conn.Write(append(head, a.body[:len(a.body)/2]...))
}
