//go:build emulators

package s3store_test

import (
	"net/http"
	"testing"

	sdk "github.com/aws/aws-sdk-go-v2/service/s3"

	"github.com/slipway-cdk/slipway/internal/emulators"
	"github.com/slipway-cdk/slipway/internal/testsupport/emulated"
	"github.com/slipway-cdk/slipway/pkg/aws/awscall"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore/s3store"
)

func TestABucketIsFoundFromAnOptInRegion(t *testing.T) {
	emulated.Require(t, "ministack", "moto serves a bucket in every region")
	cfg := emulators.Config(t)
	name := bucket(t, s3store.NewClient(cfg, "us-east-1"))
	for from, status := range map[string]int{"eu-west-1": http.StatusMovedPermanently, "eu-central-2": http.StatusBadRequest} {
		client := s3store.NewClient(cfg, from)
		if _, err := client.ListObjectsV2(t.Context(), &sdk.ListObjectsV2Input{Bucket: &name}); awscall.Status(err) != status {
			t.Errorf("a request in %s ends with %v, want the status %d", from, err, status)
		}
		if region, err := s3store.BucketRegion(t.Context(), client, name, ""); err != nil || region != "us-east-1" {
			t.Errorf("from %s, the bucket's region is %q, %v", from, region, err)
		}
	}
}
