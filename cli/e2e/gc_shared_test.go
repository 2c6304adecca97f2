//go:build !localonly

package e2e

import (
	"encoding/json"
	"fmt"
	"maps"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/slipway-cdk/slipway/cli/command"
	"github.com/slipway-cdk/slipway/internal/testsupport/releases/fakeaws"
	"github.com/slipway-cdk/slipway/internal/testsupport/releases/fakeplane"
	"github.com/slipway-cdk/slipway/internal/testsupport/testfiles"
	"github.com/slipway-cdk/slipway/pkg/accounts/descriptor"
	"github.com/slipway-cdk/slipway/pkg/asset/assetstore"
	"github.com/slipway-cdk/slipway/pkg/store/layout"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore/s3store"
)

const (
	secondBucket  = "second-state"
	registrations = "_slipway/state-buckets/"
	collectSecond = "gc --direct --delete --yes --state-bucket " + secondBucket
)

var defaultStorage = assetstore.OwnNames(fakeaws.Account, fakeaws.Region)

// sharedStorage is an account with two state buckets whose markers name one asset storage. The app deploys to fakeplane.StateBucket.
type sharedStorage struct {
	*organization
	storage assetstore.Storage

	mu sync.Mutex
	// denied is the beginning of the requests that are denied, such as "PUT /bucket/". requests lists all requests in that form.
	denied   string
	requests []string
	images   []string
}

func newSharedStorage(t *testing.T, storage assetstore.Storage) *sharedStorage {
	s := &sharedStorage{organization: newOrganization(t), storage: storage}
	server := httptest.NewServer(s)
	t.Cleanup(server.Close)
	s.endpoint = server.URL
	s.cloud.Handle("ecr", http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) { fakeaws.ServeJSON(w, r, s.ecr) }))
	s.cloud.With(func(c *fakeaws.Contents) {
		c.Buckets[secondBucket] = map[string]fakeaws.Object{}
		c.Buckets[storage.Bucket] = map[string]fakeaws.Object{}
	})
	for _, name := range []string{fakeplane.StateBucket, secondBucket} {
		if _, err := assetstore.Write(t.Context(), s.bucket(name), fakeaws.Region, storage, time.Now()); err != nil {
			t.Fatal(err)
		}
	}
	s.write("app/manifest.json", testfiles.Manifest(testfiles.Stack{ID: "web", Assets: "assets.json"}))
	s.synth(storage.Bucket, assetKey("one"), assetKey("two"))
	return s
}

func (s *sharedStorage) bucket(name string) *s3store.Store {
	return &s3store.Store{Client: s3store.NewClient(fakeplane.Config(s.cloud), ""), Bucket: name}
}

func (s *sharedStorage) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	request := r.Method + " " + r.URL.Path
	s.mu.Lock()
	s.requests = append(s.requests, request)
	denied := s.denied != "" && strings.HasPrefix(request, s.denied)
	s.mu.Unlock()
	if denied {
		http.Error(w, "<Error><Code>AccessDenied</Code></Error>", http.StatusForbidden)
		return
	}
	s.serve(w, r)
}

func (s *sharedStorage) ecr(operation string, in struct{ ImageIds []struct{ ImageTag string } }) (any, *fakeaws.Error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	switch operation {
	case "DescribeImages":
		return map[string]any{"imageDetails": []any{map[string]any{"imageTags": slices.Clone(s.images), "imagePushedAt": 1}}}, nil
	case "BatchDeleteImage":
		s.images = slices.DeleteFunc(s.images, func(tag string) bool { return tag == in.ImageIds[0].ImageTag })
		return struct{}{}, nil
	}
	return nil, fakeaws.NotImplemented(operation)
}

func (s *sharedStorage) locked(f func()) {
	s.mu.Lock()
	defer s.mu.Unlock()
	f()
}

func (s *sharedStorage) deny(requests string) { s.locked(func() { s.denied = requests }) }

