package installer

import (
	"maps"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/slipway-cdk/slipway/internal/testsupport/clitest"
	"github.com/slipway-cdk/slipway/internal/testsupport/releases/fakeaws"
	"github.com/slipway-cdk/slipway/internal/testsupport/releases/fakeplane"
	"github.com/slipway-cdk/slipway/pkg/asset/assetstore"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore/s3store"
)

func TestBootstrapRegistersItsBucketInEveryRegion(t *testing.T) {
	const (
		secondBucket  = "second-state"
		registrations = "_slipway/state-buckets/" + fakeaws.Account + "/"
	)
	storage := assetstore.OwnNames(fakeaws.Account, fakeaws.Region)
	cloud := fakeaws.New(fakeplane.StateBucket, secondBucket, storage.Bucket)
	cfg := fakeplane.Config(cloud)
	store := func(bucket string) *s3store.Store {
		return &s3store.Store{Client: s3store.NewClient(cfg, ""), Bucket: bucket}
	}
	mark := func(bucket, region string, storage assetstore.Storage) {
		if _, err := assetstore.Write(t.Context(), store(bucket), region, storage, time.Now()); err != nil {
			t.Fatal(err)
		}
	}
	mark(fakeplane.StateBucket, fakeaws.Region, storage)
	mark(secondBucket, fakeaws.Region, storage)

	register := func(bucket string, dryRun bool) string {
		in, said := testInstallation(Options{DryRun: dryRun})
		in.bucket.Name = bucket
		in.registerBucket(t.Context(), cfg, store(bucket))
		return said.String()
	}
	wantObjects := func(want ...string) {
		t.Helper()
		var got []string
		cloud.With(func(c *fakeaws.Contents) { got = slices.Sorted(maps.Keys(c.Buckets[storage.Bucket])) })
		if !slices.Equal(got, slices.Sorted(slices.Values(want))) {
			t.Errorf("the asset bucket has %q, want %q", got, want)
		}
	}

	said := register(secondBucket, true)
	said += register(fakeplane.StateBucket, false)
	wantObjects(registrations + fakeplane.StateBucket)
	if said != "" {
		t.Errorf("the first bootstrap says %q, want nothing", said)
	}

	missing := assetstore.OwnNames(fakeaws.Account, "eu-west-1")
	mark(secondBucket, "eu-west-1", missing)
	said = register(secondBucket, false)
	wantObjects(registrations+fakeplane.StateBucket, registrations+secondBucket)
	clitest.Output(t, said).Has("also reads these state buckets: "+fakeplane.StateBucket, "could not be registered in the asset bucket "+missing.Bucket)
}

func TestADeniedResponseBucketIsOnlyAWarning(t *testing.T) {
	cfg := served(t, func(w http.ResponseWriter, r *http.Request) {
		if r.Method == http.MethodHead {
			w.WriteHeader(http.StatusNotFound)
			return
		}
		http.Error(w, "<Error><Code>AccessDenied</Code></Error>", http.StatusForbidden)
	})
	in, said := testInstallation(Options{})
	in.bucket.Region = "eu-west-1"

	if err := in.prepareResponseBucket(t.Context(), cfg); err != nil {
		t.Fatal(err)
	}

	if !strings.Contains(said.String(), "s3:CreateBucket") {
		t.Errorf("no warning names the action:\n%s", said)
	}
}
