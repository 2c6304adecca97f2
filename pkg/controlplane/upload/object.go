package upload

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	sdk "github.com/aws/aws-sdk-go-v2/service/s3"

	"github.com/slipway-cdk/slipway/pkg/aws/awscall"
)

// ObjectAPI is the part of the S3 client that is needed to read an upload.
type ObjectAPI interface {
	HeadObject(context.Context, *sdk.HeadObjectInput, ...func(*sdk.Options)) (*sdk.HeadObjectOutput, error)
	GetObject(context.Context, *sdk.GetObjectInput, ...func(*sdk.Options)) (*sdk.GetObjectOutput, error)
}

// Ref identifies one version of an object in the uploads bucket.
type Ref struct {
	Key string `json:"key"`
	// Version is the object's version ID. "" means the current version.
	Version string `json:"version,omitempty"`
}

// ErrNoUpload is wrapped by the error for a key that has no object.
var ErrNoUpload = errors.New("there is no such upload")

const (
	// blockSize is the number of bytes that one request reads.
	blockSize = 4 << 20
	// cachedBlocks is the number of blocks kept in memory. Related entries are adjacent in an archive, so most reads hit the cache.
	cachedBlocks = 6
	// readTries is the number of attempts to read a block whose response body is truncated.
	readTries = 4
	// smallObject is the size in bytes up to which OpenObject reads a whole object at once. Deploy requests and most archives are that small.
	smallObject = 1 << 20
)

// Object is one version of an object in S3, read by range. It is an io.ReaderAt that may be used concurrently, for as
// long as its context lasts.
type Object struct {
	// Ref identifies the S3 object. Its Version field is set if the bucket is versioned.
	Ref  Ref
	Size int64
	// Modified is when the object was uploaded.
	Modified time.Time

	ctx    context.Context
	api    ObjectAPI
	bucket string
	owner  string
	etag   *string

	mu     sync.Mutex
	blocks []block // the cached blocks, with the most recently used one last
	err    error
}

type block struct {
	n    int64
	body []byte
}

// OpenObject opens an object for reading. All later reads use ctx, and read the version that was opened. A small object is read completely,
// so later reads make no request. owner is the account that must own the bucket.
func OpenObject(ctx context.Context, api ObjectAPI, bucket, owner string, ref Ref) (*Object, error) {
	o := &Object{Ref: ref, ctx: ctx, api: api, bucket: bucket, owner: owner}
	err := o.readBeginning()
	if awscall.Status(err) == http.StatusRequestedRangeNotSatisfiable { // S3 rejects a range request for an empty object
		err = o.head()
	}
	switch {
	case awscall.Status(err) == http.StatusNotFound, awscall.Status(err) == http.StatusMethodNotAllowed: // S3 returns 405 if the version is a delete marker
		return nil, fmt.Errorf("looking for %q in the uploads: %w", ref.Key, ErrNoUpload)
	case err != nil:
		return nil, fmt.Errorf("looking for %q in the uploads: %w", ref.Key, err)
	}
	return o, nil
}

// readBeginning requests the first bytes of the object, and takes the size and version from the response. If the response contains the
// whole object, the content is cached.
func (o *Object) readBeginning() error {
	out, err := o.api.GetObject(o.ctx, o.request(0, smallObject-1))
	if err != nil {
		return err
	}
	defer out.Body.Close()
	// If the server ignored the Range header, Content-Length is the object's size. Otherwise the size is in Content-Range.
	size := aws.ToInt64(out.ContentLength)
	if _, total, ranged := strings.Cut(aws.ToString(out.ContentRange), "/"); ranged {
		if size, err = strconv.ParseInt(total, 10, 64); err != nil {
			return fmt.Errorf("the response has no valid size: %w", err)
		}
	}
	o.setMetadata(size, out.ETag, out.VersionId, out.LastModified)
	// Ignore a truncated body. A later read requests the data again.
	if body, err := io.ReadAll(io.LimitReader(out.Body, smallObject)); err == nil && int64(len(body)) == size {
		o.blocks = []block{{0, body}}
	}
	return nil
}

