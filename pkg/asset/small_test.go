package asset

import (
	"context"
	"errors"
	"io"
	"os"
	"path/filepath"
	"testing"

	"github.com/slipway-cdk/slipway/pkg/app/assembly"
)

// fullBucket answers Exists as it is told to, and records the requests.
type fullBucket struct {
	Bucket
	empty    bool
	err      error
	requests string
}

func (b *fullBucket) Exists(context.Context, string, string) (bool, error) {
	b.requests += "HEAD "
	return !b.empty, b.err
}

func (b *fullBucket) Put(context.Context, string, string, io.ReadSeeker, int64) error {
	b.requests += "OVERWRITE "
	return nil
}

func TestANewSmallAssetTakesOneRequest(t *testing.T) {
	for name, c := range map[string]struct {
		size     int
		file     bool
		bucket   fullBucket
		err      error
		status   Status
		requests string
	}{
		"new":              {status: Published, requests: "PUT "},
		"existing file":    {file: true, status: Present, requests: "PUT "},
		"existing archive": {status: Present, requests: "PUT HEAD "},
		"existing archive that the role may not look at": {bucket: fullBucket{err: errors.New("denied")}, status: Present, requests: "PUT HEAD "},
		"existing empty archive":                         {bucket: fullBucket{empty: true}, status: Published, requests: "PUT HEAD HEAD OVERWRITE "},
		"denied":                                         {err: errors.New("denied"), status: Present, requests: "PUT HEAD "},
		"large":                                          {size: smallSource + 1, status: Present, requests: "HEAD "},
	} {
		dir := t.TempDir()
		if err := os.WriteFile(filepath.Join(dir, "index.js"), make([]byte, c.size), 0o644); err != nil {
			t.Fatal(err)
		}
		bucket := &c.bucket
		p := Publisher{Bucket: bucket, Create: func(_ context.Context, _ Location, body io.ReadSeeker, size int64) (bool, error) {
			bucket.requests += "PUT "
			if n, err := io.Copy(io.Discard, body); err != nil || n != size {
				t.Errorf("%s: the body has %d bytes, %v, want %d", name, n, err, size)
			}
			return name == "new", c.err
		}}
		a := assembly.Asset{Path: dir, Packaging: "zip", Destinations: []assembly.Destination{{Bucket: "b", Key: "k"}}}
		if c.file {
			a.Path, a.Packaging = filepath.Join(dir, "index.js"), "file"
		}
		out, err := p.Publish(t.Context(), a, Env{})
		if err != nil || out.Status != c.status || bucket.requests != c.requests {
			t.Errorf("%s: %s after %q, %v, want %s after %q", name, out.Status, bucket.requests, err, c.status, c.requests)
		}
	}
}
