package connections_test

import (
	"bytes"
	"context"
	"errors"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"testing"
	"testing/synctest"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/credentials"
	"github.com/aws/aws-sdk-go-v2/credentials/logincreds"
	"github.com/aws/aws-sdk-go-v2/credentials/processcreds"
	"github.com/aws/aws-sdk-go-v2/credentials/stscreds"
	"github.com/aws/aws-sdk-go-v2/service/sqs"
	smithyhttp "github.com/aws/smithy-go/transport/http"

	"github.com/slipway-cdk/slipway/pkg/aws/connections"
	"github.com/slipway-cdk/slipway/pkg/aws/jsonapi"
	"github.com/slipway-cdk/slipway/pkg/lib/clock"
)

// slowReader pauses before each KiB, and fails as a connection does when its request is cancelled.
type slowReader struct {
	ctx   context.Context
	pause time.Duration
	from  io.Reader
}

func (s slowReader) Read(p []byte) (int, error) {
	if err := (clock.Real{}).Sleep(s.ctx, s.pause); err != nil {
		return 0, err
	}
	return s.from.Read(p[:min(len(p), 1<<10)])
}

func TestOnlyARequestWithoutProgressIsGivenUp(t *testing.T) {
	const slow, never = 50 * time.Second, 24 * time.Hour
	const invoke = "/2015-03-31/functions/f/invocations"
	for name, c := range map[string]struct {
		path                               string
		size                               int
		upload, response, reader, download time.Duration
		givenUpAfter                       time.Duration
	}{
		"no response":                      {response: never, givenUpAfter: time.Minute},
		"an upload that stops":             {size: 4 << 10, upload: never, givenUpAfter: time.Minute},
		"a download that stops":            {download: never, givenUpAfter: time.Minute},
		"an invocation without a response": {path: invoke, response: never, givenUpAfter: 16 * time.Minute},
		"a long invocation":                {path: invoke, response: 15 * time.Minute},
		"slow transfers":                   {size: 100 << 10, upload: slow, download: slow},
		"an upload that waits in a buffer": {size: 4 << 20, response: 4 * time.Minute},
		"a caller that reads late":         {reader: time.Hour},
	} {
		synctest.Test(t, func(t *testing.T) {
			client := connections.Shared(smithyhttp.ClientDoFunc(func(r *http.Request) (*http.Response, error) {
				_, err := io.Copy(io.Discard, slowReader{r.Context(), c.upload, r.Body})
				if err := errors.Join(err, clock.Real{}.Sleep(r.Context(), c.response)); err != nil {
					return nil, err
				}
				return &http.Response{Body: io.NopCloser(slowReader{r.Context(), c.download, bytes.NewReader(make([]byte, 100<<10))})}, nil
			}))
			began := time.Now()
			response, err := client.Do(httptest.NewRequestWithContext(t.Context(), http.MethodPost, "http://aws.invalid"+c.path, bytes.NewReader(make([]byte, c.size))))
			if err == nil {
				defer response.Body.Close()
				time.Sleep(c.reader)
				_, err = io.ReadAll(response.Body)
			}
			if c.givenUpAfter == 0 && err != nil {
				t.Errorf("%s: the request has failed: %v", name, err)
			}
			if took := time.Since(began); c.givenUpAfter > 0 && (!os.IsTimeout(err) || took != c.givenUpAfter) {
				t.Errorf("%s: got %v after %s, want a timeout after %s", name, err, took, c.givenUpAfter)
			}
		})
	}
}

// serving returns a configuration whose requests go to a handler.
func serving(handler http.HandlerFunc) aws.Config {
	return connections.Configure(connections.Configure(aws.Config{
		Region: "eu-west-1", Credentials: credentials.NewStaticCredentialsProvider("id", "secret", ""),
		HTTPClient: smithyhttp.ClientDoFunc(func(r *http.Request) (*http.Response, error) {
			response := httptest.NewRecorder()
			handler(response, r)
			return response.Result(), r.Context().Err()
		}),
	}))
}

func TestTheSDKRepeatsAnUnansweredRequest(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		requests := 0
		_, err := sqs.NewFromConfig(serving(func(_ http.ResponseWriter, r *http.Request) {
			requests++
			if requests == 1 {
				<-r.Context().Done()
			}
		})).ListQueues(t.Context(), &sqs.ListQueuesInput{})
		if err != nil || requests != 2 {
			t.Errorf("got %v after %d requests, want success after 2", err, requests)
		}
	})
}

func TestOneResponseCorrectsTheClockOfEveryClient(t *testing.T) {
	for _, offset := range []time.Duration{7 * time.Minute, -3 * time.Hour} {
		synctest.Test(t, func(t *testing.T) {
			rejected := 0
			cfg := serving(func(w http.ResponseWriter, r *http.Request) {
				now := time.Now().Add(offset)
				w.Header().Set("Date", now.UTC().Format(http.TimeFormat))
				if signed, _ := time.Parse("20060102T150405Z", r.Header.Get("X-Amz-Date")); now.Sub(signed).Abs() > 5*time.Minute {
					rejected++
					w.WriteHeader(http.StatusForbidden)
				}
			})
			cfg.Retryer = func() aws.Retryer { return aws.NopRetryer{} }
			_, first := sqs.NewFromConfig(cfg).ListQueues(t.Context(), &sqs.ListQueuesInput{})
			_, second := sqs.NewFromConfig(cfg).ListQueues(t.Context(), &sqs.ListQueuesInput{})
			_, third := jsonapi.New(cfg, "ecs").Call(t.Context(), "DescribeClusters", jsonapi.Doc{})
			if err := errors.Join(first, second, third); err != nil || rejected != 1 {
				t.Errorf("with an offset of %s, %d requests were rejected, want 1: %v", offset, rejected, err)
			}
		})
	}
}

func TestTheExpiryOfCredentialsIsGivenByThisMachinesClock(t *testing.T) {
	for _, c := range []struct {
		source       string
		offset, want time.Duration
	}{
		{stscreds.ProviderName, 3 * time.Hour, -3 * time.Hour},
		{stscreds.ProviderName, -3 * time.Hour, 3 * time.Hour},
		{logincreds.ProviderName, 3 * time.Hour, 0},
		{logincreds.ProviderName, -3 * time.Hour, 0},
		{processcreds.ProviderName, 3 * time.Hour, 0},
		{processcreds.ProviderName, -3 * time.Hour, 3 * time.Hour},
	} {
		synctest.Test(t, func(t *testing.T) {
			cfg := serving(func(w http.ResponseWriter, _ *http.Request) {
				w.Header().Set("Date", time.Now().Add(c.offset).UTC().Format(http.TimeFormat))
			})
			_, err := sqs.NewFromConfig(cfg).ListQueues(t.Context(), &sqs.ListQueuesInput{})
			if got := time.Until(connections.Expiry(cfg.HTTPClient, aws.Credentials{Source: c.source, Expires: time.Now()})); err != nil || got != c.want {
				t.Errorf("with an offset of %s, the expiry from %s has moved by %s, %v; want %s", c.offset, c.source, got, err, c.want)
			}
		})
	}
}
