package installer

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/accounts/executionrole"
	"github.com/slipway-cdk/slipway/pkg/aws/awscall"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/setup/bootstrap"
	"github.com/slipway-cdk/slipway/pkg/state"
)

// This file lets a script keep its line `cdk bootstrap`, which many run before every deploy.

// PrepareUnattended creates only what can't affect an account's stacks, and so needs no approval: a missing state bucket, and the asset
// storage of a region that has neither storage nor stacks. It creates nothing in an account to which a control plane deploys. It decides
// on the options StorageOnly and Assets itself.
func PrepareUnattended(ctx context.Context, host Host, target Target, opts Options) error {
	missing, err := FindMissing(ctx, target)
	if err != nil {
		return err
	}

	opts.StorageOnly = true
	opts.Assets = missing.Assets
	in := newInstallation(host, target, opts)
	in.unattended = true

	mayLackAssets := missing.Assets || missing.denial != nil
	switch {
	case !missing.StateBucket && mayLackAssets:
		return in.warnIfDenied(in.prepareFurtherRegion(ctx, missing))
	case !missing.StateBucket:
		in.reportUnchanged(false)
		return nil
	}

	switch served, err := executionrole.ServedBy(ctx, target.Config, opts.Plane); {
	case err != nil:
		return diag.Diagnostics{{
			Severity: diag.Error, Code: "approval_needed", Summary: "it is not known whether a control plane deploys to account " + in.account,
			Detail: err.Error(),
		}}.WithNext("Allow iam:GetRole. If none does, you can also run ", diag.Slipway("bootstrap").Flags("--direct", "--yes"), " once.")
	case served != nil:
		host.Diagnostics(diag.Diagnostics{served.Diagnostic(diag.Warning)})
		host.Notice("Nothing was created.")
		return nil
	}
	return in.prepare(ctx)
}

func (in *Installation) reportUnchanged(adviseStorage bool) {
	in.host.Notice("Account %s has its state bucket, and --direct needs no control plane. Nothing was changed.", in.account)
	if adviseStorage {
		in.host.Notice("To create asset storage in %s, run %s.", in.region, storageCommand(in.region))
	}
}

func storageCommand(region string) diag.Command {
	return diag.Slipway("bootstrap").Flags("--direct", "--assets").Option("--region", region)
}

// prepareFurtherRegion creates the storage of a region that has none, and leaves the state bucket's settings alone. A region with state
// keeps what it has: its apps may use another qualifier, and new storage would move their assets at the next deploy.
func (in *Installation) prepareFurtherRegion(ctx context.Context, missing Missing) (err error) {
	cfg := in.target.Config
	if in.bucket, err = in.target.findStateBucket(ctx); err != nil {
		return err
	}
	objects := in.target.objects(in.bucket)

	stacks, err := (&state.Store{Objects: objects, Prefix: in.target.StateBucket.Prefix}).List(ctx)
	if err != nil {
		return err
	}
	// A control plane in another region of the account may deploy to this one, and its administrator chooses the storage.
	ofControlPlane := bootstrap.StackName(in.opts.Plane)
	if slices.ContainsFunc(stacks, func(s state.Ref) bool { return s.Region == cfg.Region || s.Stack == ofControlPlane }) {
		in.reportUnchanged(missing.Assets)
		return nil
	}
	if missing.denial != nil {
		return fmt.Errorf("checking that the region has no asset storage: %w", missing.denial)
	}

	served, err := executionrole.ServedBy(ctx, cfg, in.opts.Plane)
	if err != nil {
		return fmt.Errorf("checking that no control plane deploys to account %s: %w", in.account, err)
	}
	if served != nil {
		in.host.Diagnostics(diag.Diagnostics{served.Diagnostic(diag.Warning)})
		in.host.Notice("Nothing was created.")
		return nil
	}

	if err := in.preview(ctx, cfg, objects); err != nil {
		return err
	}
	if err := in.prepareStorage(ctx, cfg, objects); err != nil {
		return err
	}
	in.registerBucket(ctx, cfg, objects)
	return in.prepareResponseBucket(ctx, cfg)
}

// warnIfDenied turns a denial into a warning. The role of a pipeline may not create storage, and an app without assets needs none.
func (in *Installation) warnIfDenied(err error) error {
	if err == nil || unlessDenied(err) != nil {
		return err
	}

	in.host.Diagnostics(diag.Diagnostics{{
		Severity: diag.Warning, Code: "asset_storage_not_created", Summary: "the asset storage of " + in.region + " could not be created",
		Detail: err.Error(),
	}}.WithNext("If your stacks have assets, allow ", deniedAction(err), ", or let an administrator run ", storageCommand(in.region), " once."))
	return nil
}

// deniedAction returns the IAM action of a denied call. S3 does not always name it, and the response to HeadBucket has no message at all.
func deniedAction(err error) string {
	service, operation, _ := strings.Cut(awscall.Name(err), " ")
	if operation == "HeadBucket" || operation == "ListObjectsV2" {
		operation = "ListBucket"
	}
	return cmp.Or(awscall.DeniedAction(err.Error()), strings.ToLower(service)+":"+operation)
}
