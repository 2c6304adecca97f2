package upload

import (
	"bytes"
	"context"
	"errors"
	"io"
	"math/rand/v2"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"

	sdk "github.com/aws/aws-sdk-go-v2/service/s3"
	smithyhttp "github.com/aws/smithy-go/transport/http"

	"github.com/slipway-cdk/slipway/pkg/controlplane/upload/uploadtest"
)

const owner = "111122223333"

func client(t *testing.T, b *uploadtest.Bucket) *Client {
	t.Helper()
	b.Owner = owner
	return &Client{API: b, Bucket: "uploads", Owner: owner, Notes: filepath.Join(t.TempDir(), "notes"), TempDir: t.TempDir(), PartSize: 1 << 10, Parallel: 1}
}

// large returns an incompressible package that needs a multipart upload.
func large(t *testing.T) *Package {
	t.Helper()
	asm := app(t)
	body := make([]byte, 5<<10)
	random := rand.New(rand.NewPCG(1, 2))
	for i := range body {
		body[i] = byte(random.Uint32())
	}
	if err := os.WriteFile(filepath.Join(asm.Dir, "asset.2.txt"), body, 0o644); err != nil {
		t.Fatal(err)
	}
	p, _ := pack(t, asm)
	return p
}

func count(calls []string, name string) int {
	return len(slices.DeleteFunc(calls, func(c string) bool { return c != name }))
}

func TestUploadSkipsAnExistingArchive(t *testing.T) {
	b := &uploadtest.Bucket{}
	c := client(t, b)
	c.PartSize = 0
	p, archive := pack(t, app(t))
	out, err := c.Upload(context.Background(), "uploads/me/"+p.Digest+".zip", p, nil)
	if err != nil || out.Present || out.Sent != int64(len(archive)) {
		t.Fatalf("got %+v, %v; want %d bytes sent", out, err, len(archive))
	}
	if body, _ := b.Body("uploads/me/" + p.Digest + ".zip"); !bytes.Equal(body, archive) {
		t.Error("another archive was stored")
	}
	if out, err := c.Upload(context.Background(), "uploads/me/"+p.Digest+".zip", p, nil); err != nil || !out.Present || count(b.Calls(), "PutObject") != 1 {
		t.Errorf("got %+v, %v: %v; want Present and only one PutObject", out, err, b.Calls())
	}
	if left, _ := os.ReadDir(c.TempDir); len(left) != 0 {
		t.Errorf("temporary files are left: %v", left)
	}
}

// unlisted is a fake bucket for a caller without s3:ListBucket. Like S3, it returns 403 instead of 404 for a missing object.
type unlisted struct{ *uploadtest.Bucket }

func (u unlisted) HeadObject(ctx context.Context, in *sdk.HeadObjectInput, opts ...func(*sdk.Options)) (*sdk.HeadObjectOutput, error) {
	out, err := u.Bucket.HeadObject(ctx, in, opts...)
	if err != nil {
		return nil, &smithyhttp.ResponseError{Response: &smithyhttp.Response{Response: &http.Response{StatusCode: http.StatusForbidden}}, Err: errors.New("Forbidden")}
	}
	return out, nil
}

func TestUploadNeedsNoPermissionToList(t *testing.T) {
	b := &uploadtest.Bucket{}
	c := client(t, b)
	c.API = unlisted{b}
	c.PartSize = 0
	p, _ := pack(t, app(t))
	for _, present := range []bool{false, true} {
		if out, err := c.Upload(context.Background(), "uploads/me/"+p.Digest+".zip", p, nil); err != nil || out.Present != present {
			t.Errorf("got %+v, %v; want Present to be %v", out, err, present)
		}
	}
}

func TestUploadResumesAfterAnInterruption(t *testing.T) {
	b := &uploadtest.Bucket{}
	c := client(t, b)
	p := large(t)
	sent := 0
	b.Fail = func(call, _ string) error {
		if call == "UploadPart" {
			if sent++; sent > 3 {
				return uploadtest.Status(http.StatusServiceUnavailable)
			}
		}
		return nil
	}
	if _, err := c.Upload(context.Background(), "k", p, nil); err == nil {
		t.Fatal("it has not failed")
	}
	b.Fail = nil
	var mu sync.Mutex
	first, last := int64(-1), int64(0)
	out, err := c.Upload(context.Background(), "k", p, func(done, _ int64) {
		mu.Lock()
		defer mu.Unlock()
		if first < 0 {
			first = done
		}
		last = max(last, done)
	})
	if err != nil || out.Sent != out.Bytes-3<<10 || first != 0 || last != out.Bytes {
		t.Fatalf("%+v, %v, told of %d, at last of %d", out, err, first, last)
	}
	body, _ := b.Body("k")
	r, err := open(body)
	if err != nil || r.Digest() != p.Digest {
		t.Errorf("the archive is not what was packed: %v", err)
	}
	if n := count(b.Calls(), "CreateMultipartUpload"); n != 1 {
		t.Errorf("%d uploads were begun", n)
	}
	if left, _ := os.ReadDir(c.Notes); len(left) != 0 {
		t.Errorf("notes are left: %v", left)
	}
}

func TestUploadSucceedsAfterALostResponse(t *testing.T) {
	b := &uploadtest.Bucket{}
	c := client(t, b)
	p := large(t)
	// Another process, or an earlier attempt of this request, stores the archive after the existence check but before the upload completes.
	b.Fail = func(call, key string) error {
		if call == "CompleteMultipartUpload" {
			b.Store(key, []byte("the same"))
		}
		return nil
	}
	if _, err := c.Upload(context.Background(), "k", p, nil); err != nil {
		t.Fatal(err)
	}
	if body, _ := b.Body("k"); string(body) != "the same" {
		t.Error("it was overwritten")
	}
}

