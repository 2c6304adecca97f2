package accounts

import (
	"errors"
	"net/http"
	"testing"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/credentials"

	"github.com/slipway-cdk/slipway/internal/testsupport/releases/fakeaws"
	"github.com/slipway-cdk/slipway/pkg/asset"
)

func TestListingFindsTheSameAssetsAsReading(t *testing.T) {
	cloud := fakeaws.New("assets")
	cloud.With(func(c *fakeaws.Contents) {
		c.Buckets["assets"]["code.zip"] = fakeaws.NewObject(make([]byte, 100))
		c.Buckets["assets"]["code.zip.old"] = fakeaws.NewObject(make([]byte, 100))
		c.Buckets["assets"]["empty.zip"] = fakeaws.NewObject(make([]byte, 22))
	})
	accounts := &Accounts{Own: fakeaws.Account, Base: aws.Config{
		Region: fakeaws.Region, Credentials: credentials.NewStaticCredentialsProvider(fakeaws.Account, "test", ""),
		BaseEndpoint: aws.String("http://aws.invalid"), HTTPClient: &http.Client{Transport: cloud},
	}}
	ctx := asset.WithContentType(t.Context(), asset.ZipContentType)
	for name, bucket := range map[string]asset.Bucket{"listing": ListedAssets(accounts), "reading": accounts.AssetBuckets()} {
		for key, want := range map[string]bool{"code.zip": true, "code": false, "other.zip": false, "empty.zip": false} {
			if got, err := bucket.Exists(ctx, "assets", key); got != want || err != nil {
				t.Errorf("%s finds %s: %t, %v; want %t", name, key, got, err, want)
			}
		}
		if _, err := bucket.Exists(ctx, "absent", "code.zip"); !errors.As(err, new(*asset.MissingTargetError)) {
			t.Errorf("%s reports a missing bucket as %v", name, err)
		}
	}
}
