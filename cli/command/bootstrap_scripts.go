//go:build !localonly

package command

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/spf13/cobra"

	"github.com/slipway-cdk/slipway/pkg/accounts/executionrole"
	"github.com/slipway-cdk/slipway/pkg/accounts/statebucket"
	"github.com/slipway-cdk/slipway/pkg/aws/awscall"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/lazy"
	"github.com/slipway-cdk/slipway/pkg/setup/bootstrap"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore/s3store"
)

// This file lets a script keep its line `cdk bootstrap`, which many run before every deploy.

var environmentArgument = lazy.Regexp(`^(?:aws://)?(\d{12})/([A-Za-z0-9-]+)$`)

// applyEnvironmentArgument reads the argument of bootstrap as --account and --region. The account must then be that of the credentials.
func applyEnvironmentArgument(cmd *cobra.Command, args []string) error {
	if len(args) == 0 {
		return nil
	}
	m := environmentArgument().FindStringSubmatch(args[0])
	if m == nil || len(args) > 1 {
		return usage(fmt.Sprintf("slipway bootstrap takes one aws://ACCOUNT/REGION, but got %q", strings.Join(args, " ")),
			"Run it once for each account and region.")
	}

	for i, name := range []string{"account", "region"} {
		value := m[i+1]
		if given := cmd.Flag(name); given.Changed && !strings.EqualFold(given.Value.String(), value) {
			return usage("--"+name+" differs from "+args[0], "Leave out one of them.")
		}
		if err := cmd.Flags().Set(name, value); err != nil {
			return err
		}
	}
	return nil
}

// chooseUnattended sets the flags that create the state bucket and the asset storage of a new account. It returns false if nothing is left
// to create. In an account that has a state bucket, it prepares a further region itself.
func chooseUnattended(ctx context.Context, inv *invocation, f *bootstrapFlags, cfg aws.Config, account string) (bool, error) {
	missing, err := missingSetUp(ctx, inv, cfg, account)
	if err != nil {
		return false, err
	}

	switch {
	case !missing.bucket && (missing.assets || missing.denial != nil):
		return false, warnIfDenied(inv, cfg.Region, prepareFurtherRegion(ctx, inv, f, cfg, account, missing))
	case !missing.bucket:
		reportUnchanged(inv, account, cfg.Region, false)
		return false, nil
	}

	switch served, err := executionrole.ServedBy(ctx, cfg, inv.global.Plane); {
	case err != nil:
		return false, diag.Diagnostics{{
			Severity: diag.Error, Code: "approval_needed", Summary: "it is not known whether a control plane deploys to account " + account,
			Detail: err.Error(), Next: "Allow iam:GetRole. If none does, you can also run `slipway bootstrap --direct --yes` once.",
		}}
	case served != nil:
		inv.Streams.Diagnostics(diag.Diagnostics{served.Diagnostic(diag.Warning)})
		inv.Streams.Notice("Nothing was created.")
		return false, nil
	}

	f.BucketOnly = true
	f.Assets = missing.assets
	return true, nil
}

func reportUnchanged(inv *invocation, account, region string, adviseStorage bool) {
	inv.Streams.Notice("Account %s has its state bucket, and --direct needs no control plane. Nothing was changed.", account)
	if adviseStorage {
		inv.Streams.Notice("To create asset storage in %s, run `%s`.", region, storageCommand(region))
	}
}

func storageCommand(region string) string {
	return "slipway bootstrap --direct --assets --region " + region
}

// prepareFurtherRegion creates the storage of a region that has none, and leaves the state bucket's settings alone. A region with state
// keeps what it has: its apps may use another qualifier, and new storage would move their assets at the next deploy.
func prepareFurtherRegion(ctx context.Context, inv *invocation, f *bootstrapFlags, cfg aws.Config, account string, missing setUp) error {
	choice, err := StateBucketChoice(*inv.global)
	if err != nil {
		return err
	}
	bucket, err := statebucket.Resolve(ctx, cfg, account, cfg.Region, choice)
	if err != nil {
		return err
	}
	objects := &s3store.Store{Client: s3store.NewClient(cfg, bucket.Region), Bucket: bucket.Name, Owner: account, Clock: inv.Clock}

	stacks, err := (&state.Store{Objects: objects, Prefix: choice.Prefix}).List(ctx)
	if err != nil {
		return err
	}
	// A control plane in another region of the account may deploy to this one, and its administrator chooses the storage.
	ofControlPlane := bootstrap.StackName(inv.global.Plane)
	if slices.ContainsFunc(stacks, func(s state.Ref) bool { return s.Region == cfg.Region || s.Stack == ofControlPlane }) {
		reportUnchanged(inv, account, cfg.Region, missing.assets)
		return nil
	}
	if missing.denial != nil {
		return fmt.Errorf("checking that the region has no asset storage: %w", missing.denial)
	}

	served, err := executionrole.ServedBy(ctx, cfg, inv.global.Plane)
	if err != nil {
		return fmt.Errorf("checking that no control plane deploys to account %s: %w", account, err)
	}
	if served != nil {
		inv.Streams.Diagnostics(diag.Diagnostics{served.Diagnostic(diag.Warning)})
		inv.Streams.Notice("Nothing was created.")
		return nil
	}

	f.BucketOnly = true
	f.Assets = true
	in := &installation{streams: inv.Streams, clock: inv.Clock, f: f, account: account, region: cfg.Region, bucket: bucket}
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
func warnIfDenied(inv *invocation, region string, err error) error {
	if err == nil || unlessDenied(err) != nil {
		return err
	}

	inv.Streams.Diagnostics(diag.Diagnostics{{
		Severity: diag.Warning, Code: "asset_storage_not_created", Summary: "the asset storage of " + region + " could not be created",
		Detail: err.Error(),
		Next:   "If your stacks have assets, allow " + deniedAction(err) + ", or let an administrator run `" + storageCommand(region) + "` once.",
	}})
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
