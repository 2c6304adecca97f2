package s3client_test

import (
	"net/http"
	"net/http/httptest"
	"net/url"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/credentials"
	"github.com/aws/aws-sdk-go-v2/service/s3"
	smithyhttp "github.com/aws/smithy-go/transport/http"

	"github.com/slipway-cdk/slipway/pkg/aws/connections"
	"github.com/slipway-cdk/slipway/pkg/aws/s3client"
)

// configuration sends no request. Each response has the date of a clock that is ahead by offset.
func configuration(offset time.Duration) aws.Config {
	return connections.Configure(aws.Config{
		Region: "eu-west-1", Credentials: credentials.NewStaticCredentialsProvider("id", "secret", ""),
		HTTPClient: smithyhttp.ClientDoFunc(func(*http.Request) (*http.Response, error) {
			response := httptest.NewRecorder()
			response.Header().Set("Date", time.Now().Add(offset).UTC().Format(http.TimeFormat))
			return response.Result(), nil
		}),
	})
}

func object() *s3.GetObjectInput {
	return &s3.GetObjectInput{Bucket: new("bucket"), Key: new("a key/with+signs")}
}

func TestOnlyACustomEndpointGetsPathStyleAddresses(t *testing.T) {
	for endpoint, want := range map[string]string{"": "https://bucket.s3.eu-west-1.amazonaws.com/", "http://s3.invalid": "http://s3.invalid/bucket/"} {
		cfg := configuration(0)
		if endpoint != "" {
			cfg.BaseEndpoint = &endpoint
		}
		signed, err := s3client.Presigner(s3client.New(cfg), time.Hour).PresignGetObject(t.Context(), object())
		if err != nil || !strings.HasPrefix(signed.URL, want) {
			t.Errorf("with the endpoint %q, got %+v, %v; want a URL below %s", endpoint, signed, err, want)
		}
	}
}

// The SDK is the judge: the URL must be the one that the SDK signs once this machine's clock shows AWS's time.
func TestAURLIsSignedByTheClockOfAWS(t *testing.T) {
	for _, offset := range []time.Duration{0, 3 * time.Hour, -20 * time.Minute} {
		synctest.Test(t, func(t *testing.T) {
			client := s3client.New(configuration(offset))
			if _, err := client.HeadBucket(t.Context(), &s3.HeadBucketInput{Bucket: new("bucket")}); err != nil {
				t.Fatal(err)
			}
			sign := func(after time.Duration, presigner *s3.PresignClient) chan string {
				result := make(chan string, 1)
				time.AfterFunc(after, func() {
					defer close(result)
					if signed, err := presigner.PresignGetObject(t.Context(), object()); err == nil {
						result <- signed.URL
					}
				})
				return result
			}
			ours := sign(time.Hour, s3client.Presigner(client, time.Minute))
			theirs := sign(time.Hour+offset, s3.NewPresignClient(client, s3.WithPresignExpires(time.Minute)))
			got, want := <-ours, <-theirs
			if parsed, err := url.Parse(got); err != nil || !parsed.Query().Has("X-Amz-Signature") || got != want {
				t.Errorf("with an offset of %s, got\n%s, want\n%s", offset, got, want)
			}
		})
	}
}
