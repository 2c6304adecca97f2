//go:build emulators

package endtoend

import (
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"testing"

	"github.com/aws/aws-sdk-go-v2/service/sqs"

	"github.com/slipway-cdk/slipway/internal/testsupport/testfiles"
	"github.com/slipway-cdk/slipway/pkg/accounts/descriptor"
	install "github.com/slipway-cdk/slipway/pkg/setup/bootstrap"
)

// TestTheDemoOfAControlPlanePasses runs the steps of `make demo-plane` that follow `bootstrap`, on the control plane that the tests share.
// The steps check their own results. The demo's user has settings that would break it if it did not ignore them.
func TestTheDemoOfAControlPlanePasses(t *testing.T) {
	w := newWorld(t)
	defer w.admit()
	elsewhere := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		t.Errorf("the demo has sent %s %s to the user's own proxy or endpoint", r.Method, r.URL)
		w.WriteHeader(http.StatusForbidden)
	}))
	defer elsewhere.Close()
	root := testfiles.Root(t)
	home := t.TempDir()
	visitor := user{program: filepath.Join(root, "internal", "emulators", ".venv", "bin", "python"), dir: home}.with(
		"PATH="+os.Getenv("PATH"), "HOME="+home, "XDG_CACHE_HOME="+home, "http_proxy="+elsewhere.URL, "AWS_ENDPOINT_URL_SQS="+elsewhere.URL,
		"AWS_PROFILE=absent", "AWS_ACCESS_KEY_ID=999999999999", "AWS_SECRET_ACCESS_KEY=test", "SLIPWAY_LOCAL=1", "CDK_OUTDIR="+home,
	)

	demo := t.TempDir()
	t.Logf("%s", visitor.must(t, "-B", filepath.Join(root, "examples", "demo-plane", "steps.py"),
		"--endpoint", requireEnv(t, bridgeVariable), "--slipway", requireEnv(t, programVariable),
		"--packages", filepath.Join(requireEnv(t, ordersVariable), "node_modules"), "--home", demo,
		"--account", account, "--region", region, "--plane", w.prefix, "--stack", install.StackName(w.prefix)))
	if written, err := os.ReadDir(home); err != nil || len(written) > 0 {
		t.Errorf("the demo has written %v to the user's home directory: %v", written, err)
	}

	// The demo relies on the end of its emulator, but other tests continue in this account.
	w.admit()
	for _, in := range []string{region, "eu-north-1"} {
		userOf(t, w.prefix).must(t, "destroy", "--all", "--yes", "--delete-retained", "--app", filepath.Join(demo, "orders", "cdk.out"),
			"--region", in, "--plane-region", region)
	}
	for _, role := range []string{"demo-developer", "demo-approver", "demo-pipeline", descriptor.ReadOnlyRole} {
		w.deleteRole(role)
	}
	queues := sqs.NewFromConfig(w.cfg)
	taken, err := queues.GetQueueUrl(t.Context(), &sqs.GetQueueUrlInput{QueueName: new("orders")})
	if err == nil {
		_, err = queues.DeleteQueue(t.Context(), &sqs.DeleteQueueInput{QueueUrl: taken.QueueUrl})
	}
	if err != nil {
		t.Fatal(err)
	}
}