func TestUploadRefusesABucketOfSomebodyElse(t *testing.T) {
	b := &uploadtest.Bucket{}
	c := client(t, b)
	b.Owner = "999999999999"
	p, _ := pack(t, app(t))
	if _, err := c.Upload(context.Background(), "k", p, nil); err == nil {
		t.Error("it was uploaded")
	}
}

func TestObjectReadsByRange(t *testing.T) {
	b := &uploadtest.Bucket{Owner: owner}
	body := make([]byte, 3*blockSize+100)
	for i := range body {
		body[i] = byte(i * 7 / 3)
	}
	v := b.Store("k", body)
	o, err := OpenObject(context.Background(), b, "uploads", owner, Ref{Key: "k"})
	if err != nil || o.Size != int64(len(body)) || o.Ref.Version != v {
		t.Fatalf("got %+v, %v; want size %d and version %s", o, err, len(body), v)
	}
	// The object is already open, so its reads must not see this newer version.
	b.Store("k", []byte("something else"))
	at := make([]byte, 50)
	if n, err := o.ReadAt(at, blockSize-20); n != 50 || err != nil || !bytes.Equal(at, body[blockSize-20:blockSize+30]) {
		t.Errorf("%d bytes, %v", n, err)
	}
	if n, err := o.ReadAt(at, int64(len(body))-10); n != 10 || !errors.Is(err, io.EOF) {
		t.Errorf("%d bytes, %v", n, err)
	}
	if _, err := o.ReadAt(at, 100); err != nil {
		t.Error(err)
	}
	if n := count(b.Calls(), "GetObject"); n != 4 {
		t.Errorf("%d requests to open the object and to read three blocks", n)
	}
	if _, err := OpenObject(context.Background(), b, "uploads", owner, Ref{Key: "none"}); !errors.Is(err, ErrNoUpload) {
		t.Errorf("got %v, want %v", err, ErrNoUpload)
	}
}

func TestASmallObjectIsReadWhenItIsOpened(t *testing.T) {
	for size, requests := range map[int]int{0: 2, 1: 1, smallObject: 1, smallObject + 1: 2} {
		b := &uploadtest.Bucket{Owner: owner}
		body := bytes.Repeat([]byte("x"), size)
		version := b.Store("k", body)
		o, err := OpenObject(t.Context(), b, "uploads", owner, Ref{Key: "k"})
		if err != nil || o.Ref.Version != version {
			t.Fatalf("%d bytes: %+v, %v", size, o, err)
		}
		got, err := io.ReadAll(io.NewSectionReader(o, 0, o.Size))
		if err != nil || !bytes.Equal(got, body) || len(b.Calls()) != requests {
			t.Errorf("%d bytes of %d were read with the requests %v: %v", len(got), size, b.Calls(), err)
		}
	}
}

// truncatingBucket is a fake bucket that truncates the bodies of its first responses.
type truncatingBucket struct {
	*uploadtest.Bucket
	times int
}

func (c *truncatingBucket) GetObject(ctx context.Context, in *sdk.GetObjectInput, o ...func(*sdk.Options)) (*sdk.GetObjectOutput, error) {
	out, err := c.Bucket.GetObject(ctx, in, o...)
	if err == nil && c.times > 0 {
		c.times--
		out.Body = io.NopCloser(io.LimitReader(out.Body, 5))
	}
	return out, err
}

// rangeIgnoringBucket is a fake bucket that ignores the Range header.
type rangeIgnoringBucket struct{ *uploadtest.Bucket }

func (w rangeIgnoringBucket) GetObject(ctx context.Context, in *sdk.GetObjectInput, o ...func(*sdk.Options)) (*sdk.GetObjectOutput, error) {
	in.Range = nil
	out, err := w.Bucket.GetObject(ctx, in, o...)
	if err == nil {
		out.ContentRange = nil
	}
	return out, err
}

func TestObjectReadsFromAServerThatIgnoresRanges(t *testing.T) {
	b := rangeIgnoringBucket{&uploadtest.Bucket{Owner: owner}}
	body := bytes.Repeat([]byte("0123456789"), blockSize/5)
	b.Store("k", body)
	o, err := OpenObject(context.Background(), b, "uploads", owner, Ref{Key: "k"})
	if err != nil {
		t.Fatal(err)
	}
	got := make([]byte, 100)
	if _, err := o.ReadAt(got, blockSize+33); err != nil || !bytes.Equal(got, body[blockSize+33:blockSize+133]) {
		t.Errorf("got %q, %v; want the requested range", got, err)
	}
}

func TestObjectRetriesATruncatedBody(t *testing.T) {
	for times, ok := range map[int]bool{readTries: true, readTries + 1: false} {
		b := &truncatingBucket{Bucket: &uploadtest.Bucket{Owner: owner}, times: times}
		b.Store("k", []byte("hello world"))
		o, err := OpenObject(context.Background(), b, "uploads", owner, Ref{Key: "k"})
		if err != nil {
			t.Fatal(err)
		}
		got := make([]byte, 11)
		if _, err := o.ReadAt(got, 0); (err == nil) != ok || ok && string(got) != "hello world" {
			t.Errorf("broken %d times: %q, %v", times, got, err)
		} else if !ok && (errors.Is(err, io.ErrUnexpectedEOF) || !strings.Contains(err.Error(), "5 bytes of 11")) {
			t.Errorf("got %v, want an error about 5 bytes of 11 that does not wrap io.ErrUnexpectedEOF", err)
		}
	}
}
