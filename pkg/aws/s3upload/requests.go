package s3upload

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/aws/retry"
	sdk "github.com/aws/aws-sdk-go-v2/service/s3"
	"github.com/aws/smithy-go"

	"github.com/slipway-cdk/slipway/pkg/aws/awscall"
	"github.com/slipway-cdk/slipway/pkg/lib/activity"
	"github.com/slipway-cdk/slipway/pkg/lib/backoff"
)

// requestRetries has the pauses after failed requests. Uploader.Patience limits their number.
var requestRetries = backoff.Policy{First: 250 * time.Millisecond, Max: 8 * time.Second}

// repeat sends a request until it succeeds or fails for good, or until the upload has made no progress for Patience. The request must
// pass the given option to the SDK. The HTTP client ends a request that stalls.
func (t *transfer) repeat(ctx context.Context, request func(retries func(*sdk.Options)) error) error {
	if t.Patience == 0 {
		return request(func(*sdk.Options) {})
	}
	stalled := false
	retryable := func(err error) bool {
		if ctx.Err() != nil || !temporary(err) {
			return false
		}
		stalled = t.failingFor() >= t.Patience
		return !stalled
	}
	err := requestRetries.Retry(ctx, t.Clock, retryable, func() error {
		return request(func(o *sdk.Options) { o.Retryer = aws.NopRetryer{} })
	})
	if stalled {
		return fmt.Errorf("there was no progress for %.0f minutes: %w", t.Patience.Minutes(), err)
	}
	return err
}

// temporary reports whether a failed request may succeed later. The SDK would not retry an unknown host, which is how a machine that is
// offline sees S3.
func temporary(err error) bool {
	retryable := retry.IsErrorRetryables(retry.DefaultRetryables).IsErrorRetryable(err) == aws.TrueTernary
	// S3 asks for a retry if two conditional writes of one key overlap (https://docs.aws.amazon.com/AmazonS3/latest/API/API_PutObject.html).
	overlapped := awscall.Code(err) == "ConditionalRequestConflict" && isPutObject(err)
	return !awscall.Final(err) && (retryable || overlapped || awscall.Unanswered(err) || awscall.Temporary(err))
}

func isPutObject(err error) bool {
	failed, ok := errors.AsType[*smithy.OperationError](err)
	return ok && failed.Operation() == "PutObject"
}

// failingFor records a failure, and returns the time since the first failure after the last progress.
func (t *transfer) failingFor() time.Duration {
	t.mu.Lock()
	defer t.mu.Unlock()
	now := t.Clock.Now()
	if t.failingSince.IsZero() {
		t.failingSince = now
	}
	return now.Sub(t.failingSince)
}

// counting returns the option that reports the progress of a part. It counts what the HTTP client reads, because the SDK may read a body
// beforehand to sign it.
func (t *transfer) counting(part int32, length int64) func(*sdk.Options) {
	return func(o *sdk.Options) {
		o.HTTPClient = countingClient{next: o.HTTPClient, sent: func(n int64) { t.advance(part, min(n, length)) }}
	}
}

type countingClient struct {
	next sdk.HTTPClient
	sent func(soFar int64)
}

func (c countingClient) Do(r *http.Request) (*http.Response, error) {
	if r.Body != nil && r.Body != http.NoBody {
		var soFar int64
		r = r.WithContext(r.Context())
		r.Body = activity.Count(r.Body, func(n int64) {
			soFar += n
			c.sent(soFar)
		})
	}
	return c.next.Do(r)
}

// advance records that n bytes of a part have been sent. Bytes that are sent again are no progress, so an upload that always fails at the
// same point runs out of patience.
func (t *transfer) advance(part int32, n int64) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if n <= t.reached[part] {
		return
	}
	t.done += n - t.reached[part]
	t.reached[part] = n
	t.failingSince = time.Time{}
	if t.Progress != nil && t.done > t.shown {
		t.shown = min(t.done, t.Size)
		t.Progress(t.shown, t.Size)
	}
}

// restart begins to count from the object's first byte.
func (t *transfer) restart() {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.Progress != nil && t.reached == nil {
		t.Progress(0, t.Size)
	}
	t.reached = map[int32]int64{}
	t.done = 0
}

// end stops the reports of progress. The HTTP client may still be reading the body of a request that has failed.
func (t *transfer) end() {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.Progress = nil
}
