package upload

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"sync"

	"github.com/aws/aws-sdk-go-v2/aws"
	sdk "github.com/aws/aws-sdk-go-v2/service/s3"
	"github.com/aws/aws-sdk-go-v2/service/s3/types"
	"golang.org/x/sync/errgroup"

	"github.com/slipway-cdk/slipway/internal/aws/awscall"
)

// resumeInfo describes an incomplete S3 multipart upload, so that a later attempt can continue it. It includes a hash of the zip archive's
// bytes, which must match. The same files are not enough, because another Slipway release may zip them differently.
type resumeInfo struct {
	Key      string `json:"key"`
	UploadID string `json:"uploadId"`
	PartSize int64  `json:"partSize"`
	SHA256   string `json:"sha256"`
}

// parts performs a multipart upload, and reuses the parts of an earlier attempt.
func (c *Client) parts(ctx context.Context, key string, file io.ReaderAt, size int64, sum string, overwrite bool, sent func(done, total int64)) (Outcome, error) {
	out := Outcome{Bytes: size}
	for range 2 {
		n, err := c.resumeOrCreate(ctx, key, sum)
		if err != nil {
			return out, err
		}
		have, err := c.listParts(ctx, n)
		if err == nil {
			out.Sent, err = c.sendParts(ctx, n, file, size, have, sent)
		}
		if err == nil {
			err = c.complete(ctx, n, have, overwrite)
		}
		if errors.Is(err, errGone) {
			// S3 no longer knows the multipart upload: it was completed or aborted, or has expired. Start again unless the object exists.
			c.deleteResumeInfo(key)
			if there, _, err := c.present(ctx, key); err != nil || there {
				return out, err
			}
			continue
		}
		if err == nil {
			c.deleteResumeInfo(key)
		}
		return out, err
	}
	return out, fmt.Errorf("uploading %s to bucket %s: %w", key, c.Bucket, errGone)
}

// resumeOrCreate returns an earlier attempt's multipart upload of the same bytes, or creates a new one.
func (c *Client) resumeOrCreate(ctx context.Context, key, sum string) (resumeInfo, error) {
	if n, ok := c.loadResumeInfo(key); ok {
		if n.Key == key && n.SHA256 == sum && n.PartSize == c.partSize() {
			return n, nil
		}
		// Abort the old upload, because its parts cost storage. If that fails, a lifecycle rule removes them.
		_, _ = c.API.AbortMultipartUpload(ctx, &sdk.AbortMultipartUploadInput{Bucket: &c.Bucket, Key: &n.Key, UploadId: &n.UploadID, ExpectedBucketOwner: &c.Owner})
		c.deleteResumeInfo(key)
	}
	out, err := c.API.CreateMultipartUpload(ctx, &sdk.CreateMultipartUploadInput{
		Bucket: &c.Bucket, Key: &key, ExpectedBucketOwner: &c.Owner, ChecksumAlgorithm: types.ChecksumAlgorithmCrc32,
	})
	if err != nil {
		return resumeInfo{}, fmt.Errorf("beginning the upload of %s to bucket %s: %w", key, c.Bucket, err)
	}
	n := resumeInfo{Key: key, UploadID: aws.ToString(out.UploadId), PartSize: c.partSize(), SHA256: sum}
	return n, c.saveResumeInfo(n)
}

// listParts returns the parts that were already uploaded, by part number.
func (c *Client) listParts(ctx context.Context, n resumeInfo) (map[int32]types.CompletedPart, error) {
	have := map[int32]types.CompletedPart{}
	in := &sdk.ListPartsInput{Bucket: &c.Bucket, Key: &n.Key, UploadId: &n.UploadID, ExpectedBucketOwner: &c.Owner}
	for {
		out, err := c.API.ListParts(ctx, in)
		if awscall.Status(err) == http.StatusNotFound {
			return nil, errGone
		}
		if err != nil {
			return nil, fmt.Errorf("listing the parts of %s in bucket %s: %w", n.Key, c.Bucket, err)
		}
		for _, p := range out.Parts {
			have[aws.ToInt32(p.PartNumber)] = types.CompletedPart{PartNumber: p.PartNumber, ETag: p.ETag, ChecksumCRC32: p.ChecksumCRC32}
		}
		if !aws.ToBool(out.IsTruncated) || aws.ToString(out.NextPartNumberMarker) == "" {
			return have, nil
		}
		in.PartNumberMarker = out.NextPartNumberMarker
	}
}

