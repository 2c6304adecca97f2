// Package sdktest lets the tests of SDK providers supply the services' responses.
package sdktest

import (
	"cmp"
	"io"
	"net/http"
	"strings"
	"testing"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/credentials"

	"github.com/slipway-cdk/slipway/pkg/lib/clock"
	"github.com/slipway-cdk/slipway/pkg/providers/sdk"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
)

// Service is a fake service. It receives a request and the request's body, and returns the response.
type Service func(r *http.Request, sent string) (status int, answer string)

// Do implements aws.HTTPClient.
func (s Service) Do(r *http.Request) (*http.Response, error) {
	var sent []byte
	if r.Body != nil {
		var err error
		if sent, err = io.ReadAll(r.Body); err != nil {
			return nil, err
		}
	}
	status, answer := s(r, string(sent))
	return &http.Response{StatusCode: status, Header: http.Header{}, Body: io.NopCloser(strings.NewReader(answer)), Request: r}, nil
}

// Provider returns a type's provider, which sends its requests to s.
func Provider(t *testing.T, types sdk.Set, typeName string, clk clock.Clock, s Service) provider.Provider {
	t.Helper()
	p := types.Providers(sdk.Env{Clock: clk, Config: func(_, region string) aws.Config {
		region = cmp.Or(region, "eu-west-1")
		return aws.Config{Region: region, HTTPClient: s, Credentials: credentials.NewStaticCredentialsProvider("a", "b", "")}
	}})[typeName]
	if p == nil {
		t.Fatalf("there is no provider of %s", typeName)
	}
	return p
}
