package planecode

import (
	"crypto/sha256"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/slipway-cdk/slipway/internal/testsupport/testfiles"
	"github.com/slipway-cdk/slipway/pkg/app/assembly"
	"github.com/slipway-cdk/slipway/pkg/asset"
)

func TestTheCodeIsUploadedUnderItsDigestWhateverIsThere(t *testing.T) {
	source := testfiles.Dir(t, map[string]string{"planner.zip": "the planner"})
	key := fmt.Sprintf("control-planes/acme/%x.zip", sha256.Sum256([]byte("the planner")))
	bucket := asset.LocalBucket{Dir: testfiles.Dir(t, map[string]string{"code/public.zip": "planted", "code/" + key: "planted"})}
	for _, c := range []struct {
		to   asset.Bucket
		want string
	}{{nil, "planted"}, {bucket, "the planner"}} {
		s := &assembly.Stack{Template: []byte(`{"S3Key": "public.zip"}`), Assets: []assembly.Asset{{
			ID: "planner", Kind: assembly.AssetFile, Packaging: "file", Path: filepath.Join(source, "planner.zip"),
			Destinations: []assembly.Destination{{Bucket: "code", Key: "public.zip"}},
		}}}
		if err := Upload(t.Context(), s, "acme", asset.Env{Account: "111122223333", Region: "eu-west-1"}, c.to); err != nil {
			t.Fatal(err)
		}
		if !strings.Contains(string(s.Template), `"`+key+`"`) || len(s.Assets) > 0 || PlaneOf(key) != "acme" {
			t.Errorf("the stack has the template %s and the assets %v", s.Template, s.Assets)
		}
		if got, err := os.ReadFile(filepath.Join(bucket.Dir, "code", key)); string(got) != c.want {
			t.Errorf("the bucket has %q, want %q: %v", got, c.want, err)
		}
	}
}