// usedImage is the tag of an image that the app's stack refers to.
var usedImage = strings.TrimSuffix(assetKey("image"), ".sh")

// synth writes an app whose resource refers to usedImage, and to file assets with the given keys.
func (s *sharedStorage) synth(bucket string, keys ...string) {
	files := map[string]any{}
	description := usedImage
	for i, key := range keys {
		description += " s3://" + bucket + "/" + key
		files[fmt.Sprint("file", i)] = map[string]any{
			"source":       map[string]string{"path": "script.sh", "packaging": "file"},
			"destinations": map[string]any{"d": map[string]string{"bucketName": bucket, "objectKey": key}},
		}
	}
	manifest, err := json.Marshal(map[string]any{"version": "48.0.0", "files": files})
	if err != nil {
		s.Fatal(err)
	}
	s.write("app/script.sh", "echo")
	s.write("app/assets.json", string(manifest))
	s.write("app/web.json", strings.Replace(tracker, `"trucks"`, `"trucks", "Description": "`+description+`"`, 1))
}

// age adds an unused file, and dates all objects of the asset bucket back.
func (s *sharedStorage) age() {
	s.cloud.With(func(c *fakeaws.Contents) {
		objects := c.Buckets[s.storage.Bucket]
		objects[assetKey("unused")] = fakeaws.Object{}
		for key, o := range objects {
			o.Modified = time.Now().AddDate(-1, 0, 0).UTC()
			objects[key] = o
		}
	})
}

func (s *sharedStorage) wantObjects(want ...string) {
	s.Helper()
	var got []string
	s.cloud.With(func(c *fakeaws.Contents) { got = slices.Sorted(maps.Keys(c.Buckets[s.storage.Bucket])) })
	if !slices.Equal(got, slices.Sorted(slices.Values(want))) {
		s.Errorf("the asset bucket has %q, want %q", got, want)
	}
}

// wantRegistrations checks how many requests have concerned a registration so far.
func (s *sharedStorage) wantRegistrations(want int) {
	s.Helper()
	s.locked(func() {
		got := slices.DeleteFunc(slices.Clone(s.requests), func(r string) bool { return !strings.Contains(r, registrations) })
		if len(got) != want {
			s.Errorf("the requests for registrations are %q, want %d", got, want)
		}
	})
}

const firstRegistration = registrations + fakeaws.Account + "/" + fakeplane.StateBucket

func TestGCReadsEveryStateBucketThatUsesItsStorage(t *testing.T) {
	for name, storage := range map[string]assetstore.Storage{"default names": defaultStorage, "custom names": {Bucket: "files", Repository: "images"}} {
		t.Run(name, func(t *testing.T) {
			s := newSharedStorage(t, storage)
			s.run(command.ExitDone, "deploy --yes --direct").Lacks("registered")
			s.run(command.ExitDone, "deploy --yes --direct")
			s.run(command.ExitDone, "publish-assets --all --direct").Has("2 already there")
			s.wantRegistrations(1)

			s.age()
			s.locked(func() { s.images = []string{usedImage, "unused-image"} })
			s.run(command.ExitDone, collectSecond).Has("2 of 5 assets deleted", secondBucket+" was read", fakeplane.StateBucket+" was read", secondBucket+" is not registered")
			s.wantObjects(firstRegistration, assetKey("one"), assetKey("two"))
			s.locked(func() {
				if !slices.Equal(s.images, []string{usedImage}) {
					t.Errorf("the repository has %q, want only the image that is in use", s.images)
				}
			})
			s.run(command.ExitDone, "gc --direct").Has("0 of 3 assets").Lacks("not registered", secondBucket)

			s.cloud.With(func(c *fakeaws.Contents) { delete(c.Buckets, fakeplane.StateBucket) })
			s.run(command.ExitDone, collectSecond+" --json").Has(`"gone": true`, `"own": true`, `"name": "`+fakeplane.StateBucket+`"`)
			s.run(command.ExitDone, collectSecond).Has(fakeplane.StateBucket + " no longer exists")
			s.wantObjects(firstRegistration)
		})
	}
}

