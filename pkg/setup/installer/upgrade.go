package installer

import (
	"cmp"
	"context"
	"strconv"
	"strings"

	"github.com/aws/aws-sdk-go-v2/aws"

	"github.com/slipway-cdk/slipway/pkg/aws/awscall"
	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	built "github.com/slipway-cdk/slipway/pkg/lib/version"
	"github.com/slipway-cdk/slipway/pkg/mode/remote"
	"github.com/slipway-cdk/slipway/pkg/setup/bootstrap"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
	"github.com/slipway-cdk/slipway/pkg/template"
)

// release returns the release of the assembly being installed. With --assembly, it can differ from the program's release.
func (in *Installation) release() string {
	return cmp.Or(bootstrap.ReleaseIn(in.asm.Stacks[0].Template), in.opts.Release)
}

// checkDowngrade refuses to replace a control plane with an older release, unless --allow-downgrade is given.
func (in *Installation) checkDowngrade() error {
	have := in.installed.Release
	want := in.release()
	if !built.Older(want, have) {
		return nil
	}
	d := diag.Diagnostic{
		Severity: diag.Error, Code: "downgrade", Summary: "this would downgrade the control plane from " + have + " to " + want,
		Detail: "an older release may not be able to read the admission policy, open runs and state that a newer one has written",
		Next:   "Use Slipway " + have + " or later. To downgrade, follow \"Downgrade\" in docs/control-plane/upgrading.md, and pass --allow-downgrade.",
	}
	if !in.opts.AllowDowngrade {
		return diag.Diagnostics{d}
	}
	d.Severity = diag.Warning
	d.Summary = "this downgrades the control plane from " + have + " to " + want
	d = d.WithNext()
	in.host.Diagnostics(diag.Diagnostics{d})
	return nil
}

// checkOpenRuns refuses to upgrade a control plane of release 0.2.0 or earlier while it has open runs. An execution keeps the definition of
// its state machine, and the functions no longer accept the requests of those definitions.
func (in *Installation) checkOpenRuns(ctx context.Context, cfg aws.Config) error {
	d, installed := in.before.Descriptor(in.name)
	if in.opts.Destroy || !installed || d.Protocol > 0 {
		return nil
	}
	return refuseOpenRuns(ctx, remote.Connect(cfg, d, "").Log(), d.Release)
}

// refuseOpenRuns returns an error unless the run log of a control plane is known to have no open run.
func refuseOpenRuns(ctx context.Context, log runlog.Store, release string) error {
	summary := "a control plane of release " + release + " can be upgraded only while no run is open"

	open, err := log.ListRuns(ctx, runlog.Filter{Open: true})
	switch {
	case awscall.Code(err) == "ResourceNotFoundException":
		return nil // The table is lost, and this command recreates it.
	case err != nil:
		return diag.Diagnostics{{
			Severity: diag.Error, Code: "unfinished_work_unchecked", Summary: summary, Detail: "its runs could not be listed: " + err.Error(),
			Next: "Allow dynamodb:Query and dynamodb:BatchGetItem on its table and the table's indexes, and repeat the command.",
		}}
	case len(open) == 0:
		return nil
	}

	commands := collections.SortUnique(collections.Map(open, func(h runlog.Header) string { return h.Root }))
	return diag.Diagnostics{{
		Severity: diag.Error, Code: "runs_open", Summary: summary, Detail: "the new release could not finish " + strings.Join(commands, ", "),
	}}.WithNext("Wait for them, or end them with ", diag.Slipway("cancel", "RUN"), ". Then repeat the command.")
}

// fitConcurrency reads the account's Lambda concurrency limit and passes it to the control plane's stack as a parameter. It does nothing if
// the user has set that parameter.
func (in *Installation) fitConcurrency(ctx context.Context, cfg aws.Config) error {
	if _, given := in.parameters[bootstrap.ConcurrencyParameter]; given {
		return nil
	}
	if t, err := template.Parse(in.asm.Stacks[0].Template); err != nil || t.Parameters[bootstrap.ConcurrencyParameter] == nil {
		return err // The template is invalid, or it comes from an earlier release that has no concurrency parameter.
	}
	concurrency, err := bootstrap.AccountConcurrency(ctx, cfg)
	if err != nil {
		in.host.Diagnostics(diag.Diagnostics{{
			Severity: diag.Warning, Code: "concurrency_unchecked", Summary: "the account's Lambda concurrency could not be read, so the control plane's limit is not adjusted to it",
			Detail: err.Error(),
			Next:   "Allow lambda:GetAccountSettings and repeat the command, or pass --parameter " + bootstrap.ConcurrencyParameter + "=N.",
		}})
		return ctx.Err()
	}
	in.parameters[bootstrap.ConcurrencyParameter] = strconv.Itoa(concurrency)
	in.host.Notice("The account's unreserved Lambda concurrency in %s is %d.", in.region, concurrency)
	return nil
}
