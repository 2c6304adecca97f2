//go:build emulators

package endtoend

import (
	"bytes"
	"fmt"
	"maps"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/cloudwatchlogs"
	"github.com/aws/aws-sdk-go-v2/service/iam"
	sdk "github.com/aws/aws-sdk-go-v2/service/s3"
	"github.com/aws/aws-sdk-go-v2/service/ssm"
	"github.com/aws/aws-sdk-go-v2/service/sts"
	"github.com/google/go-cmp/cmp"

	"github.com/slipway-cdk/slipway/internal/emulators"
	"github.com/slipway-cdk/slipway/internal/testsupport/everydayapps"
	"github.com/slipway-cdk/slipway/pkg/store/layout"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore/s3store"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

const (
	readerRegion   = "us-west-2"
	handlersBucket = "state-of-handlers"
)

// TestTheHandlersOfTheCDK tests the whole lifecycle of examples/handlers with --direct. The custom resource handlers come from the
// installed aws-cdk-lib: autoDeleteObjects, bucket notifications, BucketDeployment, AwsCustomResource, log retention, cross-region
// references, and the Provider framework with isComplete. After each step, the test reads the handlers' work from the services.
func TestTheHandlersOfTheCDK(t *testing.T) {
	a := newHandlersApp(t)
	a.change(runlog.ResultSucceeded, "first", "deploy", "--all")
	succeeds(a.s3.PutObject(t.Context(), &sdk.PutObjectInput{Bucket: new("handlers-one"), Key: new("data"), Body: strings.NewReader("kept")}))(t)
	first := handlersWork("one", "1", "one")
	first["object handlers-one/data"] = "kept"
	a.expect("the create", first)

	a.fail("Handlers")
	a.expect("the rollback", first)
	if counts := a.change(runlog.ResultSucceeded, "first", "deploy", "--all").counts(); !noChanges(counts) {
		t.Errorf("a deploy after the rollback has the changes %+v, want none", counts)
	}
	a.expectNoSecretVersions("the rollback")

	a.updateUnderAnOlderRole()
	before := a.work()
	a.fail("Reader")
	a.expect("the rollback of the reader", before)
	a.change(runlog.ResultSucceeded, "changed", "deploy", "--all")
	changed := handlersWork("two", "7", "one", "two")
	a.expect("the update", changed)

	if _, said, code := a.user.run(t, a.arguments("named", "deploy", "--all", "--yes")...); code != 1 || !bytes.Contains(said, []byte("--allow-handler-change")) {
		t.Fatalf("a new handler ends with %d, want a refusal:\n%s", code, said)
	}
	a.change(runlog.ResultSucceeded, "named", "deploy", "--all", "--allow-handler-change")
	a.expect("the change of a handler", changed)

	a.change(runlog.ResultSucceeded, "named", "destroy", "--all")
	a.expect("the destroy", map[string]string{"bucket handlers-shared": ""})
	a.expectNoSecretVersions("the destroy")
}

// handlersWork returns what the custom resource handlers should have created for a version of the app, such as buckets and SSM parameters.
// The map holds each item's expected value.
func handlersWork(version, retention string, references ...string) map[string]string {
	work := map[string]string{
		"bucket handlers-shared":          "",
		"bucket handlers-site":            "",
		"bucket handlers-" + version:      "",
		"object handlers-site/index.html": version,
		"notifications":                   version,
		"retention":                       retention,
		"/handlers/call/" + version:       version,
		"/handlers/framework/" + version:  "complete",
		"/handlers/password":              "hunter2-" + version,
	}
	for _, name := range references {
		work["/handlers/reference/"+name] = "handlers-" + name
		work["export of handlers-"+name] = "1 readers"
	}
	return work
}

// handlersApp is the synthesized app in the emulator's account.
type handlersApp struct {
	t          *testing.T
	assemblies string
	user       user
	cfg        aws.Config
	s3         *sdk.Client
}

// synthesizeHandlers runs a script of examples/handlers, and prepares the account.
func synthesizeHandlers(t *testing.T, script string) *handlersApp {
	t.Helper()
	skipWithoutFunctions(t)
	cfg := emulators.Config(t)
	a := &handlersApp{t: t, assemblies: t.TempDir(), cfg: cfg, s3: s3store.NewClient(cfg, "")}
	a.user = a.assume(t.Name(), `"Action": "*"`)
	everydayapps.RunScript(t, "handlers/"+script+".ts", a.assemblies, account)
	for _, in := range []string{region, readerRegion} {
		a.user.with("AWS_REGION="+in).must(t, "bootstrap", "--bucket-only", "--assets", "--state-bucket", handlersBucket, "--yes")
	}
	return a
}

func newHandlersApp(t *testing.T) *handlersApp {
	t.Helper()
	a := synthesizeHandlers(t, "synth")
	succeeds(a.s3.CreateBucket(t.Context(), &sdk.CreateBucketInput{Bucket: new("handlers-shared")}))(t)
	for _, in := range []string{region, readerRegion} {
		succeeds(a.ssm(in).PutParameter(t.Context(), &ssm.PutParameterInput{Name: new("/taken-by-the-test"), Value: new("theirs"), Type: "String"}))(t)
	}
	return a
}

// assume returns a user who has assumed a new IAM role. The test proxy in front of the emulator (package bridge) enforces the role's
// policy. It also accepts URLs that are presigned with the role's credentials.
func (a *handlersApp) assume(name, actions string) user {
	t := a.t
	t.Helper()
	document := func(statement string) *string {
		return new(`{"Version": "2012-10-17", "Statement": [{"Effect": "Allow", ` + statement + `}]}`)
	}
	roles := iam.NewFromConfig(a.cfg)
	trust := document(`"Principal": {"AWS": "arn:aws:iam::` + account + `:root"}, "Action": "sts:AssumeRole"`)
	role := succeeds(roles.CreateRole(t.Context(), &iam.CreateRoleInput{RoleName: &name, AssumeRolePolicyDocument: trust}))(t).Role
	succeeds(roles.PutRolePolicy(t.Context(), &iam.PutRolePolicyInput{RoleName: &name, PolicyName: &name, PolicyDocument: document(actions + `, "Resource": "*"`)}))(t)
	bridged := sts.NewFromConfig(a.cfg, func(o *sts.Options) { o.BaseEndpoint = new(requireEnv(t, bridgeVariable)) })
	session := succeeds(bridged.AssumeRole(t.Context(), &sts.AssumeRoleInput{RoleArn: role.Arn, RoleSessionName: &name}))(t).Credentials
	u := userOf(t, "")
	u.timeout = 3 * time.Minute
	return u.with("AWS_ACCESS_KEY_ID="+*session.AccessKeyId, "AWS_SECRET_ACCESS_KEY="+*session.SecretAccessKey, "AWS_SESSION_TOKEN="+*session.SessionToken)
}

// succeeds unwraps a call's result and error, as in succeeds(client.Get(...))(t). It ends the test if the error is not nil.
func succeeds[T any](result T, err error) func(*testing.T) T {
	return func(t *testing.T) T {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
		return result
	}
}

func (a *handlersApp) ssm(in string) *ssm.Client {
	return ssm.NewFromConfig(a.cfg, func(o *ssm.Options) { o.Region = in })
}

func (a *handlersApp) arguments(variant string, args ...string) []string {
	return append(args, "--direct", "--state-bucket", handlersBucket, "--app", filepath.Join(a.assemblies, variant))
}

func (a *handlersApp) change(want runlog.Result, variant string, args ...string) result {
	a.t.Helper()
	return succeeds(a.user.changes(a.t, want, a.arguments(variant, args...)...))(a.t)
}

// fail deploys the failing version of one stack.
func (a *handlersApp) fail(stack string) {
	a.t.Helper()
	r := a.change(runlog.ResultFailed, "failing", "deploy", stack, "--disable-validation", "--exclusively", "--force-stateful-recreation")
	if len(r.Runs) != 1 || r.Runs[0].Error == nil || r.Runs[0].Error.LogicalID != "Taken" {
		a.t.Fatalf("the runs are %+v, want one that fails at Taken", r.Runs)
	}
}

// updateUnderAnOlderRole updates the first stack under a role that lacks s3:DeleteObjectVersion. It then runs `slipway scrub`, first
// without that permission and then with it.
func (a *handlersApp) updateUnderAnOlderRole() {
	t := a.t
	t.Helper()
	older := a.assume("handlers-older", `"NotAction": "s3:DeleteObjectVersion"`)
	_, said, code := older.run(t, a.arguments("changed", "deploy", "Handlers", "--force-stateful-recreation", "--yes")...)
	for _, want := range []string{"a NoEcho response", "the run's encrypted secrets", "s3:DeleteObjectVersion is denied"} {
		if code != 0 || !bytes.Contains(said, []byte(want)) {
			t.Fatalf("the deploy ends with %d, want 0 and a warning with %q:\n%s", code, want, said)
		}
	}
	scrub := a.arguments("changed", "scrub", "Handlers", "--yes")
	if _, said, code := older.run(t, scrub...); code != 0 || !bytes.Contains(said, []byte("s3:DeleteObjectVersion is denied")) {
		t.Errorf("the scrub ends with %d, want 0 and a warning:\n%s", code, said)
	}
	if _, said, code := a.user.run(t, append(scrub, "--dry-run", "--fail")...); code != 1 || len(a.secretVersions()) == 0 {
		t.Errorf("the dry run ends with %d, want 1 and that the versions stay:\n%s", code, said)
	}
	a.user.must(t, scrub...)
	a.expectNoSecretVersions("the scrub")
}

// secretVersions returns the keys of the object versions in the state bucket that contain custom resource responses or encrypted secrets.
func (a *handlersApp) secretVersions() (keys []string) {
	pages := sdk.NewListObjectVersionsPaginator(a.s3, &sdk.ListObjectVersionsInput{Bucket: new(handlersBucket)})
	for pages.HasMorePages() {
		for _, v := range succeeds(pages.NextPage(a.t.Context()))(a.t).Versions {
			if layout.Response.Matches(*v.Key) || layout.Secret.Matches(*v.Key) {
				keys = append(keys, *v.Key)
			}
		}
	}
	return keys
}

func (a *handlersApp) expectNoSecretVersions(after string) {
	a.t.Helper()
	if keys := a.secretVersions(); len(keys) > 0 {
		a.t.Errorf("after %s, the state bucket has versions of %q, want none", after, keys)
	}
}

func (a *handlersApp) expect(after string, want map[string]string) {
	a.t.Helper()
	if d := cmp.Diff(want, a.work()); d != "" {
		a.t.Errorf("after %s (-want +got):\n%s", after, d)
	}
}

// work reads from AWS what the custom resource handlers have actually created, such as buckets and SSM parameters. The result can be
// compared with that of handlersWork.
func (a *handlersApp) work() map[string]string {
	t := a.t
	work := a.buckets()
	maps.Copy(work, a.parameters(region, "/handlers"))
	maps.Copy(work, a.parameters(readerRegion, "/handlers"))
	for name, value := range a.parameters(readerRegion, "/cdk/exports/Reader") {
		tags := succeeds(a.ssm(readerRegion).ListTagsForResource(t.Context(), &ssm.ListTagsForResourceInput{ResourceType: "Parameter", ResourceId: &name}))(t)
		work["export of "+value] = fmt.Sprint(len(tags.TagList), " readers")
	}
	groups := &cloudwatchlogs.DescribeLogGroupsInput{LogGroupNamePrefix: new("/handlers/")}
	for _, group := range succeeds(cloudwatchlogs.NewFromConfig(a.cfg).DescribeLogGroups(t.Context(), groups))(t).LogGroups {
		work["retention"] = fmt.Sprint(aws.ToInt32(group.RetentionInDays))
	}
	shared := &sdk.GetBucketNotificationConfigurationInput{Bucket: new("handlers-shared")}
	for _, queue := range succeeds(a.s3.GetBucketNotificationConfiguration(t.Context(), shared))(t).QueueConfigurations {
		work["notifications"] += *queue.Filter.Key.FilterRules[0].Value
	}
	return work
}

func (a *handlersApp) parameters(in, path string) map[string]string {
	values := map[string]string{}
	for _, p := range succeeds(a.ssm(in).GetParametersByPath(a.t.Context(), &ssm.GetParametersByPathInput{Path: &path, Recursive: new(true)}))(a.t).Parameters {
		values[*p.Name] = *p.Value
	}
	return values
}

// buckets returns the app's buckets and their objects.
func (a *handlersApp) buckets() map[string]string {
	t := a.t
	found := map[string]string{}
	for _, b := range succeeds(a.s3.ListBuckets(t.Context(), &sdk.ListBucketsInput{}))(t).Buckets {
		if !strings.HasPrefix(*b.Name, "handlers-") {
			continue
		}
		found["bucket "+*b.Name] = ""
		store := &s3store.Store{Client: a.s3, Bucket: *b.Name}
		for _, info := range succeeds(store.List(t.Context(), "", objectstore.Bounds{}))(t) {
			found["object "+*b.Name+"/"+info.Key] = string(succeeds(store.Get(t.Context(), info.Key))(t).Body)
		}
	}
	return found
}
