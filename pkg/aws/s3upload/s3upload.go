// Package s3upload uploads an object to S3, for assets and for the archives of a control plane alike. It sends a small object in one
// request, and a large one in concurrent parts that it streams from their source. Unlike the SDK's transfer manager, it waits for the end
// of an outage, and a later process can resume an interrupted upload.
//
// It needs only s3:PutObject. It records the uploaded parts itself instead of listing them, and it uses s3:AbortMultipartUpload only to
// clean up. If S3 denies a multipart upload, the object is sent in one request. That happens to a role that may encrypt with the bucket's
// KMS key but not decrypt (https://docs.aws.amazon.com/AmazonS3/latest/userguide/mpuoverview.html#mpuAndPermissions).
package s3upload

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"net/http"
	"sync"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	sdk "github.com/aws/aws-sdk-go-v2/service/s3"

	"github.com/slipway-cdk/slipway/pkg/aws/awscall"
	"github.com/slipway-cdk/slipway/pkg/lib/clock"
)

// API is the part of the S3 client that an Uploader needs.
type API interface {
	PutObject(context.Context, *sdk.PutObjectInput, ...func(*sdk.Options)) (*sdk.PutObjectOutput, error)
	CreateMultipartUpload(context.Context, *sdk.CreateMultipartUploadInput, ...func(*sdk.Options)) (*sdk.CreateMultipartUploadOutput, error)
	UploadPart(context.Context, *sdk.UploadPartInput, ...func(*sdk.Options)) (*sdk.UploadPartOutput, error)
	ListParts(context.Context, *sdk.ListPartsInput, ...func(*sdk.Options)) (*sdk.ListPartsOutput, error)
	CompleteMultipartUpload(context.Context, *sdk.CompleteMultipartUploadInput, ...func(*sdk.Options)) (*sdk.CompleteMultipartUploadOutput, error)
	AbortMultipartUpload(context.Context, *sdk.AbortMultipartUploadInput, ...func(*sdk.Options)) (*sdk.AbortMultipartUploadOutput, error)
}

const (
	// Patience is the usual value of Uploader.Patience. It leaves a Lambda function enough of its time to report the failure.
	Patience = 5 * time.Minute

	// defaultPartSize is that of the AWS CLI.
	defaultPartSize = 8 << 20
	defaultParallel = 4

	// These are limits of S3 (https://docs.aws.amazon.com/AmazonS3/latest/userguide/qfacts.html).
	maxRequest = 5 << 30
	maxParts   = 10_000
	maxObject  = maxParts * maxRequest
)

// Uploader uploads objects to one bucket. It is safe for concurrent use.
type Uploader struct {
	API    API
	Bucket string
	// Owner is the account that must own the bucket.
	Owner string
	// Notes is the directory that records incomplete uploads. If it is "", an upload that fails is aborted.
	Notes string
	// AbortOnCancel aborts an upload whose context ends, instead of leaving it for a later process. It is for a bucket that may have no
	// lifecycle rule for incomplete uploads.
	AbortOnCancel bool
	// PartSize is the size of a part in bytes, and the largest object that is sent in one request. It defaults to 8 MiB.
	PartSize int64
	// Parallel is how many parts of one object are sent concurrently. It defaults to 4.
	Parallel int
	// Slots is an optional semaphore that limits the concurrent parts of several uploads together.
	Slots chan struct{}
	// Patience is how long failed requests are repeated while the upload makes no progress. Zero leaves retries to the SDK.
	Patience time.Duration
	// Clock defaults to the system clock.
	Clock clock.Clock
}

// Object is an object to upload.
type Object struct {
	Key string
	// ContentType may be "".
	ContentType string
	Body        io.ReaderAt
	Size        int64
	// IfAbsent makes S3 keep an existing object.
	IfAbsent bool
	// IfMatch, if set, makes S3 keep an existing object that has another ETag.
	IfMatch string
	// Metadata is the object's user-defined metadata. It may be nil.
	Metadata map[string]string
	// Exists optionally reports whether the bucket has an object that makes this upload needless. It is called if S3 no longer knows a
	// multipart upload, which another process or a request without a response may have completed.
	Exists func(context.Context) (bool, error)
	// Progress optionally receives the number of bytes that have been sent. It is first called with 0. The number never decreases, and
	// calls don't overlap.
	Progress func(done, total int64)
}

