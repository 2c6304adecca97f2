//go:build emulators

package endtoend

import (
	"strings"
	"testing"

	sdk "github.com/aws/aws-sdk-go-v2/service/s3"

	"github.com/slipway-cdk/slipway/pkg/runlog"
)

func TestAMovedOrReleasedBucketKeepsItsObjects(t *testing.T) {
	a := synthesizeHandlers(t, "moves")
	bucket := new("moves-files")
	a.change(runlog.ResultSucceeded, "first", "deploy", "--all")
	succeeds(a.s3.PutObject(t.Context(), &sdk.PutObjectInput{Bucket: bucket, Key: new("data"), Body: strings.NewReader("kept")}))(t)
	for _, step := range []struct{ variant, command string }{
		{"moved", "refactor Giver Taker"},
		{"moved", "deploy --all"},
		{"moved", "orphan Taker Files"},
		{"released", "deploy --all"},
		{"released", "destroy --all"},
	} {
		a.user.must(t, a.arguments(step.variant, strings.Fields(step.command+" --yes")...)...)
		if _, err := a.s3.HeadObject(t.Context(), &sdk.HeadObjectInput{Bucket: bucket, Key: new("data")}); err != nil {
			t.Fatalf("after %v: %v", step, err)
		}
	}
}
