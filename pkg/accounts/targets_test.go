package accounts

import (
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/credentials"

	"github.com/slipway-cdk/slipway/pkg/asset"
	"github.com/slipway-cdk/slipway/pkg/asset/assetstore"
	"github.com/slipway-cdk/slipway/pkg/aws/acting"
	"github.com/slipway-cdk/slipway/pkg/lib/clock"
	"github.com/slipway-cdk/slipway/pkg/lib/clock/clocktest"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
)

const storageAccount, storageRegion = "111122223333", "eu-west-1"

// respondingStorage returns an AssetStorage that gets the same response to every request. It also returns a request counter.
func respondingStorage(t *testing.T, status int, code string, clk clock.Clock) (*AssetStorage, *atomic.Int32) {
	var requests atomic.Int32
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		requests.Add(1)
		if r.Method == http.MethodHead && r.Header.Get("X-Amz-Expected-Bucket-Owner") != storageAccount {
			t.Error("the request does not name the bucket's owner")
		}
		w.Header().Set("X-Amz-Bucket-Region", storageRegion)
		w.WriteHeader(status)
		fmt.Fprintf(w, `{"__type":%q}`, code)
	}))
	t.Cleanup(server.Close)
	return NewAssetStorage(&Accounts{Own: storageAccount, Clock: clk, Base: aws.Config{
		Region: storageRegion, BaseEndpoint: &server.URL, Credentials: credentials.NewStaticCredentialsProvider("id", "secret", ""),
	}}, true), &requests
}

func TestAMissingTargetIsDistinguishedFromADeniedCheck(t *testing.T) {
	targets := assetstore.CDKNames("", storageAccount, storageRegion).Targets(storageAccount, storageRegion)
	bucket, repository := targets[0], targets[1]
	ctx := acting.With(t.Context(), acting.Acting{Stack: addrs.StackRef{Account: storageAccount, Region: storageRegion, Name: "Web"}})
	for _, c := range []struct {
		target       asset.Target
		status       int
		code, denied string
		missing      bool
	}{
		{target: bucket, status: http.StatusOK},
		{target: bucket, status: http.StatusNotFound, missing: true},
		{target: bucket, status: http.StatusForbidden, denied: "s3:ListBucket"},
		{target: repository, status: http.StatusOK},
		{target: repository, status: http.StatusBadRequest, code: "RepositoryNotFoundException", missing: true},
		{target: repository, status: http.StatusBadRequest, code: "AccessDeniedException", denied: "ecr:DescribeRepositories"},
	} {
		storage, _ := respondingStorage(t, c.status, c.code, nil)
		err := storage.CheckTarget(ctx, c.target)
		var missing *asset.MissingTargetError
		var denied *asset.CheckDeniedError
		switch {
		case errors.As(err, &missing) && c.missing && strings.Contains(missing.Next.Plain, "bootstrap --direct"):
		case errors.As(err, &denied) && denied.Action == c.denied:
		case err == nil && c.status == http.StatusOK:
		default:
			t.Errorf("%s with status %d %s: %v", c.target, c.status, c.code, err)
		}
	}

	// Exists must also report a missing bucket, because the publish-assets command does not check the storage first.
	storage, _ := respondingStorage(t, http.StatusNotFound, "", nil)
	var missing *asset.MissingTargetError
	if _, err := storage.Exists(ctx, bucket.Bucket, "a.zip"); !errors.As(err, &missing) || missing.Target != bucket {
		t.Errorf("publishing to a missing bucket: %v", err)
	}
}

func TestTheCheckOfABucketSavesThePublishersRequest(t *testing.T) {
	clk := clocktest.NewFake(time.Date(2026, 12, 1, 0, 0, 0, 0, time.UTC))
	storage, requests := respondingStorage(t, http.StatusOK, "", clk)
	bucket := asset.Target{Account: storageAccount, Region: storageRegion, Bucket: "assets"}
	err := errors.Join(storage.CheckTarget(t.Context(), bucket), storage.CheckTarget(t.Context(), bucket))
	if _, looking := storage.Exists(t.Context(), bucket.Bucket, "a.zip"); err != nil || looking != nil || requests.Load() != 2 {
		t.Errorf("%d requests, want one for the bucket and one for the object: %v, %v", requests.Load(), err, looking)
	}
	clk.Advance(checkTTL)
	if err := storage.CheckTarget(t.Context(), bucket); err != nil || requests.Load() != 3 {
		t.Errorf("a later deploy does not check the bucket again: %d requests, %v", requests.Load(), err)
	}
}