// sendParts uploads the missing parts, and adds them to the map of completed parts.
func (c *Client) sendParts(ctx context.Context, n resumeInfo, file io.ReaderAt, size int64, have map[int32]types.CompletedPart, sent func(done, total int64)) (bytes int64, err error) {
	var mu sync.Mutex
	done := int64(0)
	report := func(length int64, isNew bool) {
		mu.Lock()
		done += length
		if isNew {
			bytes += length
		}
		now := done
		mu.Unlock()
		sent(now, size)
	}
	group, ctx := errgroup.WithContext(ctx)
	group.SetLimit(c.parallel())
	for number, at := int32(1), int64(0); at < size; number, at = number+1, at+n.PartSize {
		length := min(n.PartSize, size-at)
		mu.Lock()
		_, there := have[number]
		mu.Unlock()
		if there {
			report(length, false)
			continue
		}
		group.Go(func() error {
			out, err := c.API.UploadPart(ctx, &sdk.UploadPartInput{
				Bucket: &c.Bucket, Key: &n.Key, UploadId: &n.UploadID, PartNumber: aws.Int32(number), ExpectedBucketOwner: &c.Owner,
				Body: io.NewSectionReader(file, at, length), ContentLength: aws.Int64(length), ChecksumAlgorithm: types.ChecksumAlgorithmCrc32,
			})
			if awscall.Status(err) == http.StatusNotFound {
				return errGone
			}
			if err != nil {
				return fmt.Errorf("uploading part %d of %s to bucket %s: %w", number, n.Key, c.Bucket, err)
			}
			mu.Lock()
			have[number] = types.CompletedPart{PartNumber: aws.Int32(number), ETag: out.ETag, ChecksumCRC32: out.ChecksumCRC32}
			mu.Unlock()
			report(length, true)
			return nil
		})
	}
	err = group.Wait()
	return bytes, err
}

// complete completes the multipart upload, unless the object already exists.
func (c *Client) complete(ctx context.Context, n resumeInfo, have map[int32]types.CompletedPart, overwrite bool) error {
	list := make([]types.CompletedPart, len(have))
	for number, p := range have {
		if int(number) > len(list) {
			return fmt.Errorf("uploading %s to bucket %s: it has a part %d of %d", n.Key, c.Bucket, number, len(list))
		}
		list[number-1] = p
	}
	_, err := c.API.CompleteMultipartUpload(ctx, &sdk.CompleteMultipartUploadInput{
		Bucket: &c.Bucket, Key: &n.Key, UploadId: &n.UploadID, ExpectedBucketOwner: &c.Owner, IfNoneMatch: ifNoneMatch(overwrite),
		MultipartUpload: &types.CompletedMultipartUpload{Parts: list},
	})
	switch {
	case err == nil, alreadyExists(err):
		return nil
	case awscall.Status(err) == http.StatusNotFound:
		return errGone
	}
	return fmt.Errorf("completing the upload of %s to bucket %s: %w", n.Key, c.Bucket, err)
}

// resumeFile returns the path of the file that records an incomplete upload to key.
func (c *Client) resumeFile(key string) string {
	sum := sha256.Sum256([]byte(c.Bucket + "/" + key))
	return filepath.Join(c.Notes, hex.EncodeToString(sum[:16])+".json")
}

func (c *Client) loadResumeInfo(key string) (resumeInfo, bool) {
	var n resumeInfo
	if c.Notes == "" {
		return n, false
	}
	body, err := os.ReadFile(c.resumeFile(key))
	if err != nil || json.Unmarshal(body, &n) != nil {
		return resumeInfo{}, false // if the incomplete upload is not recorded, start from the beginning
	}
	return n, true
}

func (c *Client) saveResumeInfo(n resumeInfo) error {
	if c.Notes == "" {
		return nil
	}
	body, err := json.Marshal(n)
	if err != nil {
		return fmt.Errorf("noting an upload: %w", err)
	}
	if err := os.MkdirAll(c.Notes, 0o700); err != nil {
		return fmt.Errorf("noting an upload: %w", err)
	}
	file := c.resumeFile(n.Key)
	if err := os.WriteFile(file+".tmp", body, 0o600); err != nil {
		return fmt.Errorf("noting an upload: %w", err)
	}
	if err := os.Rename(file+".tmp", file); err != nil {
		return fmt.Errorf("noting an upload: %w", err)
	}
	return nil
}

func (c *Client) deleteResumeInfo(key string) {
	if c.Notes != "" {
		os.Remove(c.resumeFile(key))
	}
}