// head finds the object's size and version without reading it.
func (o *Object) head() error {
	out, err := o.api.HeadObject(o.ctx, &sdk.HeadObjectInput{Bucket: &o.bucket, Key: &o.Ref.Key, ExpectedBucketOwner: &o.owner, VersionId: o.version()})
	if err == nil {
		o.setMetadata(aws.ToInt64(out.ContentLength), out.ETag, out.VersionId, out.LastModified)
	}
	return err
}

func (o *Object) setMetadata(size int64, etag, version *string, modified *time.Time) {
	o.Size = size
	o.etag = etag
	o.Modified = aws.ToTime(modified)
	if v := aws.ToString(version); v != "" && v != "null" {
		o.Ref.Version = v
	}
}

// version returns the version to request, or nil for the current one.
func (o *Object) version() *string {
	if o.Ref.Version == "" {
		return nil
	}
	return aws.String(o.Ref.Version)
}

// request returns the request for an inclusive byte range.
func (o *Object) request(first, last int64) *sdk.GetObjectInput {
	return &sdk.GetObjectInput{
		Bucket: &o.bucket, Key: &o.Ref.Key, ExpectedBucketOwner: &o.owner, IfMatch: o.etag, VersionId: o.version(),
		Range: aws.String(fmt.Sprintf("bytes=%d-%d", first, last)),
	}
}

// ReadAt implements io.ReaderAt.
func (o *Object) ReadAt(p []byte, off int64) (int, error) {
	if off < 0 {
		return 0, errors.New("reading an upload before its beginning")
	}
	done := 0
	for done < len(p) {
		at := off + int64(done)
		if at >= o.Size {
			return done, io.EOF
		}
		body, err := o.block(at / blockSize)
		if err != nil {
			return done, err
		}
		done += copy(p[done:], body[at%blockSize:])
	}
	return done, nil
}

// Err returns the error of a failed read from S3, or nil. Check it if the zip archive in this object appears to be invalid, because a
// failed read may be the real cause.
func (o *Object) Err() error {
	o.mu.Lock()
	defer o.mu.Unlock()
	return o.err
}

// block returns the n-th chunk of blockSize bytes of the S3 object, from the cache if possible. Only one request runs at a time, so that
// concurrent readers who need the same chunk don't each download it.
func (o *Object) block(n int64) ([]byte, error) {
	o.mu.Lock()
	defer o.mu.Unlock()
	if i := slices.IndexFunc(o.blocks, func(b block) bool { return b.n == n }); i >= 0 {
		b := o.blocks[i]
		o.blocks = append(slices.Delete(o.blocks, i, i+1), b)
		return b.body, nil
	}
	first := n * blockSize
	last := min((n+1)*blockSize, o.Size) - 1
	body, err := o.fetch(first, last)
	if err != nil {
		o.err = fmt.Errorf("reading %q in the uploads: %w", o.Ref.Key, err)
		return nil, o.err
	}
	if len(o.blocks) == cachedBlocks {
		o.blocks = slices.Delete(o.blocks, 0, 1)
	}
	o.blocks = append(o.blocks, block{n, body})
	return body, nil
}

// fetch reads a range. The SDK retries failed requests, and fetch retries truncated bodies.
func (o *Object) fetch(first, last int64) (body []byte, err error) {
	in := o.request(first, last)
	for range readTries {
		var out *sdk.GetObjectOutput
		if out, err = o.api.GetObject(o.ctx, in); err != nil {
			return nil, err
		}
		if aws.ToString(out.ContentRange) == "" && aws.ToInt64(out.ContentLength) == o.Size {
			// The server has ignored the Range header and returned the whole object, as RFC 9110, section 14.2 allows. Skip to the first
			// byte that was requested.
			_, err = io.CopyN(io.Discard, out.Body, first)
		}
		if err == nil {
			body, err = io.ReadAll(io.LimitReader(out.Body, last-first+1))
		}
		out.Body.Close()
		if err == nil && int64(len(body)) == last-first+1 {
			return body, nil
		}
		if o.ctx.Err() != nil {
			return nil, o.ctx.Err()
		}
	}
	// Don't wrap io.ErrUnexpectedEOF, which would be reported as a damaged archive.
	return nil, fmt.Errorf("the response has %d bytes of %d: %v", len(body), last-first+1, err) //nolint:errorlint // wrapping the error would make the archive look damaged
}
