package s3upload

import (
	"context"
	"encoding/base64"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"net/http"
	"os"
	"sync/atomic"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	sdk "github.com/aws/aws-sdk-go-v2/service/s3"
	"github.com/aws/aws-sdk-go-v2/service/s3/types"
	"golang.org/x/sync/errgroup"

	"github.com/slipway-cdk/slipway/pkg/aws/awscall"
)

const (
	// maxBeginnings is how many multipart uploads one call of Put may use.
	maxBeginnings = 3
	// abortTimeout is how long an abort may delay a command that has failed or was cancelled.
	abortTimeout = 5 * time.Second
)

// multipart sends the object in parts, and reuses the parts of an earlier process.
func (t *transfer) multipart(ctx context.Context) (Result, error) {
	t.abortStale(ctx)
	for beginnings := 1; ; beginnings++ {
		n, err := t.resumeOrCreate(ctx)
		if err != nil {
			return Result{}, err
		}
		parts, sent, err := t.sendParts(ctx, n)
		if err == nil {
			err = t.complete(ctx, n, parts)
		}
		switch {
		case err == nil:
			os.Remove(n.file)
			return Result{Sent: sent}, nil
		case alreadyExists(err):
			t.discard(ctx, n)
			return Result{Existed: true, Sent: sent}, nil
		case !unusable(err):
			t.leave(ctx, n, err)
			return Result{}, err
		}
		t.discard(ctx, n)
		if t.Exists != nil {
			if there, err := t.Exists(ctx); err == nil && there {
				return Result{Sent: sent}, nil
			}
		}
		if beginnings == maxBeginnings {
			return Result{}, err
		}
		t.restart()
	}
}

// unusable reports whether an error means that the multipart upload can't be continued, but a new one may succeed. It has been completed
// or aborted, another process has replaced one of its parts, or it has lost a race with another conditional write
// (https://docs.aws.amazon.com/AmazonS3/latest/API/API_CompleteMultipartUpload.html).
func unusable(err error) bool {
	return awscall.Status(err) == http.StatusNotFound || awscall.Status(err) == http.StatusConflict || awscall.Code(err) == "InvalidPart"
}

// leave deals with an upload that has failed. It keeps one that a later process is likely to resume, and aborts any other. If the abort
// fails too, for example because the credentials have expired, the note stays for a later process.
func (t *transfer) leave(ctx context.Context, n *note, failure error) {
	cancelled := ctx.Err() != nil && t.AbortOnCancel
	if abandoned := n.file == "" || cancelled || awscall.Rejected(failure); abandoned && t.abort(ctx, n) == nil {
		os.Remove(n.file)
	}
}

// discard aborts an upload and forgets it. If the abort fails, only a lifecycle rule of the bucket can remove the parts.
func (t *transfer) discard(ctx context.Context, n *note) {
	_ = t.abort(ctx, n)
	os.Remove(n.file)
}

// abort deletes the parts of an upload, even if ctx has ended.
func (t *transfer) abort(ctx context.Context, n *note) error {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), abortTimeout)
	defer cancel()
	_, err := t.API.AbortMultipartUpload(ctx, &sdk.AbortMultipartUploadInput{Bucket: &t.Bucket, Key: &n.Key, UploadId: &n.UploadID, ExpectedBucketOwner: &t.Owner})
	return err
}

// resumeOrCreate returns an earlier process's upload to the same key, or creates one.
func (t *transfer) resumeOrCreate(ctx context.Context) (*note, error) {
	if n, ok := readNote(t.noteFile()); ok {
		if n.Key == t.Key && n.PartSize == t.PartSize && n.ContentType == t.ContentType {
			t.listParts(ctx, n)
			return n, nil
		}
		t.discard(ctx, n)
	}
	n := &note{Bucket: t.Bucket, Key: t.Key, PartSize: t.PartSize, ContentType: t.ContentType}
	err := t.repeat(ctx, func(retries func(*sdk.Options)) error {
		out, err := t.API.CreateMultipartUpload(ctx, &sdk.CreateMultipartUploadInput{
			Bucket: &t.Bucket, Key: &t.Key, ExpectedBucketOwner: &t.Owner, ContentType: t.contentType(), ChecksumAlgorithm: types.ChecksumAlgorithmCrc32,
			Metadata: t.Metadata,
		}, retries)
		if err == nil {
			n.UploadID = aws.ToString(out.UploadId)
		}
		return err
	})
	if err != nil {
		return nil, err
	}
	n.create(t.noteFile())
	return n, nil
}

