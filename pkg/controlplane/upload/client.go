package upload

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"net/http"
	"os"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	sdk "github.com/aws/aws-sdk-go-v2/service/s3"

	"github.com/slipway-cdk/slipway/pkg/aws/awscall"
	"github.com/slipway-cdk/slipway/pkg/aws/s3upload"
	"github.com/slipway-cdk/slipway/pkg/lib/clock"
	"github.com/slipway-cdk/slipway/pkg/lib/lazy"
)

// PutAPI is the part of the S3 client that uploads need.
type PutAPI interface {
	HeadObject(context.Context, *sdk.HeadObjectInput, ...func(*sdk.Options)) (*sdk.HeadObjectOutput, error)
	PutObject(context.Context, *sdk.PutObjectInput, ...func(*sdk.Options)) (*sdk.PutObjectOutput, error)
	CreateMultipartUpload(context.Context, *sdk.CreateMultipartUploadInput, ...func(*sdk.Options)) (*sdk.CreateMultipartUploadOutput, error)
	UploadPart(context.Context, *sdk.UploadPartInput, ...func(*sdk.Options)) (*sdk.UploadPartOutput, error)
	ListParts(context.Context, *sdk.ListPartsInput, ...func(*sdk.Options)) (*sdk.ListPartsOutput, error)
	CompleteMultipartUpload(context.Context, *sdk.CompleteMultipartUploadInput, ...func(*sdk.Options)) (*sdk.CompleteMultipartUploadOutput, error)
	AbortMultipartUpload(context.Context, *sdk.AbortMultipartUploadInput, ...func(*sdk.Options)) (*sdk.AbortMultipartUploadOutput, error)
}

var _ PutAPI = (*sdk.Client)(nil)

// Client uploads archives. It resumes an interrupted multipart upload, whereas the SDK's transfer manager would start again.
type Client struct {
	API    PutAPI
	Bucket string
	// Owner is the account that must own the bucket.
	Owner string
	// Notes is the directory in which the client records incomplete uploads. If it is "", an interrupted upload starts from the beginning.
	Notes string
	// PartSize is the size of a part in bytes, and the maximum size of a single-request upload. It defaults to 16 MiB. S3 requires at least
	// 5 MiB for every part but the last.
	PartSize int64
	// Parallel is the number of parts that are uploaded concurrently. It defaults to 4.
	Parallel int
	// TempDir is where archives are built. It defaults to the system's temporary directory.
	TempDir string
	// Patience is how long Upload and File repeat failed requests while they make no progress. Zero leaves retries to the SDK.
	Patience time.Duration
	// Clock defaults to the system clock.
	Clock clock.Clock
}

// minRemainingLifetime is how much time must be left before a lifecycle rule deletes an uploaded archive, for the client to reuse it. If
// less is left, the client uploads the archive again. The eight days allow one day for the deploy to be accepted, and a week for it to be
// approved.
const minRemainingLifetime = 8 * 24 * time.Hour

// Outcome is the result of Upload.
type Outcome struct {
	// Present is true if the archive already existed, so nothing was packed or sent.
	Present bool
	// Bytes is the size of the archive, and Sent is the number of bytes that were sent. Both are 0 if the archive already existed.
	Bytes, Sent int64
}

// Upload zips the cloud assembly p and uploads it to S3. The S3 key must contain p's digest. Data that this or another process has already
// uploaded is not sent again.
//
// sent is an optional callback that reports progress. It is first called before any data is sent, and may be called concurrently.
func (c *Client) Upload(ctx context.Context, key string, p *Package, sent func(done, total int64)) (Outcome, error) {
	there, overwrite, err := c.present(ctx, key)
	if err != nil || there {
		return Outcome{Present: there}, err
	}
	file, err := os.CreateTemp(c.TempDir, "slipway-upload-*.zip")
	if err != nil {
		return Outcome{}, fmt.Errorf("creating temporary storage for the upload: %w", err)
	}
	defer os.Remove(file.Name())
	defer file.Close()
	size, err := p.WriteTo(file)
	if err != nil {
		return Outcome{}, err
	}
	return c.send(ctx, key, file, size, overwrite, sent)
}

// File is like Upload, but uploads a single file as it is. key must contain the file's SHA-256 digest.
func (c *Client) File(ctx context.Context, key string, file io.ReaderAt, size int64, _ string, sent func(done, total int64)) (Outcome, error) {
	there, overwrite, err := c.present(ctx, key)
	if err != nil || there {
		return Outcome{Present: there}, err
	}
	return c.send(ctx, key, file, size, overwrite, sent)
}

