package bootstrap

import (
	"errors"
	"net/http"
	"net/http/httptest"
	"os"
	"reflect"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/credentials"

	"github.com/slipway-cdk/slipway/internal/testsupport/calls"
	"github.com/slipway-cdk/slipway/pkg/accounts/statebucket"
	"github.com/slipway-cdk/slipway/pkg/accounts/storage"
	"github.com/slipway-cdk/slipway/pkg/aws/iampolicy"
)

// unconfiguredS3 is a fake S3 whose buckets, both existing and new, have no settings.
type unconfiguredS3 struct {
	mu      sync.Mutex
	buckets map[string]bool
}

func (b *unconfiguredS3) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	b.mu.Lock()
	defer b.mu.Unlock()
	name, _, _ := strings.Cut(strings.TrimPrefix(r.URL.Path, "/"), "/")
	absent := func(code string) {
		w.WriteHeader(http.StatusNotFound)
		_, _ = w.Write([]byte(`<Error><Code>` + code + `</Code></Error>`))
	}
	query := r.URL.Query()
	switch {
	case r.Method == http.MethodPut:
		b.buckets[name] = true
	case !b.buckets[name]:
		absent("NoSuchBucket")
	case r.Method == http.MethodHead:
		w.Header().Set("X-Amz-Bucket-Region", "eu-west-1")
	case query.Has("policy"):
		absent("NoSuchBucketPolicy")
	case query.Has("encryption"):
		absent("ServerSideEncryptionConfigurationNotFoundError")
	case query.Has("lifecycle"):
		absent("NoSuchLifecycleConfiguration")
	case query.Has("publicAccessBlock"):
		absent("NoSuchPublicAccessBlockConfiguration")
	case query.Has("versioning"):
		_, _ = w.Write([]byte(`<VersioningConfiguration/>`))
	case query.Has("list-type"):
		_, _ = w.Write([]byte(`<ListBucketResult></ListBucketResult>`))
	default:
		w.WriteHeader(http.StatusNotImplemented)
	}
}

// setUp creates a bucket, or adds the settings that it lacks. A setting that is denied counts as an error.
func setUp(t *testing.T, cfg aws.Config, b storage.Bucket) (created bool, err error) {
	p, err := b.Plan(t.Context(), cfg)
	if err != nil {
		return false, err
	}

	denied, err := p.Apply(t.Context())
	if err == nil && len(denied) > 0 {
		err = denied[0]
	}
	return p.New, err
}

// bucketPermissions returns the IAM policy that `bootstrap --direct --assets=false` needs to find, create and configure the state bucket. The command
// also looks for a bucket with the legacy name, which contains the region, but never creates one. The policy omits sts:GetCallerIdentity,
// which needs no permission.
func bucketPermissions(partition, bucket, account, region string) iampolicy.Document {
	arn := "arn:" + partition + ":s3:::"
	return iampolicy.New(
		iampolicy.Allow("FindStateBucket", []string{"s3:ListBucket"}, arn+bucket, arn+statebucket.LegacyName(account, region)),
		iampolicy.Allow("MakeStateBucket", []string{
			"s3:CreateBucket", "s3:PutBucketOwnershipControls", "s3:PutBucketPublicAccessBlock", "s3:GetBucketPolicy", "s3:PutBucketPolicy",
			"s3:GetEncryptionConfiguration", "s3:PutEncryptionConfiguration", "s3:PutBucketVersioning",
			"s3:GetLifecycleConfiguration", "s3:PutLifecycleConfiguration", "s3:GetBucketVersioning", "s3:GetBucketPublicAccessBlock",
		}, arn+bucket),
	)
}

// TestCreatingTheStateBucketNeedsTheDocumentedPermissions compares the AWS calls of `bootstrap --direct --assets=false` with the IAM policy from
// bucketPermissions. The account starts with no state bucket, with an unconfigured one, with one that has the legacy name, or with both.
func TestCreatingTheStateBucketNeedsTheDocumentedPermissions(t *testing.T) {
	const account, region, key = "111122223333", "eu-west-1", "AKIAEXAMPLE"
	name := statebucket.DefaultName(account)
	needed := bucketPermissions("aws", name, account, region)
	used := map[string]bool{}
	for _, there := range [][]string{nil, {name}, {statebucket.LegacyName(account, region)}, {name, statebucket.LegacyName(account, region)}} {
		world := &unconfiguredS3{buckets: map[string]bool{}}
		for _, b := range there {
			world.buckets[b] = true
		}
		server := httptest.NewServer(world)
		recorder := &calls.Recorder{Principals: map[string]string{key: "me"}, Place: calls.Place{Partition: "aws", Account: account}}
		cfg := aws.Config{
			Region: region, BaseEndpoint: &server.URL, HTTPClient: &http.Client{Transport: recorder},
			Credentials: credentials.NewStaticCredentialsProvider(key, "secret", ""),
		}
		if _, err := statebucket.Resolve(t.Context(), cfg, account, region, statebucket.Choice{}); err != nil && !errors.Is(err, statebucket.ErrNone) {
			t.Fatal(err)
		}
		if _, err := setUp(t, cfg, storage.StateBucket(name, region, account, "")); err != nil {
			t.Fatal(err)
		}
		server.Close()
		made, err := recorder.Calls()
		if err != nil {
			t.Fatal(err)
		}
		for _, c := range made {
			d, err := iampolicy.Evaluate(c.Call, needed)
			if err != nil || !d.Allowed {
				t.Errorf("%s on %s is not allowed: %v", c.Action, c.Resource, err)
			}
			used[c.Action+" "+c.Resource] = true
		}
	}
	// S3 requires this permission if CreateBucket has the object ownership header.
	used["s3:PutBucketOwnershipControls arn:aws:s3:::"+name] = true
	for _, s := range needed.Statement {
		for _, action := range s.Action {
			for _, resource := range s.Resource {
				if !used[action+" "+resource] {
					t.Errorf("%s on %s is allowed, and nothing needs it", action, resource)
				}
			}
		}
	}
	docs, err := os.ReadFile("../../../docs/reference/state-bucket.md")
	if err != nil {
		t.Fatal(err)
	}
	_, text, _ := strings.Cut(string(docs), "## Creating the state bucket\n")
	_, text, _ = strings.Cut(text, "```json\n")
	text, _, _ = strings.Cut(text, "```")
	if documented, err := iampolicy.Parse([]byte(text)); err != nil || !reflect.DeepEqual(documented, needed) {
		t.Errorf("docs/reference/state-bucket.md has %v (%v), want %v", documented, err, needed)
	}
	if !slices.ContainsFunc(needed.Statement, func(s iampolicy.Statement) bool { return s.Sid == "MakeStateBucket" }) {
		t.Error("there is no statement for making it")
	}
}
