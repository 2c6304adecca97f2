package installer

import (
	"context"
	"net/http"
	"sync"

	"github.com/aws/aws-sdk-go-v2/aws"

	"github.com/slipway-cdk/slipway/pkg/accounts/storage"
	"github.com/slipway-cdk/slipway/pkg/aws/awscall"
	"github.com/slipway-cdk/slipway/pkg/setup/bootstrap"
	"github.com/slipway-cdk/slipway/pkg/setup/installer/intent"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore"
)

// preview lists everything that the bootstrap will create, and asks before it creates any storage. The control plane's stacks get a plan
// and a question of their own later.
func (in *Installation) preview(ctx context.Context, cfg aws.Config, objects objectstore.Store) (err error) {
	summary := intent.Summary{Account: in.account, Region: in.region, StateBucket: in.bucket.Name, NewBucket: in.newBucket}

	var reading sync.WaitGroup
	if !in.newBucket {
		reading.Go(func() {
			// After an error, prepareStateBucket reads it again, and reports that.
			if p, err := in.stateBucket().Plan(ctx, cfg); err == nil && !p.New {
				in.existing.stateBucket = p
			}
		})
	}

	summary.Storage, err = in.missingStorage(ctx, cfg, objects)
	reading.Wait()
	if err != nil {
		return err
	}

	if !in.opts.StorageOnly {
		parts, err := bootstrap.Parts(in.asm.Stacks[0].Template)
		if err != nil {
			return err
		}
		summary.Parts = parts
		summary.Monthly = bootstrap.Monthly(parts) + bootstrap.MonthlySweeps()
		if !in.opts.NoRole && len(in.before.Resources) == 0 {
			summary.ExecutionRole = bootstrap.RoleName(in.name, in.region)
		}
	}

	in.host.ShowIntent(summary)
	if in.opts.DryRun || in.unattended {
		return nil
	}
	return in.host.ApproveStorage(ctx, summary)
}

// missingStorage returns the buckets and the repository that the bootstrap will create besides the state bucket. It leaves out a bucket to
// which access is denied. The step that would create that bucket gets the same denial, and reports it.
func (in *Installation) missingStorage(ctx context.Context, cfg aws.Config, objects objectstore.Store) (missing []intent.Storage, err error) {
	add := func(purpose string, p *storage.Plan) {
		if p.New {
			missing = append(missing, intent.Storage{Resource: purpose + " " + p.Resource, MayExist: p.Unknown})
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

		found, err := assets.Plan(ctx, cfg)
		if unlessDenied(err) != nil {
			return nil, err
		}

		for _, p := range found.Plans {
			add("asset", p)
		}
		if err == nil && len(missing) == 0 {
			in.existing.assets = &found
		}
	}
	if in.region != in.bucket.Region {
		if err := addBucket("response", storage.ResponseBucket(in.account, in.region)); err != nil {
			return nil, err
		}
	}
	if !in.opts.StorageOnly {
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
