package upload

import (
	"bytes"
	"context"
	"strings"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	sdk "github.com/aws/aws-sdk-go-v2/service/s3"

	"github.com/slipway-cdk/slipway/pkg/controlplane/upload/uploadtest"
	"github.com/slipway-cdk/slipway/pkg/lib/clock/clocktest"
)

// expiring is a bucket whose lifecycle expires every object on the first of January.
type expiring struct{ *uploadtest.Bucket }

func (e expiring) HeadObject(ctx context.Context, in *sdk.HeadObjectInput, _ ...func(*sdk.Options)) (*sdk.HeadObjectOutput, error) {
	out, err := e.Bucket.HeadObject(ctx, in)
	if err == nil {
		out.Expiration = aws.String(`expiry-date="Fri, 01 Jan 2027 00:00:00 GMT", rule-id="expire"`)
	}
	return out, err
}

func TestAnExpiringObjectIsUploadedAgain(t *testing.T) {
	for _, size := range []int{100, 9000} { // the first size needs a single request, and the second a multipart upload
		bucket := &uploadtest.Bucket{}
		bucket.Store("key", []byte("old"))
		for _, c := range []struct {
			now  time.Time
			sent bool
		}{
			{time.Date(2026, 12, 23, 0, 0, 0, 0, time.UTC), false},
			// A deploy may wait a week for approval, and the object would expire within that week. It must be uploaded again.
			{time.Date(2026, 12, 26, 0, 0, 0, 0, time.UTC), true},
			{time.Date(2026, 12, 31, 12, 0, 0, 0, time.UTC), true},
		} {
			client := Client{API: expiring{bucket}, Bucket: "uploads", Owner: "me", PartSize: 5000, Clock: clocktest.NewFake(c.now)}
			body := strings.Repeat("x", size)
			out, err := client.File(t.Context(), "key", strings.NewReader(body), int64(size), "digest", nil)
			if err != nil || out.Present == c.sent {
				t.Fatalf("got %+v, %v; want Present to be %v", out, err, !c.sent)
			}
			if got, _ := bucket.Body("key"); bytes.Equal(got, []byte(body)) != c.sent {
				t.Errorf("on %s there are %d bytes", c.now, len(got))
			}
		}
	}
}
