package installer

import (
	"cmp"
	"context"
	"errors"

	"github.com/aws/aws-sdk-go-v2/aws"

	"github.com/slipway-cdk/slipway/pkg/accounts/executionrole"
	"github.com/slipway-cdk/slipway/pkg/accounts/statebucket"
	"github.com/slipway-cdk/slipway/pkg/accounts/storage"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore/s3store"
)

// Prepare checks an account, lists what it will create, and creates the storage. With Options.StorageOnly, that is the whole set-up. With
// Options.Destroy, it only checks.
func Prepare(ctx context.Context, host Host, target Target, opts Options) (*Installation, error) {
	in := newInstallation(host, target, opts)
	if err := in.prepare(ctx); err != nil {
		return nil, err
	}
	return in, nil
}

func (in *Installation) prepare(ctx context.Context) (err error) {
	cfg := in.target.Config
	if err := in.chooseStateBucket(ctx, cfg); err != nil {
		return err
	}
	objects := in.target.objects(in.bucket)

	if !in.opts.StorageOnly {
		if err := in.checkControlPlane(ctx, cfg, objects); err != nil {
			return err
		}
	}
	if in.readOnly, err = in.planReadOnlyRole(ctx, cfg); err != nil || in.opts.Destroy {
		return err
	}
	if !in.opts.StorageOnly {
		in.warnOfMissingPermissions(ctx, cfg)
		if err := in.fitConcurrency(ctx, cfg); err != nil {
			return err
		}
	}

	if err := in.preview(ctx, cfg, objects); err != nil {
		return err
	}
	if err := in.prepareStateBucket(ctx, cfg); err != nil {
		return err
	}
	if err := in.prepareStorage(ctx, cfg, objects); err != nil {
		return err
	}
	in.registerBucket(ctx, cfg, objects)
	return in.prepareResponseBucket(ctx, cfg)
}

// chooseStateBucket finds the state bucket, or names a new one. It warns if a control plane elsewhere already deploys to the account.
func (in *Installation) chooseStateBucket(ctx context.Context, cfg aws.Config) (err error) {
	name := cmp.Or(in.target.StateBucket.Bucket, statebucket.DefaultName(in.account))
	in.bucket, err = in.target.findStateBucket(ctx)
	in.newBucket = errors.Is(err, statebucket.ErrNone)
	switch {
	case in.newBucket:
		in.bucket = statebucket.Found{Name: name, Region: in.region, Owner: in.account}
	case err != nil:
		return cmp.Or(storage.DeniedByOrganization(ctx, s3store.NewClient(cfg, ""), name), err)
	}

	in.host.Diagnostics(in.bucket.Warnings)
	if in.opts.Destroy && in.newBucket {
		return diag.Errorf("there is nothing to remove", "account "+in.account+" has no state bucket").WithCode("state_bucket_missing")
	}

	// PrepareUnattended has made this check itself.
	mayCompete := in.opts.StorageOnly || in.newBucket
	if !mayCompete || in.unattended {
		return nil
	}
	switch served, err := executionrole.ServedBy(ctx, cfg, in.opts.Plane); {
	case served != nil:
		in.host.Diagnostics(diag.Diagnostics{served.Diagnostic(diag.Warning)})
	case err != nil && in.newBucket:
		in.host.Diagnostics(diag.Diagnostics{executionrole.Unchecked(in.account, err)})
	}
	return nil
}

// checkControlPlane reads the installed control plane, completes the options from it, and gets the assembly. It changes nothing.
func (in *Installation) checkControlPlane(ctx context.Context, cfg aws.Config, objects objectstore.Store) error {
	var states *state.Store
	if !in.newBucket {
		states = &state.Store{Objects: objects, Prefix: in.target.StateBucket.Prefix}
	}
	if err := in.readBefore(ctx, states); err != nil {
		return err
	}
	if err := in.checkOpenRuns(ctx, cfg); err != nil {
		return err
	}

	if err := in.keepNoRole(ctx, states); err != nil {
		return err
	}
	if err := in.choosePolicies(ctx, states); err != nil {
		return err
	}
	if err := in.findStandby(ctx, cfg); err != nil {
		return err
	}

	if err := in.findCheckedAssembly(ctx, states); err != nil {
		return err
	}
	if in.opts.Destroy || in.newBucket {
		return nil
	}
	return in.checkStoredPolicies(ctx, objects)
}
