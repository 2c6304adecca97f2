//go:build emulators

package endtoend

import (
	"encoding/json"
	"errors"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/aws/aws-sdk-go-v2/credentials"
	"github.com/aws/aws-sdk-go-v2/service/dynamodb"
	"github.com/aws/aws-sdk-go-v2/service/iam"
	"github.com/aws/aws-sdk-go-v2/service/lambda"

	"github.com/slipway-cdk/slipway/internal/emulators"
	"github.com/slipway-cdk/slipway/internal/testsupport/testfiles"
	"github.com/slipway-cdk/slipway/pkg/aws/iampolicy"
	install "github.com/slipway-cdk/slipway/pkg/setup/bootstrap"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore/s3store"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// TestTheRecoveryProceduresWork follows "A lost control plane" in docs/control-plane/operating.md, and the steps for a standby in
// docs/control-plane/standby.md.
func TestTheRecoveryProceduresWork(t *testing.T) {
	skipWithoutFunctions(t)
	cfg, plane := emulators.Config(t), "r"+randomHex(4)
	d, err := bootstrap(t, cfg, plane)
	if err != nil {
		t.Fatal(err)
	}
	r := &recovery{world: attachWorld(t, cfg, d, plane), admin: userOf(t, plane), stack: "App" + plane}
	r.writeApp()
	if c := r.deploy(r.admin, "30"); c.Created != 2 {
		t.Fatalf("the first deploy: %+v", c)
	}
	r.loseTableAndFunctions()
	r.loseRegion()
}

// recovery is a test fixture: a control plane with one stack.
type recovery struct {
	*world
	admin      user
	stack, app string
}

// writeApp writes an app with a queue, and a parameter whose value is secret.
func (r *recovery) writeApp() {
	r.app = r.TempDir()
	for name, body := range map[string]string{
		"manifest.json": testfiles.Manifest(testfiles.Stack{ID: r.stack, Template: "t.json", Region: region}),
		"t.json": `{"Parameters": {"Timeout": {"Type": "Number"}, "Token": {"Type": "String", "NoEcho": true}}, "Resources": {
			"Queue": {"Type": "AWS::SQS::Queue", "Properties": {"VisibilityTimeout": {"Ref": "Timeout"}}},
			"Setting": {"Type": "AWS::SSM::Parameter", "Properties": {"Type": "String", "Value": {"Ref": "Token"}}}}}`,
	} {
		if err := os.WriteFile(filepath.Join(r.app, name), []byte(body), 0o600); err != nil {
			r.Fatal(err)
		}
	}
}

func (r *recovery) deploy(u user, timeout string) runlog.Counts {
	r.Helper()
	return r.change(u, "deploy", "--all", "--app", r.app, "--parameters", "Timeout="+timeout, "--parameters", "Token=not-for-the-state")
}

func (r *recovery) change(u user, args ...string) runlog.Counts {
	r.Helper()
	done, err := u.changes(r.T, runlog.ResultSucceeded, args...)
	if err != nil {
		r.Fatal(err)
	}
	return done.counts()
}

var goneResource = regexp.MustCompile(`"(\w+) \(AWS::[\w:]+\) is gone"`)

func (r *recovery) loseTableAndFunctions() {
	ctx, bucket := r.Context(), []string{"--state-bucket", r.descriptor.StateBucket}
	// Take the stack's lock to simulate an unfinished run. The DynamoDB table is deleted next, so no record of that run exists.
	if _, err := r.plane.Engine.States.Acquire(ctx, r.stack, region, state.Owner("me@host", "20260101T000000000Z-0123abcd"), "deploy"); err != nil {
		r.Fatal(err)
	}
	if _, err := dynamodb.NewFromConfig(r.cfg).DeleteTable(ctx, &dynamodb.DeleteTableInput{TableName: &r.descriptor.Table}); err != nil {
		r.Fatal(err)
	}
	for _, name := range []string{"planner", "janitor"} {
		if _, err := lambda.NewFromConfig(r.cfg).DeleteFunction(ctx, &lambda.DeleteFunctionInput{FunctionName: new(r.name(name))}); err != nil {
			r.Fatal(err)
		}
	}

	out, _, code := r.admin.run(r.T, slices.Concat([]string{"doctor", "--json"}, bucket)...)
	var gone []string
	for _, m := range goneResource.FindAllSubmatch(out, -1) {
		gone = append(gone, string(m[1]))
	}
	r.Log("doctor reports as gone:", gone)
	if code != 1 || !slices.Contains(gone, "RunLog") || !slices.Contains(gone, "Planner") || !slices.Contains(gone, "Janitor") {
		r.Fatalf("doctor has ended with %d: %s", code, out)
	}
	r.admin.must(r.T, slices.Concat([]string{"state", "rm", install.StackName(r.prefix)}, gone, []string{"--force", "--direct", "--yes"}, bucket)...)
	if c := r.change(r.admin, append(installArgs(r.T, r.prefix), "--allow-change=stateful=**")...); c.Created != len(gone) {
		r.Errorf("bootstrap has not recreated %v: %+v", gone, c)
	}
	for _, c := range r.doctor(r.prefix) {
		if c.Verdict != "ok" {
			r.Logf("doctor: %s: %s: %s", c.Name, c.Verdict, c.Detail)
		}
	}
	r.admin.must(r.T, slices.Concat([]string{"force-unlock", r.stack, "--direct"}, bucket)...)
	if c := r.deploy(r.admin, "60"); c.Updated != 1 || c.Unchanged != 1 {
		r.Errorf("the deploy after the repair: %+v", c)
	}
}

// iamOf returns the roles of the accounts with their trust policies.
func (r *recovery) iamOf(accounts ...string) (roles []string) {
	for _, id := range accounts {
		cfg := r.cfg.Copy()
		cfg.Credentials = credentials.NewStaticCredentialsProvider(id, "testing", "")
		out, err := iam.NewFromConfig(cfg).ListRoles(r.Context(), &iam.ListRolesInput{MaxItems: new(int32(1000))})
		if err != nil {
			r.Fatal(err)
		}
		for _, role := range out.Roles {
			if text := *role.Arn + *role.AssumeRolePolicyDocument; strings.Contains(text, r.prefix) {
				roles = append(roles, text)
			}
		}
	}
	return roles
}

// sync copies the state bucket's objects to another store, like the command `aws s3 sync --delete` in
// docs/control-plane/standby.md.
func (r *recovery) sync(to objectstore.Store, excluded ...string) {
	each := func(in objectstore.Store, do func(key string) error) {
		objects, err := in.List(r.Context(), "", objectstore.Bounds{})
		for _, info := range objects {
			if !slices.ContainsFunc(excluded, func(pattern string) bool { return iampolicy.Matches(pattern, info.Key) }) {
				err = errors.Join(err, do(info.Key))
			}
		}
		if err != nil {
			r.Fatal(err)
		}
	}
	from := r.plane.Engine.Objects
	each(to, func(key string) error { return to.Delete(r.Context(), key, objectstore.Condition{}) })
	each(from, func(key string) error {
		obj, err := from.Get(r.Context(), key)
		if err == nil {
			_, err = to.Put(r.Context(), key, obj.Body, objectstore.Condition{})
		}
		return err
	})
}

func (r *recovery) loseRegion() {
	const otherRegion, prodID = "eu-west-1", "555566667777"
	standby := r.prefix + "s"
	admin := userOf(r.T, standby).with("AWS_REGION=" + otherRegion)
	installStandby := []string{
		"bootstrap", "--assembly", requireEnv(r.T, planeVariable), "--state-bucket", "slipway-" + standby, "--no-execution-role", "--parameter", "DriftSchedule=off",
	}
	r.change(admin, installStandby...)
	admin.putRules(r.T)
	r.change(r.admin, append(installArgs(r.T, r.prefix), "--standby", standby+"@"+otherRegion)...)
	if c := r.change(r.admin, installArgs(r.T, r.prefix)...); !noChanges(c) {
		r.Errorf("a bootstrap without --standby counts %+v, want no changes", c)
	}
	rule := r.admin.with("AWS_ACCESS_KEY_ID="+prodID).must(r.T, "onboard", "--trust", account, "--standby", standby, "--execution-policy", deployer, "--yes")
	var first struct{ Rules []json.RawMessage }
	if err := json.Unmarshal(r.admin.must(r.T, "policy", "show"), &first); err != nil {
		r.Fatal(err)
	}
	r.admin.putRules(r.T, string(first.Rules[0]), string(rule))
	prod := lockedDownAccount{T: r.T, id: prodID}.app("Prod" + r.prefix)
	r.change(r.admin, "deploy", prod)

	page, err := os.ReadFile("../../../docs/control-plane/standby.md")
	if err != nil {
		r.Fatal(err)
	}
	var excluded []string
	for _, m := range regexp.MustCompile(`--exclude '(.*?)'`).FindAllStringSubmatch(string(page), -1) {
		excluded = append(excluded, strings.NewReplacer("standby", standby, "REGION", otherRegion).Replace(m[1]))
	}
	r.sync(&s3store.Store{Client: s3store.NewClient(r.cfg, otherRegion), Bucket: "slipway-" + standby}, excluded...)
	saved := testfiles.Dir(r.T, map[string]string{"policy.json": string(r.admin.must(r.T, "policy", "show"))})
	admin.prints(r.T, []string{"deploy", prod, "--yes"}, 1, "the control plane does not allow this")
	if c := r.change(admin, installStandby...); !noChanges(c) {
		r.Errorf("after the copy, an upgrade of the standby counts %+v, want no changes", c)
	}

	r.change(r.admin, "bootstrap", "--assembly", requireEnv(r.T, planeVariable), "--state-bucket", r.descriptor.StateBucket, "--destroy", "--no-execution-role")
	before := r.iamOf(account, prodID)
	admin.must(r.T, "policy", "put", filepath.Join(saved, "policy.json"), "--yes")
	// The standby control plane has a different key for secrets, so its first deploy treats the unchanged secret as changed.
	if c := r.deploy(admin, "60"); c.Updated != 1 || c.Unchanged != 1 {
		r.Errorf("the first deploy from the other region: %+v", c)
	}
	if c := r.deploy(admin, "60"); c.Unchanged != 2 {
		r.Errorf("the second deploy from the other region: %+v", c)
	}
	if c := r.change(admin, "destroy", prod); c.Deleted != 2 {
		r.Errorf("the destroy in the onboarded account counts %+v, want 2 deleted", c)
	}
	if after := r.iamOf(account, prodID); !slices.Equal(before, after) {
		r.Errorf("the roles are %q, want them unchanged: %q", after, before)
	}
	r.change(admin, "destroy", "--all", "--app", r.app)
	r.change(admin, append(installStandby, "--destroy")...)
}
