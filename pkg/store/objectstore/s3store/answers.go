package s3store

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"time"

	sdk "github.com/aws/aws-sdk-go-v2/service/s3"
	"github.com/aws/aws-sdk-go-v2/service/s3/types"

	"github.com/slipway-cdk/slipway/pkg/aws/awscall"
	"github.com/slipway-cdk/slipway/pkg/lib/backoff"
	"github.com/slipway-cdk/slipway/pkg/lib/clock"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore"
)

// retries limits the retries of a call. The delay between attempts grows from 50 ms to 1.6 s. The jitter spreads out competing writers.
var retries = backoff.Policy{First: 50 * time.Millisecond, Attempts: 7, Jitter: backoff.EqualJitter, Interrupted: backoff.BothErrors}

// retry calls f, and retries while again(err) is true.
func (s *Store) retry(ctx context.Context, again func(error) bool, f func() error) error {
	return retries.Retry(ctx, s.clock(), again, f)
}

func (s *Store) clock() clock.Clock {
	if s.Clock == nil {
		return clock.Real{}
	}

	return s.Clock
}

// hadNoEffect reports whether a write has failed for a reason that passes, and can be retried.
func hadNoEffect(err error) bool { return inFlight(err) || errors.Is(err, errSpurious) }

// errSpurious replaces a NoSuchKey that can't be true. S3 may return such errors for 15 minutes after versioning was first enabled
// (https://docs.aws.amazon.com/AmazonS3/latest/API/API_PutBucketVersioning.html).
var errSpurious = errors.New("S3 has wrongly reported NoSuchKey, as it may for 15 minutes after versioning was enabled")

// checkMissing returns the error of a write, or errSpurious if that is NoSuchKey and the write needs no object or the object exists.
func (s *Store) checkMissing(ctx context.Context, key string, cond objectstore.Condition, err error) error {
	if awscall.Code(err) != "NoSuchKey" {
		return err
	}
	if cond.IfMatch != "" {
		if _, headErr := s.Client.HeadObject(ctx, &sdk.HeadObjectInput{Bucket: &s.Bucket, Key: &key, ExpectedBucketOwner: s.owner()}); headErr != nil {
			return err
		}
	}
	return errSpurious
}

// inFlight reports whether S3 rejected a conditional request because of a concurrent one.
func inFlight(err error) bool {
	return awscall.Status(err) == http.StatusConflict &&
		(awscall.Code(err) == "ConditionalRequestConflict" || awscall.Code(err) == "OperationAborted")
}

// bodyError means that a response body could not be read to its end.
type bodyError struct{ err error }

func (e *bodyError) Error() string { return "reading its body: " + e.err.Error() }
func (e *bodyError) Unwrap() error { return e.err }

func brokenBody(err error) bool {
	var broken *bodyError
	return errors.As(err, &broken) && !errors.Is(err, context.Canceled) && !errors.Is(err, context.DeadlineExceeded)
}

// translate wraps an S3 error in the matching error of package objectstore.
func translate(err error) error {
	switch awscall.Status(err) {
	case http.StatusPreconditionFailed:
		return fmt.Errorf("%w: %w", objectstore.ErrPrecondition, err)
	case http.StatusNotFound:
		// The SDK uses the code "NotFound" for the response to a HEAD request, which has no body.
		if c := awscall.Code(err); c == "NoSuchKey" || c == "NotFound" {
			return fmt.Errorf("%w: %w", objectstore.ErrNotFound, err)
		}
	}
	return err
}

// decodeKey decodes a key according to the listing's encoding type.
func decodeKey(key string, encoding types.EncodingType) (string, error) {
	if encoding != types.EncodingTypeUrl {
		return key, nil
	}
	decoded, err := url.QueryUnescape(key)
	if err != nil {
		return "", fmt.Errorf("decoding a key: %w", err)
	}
	return decoded, nil
}
