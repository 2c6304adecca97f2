//go:build emulators

package endtoend

import (
	"encoding/json"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/aws/aws-sdk-go-v2/credentials"
	"github.com/aws/aws-sdk-go-v2/service/ecr"
	ecrtypes "github.com/aws/aws-sdk-go-v2/service/ecr/types"
	"github.com/aws/aws-sdk-go-v2/service/iam"
	sdk "github.com/aws/aws-sdk-go-v2/service/s3"

	"github.com/slipway-cdk/slipway/internal/testsupport/testfiles"
	"github.com/slipway-cdk/slipway/pkg/asset/assetstore"
	"github.com/slipway-cdk/slipway/pkg/controlplane/admission"
	"github.com/slipway-cdk/slipway/pkg/store/layout"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore/s3store"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// onboarded is the account that the test onboards. MiniStack treats a 12-digit access key as the account ID.
const onboarded = "444455556666"

// appWithAssets writes an assembly of one stack in the onboarded account, with a file and an image that are named after the stack.
func appWithAssets(t *testing.T, stack, region string) string {
	t.Helper()
	image := savedImage(t)
	dir := filepath.Dir(image)
	const role = `"assumeRoleArn": "arn:${AWS::Partition}:iam::ACCOUNT:role/cdk-hnb659fds-publishing-role-ACCOUNT-REGION"`
	for name, text := range map[string]string{
		"code.txt":        "hello",
		"S.template.json": `{"Resources": {"Queue": {"Type": "AWS::SQS::Queue"}}}`,
		"S.assets.json": `{"version": "36.0.0",
			"files": {"code": {"source": {"path": "code.txt"}, "destinations": {"d": {"bucketName": "cdk-hnb659fds-assets-ACCOUNT-REGION", "objectKey": "STACK", ` + role + `}}}},
			"dockerImages": {"image": {"source": {"executable": ["sh", "-c", "docker load -i image.tar | tail -n 1 | sed \"s/Loaded image: //g\""]},
				"destinations": {"d": {"repositoryName": "cdk-hnb659fds-container-assets-ACCOUNT-REGION", "imageTag": "STACK", ` + role + `}}}}}`,
		"manifest.json": testfiles.Manifest(
			testfiles.Stack{ID: "STACK", Template: "S.template.json", Account: "ACCOUNT", Region: "REGION", Assets: "S.assets.json"},
		),
	} {
		text = strings.NewReplacer("ACCOUNT", onboarded, "REGION", region, "STACK", stack).Replace(text)
		if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	return dir
}

// The policy that the test gives the execution role allows only SQS actions. Publishing the assets therefore relies on the permissions that
// `slipway onboard` adds. The test proxy (package bridge) enforces the role's trust policy, and its permissions for S3.
func TestAnOnboardedAccountTakesDeploysWithAssets(t *testing.T) {
	w := newWorld(t)
	there := w.cfg.Copy()
	there.Credentials = credentials.NewStaticCredentialsProvider(onboarded, "testing", "")
	queues, err := iam.NewFromConfig(there).CreatePolicy(t.Context(), &iam.CreatePolicyInput{
		PolicyName: new("queues-" + w.prefix), PolicyDocument: new(`{"Version":"2012-10-17","Statement":[{"Effect":"Allow","Action":"sqs:*","Resource":"*"}]}`),
	})
	if err != nil {
		t.Fatal(err)
	}
	admin, developer := userOf(t, w.prefix).with("AWS_ACCESS_KEY_ID="+onboarded), userOf(t, w.prefix)
	var printed struct {
		RoleARN string
		Rule    admission.Rule
	}
	out := admin.must(t, "onboard", "--trust", account, "--trust-principal", account, "--execution-policy", *queues.Policy.Arn, "--yes", "--json")
	if err := json.Unmarshal(out, &printed); err != nil {
		t.Fatal(err)
	}
	w.putPolicy(printed.Rule)

	for stack, mode := range map[string][]string{
		"ThroughPlane": nil, "Directly": {"--direct", "--state-bucket", w.descriptor.StateBucket, "--role-arn", printed.RoleARN},
	} {
		const fresh = "eu-north-1"
		_, stderr, code := developer.run(t, append([]string{"deploy", "--yes", "--app", appWithAssets(t, stack, fresh)}, mode...)...)
		advice := "`slipway onboard --assets-only --region " + fresh + "` with credentials of account " + onboarded
		if text := strings.Join(strings.Fields(string(stderr)), " "); code == 0 || !strings.Contains(text, advice) || !strings.Contains(text, stack) {
			t.Errorf("%s in a region without storage: exit code %d\n%s", stack, code, stderr)
		}

		app := appWithAssets(t, stack, region)
		if _, err := developer.changes(t, runlog.ResultSucceeded, append([]string{"deploy", "--app", app}, mode...)...); err != nil {
			t.Fatal(err)
		}
		storage := assetstore.OnboardedNames(onboarded, region)
		if _, err := s3store.NewClient(there, "").HeadObject(t.Context(), &sdk.HeadObjectInput{Bucket: &storage.Bucket, Key: &stack}); err != nil {
			t.Errorf("the file of %s: %v", stack, err)
		}
		images, err := ecr.NewFromConfig(there).ListImages(t.Context(), &ecr.ListImagesInput{RepositoryName: &storage.Repository})
		if err != nil || !slices.ContainsFunc(images.ImageIds, func(id ecrtypes.ImageIdentifier) bool { return id.ImageTag != nil && *id.ImageTag == stack }) {
			t.Errorf("the image of %s is not in the repository: %v", stack, err)
		}
		if _, err := developer.changes(t, runlog.ResultSucceeded, append([]string{"destroy", "--app", app}, mode...)...); err != nil {
			t.Fatal(err)
		}
	}

	if checks := w.doctor(w.prefix); !slices.ContainsFunc(checks, func(c check) bool { return c.Name == "account "+onboarded+": asset storage" && c.Verdict == "ok" }) {
		t.Errorf("doctor has not checked the account: %+v", checks)
	}
	admin.must(t, "onboard", "--destroy", "--delete-assets", "--yes")
}

// putPolicy replaces the admission policy. The next test's newWorld restores it.
func (w *world) putPolicy(rules ...admission.Rule) {
	w.Helper()
	body, err := json.Marshal(admission.Policy{Version: 1, Rules: rules})
	if err == nil {
		_, err = w.plane.Engine.Objects.Put(w.Context(), layout.PolicyKey, body, objectstore.Condition{})
	}
	if err != nil {
		w.Fatal(err)
	}
}
