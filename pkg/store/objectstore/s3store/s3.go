// Package s3store implements the object store of the control plane and of --direct on one S3 bucket, with S3's conditional writes
// (https://docs.aws.amazon.com/AmazonS3/latest/userguide/conditional-writes.html and conditional-deletes.html).
//
// Status 412 becomes ErrPrecondition. Status 404 becomes ErrNotFound for a missing key, and a failure for a missing bucket. Status 409,
// which S3 returns for concurrent conditional requests, is retried. So is a write that gets a 404 although its object exists.
package s3store

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"strings"
	"time"
	"unicode/utf8"

	"github.com/aws/aws-sdk-go-v2/aws"
	sdk "github.com/aws/aws-sdk-go-v2/service/s3"

	"github.com/slipway-cdk/slipway/pkg/aws/awscall"
	"github.com/slipway-cdk/slipway/pkg/lib/clock"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore"
)

// maxKey is S3's limit for a key, in bytes of UTF-8
// (https://docs.aws.amazon.com/AmazonS3/latest/userguide/object-keys.html).
const maxKey = 1024

// API is the subset of the S3 client that this package uses.
type API interface {
	GetObject(context.Context, *sdk.GetObjectInput, ...func(*sdk.Options)) (*sdk.GetObjectOutput, error)
	HeadObject(context.Context, *sdk.HeadObjectInput, ...func(*sdk.Options)) (*sdk.HeadObjectOutput, error)
	PutObject(context.Context, *sdk.PutObjectInput, ...func(*sdk.Options)) (*sdk.PutObjectOutput, error)
	DeleteObject(context.Context, *sdk.DeleteObjectInput, ...func(*sdk.Options)) (*sdk.DeleteObjectOutput, error)
	ListObjectsV2(context.Context, *sdk.ListObjectsV2Input, ...func(*sdk.Options)) (*sdk.ListObjectsV2Output, error)
	ListObjectVersions(context.Context, *sdk.ListObjectVersionsInput, ...func(*sdk.Options)) (*sdk.ListObjectVersionsOutput, error)
	HeadBucket(context.Context, *sdk.HeadBucketInput, ...func(*sdk.Options)) (*sdk.HeadBucketOutput, error)
}

var _ API = (*sdk.Client)(nil)

// Store is an objectstore.Store in one bucket. It is safe for concurrent use.
//
// The client's own retries stay enabled. If the response to a conditional write is lost, the client sends the write again. That second
// attempt fails with ErrPrecondition, as objectstore.Store specifies.
type Store struct {
	// Client must be configured for the bucket's region.
	Client API
	Bucket string
	// Owner is the expected bucket owner. S3 rejects every call if another account owns the bucket, which keeps state out of a bucket that
	// someone else created under the expected name. "" disables the check.
	Owner string
	// Clock is used to wait between retries. Nil means the system clock.
	Clock clock.Clock
}

var _ objectstore.Store = (*Store)(nil)

// Get implements objectstore.Store.
func (s *Store) Get(ctx context.Context, key string) (objectstore.Object, error) {
	if err := checkKey(key); err != nil {
		return objectstore.Object{}, err
	}

	var o objectstore.Object
	isDoubtful := func(err error) bool { return objectstore.IsExpected(ctx) && errors.Is(err, objectstore.ErrNotFound) }
	err := objectstore.Rereads.Retry(ctx, s.clock(), isDoubtful, func() (err error) {
		o, err = s.get(ctx, key)
		return err
	})

	return o, err
}

func (s *Store) get(ctx context.Context, key string) (objectstore.Object, error) {
	var o objectstore.Object
	// The connection may break while the body is being read, and the client's own retries don't cover that stage.
	err := s.retry(ctx, brokenBody, func() error {
		out, err := s.Client.GetObject(ctx, &sdk.GetObjectInput{
			Bucket: &s.Bucket, Key: &key, ExpectedBucketOwner: s.owner(),
		})
		if err != nil {
			return err
		}
		defer out.Body.Close()
		body, err := io.ReadAll(out.Body)
		if err != nil {
			return &bodyError{err}
		}
		o = objectstore.Object{Body: body, Info: objectstore.Info{
			Key: key, ETag: aws.ToString(out.ETag), Size: int64(len(body)), LastModified: utc(out.LastModified),
		}}
		return nil
	})
	if err != nil {
		return objectstore.Object{}, fmt.Errorf("reading object %q: %w", key, translate(err))
	}
	return o, nil
}