func TestGCDeletesNothingUnlessItKnowsWhatTheOtherStateBucketsNeed(t *testing.T) {
	s := newSharedStorage(t, defaultStorage)
	s.run(command.ExitDone, "deploy --yes --direct")
	s.age()
	for _, denied := range []string{"HEAD /" + fakeplane.StateBucket, "GET /" + fakeplane.StateBucket, "GET /" + fakeplane.StateBucket + "/cdkd/"} {
		s.deny(denied)
		s.run(command.ExitFailed, collectSecond).Has("all assets are kept", "s3:GetObject", firstRegistration)
	}
	s.run(command.ExitDone, "gc --direct --state-bucket "+secondBucket).Has("0 of 3 assets", fakeplane.StateBucket+" could not be read")
	s.deny("")

	with := func(bucket, key string, code int, says string) {
		t.Helper()
		s.cloud.With(func(c *fakeaws.Contents) { c.Buckets[bucket][key] = fakeaws.NewObject([]byte("{}")) })
		s.run(code, collectSecond).Has(says)
		s.cloud.With(func(c *fakeaws.Contents) { delete(c.Buckets[bucket], key) })
	}
	const other = "s3://" + fakeplane.StateBucket + "/cdkd/api/us-east-1/"
	with(fakeplane.StateBucket, "cdkd/api/us-east-1/lock.json", command.ExitFailed, other+"lock.json")
	with(fakeplane.StateBucket, "cdkd/api/us-east-1/state.json", command.ExitDone, other+"state.json")
	with(s.storage.Bucket, registrations+"unknown", command.ExitFailed, "does not understand")
	s.wantObjects(firstRegistration, assetKey("one"), assetKey("two"), assetKey("unused"))
}

func TestADeployOnlyWarnsIfItMayNotRegisterItsBucket(t *testing.T) {
	s := newSharedStorage(t, defaultStorage)
	s.deny("PUT /" + s.storage.Bucket + "/" + registrations)
	out := s.run(command.ExitDone, "deploy --yes --direct")
	if got := strings.Count(out.Text, "s3:PutObject is denied"); got != 1 {
		t.Errorf("the deploy warns %d times, want once:\n%s", got, out.Text)
	}
	s.wantObjects(assetKey("one"), assetKey("two"))
}

func TestAControlPlaneRegistersItsBucketAndRefusesAnAssetThatIsARegistration(t *testing.T) {
	s := newSharedStorage(t, defaultStorage)
	plane, err := fakeplane.New(s.cloud, fakeplane.Config(s.cloud), t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = plane.Close() })
	described, _ := json.Marshal(descriptor.Descriptor{
		Version: descriptor.Version, Protocol: descriptor.Protocol, Release: "test", Account: fakeaws.Account, Region: fakeaws.Region,
		StateMachine: fakeplane.RunMachine, Table: fakeplane.Table, StateBucket: fakeplane.StateBucket, StateBucketRegion: fakeaws.Region,
		UploadsBucket: fakeplane.UploadsBucket,
	})
	s.cloud.With(func(c *fakeaws.Contents) {
		name := descriptor.Parameter(descriptor.DefaultName)
		c.Parameters[name] = fakeaws.Parameter{Name: name, Type: "String", Value: string(described)}
		c.Buckets[fakeplane.StateBucket][layout.PolicyKey] = fakeaws.NewObject([]byte(`{"version": 1, "rules": [{"principals": ["*"], "stacks": ["*"]}]}`))
	})
	s.run(command.ExitDone, "deploy --yes")
	s.synth(s.storage.Bucket, registrations+fakeaws.Account+"/forged")
	for _, mode := range []string{"", " --direct"} {
		s.run(command.ExitFailed, "deploy --yes"+mode).Has("no asset can be published below " + registrations)
	}
	s.wantObjects(firstRegistration, assetKey("one"), assetKey("two"))
}
