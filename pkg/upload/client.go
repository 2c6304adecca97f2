package upload

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	sdk "github.com/aws/aws-sdk-go-v2/service/s3"

	"github.com/slipway-cdk/slipway/internal/aws/awscall"
	"github.com/slipway-cdk/slipway/internal/util/lazy"
	"github.com/slipway-cdk/slipway/pkg/clock"
)

// PutAPI is the part of the S3 client that uploading takes.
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
	// Notes is the directory where the client remembers uploads that are not complete; "" forgets them when the process
	// ends, and they begin anew.
	Notes string
	// PartSize is the size of a part, in bytes, and of the largest archive that is put as a whole. 0 is 16 MiB; S3 takes
	// no less than 5 MiB for all but the last part.
	PartSize int64
	// Parallel is how many parts are on their way at once. 0 is 4.
	Parallel int
	// TempDir is where archives are made; "" is the system's.
	TempDir string
	// Clock tells the time; nil is the machine's clock.
	Clock clock.Clock
}

// lasting is how much longer an object must be there to count: as long as a submission may wait to be admitted. What the
// bucket's lifecycle takes away before is sent again.
const lasting = 24 * time.Hour

// Outcome is what Upload has done.
type Outcome struct {
	// Present: the archive was there already, and nothing was packed or sent.
	Present bool
	// Bytes is the size of the archive, and Sent what of it had to be sent. Both are 0 for one that was there.
	Bytes, Sent int64
}

// Upload brings a package to a key that holds its digest. It may be repeated, by this process or another one: what is
// there is not sent again. sent, if not nil, is told how far it has come, the first time before anything is sent; it may
// be called concurrently.
func (c *Client) Upload(ctx context.Context, key string, p *Package, sent func(done, total int64)) (Outcome, error) {
	there, again, err := c.present(ctx, key)
	if err != nil || there {
		return Outcome{Present: there}, err
	}
	file, err := os.CreateTemp(c.TempDir, "slipway-upload-*.zip")
	if err != nil {
		return Outcome{}, fmt.Errorf("creating temporary storage for the upload: %w", err)
	}
	defer os.Remove(file.Name())
	defer file.Close()
	sum := sha256.New()
	size, err := p.WriteTo(io.MultiWriter(file, sum))
	if err != nil {
		return Outcome{}, err
	}
	return c.send(ctx, key, file, size, hex.EncodeToString(sum.Sum(nil)), again, sent)
}

// File is Upload for a file as it is, whose SHA-256 digest the key holds.
func (c *Client) File(ctx context.Context, key string, file io.ReaderAt, size int64, digest string, sent func(done, total int64)) (Outcome, error) {
	there, again, err := c.present(ctx, key)
	if err != nil || there {
		return Outcome{Present: there}, err
	}
	return c.send(ctx, key, file, size, digest, again, sent)
}

// Has reports whether there is an object under a key that holds a digest, which will not expire soon.
func (c *Client) Has(ctx context.Context, key string) (bool, error) {
	there, _, err := c.present(ctx, key)
	return there, err
}

// send sends a file as a whole or in parts. again: what is there is about to expire, and is replaced.
func (c *Client) send(ctx context.Context, key string, file io.ReaderAt, size int64, digest string, again bool, sent func(done, total int64)) (Outcome, error) {
	if sent == nil {
		sent = func(int64, int64) {}
	}
	sent(0, size)
	if size > c.partSize() {
		return c.parts(ctx, key, file, size, digest, again, sent)
	}
	if err := c.put(ctx, key, io.NewSectionReader(file, 0, size), size, again); err != nil {
		return Outcome{}, err
	}
	sent(size, size)
	return Outcome{Bytes: size, Sent: size}, nil
}

// Put stores a small document under a key, for good: one that is there stays.
func (c *Client) Put(ctx context.Context, key string, body io.ReadSeeker, size int64) error {
	return c.put(ctx, key, body, size, false)
}

// Replace stores a small document under a key, in place of one that is there.
func (c *Client) Replace(ctx context.Context, key string, body io.ReadSeeker, size int64) error {
	return c.put(ctx, key, body, size, true)
}

// present looks for an object, and whether there is one that expires too soon. Under a key with a digest in the caller's own part of the bucket only the caller can
// have put anything, and nobody takes its word for it: the archive is verified when it is read.
func (c *Client) present(ctx context.Context, key string) (there, expires bool, err error) {
	out, err := c.API.HeadObject(ctx, &sdk.HeadObjectInput{Bucket: &c.Bucket, Key: &key, ExpectedBucketOwner: &c.Owner})
	switch {
	case err == nil:
		expires = c.expires(out.Expiration)
		return !expires, expires, nil
	case awscall.Status(err) == http.StatusNotFound, awscall.Status(err) == http.StatusForbidden:
		// S3 says 403 of an absent object to whoever may not list the bucket, as callers may not
		// (https://docs.aws.amazon.com/AmazonS3/latest/API/API_HeadObject.html). Who may do nothing learns it from the put.
		return false, false, nil
	}
	return false, false, fmt.Errorf("looking for %s in bucket %s: %w", key, c.Bucket, err)
}

// expiryDate is what S3 says of an object that a rule of the bucket's lifecycle will take away
// (https://docs.aws.amazon.com/AmazonS3/latest/API/API_HeadObject.html, x-amz-expiration).
var expiryDate = lazy.Regexp(`expiry-date="([^"]+)"`)

// expires reports whether an object will be gone soon.
func (c *Client) expires(said *string) bool {
	m := expiryDate().FindStringSubmatch(aws.ToString(said))
	if m == nil {
		return false
	}
	at, err := http.ParseTime(m[1])
	var clk clock.Clock = clock.Real{}
	if c.Clock != nil {
		clk = c.Clock
	}
	return err == nil && at.Before(clk.Now().Add(lasting))
}

func (c *Client) put(ctx context.Context, key string, body io.ReadSeeker, size int64, again bool) error {
	_, err := c.API.PutObject(ctx, &sdk.PutObjectInput{
		Bucket: &c.Bucket, Key: &key, ExpectedBucketOwner: &c.Owner,
		Body: body, ContentLength: aws.Int64(size), IfNoneMatch: unless(again),
	})
	if err != nil && !standsAlready(err) {
		return fmt.Errorf("uploading %s to bucket %s: %w", key, c.Bucket, err)
	}
	return nil
}

// unless is the condition that nothing is there, unless it is to be replaced.
func unless(again bool) *string {
	if again {
		return nil
	}
	return aws.String("*")
}

// standsAlready: the object is there, from an earlier try whose answer was lost or from another process.
func standsAlready(err error) bool { return awscall.Status(err) == http.StatusPreconditionFailed }

func (c *Client) partSize() int64 {
	if c.PartSize > 0 {
		return c.PartSize
	}
	return 16 << 20
}

func (c *Client) parallel() int {
	if c.Parallel > 0 {
		return c.Parallel
	}
	return 4
}

var errGone = errors.New("the upload that was begun is gone")
