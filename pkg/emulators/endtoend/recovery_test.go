//go:build emulators

package endtoend

import (
	"bytes"
	"encoding/json"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/aws/aws-sdk-go-v2/service/dynamodb"
	"github.com/aws/aws-sdk-go-v2/service/lambda"

	install "github.com/slipway-cdk/slipway/pkg/bootstrap"
	"github.com/slipway-cdk/slipway/pkg/emulators"
	"github.com/slipway-cdk/slipway/pkg/objectstore"
	"github.com/slipway-cdk/slipway/pkg/objectstore/s3"
	"github.com/slipway-cdk/slipway/pkg/runlog"
	"github.com/slipway-cdk/slipway/pkg/state"
)

// TestTheRecoveryProceduresWork follows "A lost control plane" in docs/recovery.md.
func TestTheRecoveryProceduresWork(t *testing.T) {
	if name := os.Getenv(emulatorVariable); name != "ministack" {
		t.Skipf("the emulator cannot do this: %s has no executor of functions without Docker", name)
	}
	cfg, plane := emulators.Config(t), "r"+randomHex(4)
	d, err := bootstrap(t, cfg, plane)
	if err != nil {
		t.Fatal(err)
	}
	r := &recovery{world: see(t, cfg, d, plane), admin: userOf(t, plane), stack: "App" + plane}
	r.writeApp()
	if c := r.deploy(r.admin, "30"); c.Created != 2 {
		t.Fatalf("the first deploy: %+v", c)
	}
	r.loseTableAndFunctions()
	r.loseRegion()
}

// recovery is a control plane with one stack.
type recovery struct {
	*world
	admin      user
	stack, app string
}

// writeApp writes an app with a queue, and a parameter whose value is secret.
func (r *recovery) writeApp() {
	r.app = r.TempDir()
	for name, body := range map[string]string{
		"manifest.json": `{"version": "36.0.0", "artifacts": {"` + r.stack + `": {"type": "aws:cloudformation:stack",
			"environment": "aws://unknown-account/` + region + `", "properties": {"templateFile": "t.json"}}}}`,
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
	// A run was open, and its header is lost with the table.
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
	if c := r.change(r.admin, installing(r.T, r.prefix)...); c.Created != len(gone) {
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

func (r *recovery) loseRegion() {
	const otherRegion = "eu-west-1"
	standby := "s" + randomHex(4)
	admin, copied := userOf(r.T, standby).with("AWS_REGION="+otherRegion), "slipway-"+standby
	admin.must(r.T, "bootstrap", "--bucket-only", "--state-bucket", copied, "--yes")
	from, to := r.plane.Engine.Objects, &s3.Store{Client: s3.NewClient(r.cfg, otherRegion), Bucket: copied}
	objects, err := from.List(r.Context(), "")
	for _, info := range objects {
		if err != nil || strings.HasPrefix(info.Key, "slipway/keys/") || strings.HasPrefix(info.Key, "slipway/log/") || strings.HasPrefix(info.Key, "slipway/rollouts/") {
			continue
		}
		var obj objectstore.Object
		if obj, err = from.Get(r.Context(), info.Key); err == nil {
			_, err = to.Put(r.Context(), info.Key, obj.Body, objectstore.Condition{})
		}
	}
	if err != nil {
		r.Fatal(err)
	}
	r.change(r.admin, append(installing(r.T, r.prefix), "--destroy")...)

	r.change(admin, installing(r.T, standby)...)
	// The copied policy names the execution role of the lost control plane.
	policy := bytes.ReplaceAll(admin.must(r.T, "policy", "show"), []byte(install.RoleName(r.prefix, region)), []byte(install.RoleName(standby, otherRegion)))
	if err := os.WriteFile(filepath.Join(admin.dir, "policy.json"), policy, 0o600); err != nil {
		r.Fatal(err)
	}
	var put struct{ Stored bool }
	if err := json.Unmarshal(admin.must(r.T, "policy", "put", "policy.json", "--yes", "--json"), &put); err != nil || !put.Stored {
		r.Fatalf("the policy was not stored: %v", err)
	}
	// The secret counts as changed once, because the new control plane has another key.
	if c := r.deploy(admin, "60"); c.Updated != 1 || c.Unchanged != 1 {
		r.Errorf("the first deploy from the other region: %+v", c)
	}
	if c := r.deploy(admin, "60"); c.Unchanged != 2 {
		r.Errorf("the second deploy from the other region: %+v", c)
	}
	r.change(admin, "destroy", "--all", "--app", r.app)
	r.change(admin, append(installing(r.T, standby), "--destroy")...)
}
