package controlplane

import (
	"github.com/aws/aws-sdk-go-v2/aws"

	"github.com/slipway-cdk/slipway/pkg/accounts"
	"github.com/slipway-cdk/slipway/pkg/controlplane/admission"
	"github.com/slipway-cdk/slipway/pkg/engine/run"
	"github.com/slipway-cdk/slipway/pkg/engine/wiring"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore/s3store"
)

// connectUploads returns a function that connects the deployment engine to the bucket to which users upload cloud assemblies. The engine
// can then accept uploads, publish their assets, and write results to the bucket for users to read. connectUploads returns nil if there is
// no such bucket. The bucket is in the control plane's own account and region.
func connectUploads(cfg aws.Config, env Environment, reach *accounts.Accounts) func(*run.Engine) wiring.Uploads {
	if env.UploadsBucket == "" {
		return nil
	}
	return func(e *run.Engine) wiring.Uploads {
		bucket := s3store.NewClient(cfg, "")
		admitter := &admission.Desk{
			Engine: e, Bucket: bucket, Name: env.UploadsBucket, Account: env.Account(), Region: cfg.Region, OwnStorage: env.OwnStorage,
			Reports: &admission.Reports{API: bucket, Bucket: env.UploadsBucket, Account: env.Account()}, Inspect: reach.Inspect,
		}
		publisher := &admission.Publisher{Desk: admitter, Bucket: reach.AssetBuckets(), Registry: reach.Registry()}
		finder := &admission.Publisher{Bucket: accounts.ListedAssets(reach), Registry: publisher.Registry}
		e.AssetPublished = finder.Published
		return wiring.Uploads{Admitter: admitter, Reports: admitter.Reports, Publisher: publisher}
	}
}