// sendParts uploads the parts that S3 lacks. It returns all parts, and the number of bytes in those that it has sent.
func (t *transfer) sendParts(ctx context.Context, n *note) ([]types.CompletedPart, int64, error) {
	parts := make([]types.CompletedPart, (t.Size+t.PartSize-1)/t.PartSize)
	var sent atomic.Int64
	group, sending := errgroup.WithContext(ctx)
	group.SetLimit(t.Parallel)
	for i := range parts {
		group.Go(func() error {
			if err := sending.Err(); err != nil {
				return err
			}
			p, err := t.readPart(int32(i + 1))
			if err != nil {
				return err
			}
			// The same key does not prove that the bytes are the same, because a build or another release may produce a different archive.
			if had := n.parts[p.Number]; had.Size == p.Size && had.CRC32 == p.CRC32 {
				p = had
			} else {
				if p.ETag, err = t.sendPart(sending, n, p); err != nil {
					return fmt.Errorf("part %d of %d: %w", p.Number, len(parts), err)
				}
				n.add(p)
				sent.Add(p.Size)
			}
			t.advance(p.Number, p.Size)
			parts[i] = types.CompletedPart{PartNumber: &p.Number, ETag: &p.ETag, ChecksumCRC32: &p.CRC32}
			return nil
		})
	}
	err := group.Wait()
	return parts, sent.Load(), err
}

func (t *transfer) section(number int32) *io.SectionReader {
	offset := int64(number-1) * t.PartSize
	return io.NewSectionReader(t.Body, offset, min(t.PartSize, t.Size-offset))
}

// readPart computes the size and the checksum of a part.
func (t *transfer) readPart(number int32) (part, error) {
	body := t.section(number)
	sum := crc32.NewIEEE()
	size, err := io.Copy(sum, body)
	if err == nil && size < body.Size() {
		err = errors.New("the file has become shorter")
	}
	if err != nil {
		return part{}, fmt.Errorf("reading part %d: %w", number, err)
	}
	return part{Number: number, Size: size, CRC32: base64.StdEncoding.EncodeToString(sum.Sum(nil))}, nil
}

func (t *transfer) sendPart(ctx context.Context, n *note, p part) (etag string, err error) {
	if t.Slots != nil {
		select {
		case t.Slots <- struct{}{}:
			defer func() { <-t.Slots }()
		case <-ctx.Done():
			return "", ctx.Err()
		}
	}
	err = t.repeat(ctx, func(retries func(*sdk.Options)) error {
		out, err := t.API.UploadPart(ctx, &sdk.UploadPartInput{
			Bucket: &t.Bucket, Key: &t.Key, UploadId: &n.UploadID, ExpectedBucketOwner: &t.Owner, PartNumber: &p.Number,
			Body: t.section(p.Number), ContentLength: &p.Size, ChecksumAlgorithm: types.ChecksumAlgorithmCrc32, ChecksumCRC32: &p.CRC32,
		}, retries, t.counting(p.Number, p.Size))
		if err == nil {
			etag = aws.ToString(out.ETag)
		}
		return err
	})
	return etag, err
}

func (t *transfer) complete(ctx context.Context, n *note, parts []types.CompletedPart) error {
	return t.repeat(ctx, func(retries func(*sdk.Options)) error {
		_, err := t.API.CompleteMultipartUpload(ctx, &sdk.CompleteMultipartUploadInput{
			Bucket: &t.Bucket, Key: &t.Key, UploadId: &n.UploadID, ExpectedBucketOwner: &t.Owner, IfNoneMatch: t.ifNoneMatch(), IfMatch: t.ifMatch(),
			MultipartUpload: &types.CompletedMultipartUpload{Parts: parts},
		}, retries)
		return err
	})
}
