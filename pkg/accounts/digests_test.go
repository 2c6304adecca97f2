package accounts

import (
	"net/http"
	"strings"
	"testing"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/credentials"

	"github.com/slipway-cdk/slipway/internal/testsupport/releases/fakeaws"
	"github.com/slipway-cdk/slipway/pkg/engine/assettrust"
)

// Two callers have both looked at a key before either of them uploads.
func TestOnlyTheFirstOfTwoUploadsIsStored(t *testing.T) {
	emptyZip := "PK\x05\x06" + strings.Repeat("\x00", 18)
	if digest, err := assettrust.DigestOf(strings.NewReader(emptyZip)); err != nil || digest != emptyZipDigest {
		t.Fatalf("an empty archive has the digest %s: %v", digest, err)
	}
	cloud := fakeaws.New("assets")
	cloud.With(func(c *fakeaws.Contents) { c.Buckets["assets"]["empty.zip"] = fakeaws.NewObject([]byte(emptyZip)) })
	files := NewAssetStorage(&Accounts{Own: fakeaws.Account, Base: aws.Config{
		Region: fakeaws.Region, Credentials: credentials.NewStaticCredentialsProvider(fakeaws.Account, "test", ""),
		BaseEndpoint: aws.String("http://aws.invalid"), HTTPClient: &http.Client{Transport: cloud},
	}}, false)
	for key, exists := range map[string]bool{"new.zip": false, "empty.zip": true} {
		seen, err := files.Inspect(t.Context(), "assets", key)
		if err != nil || seen.Exists != exists || (seen.EmptyArchive != "") != exists {
			t.Fatalf("%s is %+v: %v", key, seen, err)
		}
		for _, content := range []string{"first", "second"} {
			if err := files.PutOnce(t.Context(), "assets", key, strings.NewReader(content), int64(len(content)), content, seen); err != nil {
				t.Errorf("the %s upload of %s: %v", content, key, err)
			}
		}
		cloud.With(func(c *fakeaws.Contents) {
			if got := c.Buckets["assets"][key].Text; got != "first" {
				t.Errorf("%s has the content %q", key, got)
			}
		})
	}
}
