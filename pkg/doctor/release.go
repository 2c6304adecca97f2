package doctor

import (
	"context"
	"fmt"

	"github.com/slipway-cdk/slipway/internal/aws/descriptor"
	"github.com/slipway-cdk/slipway/internal/util/version"
	"github.com/slipway-cdk/slipway/pkg/bootstrap"
)

// release compares the control plane's release with this program's.
func (x *checkRun) release(d descriptor.Descriptor) {
	const name = "release"
	detail := "the control plane is " + d.Release + ", the command line " + x.Release
	switch {
	case d.Release == x.Release:
		x.addCheck(name, OK, "control plane and command line are "+x.Release, "")
	case version.Older(x.Release, d.Release):
		x.addCheck(name, Warning, detail, "Upgrade the command line to "+d.Release+".")
	case version.Older(d.Release, x.Release):
		x.addCheck(name, Warning, detail, "`slipway bootstrap` upgrades the control plane to this release.")
	default:
		x.addCheck(name, Warning, detail, "Slipway can't tell which is newer. Upgrade the older one.")
	}
}

// concurrency compares the control plane's concurrency limit with the account's current Lambda concurrency.
func (x *checkRun) concurrency(ctx context.Context, d descriptor.Descriptor) {
	const name = "concurrency"
	if d.AccountConcurrency == 0 {
		return // An older control plane has no concurrency limit to compare.
	}
	now, err := bootstrap.AccountConcurrency(ctx, x.Config)
	if err != nil {
		x.addCheck(name, Unknown, "the account's Lambda concurrency can't be read: "+err.Error(), "Ask for lambda:GetAccountSettings.")
		return
	}
	fitted := descriptor.Descriptor{AccountConcurrency: now}.Limit()
	detail := fmt.Sprintf("the control plane's limit is %d, and the account's unreserved Lambda concurrency is %d", d.Limit(), now)
	adjust := fmt.Sprintf("With the control plane's release, `slipway bootstrap --parameter ConcurrencyLimit=0` sets the limit to %d.", fitted)
	switch {
	case d.Limit() >= now && d.Limit() > fitted:
		x.addCheck(name, Warning, detail+", so Lambda will throttle the control plane and your own functions", adjust)
	case d.ConcurrencyLimit == 0 && d.Limit() != fitted:
		x.addCheck(name, Warning, fmt.Sprintf("%s; it was %d when the limit was set", detail, d.AccountConcurrency), adjust)
	default:
		x.addCheck(name, OK, detail, "")
	}
}