// Has reports whether an object exists and will not soon be deleted by a lifecycle rule. The S3 key must contain a hash of the content,
// because Has does not compare the content.
func (c *Client) Has(ctx context.Context, key string) (bool, error) {
	there, _, err := c.present(ctx, key)
	return there, err
}

// send uploads a file in one request or in parts. With overwrite, it replaces an object that is about to expire.
func (c *Client) send(ctx context.Context, key string, file io.ReaderAt, size int64, overwrite bool, sent func(done, total int64)) (Outcome, error) {
	u := c.uploader()
	u.Patience = c.Patience
	result, err := u.Put(ctx, s3upload.Object{
		Key: key, Body: file, Size: size, IfAbsent: !overwrite, Progress: sent,
		Exists: func(ctx context.Context) (bool, error) { return c.Has(ctx, key) },
	})
	if err != nil {
		return Outcome{}, err
	}
	return Outcome{Bytes: size, Sent: result.Sent}, nil
}

// Put uploads a small object to S3, unless an object with that key already exists.
func (c *Client) Put(ctx context.Context, key string, body io.ReadSeeker, size int64) error {
	return c.put(ctx, key, body, size, false)
}

// Replace stores a small document, overwriting an existing one.
func (c *Client) Replace(ctx context.Context, key string, body io.ReadSeeker, size int64) error {
	return c.put(ctx, key, body, size, true)
}

// present reports whether an object exists and can be reused. The second result is true if the object exists but expires too soon.
//
// The content need not be checked. Each user has a key prefix that nobody else can write to, and the control plane verifies every archive
// that it reads.
func (c *Client) present(ctx context.Context, key string) (there, expires bool, err error) {
	out, err := c.API.HeadObject(ctx, &sdk.HeadObjectInput{Bucket: &c.Bucket, Key: &key, ExpectedBucketOwner: &c.Owner})
	switch {
	case err == nil:
		expires = c.expires(out.Expiration, aws.ToTime(out.LastModified))
		return !expires, expires, nil
	case awscall.Status(err) == http.StatusNotFound, awscall.Status(err) == http.StatusForbidden:
		// The uploading role has no s3:ListBucket permission, so S3 returns 403 for a missing object
		// (https://docs.aws.amazon.com/AmazonS3/latest/API/API_HeadObject.html). If the role has no access at all, the upload reports the error
		// later.
		return false, false, nil
	}
	return false, false, fmt.Errorf("looking for %s in bucket %s: %w", key, c.Bucket, err)
}

// expiryDate matches the date on which a lifecycle rule expires an object
// (https://docs.aws.amazon.com/AmazonS3/latest/API/API_HeadObject.html, x-amz-expiration).
var expiryDate = lazy.Regexp(`expiry-date="([^"]+)"`)

// expires reports whether an object should be uploaded again, because a lifecycle rule will soon delete it and a new copy would last
// longer. S3 calculates expiration in whole days in UTC, so a new copy of an object from today would expire at the same time.
func (c *Client) expires(expiration *string, stored time.Time) bool {
	m := expiryDate().FindStringSubmatch(aws.ToString(expiration))
	if m == nil {
		return false
	}
	at, err := http.ParseTime(m[1])
	var clk clock.Clock = clock.Real{}
	if c.Clock != nil {
		clk = c.Clock
	}
	const day = 24 * time.Hour
	now := clk.Now()
	if stored.Truncate(day).Equal(now.Truncate(day)) {
		return err == nil && at.Before(now.Add(day))
	}
	return err == nil && at.Before(now.Add(minRemainingLifetime))
}

func (c *Client) put(ctx context.Context, key string, body io.ReadSeeker, size int64, overwrite bool) error {
	_, err := c.uploader().Put(ctx, s3upload.Object{Key: key, Body: s3upload.ReaderAt(body), Size: size, IfAbsent: !overwrite})
	return err
}

func (c *Client) uploader() s3upload.Uploader {
	return s3upload.Uploader{
		API: c.API, Bucket: c.Bucket, Owner: c.Owner, Notes: c.Notes, Clock: c.Clock,
		PartSize: cmp.Or(max(c.PartSize, 0), 16<<20), Parallel: max(c.Parallel, 0),
	}
}
