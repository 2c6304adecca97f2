//go:build emulators

package endtoend

import (
	"fmt"
	"math/rand/v2"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/credentials"
	sdk "github.com/aws/aws-sdk-go-v2/service/s3"
	s3types "github.com/aws/aws-sdk-go-v2/service/s3/types"
	"github.com/aws/aws-sdk-go-v2/service/sqs"

	"github.com/slipway-cdk/slipway/internal/emulators"
	"github.com/slipway-cdk/slipway/internal/testsupport/testfiles"
	"github.com/slipway-cdk/slipway/pkg/aws/iampolicy"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore/s3store"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// lockedDownAccount is a new account with the simulated service control policies of bridge/organization.go. Clients that use the field cfg
// are exempt from those policies.
type lockedDownAccount struct {
	*testing.T
	id    string
	cfg   aws.Config
	admin user
}

const costCenter = "--tags=CostCenter=42"

func newLockedDownAccount(t *testing.T, plane string) lockedDownAccount {
	skipWithoutFunctions(t)
	c := lockedDownAccount{T: t, id: fmt.Sprintf("7777%08d", rand.IntN(1e8)), cfg: emulators.Config(t)}
	c.cfg.Credentials = credentials.NewStaticCredentialsProvider(c.id, "testing", "")
	c.admin = userOf(t, plane).with("AWS_ACCESS_KEY_ID=" + c.id)
	return c
}

// ok fails the test if a call returned an error.
func (c lockedDownAccount) ok(_ any, err error) {
	c.Helper()
	if err != nil {
		c.Fatal(err)
	}
}

// prints runs a command and returns its standard output. It checks the exit code, and that the command printed each of the texts, ignoring
// line wrapping.
func (u user) prints(t *testing.T, args []string, code int, texts ...string) []byte {
	t.Helper()
	out, told, got := u.run(t, args...)
	all := strings.Join(strings.Fields(string(out)+string(told)), " ")
	if got != code || slices.ContainsFunc(texts, func(text string) bool { return !strings.Contains(all, text) }) {
		t.Fatalf("slipway %v ended with %d, want %d and %q:\n%s\n%s", args, got, code, texts, out, told)
	}
	return out
}

// putRules uses the CLI to replace the admission policy.
func (u user) putRules(t *testing.T, rules ...string) {
	t.Helper()
	dir := testfiles.Dir(t, map[string]string{"policy.json": `{"version": 1, "rules": [` + strings.Join(rules, ",") + `]}`})
	u.must(t, "policy", "put", filepath.Join(dir, "policy.json"), "--yes")
}

// app returns the --app flag for an app with a file asset and two queues. The second queue depends on the first.
func (c lockedDownAccount) app(stack string) string {
	return "--app=" + testfiles.Dir(c.T, map[string]string{
		"code.txt": stack,
		"t.json":   `{"Resources": {"A": {"Type": "AWS::SQS::Queue"}, "B": {"Type": "AWS::SQS::Queue", "DependsOn": "A"}}}`,
		"a.json": `{"version": "36.0.0", "files": {"code": {"source": {"path": "code.txt"},
			"destinations": {"d": {"bucketName": "cdk-hnb659fds-assets-` + c.id + "-" + region + `", "objectKey": "` + stack + `"}}}}}`,
		"manifest.json": testfiles.Manifest(testfiles.Stack{ID: stack, Template: "t.json", Account: c.id, Region: region, Assets: "a.json"}),
	})
}

func (c lockedDownAccount) hasQueues(prefix string, want int) {
	c.Helper()
	out, err := sqs.NewFromConfig(c.cfg).ListQueues(c.Context(), &sqs.ListQueuesInput{QueueNamePrefix: &prefix})
	if err != nil || len(out.QueueUrls) != want {
		c.Errorf("the queues of %s are %+v, %v; want %d", prefix, out, err, want)
	}
}

// shareStateBucket creates the state bucket with two versions of another tool's object. The returned function fails the test if a version
// is missing, or if a lifecycle rule or the bucket policy affects the object.
func (c lockedDownAccount) shareStateBucket() (check func()) {
	const key = "terraform/prod.tfstate"
	client := s3store.NewClient(c.cfg, "")
	bucket := &s3store.Store{Client: client, Bucket: "cdkd-state-" + c.id}
	c.ok(client.CreateBucket(c.Context(), &sdk.CreateBucketInput{Bucket: &bucket.Bucket}))
	c.ok(client.PutBucketVersioning(c.Context(), &sdk.PutBucketVersioningInput{Bucket: &bucket.Bucket, VersioningConfiguration: &s3types.VersioningConfiguration{Status: "Enabled"}}))
	for _, body := range []string{"earlier", "current"} {
		c.ok(bucket.Put(c.Context(), key, []byte(body), objectstore.Condition{}))
	}
	return func() {
		if versions, err := bucket.Versions(c.Context(), key); err != nil || len(versions) != 2 {
			c.Errorf("%s has the versions %v, %v; want 2", key, versions, err)
		}
		lifecycle, err := client.GetBucketLifecycleConfiguration(c.Context(), &sdk.GetBucketLifecycleConfigurationInput{Bucket: &bucket.Bucket})
		c.ok(nil, err)
		for _, rule := range lifecycle.Rules {
			if strings.HasPrefix(key, aws.ToString(rule.Filter.Prefix)) {
				c.Errorf("the lifecycle rule %s covers %s", *rule.ID, key)
			}
		}
		out, err := client.GetBucketPolicy(c.Context(), &sdk.GetBucketPolicyInput{Bucket: &bucket.Bucket})
		c.ok(nil, err)
		policy, err := iampolicy.Parse([]byte(*out.Policy))
		c.ok(nil, err)
		for resource, want := range map[string]bool{"": false, "/" + key: false, "/cdkd/a": true, "/custom-resource-responses/a": true} {
			call := iampolicy.Call{Action: "s3:GetObject", Resource: "arn:aws:s3:::" + bucket.Bucket + resource, Context: map[string][]string{"aws:PrincipalAccount": {onboarded}}}
			if d, err := iampolicy.Evaluate(call, policy); err != nil || (d.By != nil) != want {
				c.Errorf("another account is denied %q by %v, %v; want a denial: %t", resource, d.By, err, want)
			}
		}
	}
}

// TestALockedDownAccount installs, onboards, deploys and runs the self-test under the guardrails of the bridge's organization.go.
func TestALockedDownAccount(t *testing.T) {
	plane := "l" + randomHex(4)
	c := newLockedDownAccount(t, plane)
	prod := newLockedDownAccount(t, plane)
	guardrails := []string{costCenter, "--role-path=/company/", "--permissions-boundary=" + deployer, "--execution-policy=" + deployer, "--yes"}
	install := []string{"bootstrap", "--assembly", requireEnv(t, planeVariable), "--yes"}
	defer c.shareStateBucket()()

	for range 2 { // Run the command twice. The repeated warnings show that the first run did not change the bucket.
		c.admin.prints(t, []string{"bootstrap", "--bucket-only"}, 0, "no policy that requires TLS", "no lifecycle rule", "used as it is")
	}
	const advice = "A service control policy of your organization"
	prod.admin.prints(t, []string{"onboard", "--trust", c.id, "--execution-policy", deployer, "--yes"}, 1, advice)
	prod.admin.prints(t, []string{"onboard", "--assets-only", "--region=eu-north-1", costCenter, "--yes"}, 1, advice)

	c.admin.must(t, slices.Concat(install, guardrails)...)
	c.shortenSweepInterval(plane)
	if again, err := c.admin.changes(t, runlog.ResultSucceeded, install...); err != nil || !noChanges(again.counts()) {
		t.Fatalf("a bootstrap without the flags counts %+v, %v; want no changes", again.counts(), err)
	}
	c.admin.prints(t, append(install, "--role-path=/other/"), 1, "can't change the path")
	prod.admin.must(t, append([]string{"onboard", "--trust", c.id, "--external-id=made-up-id", "--asset-region=" + region, "--asset-region=eu-west-1"}, guardrails...)...)
	const everything = `{"principals": ["*"], "stacks": ["*"], "commands": ["deploy", "destroy"], `
	c.admin.putRules(t,
		everything+`"roles": ["arn:aws:iam::`+c.id+`:role/company/slipway-execution-`+plane+"-"+region+`"]}`,
		everything+`"accounts": ["`+prod.id+`"], "roles": [{"name": "company/slipway-execution-`+plane+`", "externalId": "made-up-id"}]}`)
	c.admin.prints(t, []string{"runs", "list", "--since=1h"}, 0, "policy-put")

	c.admin.prints(t, []string{"deploy", c.app("Untagged"), "--direct", "--yes"}, 1, advice)
	for _, d := range []struct {
		in          lockedDownAccount
		stack, mode string
	}{{c, "Directly", "--direct"}, {prod, "ThroughPlane", "--direct=false"}} {
		app := d.in.app(d.stack)
		c.admin.must(t, "deploy", app, d.mode, costCenter, "--yes")
		d.in.hasQueues(d.stack, 2)
		c.admin.must(t, "destroy", app, d.mode, "--yes")
		d.in.hasQueues(d.stack, 0)
	}
	c.selfTest(plane)
	c.retryUndelivered(plane)
}
