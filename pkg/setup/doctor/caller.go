package doctor

import (
	"cmp"
	"context"
	"errors"
	"net/http"

	"github.com/aws/aws-sdk-go-v2/service/s3"
	smithyhttp "github.com/aws/smithy-go/transport/http"

	"github.com/slipway-cdk/slipway/pkg/accounts/descriptor"
	"github.com/slipway-cdk/slipway/pkg/accounts/grants"
	"github.com/slipway-cdk/slipway/pkg/accounts/statebucket"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/mode/remote"
	"github.com/slipway-cdk/slipway/pkg/setup/doctor/finding"
	store "github.com/slipway-cdk/slipway/pkg/store/objectstore/s3store"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// askAdministrator is the advice for a check that needs a control plane's state bucket, which callers must not be able to read.
var askAdministrator = diag.Say("An administrator can check this with ", diag.Slipway("doctor"), ". Callers need no access to the state bucket.")

// isCaller reports whether the credentials are those of a caller: they find the control plane, are denied its state bucket, and have no
// other state bucket for --direct.
func (x *checkRun) isCaller(ctx context.Context, d descriptor.Descriptor) bool {
	client := store.NewClient(x.Config, cmp.Or(d.StateBucketRegion, d.Region))
	_, err := client.HeadBucket(ctx, &s3.HeadBucketInput{Bucket: &d.StateBucket, ExpectedBucketOwner: &d.Account})
	if response, ok := errors.AsType[*smithyhttp.ResponseError](err); !ok || response.HTTPStatusCode() != http.StatusForbidden {
		return false
	}
	_, err = statebucket.Resolve(ctx, x.Config, x.account, x.Config.Region, x.Bucket)
	return err != nil
}

// examineAsCaller runs the checks that a caller's permissions allow, and names the others.
func (x *checkRun) examineAsCaller(ctx context.Context, d descriptor.Descriptor) {
	x.addCheck("state bucket", finding.OK, d.StateBucket+" is closed to these credentials, as it should be for a caller of the control plane", "")
	x.controlPlane(d, nil)
	x.permissions(ctx, statebucket.Found{}, false, d, true)
	x.runLog(ctx, d)
	x.cdkStorageOnly = d.AssetStorage != descriptor.OwnStorage
	x.inspectRoles(ctx, nil, nil, func(string) []grants.Resource { return nil })
	x.addCheck("installation", finding.Unknown, "a caller can't check the admission policy and the control plane's resources", askAdministrator)
}

// runLog checks that a caller can follow runs. Unlike the simulation of its permissions, that needs nothing beyond the caller policy.
func (x *checkRun) runLog(ctx context.Context, d descriptor.Descriptor) {
	const name = "run log"
	_, err := remote.Connect(x.Config, d, x.userID).Log().ListRuns(ctx, runlog.Filter{Limit: 1})
	if err != nil {
		x.addCheck(name, finding.Failed, "the runs can't be listed: "+err.Error(), x.permissionsAdvice(true))
		return
	}
	x.addCheck(name, finding.OK, "the runs can be listed", "")
}