// Result is the result of an upload.
type Result struct {
	// Existed is true if S3 has kept an existing object because of a condition. An earlier attempt whose response was lost may have written it.
	Existed bool
	// Sent is the size of the object without the parts that an earlier process has uploaded.
	Sent int64
}

// Put uploads an object. S3 creates it atomically, so a failure leaves no partial object.
func (u Uploader) Put(ctx context.Context, o Object) (Result, error) {
	if o.Size > maxObject {
		return Result{}, fmt.Errorf("%s has %d bytes, and S3 accepts at most %d", o.Key, o.Size, int64(maxObject))
	}
	u.PartSize = max(cmp.Or(u.PartSize, defaultPartSize), (o.Size+maxParts-1)/maxParts)
	u.Parallel = cmp.Or(u.Parallel, defaultParallel)
	u.Clock = cmp.Or[clock.Clock](u.Clock, clock.Real{})
	t := &transfer{Uploader: u, Object: o}
	defer t.end()
	t.restart()
	result, err := t.send(ctx)
	if err != nil {
		return Result{}, fmt.Errorf("uploading %s to bucket %s: %w", o.Key, u.Bucket, err)
	}
	return result, nil
}

// transfer is one call of Put.
type transfer struct {
	Uploader
	Object

	mu sync.Mutex
	// reached has the largest number of bytes that any attempt has sent of each part. done is their sum, and shown is the largest
	// value that Progress has received.
	reached     map[int32]int64
	done, shown int64
	// failingSince is the time of the first failure since done has last grown, or zero.
	failingSince time.Time
}

func (t *transfer) send(ctx context.Context) (Result, error) {
	if t.Size <= t.PartSize {
		return t.whole(ctx)
	}
	result, err := t.multipart(ctx)
	unavailable := awscall.Status(err) == http.StatusForbidden || awscall.Status(err) == http.StatusNotImplemented
	if unavailable && t.Size <= maxRequest {
		t.restart()
		return t.whole(ctx)
	}
	return result, err
}

// whole sends the object in one request.
func (t *transfer) whole(ctx context.Context) (Result, error) {
	err := t.repeat(ctx, func(retries func(*sdk.Options)) error {
		_, err := t.API.PutObject(ctx, &sdk.PutObjectInput{
			Bucket: &t.Bucket, Key: &t.Key, ExpectedBucketOwner: &t.Owner, ContentType: t.contentType(), IfNoneMatch: t.ifNoneMatch(),
			Body: io.NewSectionReader(t.Body, 0, t.Size), ContentLength: &t.Size, IfMatch: t.ifMatch(), Metadata: t.Metadata,
		}, retries, t.counting(1, t.Size))
		return err
	})
	if err != nil && !alreadyExists(err) {
		return Result{}, err
	}
	t.advance(1, t.Size)
	return Result{Existed: err != nil, Sent: t.Size}, nil
}

func (t *transfer) contentType() *string {
	if t.ContentType == "" {
		return nil
	}
	return &t.ContentType
}

func (t *transfer) ifNoneMatch() *string {
	if !t.IfAbsent {
		return nil
	}
	return aws.String("*")
}

func (t *transfer) ifMatch() *string {
	if t.IfMatch == "" {
		return nil
	}
	return &t.IfMatch
}

func alreadyExists(err error) bool { return awscall.Status(err) == http.StatusPreconditionFailed }

// ReaderAt returns a reader of body by offset, which may be used concurrently.
func ReaderAt(body io.ReadSeeker) io.ReaderAt {
	if at, ok := body.(io.ReaderAt); ok {
		return at
	}
	return &seeking{body: body}
}

type seeking struct {
	mu   sync.Mutex
	body io.ReadSeeker
}

func (s *seeking) ReadAt(p []byte, offset int64) (int, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if _, err := s.body.Seek(offset, io.SeekStart); err != nil {
		return 0, err
	}
	return io.ReadFull(s.body, p)
}