// Head implements objectstore.Store.
func (s *Store) Head(ctx context.Context, key string) (objectstore.Info, error) {
	if err := checkKey(key); err != nil {
		return objectstore.Info{}, err
	}
	out, err := s.Client.HeadObject(ctx, &sdk.HeadObjectInput{
		Bucket: &s.Bucket, Key: &key, ExpectedBucketOwner: s.owner(),
	})
	if err != nil {
		if err = translate(err); errors.Is(err, objectstore.ErrNotFound) {
			// The response to a HEAD request has no body, so it doesn't distinguish a missing key from a missing bucket.
			if _, bucketErr := s.Client.HeadBucket(ctx, &sdk.HeadBucketInput{Bucket: &s.Bucket, ExpectedBucketOwner: s.owner()}); bucketErr != nil {
				err = fmt.Errorf("looking at bucket %s: %w", s.Bucket, bucketErr)
			}
		}
		return objectstore.Info{}, fmt.Errorf("reading object %q: %w", key, err)
	}
	return objectstore.Info{
		Key: key, ETag: aws.ToString(out.ETag), Size: aws.ToInt64(out.ContentLength), LastModified: utc(out.LastModified),
	}, nil
}

// Put implements objectstore.Store.
func (s *Store) Put(ctx context.Context, key string, body []byte, cond objectstore.Condition) (string, error) {
	if err := checkKey(key); err != nil {
		return "", err
	}
	in := &sdk.PutObjectInput{Bucket: &s.Bucket, Key: &key, ExpectedBucketOwner: s.owner(), ContentType: contentType(key)}
	switch {
	case cond.IfNoneMatch && cond.IfMatch != "":
		return "", fmt.Errorf("putting object %q: IfNoneMatch and IfMatch exclude each other", key)
	case cond.IfNoneMatch:
		in.IfNoneMatch = aws.String("*")
	case cond.IfMatch != "":
		in.IfMatch = aws.String(cond.IfMatch)
	}
	var etag string
	err := s.retry(ctx, hadNoEffect, func() error {
		in.Body = bytes.NewReader(body)
		out, err := s.Client.PutObject(ctx, in)
		if err == nil {
			etag = aws.ToString(out.ETag)
		}
		return s.checkMissing(ctx, key, cond, err)
	})
	if err != nil {
		return "", fmt.Errorf("putting object %q: %w", key, s.conditionError(ctx, key, cond, translate(err)))
	}
	return etag, nil
}

// Delete implements objectstore.Store.
func (s *Store) Delete(ctx context.Context, key string, cond objectstore.Condition) error {
	if err := checkKey(key); err != nil {
		return err
	}
	if cond.IfNoneMatch {
		return fmt.Errorf("deleting object %q: IfNoneMatch has no meaning for a delete", key)
	}
	in := &sdk.DeleteObjectInput{Bucket: &s.Bucket, Key: &key, ExpectedBucketOwner: s.owner()}
	if cond.IfMatch != "" {
		in.IfMatch = aws.String(cond.IfMatch)
	}
	err := s.retry(ctx, hadNoEffect, func() error {
		_, err := s.Client.DeleteObject(ctx, in)
		if cond.IfMatch == "" {
			return err
		}
		return s.checkMissing(ctx, key, cond, err)
	})
	if err == nil {
		return nil
	}
	if cond.IfMatch != "" && awscall.Status(err) == http.StatusNotImplemented {
		return s.compareAndDelete(ctx, key, cond.IfMatch)
	}
	if err = translate(err); cond.IfMatch == "" && errors.Is(err, objectstore.ErrNotFound) {
		return nil
	}
	return fmt.Errorf("deleting object %q: %w", key, s.conditionError(ctx, key, cond, err))
}

// compareAndDelete is a conditional delete for servers that don't implement one, such as LocalStack. Unlike that of S3, it is not atomic.
func (s *Store) compareAndDelete(ctx context.Context, key, etag string) error {
	info, err := s.Head(ctx, key)
	if err == nil && info.ETag != etag {
		err = objectstore.ErrPrecondition
	}
	if err != nil {
		return fmt.Errorf("deleting object %q: %w", key, err)
	}
	return s.Delete(ctx, key, objectstore.Condition{})
}

// conditionError determines whether IfMatch failed because the ETag differs or because the object is missing. S3 also returns 412 if the latest
// version is a delete marker, and that case must be reported as ErrNotFound.
func (s *Store) conditionError(ctx context.Context, key string, cond objectstore.Condition, err error) error {
	if cond.IfMatch == "" || !errors.Is(err, objectstore.ErrPrecondition) {
		return err
	}
	if _, headErr := s.Head(ctx, key); errors.Is(headErr, objectstore.ErrNotFound) {
		return objectstore.ErrNotFound
	}
	return err
}

func (s *Store) owner() *string {
	if s.Owner == "" {
		return nil
	}
	return &s.Owner
}

// contentType returns the content type for a key, so that the S3 console can display the object. cdkd, another tool that uses the same
// state format, sets the same content types.
func contentType(key string) *string {
	if strings.HasSuffix(key, ".json") {
		return aws.String("application/json")
	}
	return nil
}

func checkKey(key string) error {
	if key == "" || len(key) > maxKey || !utf8.ValidString(key) {
		return fmt.Errorf("object key %q: a key is 1 to %d bytes of UTF-8", key, maxKey)
	}
	return nil
}

func utc(t *time.Time) time.Time {
	if t == nil {
		return time.Time{}
	}
	return t.UTC()
}
