package installer

import (
	"io"
	"net/http"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/slipway-cdk/slipway/internal/testsupport/releases/fakeplane"
	"github.com/slipway-cdk/slipway/internal/testsupport/testfiles"
	"github.com/slipway-cdk/slipway/pkg/app/assembly"
	"github.com/slipway-cdk/slipway/pkg/lib/diag/codes"
)

// denyingS3 is an S3 that begins without the bucket. It denies one action, and accepts all other requests.
type denyingS3 struct {
	action  string
	created atomic.Bool
}

func (s *denyingS3) RoundTrip(r *http.Request) (*http.Response, error) {
	action := ""
	status := http.StatusOK
	switch {
	case r.Method == http.MethodHead:
		action = "s3:ListBucket"
		if !s.created.Load() {
			status = http.StatusNotFound
		}
	case r.Method == http.MethodPut && strings.HasSuffix(r.URL.Path, ".zip"):
		action = "s3:PutObject"
	case r.Method == http.MethodPut && r.URL.RawQuery == "":
		action = "s3:CreateBucket"
		s.created.Store(true)
	}

	body := ""
	if action == s.action {
		status = http.StatusForbidden
		body = "<Error><Code>AccessDenied</Code></Error>"
	}
	return &http.Response{StatusCode: status, Header: http.Header{}, Body: io.NopCloser(strings.NewReader(body)), Request: r}, nil
}

func TestBootstrapFailsIfItCannotUseTheCodeBucket(t *testing.T) {
	for _, action := range []string{"s3:ListBucket", "s3:CreateBucket", "s3:PutObject"} {
		t.Run(action, func(t *testing.T) {
			asm, err := assembly.Read(testfiles.Dir(t, map[string]string{
				"manifest.json": testfiles.Manifest(testfiles.Stack{ID: "Plane", Assets: "assets.json"}),
				"Plane.json":    `{"Resources": {}}`,
				"assets.json": `{"version": "48.0.0", "files": {"code": {"source": {"path": "code.zip", "packaging": "file"},
					"destinations": {"d": {"bucketName": "assets", "objectKey": "code.zip"}}}}}`,
				"code.zip": "code",
			}))
			if err != nil {
				t.Fatal(err)
			}
			in, _ := testInstallation(Options{})
			in.asm = asm

			err = in.uploadCode(t.Context(), fakeplane.Config(&denyingS3{action: action}))

			if !codes.InError(err, "code_bucket_denied") {
				t.Fatalf("got %v, want code_bucket_denied", err)
			}
			if want := action + " is denied on bucket " + in.codeBucket().Name; !strings.Contains(err.Error(), want) {
				t.Errorf("got %v, want %q", err, want)
			}
		})
	}
}
