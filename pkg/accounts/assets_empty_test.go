package accounts

import (
	"net/http"
	"net/http/httptest"
	"path"
	"testing"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/credentials"

	"github.com/slipway-cdk/slipway/pkg/asset"
)

func TestAnEmptyArchiveInS3DoesNotExist(t *testing.T) {
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("X-Amz-Bucket-Region", "eu-west-1")
		if key := path.Base(r.URL.Path); key != "assets" {
			w.Header().Set("Content-Length", key)
		}
	}))
	defer server.Close()
	accounts := &Accounts{Own: "111122223333", Base: aws.Config{
		Region: "eu-west-1", BaseEndpoint: &server.URL, Credentials: credentials.NewStaticCredentialsProvider("id", "secret", ""),
	}}
	for _, c := range []struct {
		contentType, size string
		want              bool
	}{{asset.ZipContentType, "22", false}, {asset.ZipContentType, "120", true}, {"text/plain", "22", true}} {
		if got, err := accounts.AssetBuckets().Exists(asset.WithContentType(t.Context(), c.contentType), "assets", c.size); err != nil || got != c.want {
			t.Errorf("%s of %s bytes: got %t, %v; want %t", c.contentType, c.size, got, err, c.want)
		}
	}
}
