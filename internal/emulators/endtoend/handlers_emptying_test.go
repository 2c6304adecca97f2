//go:build emulators

package endtoend

import (
	"bytes"
	"strings"
	"testing"

	sdk "github.com/aws/aws-sdk-go-v2/service/s3"
	"github.com/aws/aws-sdk-go-v2/service/ssm"

	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// TestOnlyADestroyEmptiesABucket takes a filled bucket through the commands that remove or recreate the custom resource of
// autoDeleteObjects. Its handler comes from the installed aws-cdk-lib.
func TestOnlyADestroyEmptiesABucket(t *testing.T) {
	a := synthesizeHandlers(t, "emptying")
	bucket := new("emptying-files")
	succeeds(a.s3.CreateBucket(t.Context(), &sdk.CreateBucketInput{Bucket: bucket}))(t)
	succeeds(a.s3.PutObject(t.Context(), &sdk.PutObjectInput{Bucket: bucket, Key: new("data"), Body: strings.NewReader("kept")}))(t)
	succeeds(a.ssm(region).PutParameter(t.Context(), &ssm.PutParameterInput{Name: new("/taken-before-emptying"), Value: new("theirs"), Type: "String"}))(t)

	const fail, spared = "deploy --disable-validation --yes", "gets no Delete"
	for _, step := range []struct {
		variant, command string
		code             int
		says             string
	}{
		// The first deploy after an import fails, and the bucket has the tag throughout.
		{"failing", "import Emptying --resource Files=emptying-files --yes", 0, ""},
		{"failing", fail, 1, "rolled back"},
		// A deploy turns autoDeleteObjects on, and is rolled back.
		{"plain", "deploy --yes", 0, ""},
		{"failing", fail, 1, "rolled back"},
		{"failing", fail + " --no-rollback", 1, "Taken"},
		{"", "rollback Emptying --yes", 0, spared},
		// The construct is renamed, and the bucket keeps its logical ID or is moved.
		{"auto", "deploy --yes", 0, ""},
		{"pinned", "deploy --require-approval stateful", 0, spared},
		{"", "state mv Emptying Files Documents --yes", 0, ""},
		{"moved", "deploy --require-approval stateful", 0, spared},
		{"moved", "deploy --recreate Emptying/Documents/Policy --replace --require-approval stateful", 0, "1 replaced"},
	} {
		args := a.arguments(step.variant, strings.Fields(step.command)...)
		if step.variant == "" {
			args = args[:len(args)-2] // The command takes no --app.
		}
		out, said, code := a.user.run(t, args...)
		if said = append(out, said...); code != step.code || !bytes.Contains(said, []byte(step.says)) {
			t.Fatalf("%v has ended with %d:\n%s", step, code, said)
		}
		if _, err := a.s3.HeadObject(t.Context(), &sdk.HeadObjectInput{Bucket: bucket, Key: new("data")}); err != nil {
			t.Fatalf("after %v: %v\n%s", step, err, said)
		}
	}

	// The provider of buckets can empty one too, so the count shows that the custom resource has got its Delete.
	destroyed := a.change(runlog.ResultSucceeded, "moved", "destroy", "--all").counts()
	if _, err := a.s3.HeadBucket(t.Context(), &sdk.HeadBucketInput{Bucket: bucket}); err == nil || destroyed.Deleted != 5 {
		t.Errorf("the destroy has the counts %+v, and reading the bucket gives %v; want 5 deletes and no bucket", destroyed, err)
	}
}
