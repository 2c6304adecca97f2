//go:build !localonly

package command

import (
	"context"
	"net/http"

	"github.com/aws/aws-sdk-go-v2/aws"

	"github.com/slipway-cdk/slipway/cli/views"
	"github.com/slipway-cdk/slipway/pkg/accounts/storage"
	"github.com/slipway-cdk/slipway/pkg/aws/awscall"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/setup/bootstrap"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore"
)

// preview lists everything that the bootstrap will create, and asks before it creates any storage. The control plane's stacks get a plan
// and a question of their own later.
func (in *installation) preview(ctx context.Context, cfg aws.Config, objects objectstore.Store) (err error) {
	intent := views.BootstrapIntent{Account: in.account, Region: in.region, StateBucket: in.bucket.Name, NewBucket: in.newBucket}
	if intent.Storage, err = in.missingStorage(ctx, cfg, objects); err != nil {
		return err
	}
	if !in.f.BucketOnly {
		parts, err := bootstrap.Parts(in.asm.Stacks[0].Template)
		if err != nil {
			return err
		}
		intent.Parts = parts
		intent.Monthly = bootstrap.Monthly(parts) + bootstrap.MonthlySweeps()
		if !in.f.NoRole && len(in.before.Resources) == 0 {
			intent.ExecutionRole = bootstrap.RoleName(in.name, in.region)
		}
	}
	in.streams.BootstrapIntent(intent)
	// A script needs --yes only for the state bucket, as in earlier releases.
	inScript := !in.streams.InTerminal || in.f.change.JSON
	needsConsent := in.newBucket || (len(intent.Storage) > 0 && !inScript)
	if !needsConsent || in.f.change.Yes || in.f.change.DryRun || in.f.unattended {
		return nil
	}
	if !in.streams.InTerminal {
		return diag.Diagnostics{{
			Severity: diag.Error, Code: "approval_needed", Summary: "approval is needed, but Slipway can't prompt for it", Detail: "standard input is not a terminal",
			Next: "Review the changes above, then repeat the command with --yes.",
		}}
	}
	yes, err := in.streams.Ask(ctx, "Create this storage?")
	if err == nil && !yes {
		return diag.Errorf("nothing was created", "it was not approved").WithCode("not_approved")
	}
	return err
}

// missingStorage returns the buckets and the repository that the bootstrap will create besides the state bucket. It leaves out a bucket to
// which access is denied. The step that would create that bucket gets the same denial, and reports it.
func (in *installation) missingStorage(ctx context.Context, cfg aws.Config, objects objectstore.Store) (missing []views.BootstrapStorage, err error) {
	add := func(purpose string, p *storage.Plan) {
		if p.New {
			missing = append(missing, views.BootstrapStorage{Resource: purpose + " " + p.Resource, MayExist: p.Unknown})
		}
	}
	addBucket := func(purpose string, bucket storage.Bucket) error {
		p, err := bucket.Plan(ctx, cfg)
		if err == nil {
			add(purpose, p)
		}
		return unlessDenied(err)
	}
	byDefault, err := in.getsOwnStorage()
	if err != nil {
		return nil, err
	}
	if byDefault || in.asksForOwnStorage() {
		assets := storage.Assets{Account: in.account, Region: in.region}
		if !in.newBucket {
			assets.Objects = objects
		}
		_, _, err := assets.Prepare(ctx, cfg, func(p *storage.Plan) error {
			add("asset", p)
			return nil
		})
		if unlessDenied(err) != nil {
			return nil, err
		}
	}
	if in.region != in.bucket.Region {
		if err := addBucket("response", storage.ResponseBucket(in.account, in.region)); err != nil {
			return nil, err
		}
	}
	if !in.f.BucketOnly {
		if err := addBucket("code", in.codeBucket()); err != nil {
			return nil, err
		}
	}
	return missing, nil
}

func unlessDenied(err error) error {
	if awscall.Denied(err) || awscall.Status(err) == http.StatusForbidden {
		return nil
	}
	return err
}
