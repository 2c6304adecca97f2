package connections

import (
	"cmp"
	"context"
	"net"
	"net/http"
	"net/url"
	"slices"
	"sync"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
)

// spareLifetime is how long a spare connection stays open after its last request has begun, or without one.
const spareLifetime = 15 * time.Second

// Spares has connections that were opened before their first request, which therefore does not wait for the two round trips of TCP and
// TLS. Opening one sends no request. A request that finds no free spare uses the ordinary pool of its client.
//
// Spares is safe for concurrent use. A nil Spares opens nothing.
type Spares struct {
	// dialer has the settings of the client, and next is its ordinary pool.
	dialer *http.Transport
	next   http.RoundTripper

	mu       sync.Mutex
	byOrigin map[origin][]*spare
}

type origin struct{ scheme, address string }

// spare is one connection. Spares.mu protects its fields.
type spare struct {
	// conn is nil while the connection is being opened.
	conn *http.ClientConn
	// used is on the wall clock, because the monotonic clock stops while a machine sleeps.
	used time.Time
}

func originOf(u *url.URL) origin {
	port := "443"
	if u.Scheme == "http" {
		port = "80"
	}
	return origin{u.Scheme, net.JoinHostPort(u.Hostname(), cmp.Or(u.Port(), port))}
}

// newSpares takes over dialer, which is a copy of the transport of next.
func newSpares(dialer *http.Transport, next http.RoundTripper) *Spares {
	// With the SDK's limit, net/http panics when a connection from NewClientConn closes, because it has not counted that connection.
	dialer.MaxConnsPerHost = 0

	return &Spares{dialer: dialer, next: next, byOrigin: map[origin][]*spare{}}
}

// SparesOf returns the spare connections of a client from Shared or Configure. It returns nil if that client does not open its own
// connections.
func SparesOf(shared aws.HTTPClient) *Spares {
	if c, ok := shared.(*client); ok {
		return c.spares
	}
	return nil
}

// Open begins to open connections to an endpoint, until it has n spare ones. It ignores errors, which a later request meets itself. It
// does nothing if endpoint is nil, or is reached through a proxy.
func (s *Spares) Open(endpoint *url.URL, n int) {
	if s == nil || endpoint == nil || s.usesProxy(endpoint) {
		return
	}

	to := originOf(endpoint)
	s.mu.Lock()
	defer s.mu.Unlock()
	s.byOrigin[to] = slices.DeleteFunc(s.byOrigin[to], func(c *spare) bool { return c.conn != nil && c.conn.Err() != nil })
	for len(s.byOrigin[to]) < min(n, idlePerHost) {
		c := &spare{}
		s.byOrigin[to] = append(s.byOrigin[to], c)
		go s.keep(to, c)
	}
}

// usesProxy also asks without the port, as Transport.NewClientConn does.
func (s *Spares) usesProxy(endpoint *url.URL) bool {
	if s.dialer.Proxy == nil {
		return false
	}
	return slices.ContainsFunc([]string{endpoint.Host, endpoint.Hostname()}, func(host string) bool {
		proxy, err := s.dialer.Proxy(&http.Request{URL: &url.URL{Scheme: endpoint.Scheme, Host: host}})
		return proxy != nil || err != nil
	})
}

// keep opens a connection, and arranges for it to be closed once it is no longer used.
func (s *Spares) keep(to origin, c *spare) {
	ctx, cancel := context.WithTimeout(context.Background(), spareLifetime)
	defer cancel()
	conn, err := s.dialer.NewClientConn(ctx, to.scheme, to.address)

	// A server with HTTP/2 is left to the ordinary pool. Only that repeats the requests which the server has not begun when it retires a
	// connection.
	multiplexes := err == nil && conn.Available() > 1
	if multiplexes {
		_ = conn.Close() // It has had no request.
	}

	s.mu.Lock()
	defer s.mu.Unlock()
	if err != nil || multiplexes {
		s.remove(to, c)
		return
	}
	c.conn = conn
	c.used = time.Now().UTC()
	time.AfterFunc(spareLifetime, func() { s.expire(to, c) })
}

// expire closes a connection that is no longer used, and otherwise checks it again later.
func (s *Spares) expire(to origin, c *spare) {
	s.mu.Lock()
	if c.isRecent() || c.conn.InFlight() > 0 {
		time.AfterFunc(spareLifetime, func() { s.expire(to, c) })
		s.mu.Unlock()
		return
	}
	s.remove(to, c)
	s.mu.Unlock()

	_ = c.conn.Close() // No request is affected.
}

func (c *spare) isRecent() bool { return time.Since(c.used) < spareLifetime }

// remove must be called with mu locked.
func (s *Spares) remove(to origin, c *spare) {
	s.byOrigin[to] = slices.DeleteFunc(s.byOrigin[to], func(other *spare) bool { return other == c })
}

// reserve returns a connection that is ready for one request, or nil.
func (s *Spares) reserve(to origin) *http.ClientConn {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, c := range s.byOrigin[to] {
		if c.conn != nil && c.isRecent() && c.conn.Reserve() == nil {
			c.used = time.Now().UTC()
			return c.conn
		}
	}
	return nil
}

// RoundTrip implements http.RoundTripper. Like the ordinary pool, it repeats a read whose connection turns out to be closed.
func (s *Spares) RoundTrip(r *http.Request) (*http.Response, error) {
	if r.Context().Err() != nil { // A request that is already cancelled must not be sent.
		return s.next.RoundTrip(r)
	}
	conn := s.reserve(originOf(r.URL))
	if conn == nil {
		return s.next.RoundTrip(r)
	}

	response, err := conn.RoundTrip(r)
	reads := r.Method == http.MethodGet || r.Method == http.MethodHead
	bodiless := r.Body == nil || r.Body == http.NoBody
	if err != nil && reads && bodiless {
		return s.next.RoundTrip(r)
	}
	return response, err
}
