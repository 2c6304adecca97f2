//go:build emulators

package endtoend

import (
	"crypto/sha256"
	"encoding/base64"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/lambda"
	sdk "github.com/aws/aws-sdk-go-v2/service/s3"
	"github.com/aws/aws-sdk-go-v2/service/sts"
	"github.com/google/go-containerregistry/pkg/name"
	"github.com/google/go-containerregistry/pkg/v1/random"
	"github.com/google/go-containerregistry/pkg/v1/tarball"

	"github.com/slipway-cdk/slipway/internal/testsupport/testfiles"
	"github.com/slipway-cdk/slipway/pkg/accounts/descriptor"
	"github.com/slipway-cdk/slipway/pkg/app/assembly"
	"github.com/slipway-cdk/slipway/pkg/asset/assetstore"
	"github.com/slipway-cdk/slipway/pkg/controlplane/admission"
	install "github.com/slipway-cdk/slipway/pkg/setup/bootstrap"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore/s3store"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// team returns a user whose role has only the caller policy, and the rule that lets it deploy the stacks with a prefix.
func (w *world) team(prefix string) (user, admission.Rule) {
	w.Helper()
	role := w.callerRole()
	cfg := w.cfg.Copy()
	cfg.BaseEndpoint = new(requireEnv(w.T, bridgeVariable))
	session, err := sts.NewFromConfig(cfg).AssumeRole(w.Context(), &sts.AssumeRoleInput{RoleArn: &role, RoleSessionName: &prefix})
	if err != nil {
		w.Fatal(err)
	}
	c := session.Credentials
	u := userOf(w.T, w.prefix).with("AWS_ACCESS_KEY_ID="+*c.AccessKeyId, "AWS_SECRET_ACCESS_KEY="+*c.SecretAccessKey, "AWS_SESSION_TOKEN="+*c.SessionToken)
	return u, admission.Rule{
		Principals: []string{*session.AssumedRoleUser.AssumedRoleId}, Stacks: []string{prefix + "*"}, Commands: []string{"deploy", "destroy"},
		Roles: []admission.Role{{ARN: "arn:aws:iam::" + account + ":role/" + install.RoleName(w.prefix, region)}},
	}
}

// teamApp is an app of one stack, with a file under each key. It has a random image too, unless tag is "".
type teamApp struct {
	stack, content, bucket, tag string
	keys                        []string
}

func (a teamApp) write(t *testing.T) (dir string) {
	t.Helper()
	var files []string
	for i, key := range a.keys {
		files = append(files, fmt.Sprintf(`"file%d": {"source": {"path": "code.txt"}, "destinations": {"d": {"bucketName": %q, "objectKey": %q}}}`, i, a.bucket, key))
	}
	images := ""
	if a.tag != "" {
		images = fmt.Sprintf(`%q: {"source": {"executable": ["sh", "-c", "docker load -i image.tar | tail -n 1 | sed \"s/Loaded image: //g\""]},
			"destinations": {"d": {"repositoryName": %q, "imageTag": %[1]q}}}`, a.tag, assetstore.CDKNames("", account, region).Repository)
	}
	dir = testfiles.Dir(t, map[string]string{
		"code.txt":        a.content,
		"S.template.json": `{"Resources": {"Queue": {"Type": "AWS::SQS::Queue"}}}`,
		"S.assets.json":   `{"version": "36.0.0", "files": {` + strings.Join(files, ",") + `}, "dockerImages": {` + images + `}}`,
		"manifest.json":   testfiles.Manifest(testfiles.Stack{ID: a.stack, Template: "S.template.json", Assets: "S.assets.json"}),
	})
	image, err := random.Image(1000, 1)
	if err == nil {
		err = tarball.WriteToFile(filepath.Join(dir, "image.tar"), name.MustParseReference("app:1"), image)
	}
	if err != nil {
		t.Fatal(err)
	}
	return dir
}

// The payments team publishes under the keys of the web team's next deploy, and under those of the next control plane.
func TestACallerCannotChooseTheCodeOfOthers(t *testing.T) {
	w := newWorld(t)
	pay, payRule := w.team("Pay")
	web, webRule := w.team("Web")
	w.putPolicy(payRule, webRule)
	next, err := assembly.Read(requireEnv(t, planeVariable))
	if err != nil {
		t.Fatal(err)
	}
	id := randomHex(4)
	bucket := assetstore.CDKNames("", account, region).Bucket
	shared := "handler-" + id
	planted := teamApp{stack: "Pay" + id, content: "pay", bucket: bucket, tag: "image-" + id, keys: []string{"file-" + id, shared}}
	for _, a := range next.Stacks[0].Assets {
		planted.keys = append(planted.keys, a.Destinations[0].Key)
	}
	pay.must(t, "publish-assets", "--all", "--app", planted.write(t))
	refused := func(u user, command string, app teamApp, says ...string) {
		t.Helper()
		out, stderr, code := u.run(t, append(strings.Fields(command), "--all", "--app", app.write(t))...)
		text := strings.Join(strings.Fields(string(out)+string(stderr)), " ")
		if code == 0 || slices.ContainsFunc(says, func(part string) bool { return !strings.Contains(text, part) }) || w.stackState(app.stack) != nil {
			t.Errorf("%s of %s has ended with %d, want a refusal with %q:\n%s\n%s", command, app.stack, code, says, out, stderr)
		}
	}
	planted.bucket = descriptor.CodeBucket(account, region)
	refused(pay, "publish-assets", planted, "has the code of control planes")

	ours := teamApp{stack: "Web" + id, content: "web", bucket: bucket, tag: planted.tag, keys: planted.keys[:1]}
	refused(web, "deploy --yes", ours, payRule.Principals[0], "/"+ours.keys[0], ":"+ours.tag, "@aws-cdk/core:assetHashSalt", "assetHash:", "acceptAssetsFrom")

	// A salt gives the assets other keys. An identical asset needs none.
	salted := teamApp{stack: ours.stack, content: "web", bucket: bucket, tag: "salted-" + id, keys: []string{"salted-" + id}}
	web.must(t, "deploy", "--all", "--yes", "--app", salted.write(t))
	w.wantAsset(salted.keys[0], "web")
	web.must(t, "deploy", "--all", "--yes", "--app", teamApp{stack: ours.stack, content: "pay", bucket: bucket, keys: []string{shared}}.write(t))
	webRule.AcceptAssetsFrom = payRule.Principals
	w.putPolicy(payRule, webRule)
	web.must(t, "deploy", "--all", "--yes", "--app", ours.write(t))
	web.must(t, "destroy", "--all", "--yes", "--app", ours.write(t))

	plane := "n" + id
	d, err := bootstrap(t, w.cfg, plane)
	if err != nil {
		t.Fatal(err)
	}
	installed := attachWorld(t, w.cfg, d, plane)
	installed.wantOwnCode(next)
	if _, err := changes(t, plane, runlog.ResultSucceeded, append(installArgs(t, plane), "--destroy")...); err != nil {
		t.Fatal(err)
	}
}

func (w *world) wantAsset(key, want string) {
	w.Helper()
	object, err := s3store.NewClient(w.cfg, "").GetObject(w.Context(), &sdk.GetObjectInput{Bucket: new(assetstore.OwnNames(account, region).Bucket), Key: &key})
	if err != nil {
		w.Fatal(err)
	}
	defer object.Body.Close()
	if got, err := io.ReadAll(object.Body); err != nil || string(got) != want {
		w.Errorf("the asset %s is %q, want %q: %v", key, got, want, err)
	}
}

// wantOwnCode checks that each function of the control plane has the digest of its archive in an assembly, and that doctor agrees.
func (w *world) wantOwnCode(asm *assembly.Assembly) {
	w.Helper()
	if n := len(asm.Stacks[0].Assets); n != 6 {
		w.Fatalf("the control plane has %d archives", n)
	}
	for _, a := range asm.Stacks[0].Assets {
		function := w.name(strings.ToLower(strings.TrimSuffix(a.DisplayName, "Code")))
		archive, err := os.ReadFile(a.Path)
		if err != nil {
			w.Fatal(err)
		}
		out, err := lambda.NewFromConfig(w.cfg).GetFunction(w.Context(), &lambda.GetFunctionInput{FunctionName: &function})
		if err != nil {
			w.Fatal(err)
		}
		sum := sha256.Sum256(archive)
		if got, want := aws.ToString(out.Configuration.CodeSha256), base64.StdEncoding.EncodeToString(sum[:]); got != want {
			w.Errorf("function %s has the digest %s, want %s", function, got, want)
		}
	}
	if checks := w.doctor(w.prefix); !slices.ContainsFunc(checks, func(c check) bool { return c.Name == "control plane: code" && c.Verdict == "ok" }) {
		w.Errorf("doctor has not confirmed the code: %+v", checks)
	}
}
