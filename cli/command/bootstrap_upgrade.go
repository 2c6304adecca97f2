//go:build !localonly

package command

import (
	"cmp"
	"context"
	"strconv"

	"github.com/aws/aws-sdk-go-v2/aws"

	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	built "github.com/slipway-cdk/slipway/pkg/lib/version"
	"github.com/slipway-cdk/slipway/pkg/setup/bootstrap"
	"github.com/slipway-cdk/slipway/pkg/template"
)

// release returns the release of the assembly being installed. With --assembly, it can differ from the program's release.
func (in *installation) release() string {
	return cmp.Or(bootstrap.ReleaseIn(in.asm.Stacks[0].Template), releaseName())
}

// checkDowngrade refuses to replace a control plane with an older release, unless --allow-downgrade is given.
func (in *installation) checkDowngrade() error {
	have := in.installed.Release
	want := in.release()
	if in.f.Destroy || !built.Older(want, have) {
		return nil
	}
	d := diag.Diagnostic{
		Severity: diag.Error, Code: "downgrade", Summary: "this would downgrade the control plane from " + have + " to " + want,
		Detail: "an older release may not be able to read the admission policy, open runs and state that a newer one has written",
		Next:   "Use Slipway " + have + " or later. To downgrade, follow \"Downgrade\" in docs/control-plane/upgrading.md, and pass --allow-downgrade.",
	}
	if !in.f.AllowDowngrade {
		return diag.Diagnostics{d}
	}
	d.Severity = diag.Warning
	d.Summary = "this downgrades the control plane from " + have + " to " + want
	d.Next = ""
	in.streams.Diagnostics(diag.Diagnostics{d})
	return nil
}

// fitConcurrency reads the account's Lambda concurrency limit and passes it to the control plane's stack as a parameter. It does nothing if
// the user has set that parameter.
func (in *installation) fitConcurrency(ctx context.Context, cfg aws.Config) error {
	if _, given := in.parameters[bootstrap.ConcurrencyParameter]; given {
		return nil
	}
	if t, err := template.Parse(in.asm.Stacks[0].Template); err != nil || t.Parameters[bootstrap.ConcurrencyParameter] == nil {
		return err // The template is invalid, or it comes from an earlier release that has no concurrency parameter.
	}
	concurrency, err := bootstrap.AccountConcurrency(ctx, cfg)
	if err != nil {
		in.streams.Diagnostics(diag.Diagnostics{{
			Severity: diag.Warning, Code: "concurrency_unchecked", Summary: "the account's Lambda concurrency could not be read, so the control plane's limit is not adjusted to it",
			Detail: err.Error(),
			Next:   "Allow lambda:GetAccountSettings and repeat the command, or pass --parameter " + bootstrap.ConcurrencyParameter + "=N.",
		}})
		return ctx.Err()
	}
	in.parameters[bootstrap.ConcurrencyParameter] = strconv.Itoa(concurrency)
	in.streams.Notice("The account's unreserved Lambda concurrency in %s is %d.", in.region, concurrency)
	return nil
}
