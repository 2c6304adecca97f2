//go:build !localonly

package command

import (
	"context"
	"net/http"
	"strings"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/lambda"

	"github.com/slipway-cdk/slipway/pkg/accounts"
	"github.com/slipway-cdk/slipway/pkg/accounts/descriptor"
	"github.com/slipway-cdk/slipway/pkg/accounts/storage"
	"github.com/slipway-cdk/slipway/pkg/asset"
	"github.com/slipway-cdk/slipway/pkg/aws/awscall"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/setup/bootstrap"
	"github.com/slipway-cdk/slipway/pkg/setup/planecode"
	"github.com/slipway-cdk/slipway/pkg/state"
)

// codeBucket returns the bucket for the code of the control plane's functions.
func (in *installation) codeBucket() storage.Bucket {
	return storage.Bucket{Name: descriptor.CodeBucket(in.account, in.region), Region: in.region, Account: in.account}
}

// uploadCode uploads the code of the functions, and makes the control plane's stack refer to it. A dry run uploads nothing.
func (in *installation) uploadCode(ctx context.Context, cfg aws.Config, states *state.Store) error {
	own := in.codeBucket().Name
	err := in.prepareBucket(ctx, cfg, in.codeBucket())
	if err == nil {
		err = in.uploadCodeTo(ctx, cfg, own)
	}
	shared := in.sharedBucketAfter(ctx, states, err)
	if shared == "" {
		return err
	}
	in.streams.Diagnostics(diag.Diagnostics{{
		Severity: diag.Warning, Code: "code_bucket_denied", Detail: err.Error(),
		Summary: "the control plane's code goes to the asset bucket " + shared + ", which execution roles may write",
		Next:    "Allow s3:CreateBucket, s3:ListBucket and s3:PutObject on bucket " + own + ", and repeat the command.",
	}})
	return in.uploadCodeTo(ctx, cfg, shared)
}

// sharedBucketAfter returns the region's asset bucket if err says that the code bucket is denied, and otherwise "". Release 0.5.0 kept
// the code there, so an administrator's role may allow no other bucket.
func (in *installation) sharedBucketAfter(ctx context.Context, states *state.Store, err error) string {
	if awscall.Status(err) != http.StatusForbidden {
		return ""
	}
	shared, _ := bootstrap.MarkedBucket(ctx, states.Objects, in.region) // without it, the caller reports the denial
	return shared
}

func (in *installation) uploadCodeTo(ctx context.Context, cfg aws.Config, bucket string) error {
	var to asset.Bucket
	if !in.f.change.DryRun {
		to = (&accounts.Accounts{Base: cfg, Own: in.account, Clock: in.clock, Direct: true}).AssetBuckets()
		in.streams.Notice("Uploading the code of the functions to bucket %s.", bucket)
	}
	bootstrap.Redirect(in.asm.Stacks[0], bucket)
	return planecode.Upload(ctx, in.asm.Stacks[0], in.name, asset.Env{Account: in.account, Region: in.region}, to)
}

// verifyCode returns an error for each function that does not run its archive. Until an upgrade has changed the execution role, that
// role can still overwrite an archive.
func (in *installation) verifyCode(ctx context.Context, cfg aws.Config, states *state.Store) error {
	installed, err := descriptor.ReadInstalled(ctx, states, bootstrap.StackName(in.name), in.region)
	if err != nil {
		return err
	}
	var problems diag.Diagnostics
	for _, f := range planecode.Compare(ctx, lambda.NewFromConfig(cfg), installed.Resources) {
		if f.Err != nil {
			in.streams.Diagnostics(diag.Diagnostics{{
				Severity: diag.Warning, Code: "control_plane_code_unchecked", Summary: "the code of function " + f.Name + " could not be checked",
				Detail: f.Err.Error(), Next: "Run `slipway doctor`, which repeats the check.",
			}})
		}
		if f.Differs() {
			problems = append(problems, diag.Diagnostic{
				Severity: diag.Error, Code: "control_plane_code_differs", Summary: "the control plane runs other code than bootstrap has uploaded",
				Detail: f.Difference(), Next: f.Repair(),
			})
		}
	}
	return problems.Err()
}

// removeCode deletes the code of a control plane that has been removed.
func (in *installation) removeCode(ctx context.Context, cfg aws.Config, states *state.Store) error {
	bucket := in.codeBucket()
	others, err := bootstrap.RemoveAssets(ctx, cfg, states, bucket, in.name)
	if len(others) > 0 {
		in.streams.Notice("Bucket %s is kept, because it has the functions of other control planes in %s: %s.", bucket.Name, in.region, strings.Join(others, ", "))
	}
	if in.sharedBucketAfter(ctx, states, err) != "" {
		in.streams.Notice("Bucket %s is kept if it exists, because s3:ListBucket, s3:DeleteObject or s3:DeleteBucket is denied.", bucket.Name)
		return nil
	}
	return err
}
