package connections_test

import (
	"context"
	"crypto/tls"
	"net"
	"net/http"
	"net/http/httptest"
	"net/url"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	awshttp "github.com/aws/aws-sdk-go-v2/aws/transport/http"

	"github.com/slipway-cdk/slipway/pkg/aws/connections"
)

const (
	handshake    = 200 * time.Millisecond
	responseTime = 100 * time.Millisecond
)

var farEndpoint = &url.URL{Scheme: "http", Host: "aws.invalid"}

// farServer is a server in memory, whose connections and responses take time.
type farServer struct {
	*testing.T
	network  *line
	spares   *connections.Spares
	send     func(*http.Request) (*http.Response, error)
	requests atomic.Int32
	open     atomic.Int32
	// hangUps is how many requests get a closed connection in place of a response.
	hangUps atomic.Int32
}

func withFarServer(t *testing.T, proxy *url.URL, test func(*farServer)) {
	synctest.Test(t, func(t *testing.T) {
		s := &farServer{T: t, network: &line{accepted: make(chan net.Conn)}}
		server := &http.Server{Handler: s, ReadHeaderTimeout: time.Hour, ConnState: func(_ net.Conn, state http.ConnState) {
			s.open.Add(map[http.ConnState]int32{http.StateNew: 1, http.StateClosed: -1}[state])
		}}
		go func() { _ = server.Serve(s.network) }()
		defer func() { _ = server.Close() }()

		client := connections.Shared(awshttp.NewBuildableClient().WithTransportOptions(func(t *http.Transport) {
			t.Proxy = http.ProxyURL(proxy)
			t.DialContext = func(ctx context.Context, network, address string) (net.Conn, error) {
				time.Sleep(handshake)
				return s.network.dial(ctx, network, address)
			}
		}))
		s.spares = connections.SparesOf(client)
		s.send = client.Do
		test(s)
	})
}

func (s *farServer) ServeHTTP(http.ResponseWriter, *http.Request) {
	s.requests.Add(1)
	if s.hangUps.Add(-1) >= 0 {
		panic(http.ErrAbortHandler)
	}
	time.Sleep(responseTime)
}

func (s *farServer) openSpares(n int) {
	s.spares.Open(farEndpoint, n)
	time.Sleep(handshake)
	synctest.Wait()
}

func (s *farServer) request(method string) error {
	r, err := http.NewRequestWithContext(s.Context(), method, farEndpoint.String(), nil)
	if err != nil {
		return err
	}
	response, err := s.send(r)
	if err != nil {
		return err
	}
	return response.Body.Close()
}

// burst sends n requests at once, and returns how long they take.
func (s *farServer) burst(n int) time.Duration {
	began := time.Now()
	var requests sync.WaitGroup
	for range n {
		requests.Go(func() {
			if err := s.request(http.MethodPost); err != nil {
				s.Error(err)
			}
		})
	}
	requests.Wait()
	synctest.Wait()
	return time.Since(began)
}

func TestRequestsOnSpareConnectionsWaitForNoHandshake(t *testing.T) {
	withFarServer(t, nil, func(s *farServer) {
		s.openSpares(3)
		s.openSpares(5)
		if n := s.requests.Load(); n != 0 {
			s.Errorf("opening has sent %d requests, want none", n)
		}

		for range 2 {
			if took := s.burst(5); took != responseTime {
				s.Errorf("five requests took %s, want %s", took, responseTime)
			}
		}
		if n := s.network.dialed.Load(); n != 5 {
			s.Errorf("%d connections were opened, want 5", n)
		}

		if took := s.burst(6); took != handshake+responseTime {
			s.Errorf("six requests took %s, want the last one to open its own connection", took)
		}
	})
}

func TestOnlyUnusedSpareConnectionsAreClosed(t *testing.T) {
	withFarServer(t, nil, func(s *farServer) {
		s.openSpares(5)
		for range 6 {
			time.Sleep(10 * time.Second)
			s.burst(1)
		}

		if n := s.open.Load(); n != 1 {
			s.Errorf("%d connections are open, want 1", n)
		}
		if n := s.network.dialed.Load(); n != 5 {
			s.Errorf("%d connections were opened, want 5", n)
		}
	})
}

func TestOnlyAReadIsRepeatedWhenASpareConnectionBreaks(t *testing.T) {
	for method, repeated := range map[string]bool{http.MethodGet: true, http.MethodPost: false, http.MethodDelete: false} {
		withFarServer(t, nil, func(s *farServer) {
			s.openSpares(1)
			s.hangUps.Store(1)

			if err := s.request(method); (err == nil) != repeated {
				s.Errorf("%s got error %v, want it to be repeated: %t", method, err, repeated)
			}
		})
	}
}

// requestOverTLS opens a spare connection and sends a request. It returns the request's protocol and the number of all connections.
func requestOverTLS(t *testing.T, hasHTTP2 bool) (protocol string, opened int32) {
	server := httptest.NewTestServer(t, http.NotFoundHandler())
	server.EnableHTTP2 = hasHTTP2
	fake := server.Client().Transport.(*http.Transport)
	var dials atomic.Int32
	client := connections.Shared(awshttp.NewBuildableClient().WithTransportOptions(func(t *http.Transport) {
		t.Proxy = nil
		t.DialContext = func(ctx context.Context, network, address string) (net.Conn, error) {
			dials.Add(1)
			conn, err := fake.DialTLSContext(ctx, network, address)
			return conn.(*tls.Conn).NetConn(), err
		}
		t.TLSClientConfig = fake.TLSClientConfig.Clone()
	}))
	connections.SparesOf(client).Open(&url.URL{Scheme: "https", Host: "example.com"}, 1)
	synctest.Wait()

	r, err := http.NewRequestWithContext(t.Context(), http.MethodPost, "https://example.com/", nil)
	if err != nil {
		t.Fatal(err)
	}
	response, err := client.Do(r)
	if err != nil {
		t.Fatal(err)
	}
	_ = response.Body.Close()
	return response.Proto, dials.Load()
}

func TestASpareConnectionUsesTLS(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		if _, opened := requestOverTLS(t, false); opened != 1 {
			t.Errorf("%d connections were opened, want only the spare one", opened)
		}
	})
}

func TestAServerWithHTTP2IsLeftToTheOrdinaryPool(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		protocol, opened := requestOverTLS(t, true)

		if protocol != "HTTP/2.0" {
			t.Errorf("the request has used %s, want HTTP/2.0", protocol)
		}
		if opened != 2 {
			t.Errorf("%d connections were opened, want the spare one and another", opened)
		}
	})
}

func TestNoSpareConnectionIsOpenedBehindAProxy(t *testing.T) {
	withFarServer(t, &url.URL{Scheme: "http", Host: "proxy.invalid"}, func(s *farServer) {
		s.openSpares(5)
		if n := s.network.dialed.Load(); n != 0 {
			s.Errorf("%d connections were opened, want none", n)
		}
	})
}
