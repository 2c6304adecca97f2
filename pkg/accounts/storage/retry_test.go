package storage

import (
	"context"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/credentials"

	"github.com/slipway-cdk/slipway/pkg/lib/clock"
)

// noPauses is a clock whose pauses end at once.
type noPauses struct{ clock.Real }

func (noPauses) Sleep(context.Context, time.Duration) error { return nil }

func TestTheSetupOfANewBucketIsRepeatedWhileS3IsBusy(t *testing.T) {
	for _, c := range []struct {
		code           string
		status, times  int
		wantErrorAbout string
	}{
		{"OperationAborted", http.StatusConflict, 2, ""},
		{"NoSuchBucket", http.StatusNotFound, 1, ""},
		{"OperationAborted", http.StatusConflict, 100, "repeat the command"},
		{"BucketAlreadyExists", http.StatusConflict, 1, "BucketAlreadyExists"},
	} {
		settings := existing{}
		writes := map[string]int{}
		server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			switch r.Method {
			case http.MethodHead:
				w.WriteHeader(http.StatusNotFound)
				return
			case http.MethodPut:
				writes[r.URL.RawQuery]++
				if writes[r.URL.RawQuery] <= c.times {
					http.Error(w, "<Error><Code>"+c.code+"</Code></Error>", c.status)
					return
				}
			}
			settings.ServeHTTP(w, r)
		}))
		b := StateBucket("state", "eu-west-1", "111122223333", "")
		b.Clock = noPauses{}
		b.FinalTags = map[string]string{"complete": "yes"}
		p, err := b.Plan(t.Context(), aws.Config{BaseEndpoint: &server.URL, Credentials: credentials.NewStaticCredentialsProvider("a", "b", "")})
		if err == nil {
			_, err = p.Apply(t.Context())
		}
		server.Close()
		if c.wantErrorAbout == "" && (err != nil || len(settings) != 5 || writes["tagging="] != c.times+1) {
			t.Errorf("%+v: the error is %v after the writes %v, want all five settings and the tags", c, err, writes)
		}
		if c.wantErrorAbout != "" && (err == nil || !strings.Contains(err.Error(), c.wantErrorAbout)) {
			t.Errorf("%+v: the error is %v", c, err)
		}
	}
}
