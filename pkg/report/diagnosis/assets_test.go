package diagnosis

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/slipway-cdk/slipway/pkg/asset"
	"github.com/slipway-cdk/slipway/pkg/asset/assetstore"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/diag/codes"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/report/timeline"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

func TestMissingAssetStorageIsExplained(t *testing.T) {
	bucket := assetstore.CDKNames("", "111122223333", "eu-west-1").Targets("111122223333", "eu-west-1")[0]
	own := &asset.MissingTargetError{Target: bucket, Next: assetstore.HowToCreate(bucket, true)}
	other := &asset.MissingTargetError{Target: bucket, Next: assetstore.HowToCreate(bucket, false)}
	publishing := func(code string, cause any) func(*timeline.Run) {
		return func(r *timeline.Run) {
			message := diag.Say(cause)
			op := &timeline.Op{Status: timeline.Failed, End: 1, Code: code}
			op.Error = &runlog.OpError{Kind: provider.KindFailed, Message: message.Plain, Advised: message.Advised}
			op.Action = plan.ActionPublish
			r.Ops = []*timeline.Op{op}
		}
	}
	const bootstrap = "slipway bootstrap --direct --assets --region eu-west-1"
	for _, c := range []struct {
		name    string
		fail    func(*timeline.Run)
		advice  string
		command bool
	}{
		{"the deploy is refused", func(r *timeline.Run) {
			r.Diagnostics = diag.Diagnostics{{Severity: diag.Error, Code: codes.AssetStorageMissing, Summary: own.Summary()}}.WithNext(own.Next)
		}, bootstrap, true},
		{"publishing fails in the own account", publishing(codes.AssetStorageMissing, fmt.Errorf("asset code: looking for a.zip in bucket b: %w", own)), bootstrap, true},
		{"publishing fails in another account", publishing(codes.AssetStorageMissing, other), "--region eu-west-1` with credentials of account 111122223333", false},
		{"S3 has not found the bucket", publishing(codes.AssetStorageNotFound, "asset code: looking for a.zip in bucket b: finding the region of bucket b: "+
			"operation error S3: HeadBucket, https response error StatusCode: 404, RequestID: 1, NotFound: "), "slipway onboard --assets-only", false},
		{"the registry has no repository", publishing("", "the registry of account 111122223333 in eu-west-1 refuses image r:t: NAME_UNKNOWN"), "slipway onboard --assets-only", false},
	} {
		t.Run(c.name, func(t *testing.T) {
			run := timeline.New("r")
			c.fail(run.Runs[0])
			got := Reader{}.Diagnose(run).Causes[0]
			if got.Kind != kindAssetStorage || !strings.Contains(got.Advice, c.advice) || slices.Contains(got.Commands, bootstrap) != c.command {
				t.Errorf("the cause is %+v", got)
			}
		})
	}
}
