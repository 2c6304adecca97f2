package asset

import (
	"context"
	"errors"
	"io"
	"os"
	"path/filepath"
	"testing"

	"github.com/slipway-cdk/slipway/pkg/assembly"
)

// fullBucket reports that every object exists, and records that Exists was called.
type fullBucket struct {
	Bucket
	requests string
}

func (b *fullBucket) Exists(context.Context, string, string) (bool, error) {
	b.requests += "HEAD "
	return true, nil
}

func TestASmallAssetTakesOneRequest(t *testing.T) {
	for name, c := range map[string]struct {
		size     int
		err      error
		status   Status
		requests string
	}{
		"new":      {status: Published, requests: "PUT "},
		"existing": {status: Present, requests: "PUT "},
		"denied":   {err: errors.New("denied"), status: Present, requests: "PUT HEAD "},
		"large":    {size: smallSource + 1, status: Present, requests: "HEAD "},
	} {
		dir := t.TempDir()
		if err := os.WriteFile(filepath.Join(dir, "index.js"), make([]byte, c.size), 0o644); err != nil {
			t.Fatal(err)
		}
		bucket := &fullBucket{}
		p := Publisher{Bucket: bucket, Create: new(func(_ context.Context, _ Location, body io.ReadSeeker, size int64) (bool, error) {
			bucket.requests += "PUT "
			if n, err := io.Copy(io.Discard, body); err != nil || n != size {
				t.Errorf("%s: the body has %d bytes, %v, want %d", name, n, err, size)
			}
			return c.status == Published, c.err
		})}
		out, err := p.Publish(t.Context(), assembly.Asset{Path: dir, Packaging: "zip", Destinations: []assembly.Destination{{Bucket: "b", Key: "k"}}}, Env{})
		if err != nil || out.Status != c.status || bucket.requests != c.requests {
			t.Errorf("%s: %s after %q, %v, want %s after %q", name, out.Status, bucket.requests, err, c.status, c.requests)
		}
	}
}
