package connections_test

import (
	"context"
	"errors"
	"net"
	"net/http"
	"net/http/httptest"
	"net/url"
	"testing"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/aws/retry"
	awshttp "github.com/aws/aws-sdk-go-v2/aws/transport/http"
	"github.com/aws/aws-sdk-go-v2/credentials"
	"github.com/aws/aws-sdk-go-v2/service/sqs"
	smithyhttp "github.com/aws/smithy-go/transport/http"

	"github.com/slipway-cdk/slipway/pkg/aws/awscall"
	"github.com/slipway-cdk/slipway/pkg/aws/connections"
	"github.com/slipway-cdk/slipway/pkg/aws/requestlog"
)

// serve returns the address of a server that responds to reads, refuses CONNECT, and drops the connection of any other request.
func serve(t *testing.T) *url.URL {
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		switch {
		case r.Method == http.MethodConnect:
			w.WriteHeader(http.StatusForbidden)
		case r.Header.Get("X-Amz-Target") != "AmazonSQS.ListQueues":
			panic(http.ErrAbortHandler)
		}
	}))
	t.Cleanup(server.Close)
	return &url.URL{Scheme: "http", Host: server.Listener.Addr().String()}
}

// dialing returns a client that gets only so many connections. Each request needs a new one, unless reuse is true.
func dialing(times int, reuse bool) aws.HTTPClient {
	return awshttp.NewBuildableClient().WithTransportOptions(func(t *http.Transport) {
		t.Proxy = nil
		t.DisableKeepAlives = !reuse
		t.DialContext = func(ctx context.Context, network, address string) (net.Conn, error) {
			if times--; times < 0 {
				return nil, errors.New("connection refused")
			}
			return new(net.Dialer).DialContext(ctx, network, address)
		}
	})
}

func TestAWriteIsUnsentOnlyIfNoTryGotAConnection(t *testing.T) {
	server := serve(t)
	proxied := awshttp.NewBuildableClient().WithTransportOptions(func(t *http.Transport) { t.Proxy = http.ProxyURL(server) })
	untraced := smithyhttp.ClientDoFunc(func(*http.Request) (*http.Response, error) { return nil, errors.New("offline") })

	for name, c := range map[string]struct {
		client   aws.HTTPClient
		endpoint string
		// wantHost is the host of the last try's ConnectError, if it has one.
		wantHost    string
		wantWritten bool
	}{
		"every connection is refused":            {dialing(0, false), server.String(), server.Host, false},
		"only the read before it is connected":   {dialing(1, false), server.String(), server.Host, false},
		"its first try is connected":             {dialing(2, false), server.String(), server.Host, true},
		"it reuses the connection of the read":   {dialing(1, true), server.String(), server.Host, true},
		"its responses are lost":                 {dialing(9, false), server.String(), "", true},
		"a proxy refuses CONNECT":                {proxied, "https://sqs.invalid", "sqs.invalid", false},
		"the client does not report connections": {untraced, server.String(), "", true},
	} {
		t.Run(name, func(t *testing.T) {
			client := sqs.NewFromConfig(connections.Configure(aws.Config{
				Region: "eu-west-1", BaseEndpoint: aws.String(c.endpoint), HTTPClient: c.client, Credentials: credentials.NewStaticCredentialsProvider("a", "b", ""),
				Retryer: func() aws.Retryer { return retry.AddWithMaxBackoffDelay(retry.NewStandard(), 1) },
			}))
			trail := requestlog.Continue(nil)
			ctx := trail.In(t.Context())

			_, _ = client.ListQueues(ctx, &sqs.ListQueuesInput{}) // Some cases fail it too.
			_, err := client.CreateQueue(ctx, &sqs.CreateQueueInput{QueueName: aws.String("jobs")})

			host := ""
			if unconnected, ok := errors.AsType[*awscall.ConnectError](err); ok {
				host = unconnected.Host
			}
			if host != c.wantHost {
				t.Errorf("the error names the host %q, want %q: %v", host, c.wantHost, err)
			}
			if got := trail.MayHaveWritten(); got != c.wantWritten {
				t.Errorf("MayHaveWritten is %v, want %v", got, c.wantWritten)
			}
		})
	}
}
