package s3upload

import (
	"bytes"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"io"
	"os"
	"path/filepath"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	sdk "github.com/aws/aws-sdk-go-v2/service/s3"
	"github.com/aws/aws-sdk-go-v2/service/s3/types"

	"github.com/slipway-cdk/slipway/pkg/aws/awscall"
)

// staleAfter is how long an interrupted upload is kept for a later process. The lifecycle rules of a control plane's uploads bucket
// allow the same time.
const staleAfter = 24 * time.Hour

// note records an incomplete multipart upload. Its file has the note in the first line, and a line for each part that S3 has accepted.
//
// A note only saves work. If it is lost or damaged, parts are sent again. If it is wrong, S3 rejects the completion, because that names
// the ETag and the checksum of each part. So errors of the file system are ignored, and processes need no lock.
type note struct {
	Bucket      string `json:"bucket"`
	Key         string `json:"key"`
	UploadID    string `json:"uploadId"`
	PartSize    int64  `json:"partSize"`
	ContentType string `json:"contentType,omitempty"`
	// SHA256 is the digest of the whole object. Releases up to 0.4.0 wrote it instead of the bucket and the parts.
	SHA256 string `json:"sha256,omitempty"`

	// file is "" if the upload is not recorded.
	file string
	// parts has the parts that the file had when it was read.
	parts map[int32]part
}

type part struct {
	Number int32  `json:"part"`
	Size   int64  `json:"size"`
	CRC32  string `json:"crc32"`
	ETag   string `json:"etag"`
}

// noteFile returns the path of the upload's note, or "" if there is no directory for notes.
func (t *transfer) noteFile() string {
	if t.Notes == "" {
		return ""
	}
	sum := sha256.Sum256([]byte(t.Bucket + "/" + t.Key))
	return filepath.Join(t.Notes, hex.EncodeToString(sum[:16])+".json")
}

func readNote(file string) (*note, bool) {
	body, err := os.ReadFile(file)
	first, rest, _ := bytes.Cut(body, []byte("\n"))
	n := &note{file: file, parts: map[int32]part{}}
	if err != nil || json.Unmarshal(first, n) != nil || n.UploadID == "" {
		return nil, false
	}
	for line := range bytes.Lines(rest) {
		var p part
		if json.Unmarshal(line, &p) == nil {
			n.parts[p.Number] = p
		}
	}
	return n, true
}

// listParts adds the parts that S3 has to a note of release 0.4.0 or earlier, if that is about the same bytes. After an error, they
// are sent again.
func (t *transfer) listParts(ctx context.Context, n *note) {
	if n.SHA256 == "" {
		return
	}
	sum := sha256.New()
	if _, err := io.Copy(sum, io.NewSectionReader(t.Body, 0, t.Size)); err != nil || hex.EncodeToString(sum.Sum(nil)) != n.SHA256 {
		return
	}
	pages := sdk.NewListPartsPaginator(t.API, &sdk.ListPartsInput{Bucket: &t.Bucket, Key: &t.Key, UploadId: &n.UploadID, ExpectedBucketOwner: &t.Owner})
	listed, _ := awscall.All(ctx, pages, func(out *sdk.ListPartsOutput) []types.Part { return out.Parts })
	for _, l := range listed {
		if p, err := t.readPart(aws.ToInt32(l.PartNumber)); err == nil {
			p.ETag = aws.ToString(l.ETag)
			n.parts[p.Number] = p
		}
	}
}

// create writes the note's first line, and sets n.file if that has succeeded.
func (n *note) create(file string) {
	if file == "" {
		return
	}
	line, err := json.Marshal(n)
	if err == nil && os.MkdirAll(filepath.Dir(file), 0o700) == nil && os.WriteFile(file, line, 0o600) == nil {
		n.file = file
	}
}

// add appends a part to the file. The line break comes first, so that a line which a crash has cut off does not spoil this one.
func (n *note) add(p part) {
	f, err := os.OpenFile(n.file, os.O_WRONLY|os.O_APPEND, 0)
	if err != nil {
		return
	}
	defer f.Close()
	if line, err := json.Marshal(p); err == nil {
		_, _ = f.Write(append([]byte("\n"), line...))
	}
}

// abortStale aborts the uploads to this bucket that no process has continued for a day, except the upload to this key.
func (t *transfer) abortStale(ctx context.Context) {
	entries, _ := os.ReadDir(t.Notes)
	for _, e := range entries {
		file := filepath.Join(t.Notes, e.Name())
		info, err := e.Info()
		if err != nil || file == t.noteFile() || t.Clock.Now().Sub(info.ModTime()) < staleAfter || ctx.Err() != nil {
			continue
		}
		if n, ok := readNote(file); ok && n.Bucket == t.Bucket {
			if err := t.abort(ctx, n); err != nil && !awscall.Rejected(err) {
				return
			}
			os.Remove(file)
		}
	}
}
