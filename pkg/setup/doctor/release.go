package doctor

import (
	"context"
	"fmt"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/accounts/descriptor"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/version"
	"github.com/slipway-cdk/slipway/pkg/setup/bootstrap"
	"github.com/slipway-cdk/slipway/pkg/setup/doctor/finding"
	"github.com/slipway-cdk/slipway/pkg/state"
)

// release compares the control plane's release with this program's.
func (x *checkRun) release(d descriptor.Descriptor) {
	const name = "release"
	detail := "the control plane is " + d.Release + ", the command line " + x.Release
	outdated := d.CheckProtocol() != nil
	if outdated {
		detail += ", which refuses this control plane in all commands but bootstrap, doctor and cancel"
	}

	planeIsOlder := outdated || version.Older(d.Release, x.Release)
	switch {
	case planeIsOlder && x.byOtherTool:
		x.addCheck(name, finding.Warning, detail, "Upgrade the control plane with the tool that has installed it, such as `sam deploy` after `make synth`.")
	case planeIsOlder:
		x.addCheck(name, finding.Warning, detail, diag.Slipway("bootstrap"), " upgrades the control plane to this release.")
	case d.Release == x.Release:
		x.addCheck(name, finding.OK, "control plane and command line are "+x.Release, "")
	case version.Older(x.Release, d.Release):
		x.addCheck(name, finding.Warning, detail, "Upgrade the command line to "+d.Release+".")
	default:
		x.addCheck(name, finding.Warning, detail, "Slipway can't tell which is newer. Upgrade the older one.")
	}
}

// lacksState reports whether the control plane's state bucket is known to have no state of the control plane's own stack.
func (x *checkRun) lacksState(ctx context.Context, d descriptor.Descriptor) bool {
	_, _, err := (&state.Store{Objects: x.stateBucketOf(d), Prefix: x.Bucket.Prefix}).Load(ctx, bootstrap.StackName(x.Plane), d.Region)
	return state.IsNotFound(err)
}

// parameterCommand returns the command that sets parameters of the control plane, each given as NAME=VALUE. `slipway bootstrap` can't update
// a stack that CloudFormation manages.
func (x *checkRun) parameterCommand(settings ...string) diag.Text {
	if x.byOtherTool {
		return diag.Say("`sam deploy --parameter-overrides ", strings.Join(settings, " "), "` (or `cdk deploy` with `--parameters`, if that has installed it)")
	}
	return diag.Say(diag.Slipway("bootstrap").Option("--parameter", settings...))
}

// concurrency compares the control plane's concurrency limit with the account's current Lambda concurrency.
func (x *checkRun) concurrency(ctx context.Context, d descriptor.Descriptor) {
	const name = "concurrency"
	if d.AccountConcurrency == 0 {
		return // An older control plane has no concurrency limit to compare.
	}
	now, err := bootstrap.AccountConcurrency(ctx, x.Config)
	if err != nil {
		x.addCheck(name, finding.Unknown, "the account's Lambda concurrency can't be read: "+err.Error(), "Ask for lambda:GetAccountSettings.")
		return
	}
	fitted := descriptor.Descriptor{AccountConcurrency: now}.Limit()
	detail := fmt.Sprintf("the control plane's limit is %d, and the account's unreserved Lambda concurrency is %d", d.Limit(), now)
	settings := []string{"ConcurrencyLimit=0"}
	if x.byOtherTool { // Only bootstrap reads the quota by itself.
		settings = append(settings, fmt.Sprintf("%s=%d", bootstrap.ConcurrencyParameter, now))
	}
	adjust := diag.Sayf("With the control plane's release, %s sets the limit to %d.", x.parameterCommand(settings...), fitted)
	switch {
	case d.Limit() >= now && d.Limit() > fitted:
		x.addCheck(name, finding.Warning, detail+", so Lambda will throttle the control plane and your own functions", adjust)
	case d.ConcurrencyLimit == 0 && d.Limit() != fitted:
		x.addCheck(name, finding.Warning, fmt.Sprintf("%s; it was %d when the limit was set", detail, d.AccountConcurrency), adjust)
	default:
		x.addCheck(name, finding.OK, detail, "")
	}
}
