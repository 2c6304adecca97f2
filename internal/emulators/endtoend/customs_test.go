//go:build emulators

package endtoend

import (
	"errors"
	"io"
	"strings"
	"testing"

	"github.com/aws/aws-sdk-go-v2/aws"
	sdk "github.com/aws/aws-sdk-go-v2/service/s3"
	"github.com/aws/aws-sdk-go-v2/service/ssm"
	ssmtypes "github.com/aws/aws-sdk-go-v2/service/ssm/types"

	"github.com/slipway-cdk/slipway/pkg/store/layout"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore/s3store"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// customsVariable is the environment variable with the path of the app built from package customs.
const customsVariable = "SLIPWAY_TEST_CUSTOMS"

// TestCustomResourceLifecycleOnTheControlPlane deploys, changes and destroys CDK's own custom resources. Their handlers run in the emulator's
// Lambda, and respond through presigned URLs, which have only their signer's permissions.
func TestCustomResourceLifecycleOnTheControlPlane(t *testing.T) {
	w := newWorld(t)
	before := w.inventory()
	customs := func(command string, more ...string) runlog.Counts {
		t.Helper()
		r, err := changes(t, w.prefix, runlog.ResultSucceeded, append([]string{command, "--all", "--app", `"` + requireEnv(t, customsVariable) + `"`}, more...)...)
		if err != nil {
			for _, one := range r.Runs {
				logRuns(t, w.plane.Engine.Log, one.RunID)
			}
			t.Fatal(err)
		}
		return r.counts()
	}

	customs("deploy")
	w.wantMessage("Welcome")
	if c := customs("deploy"); !noChanges(c) {
		t.Errorf("the same again is not without changes: %+v", c)
	}
	customs("deploy", "-c", "message=Hello")
	w.wantMessage("Hello")
	customs("destroy", "-c", "message=Hello")
	if d := difference(before, w.inventory()); len(d) > 0 {
		t.Errorf("the destroy leaves (-before +after):\n%s", strings.Join(d, "\n"))
	}

	left, err := s3store.NewClient(w.cfg, "").ListObjectsV2(t.Context(), &sdk.ListObjectsV2Input{
		Bucket: &w.descriptor.StateBucket, Prefix: aws.String(layout.ResponsesPrefix),
	})
	if err != nil || len(left.Contents) > 0 {
		t.Errorf("%d responses are left, %v", len(left.Contents), err)
	}
}

// wantMessage checks that every resource created by the app's custom resources shows the message.
func (w *world) wantMessage(message string) {
	w.Helper()
	rec := w.stackState("Customs")
	if rec == nil {
		w.Fatal("the stack has no record")
	}
	if rec.Outputs["Said"] != message {
		w.Errorf("the output of the provider framework's resource is %v, want %q", rec.Outputs["Said"], message)
	}
	for _, name := range []string{"/customs/call", "/customs/greeting"} {
		got, err := ssm.NewFromConfig(w.cfg).GetParameter(w.Context(), &ssm.GetParameterInput{Name: &name})
		var missing *ssmtypes.ParameterNotFound
		if errors.As(err, &missing) {
			w.Errorf("there is no parameter %s", name)
			continue
		}
		if err != nil {
			w.Fatal(err)
		}
		if value := aws.ToString(got.Parameter.Value); value != message {
			w.Errorf("parameter %s is %q, want %q", name, value, message)
		}
	}
	bucket, _ := rec.Outputs["SiteBucket"].(string)
	page, err := s3store.NewClient(w.cfg, "").GetObject(w.Context(), &sdk.GetObjectInput{Bucket: &bucket, Key: aws.String("index.html")})
	if err != nil {
		w.Fatalf("the site's page: %v", err)
	}
	defer page.Body.Close()
	if text, err := io.ReadAll(page.Body); err != nil || string(text) != message {
		w.Errorf("the site's page is %q, %v, want %q", text, err, message)
	}
}
