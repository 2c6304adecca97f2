package installer

import (
	"cmp"
	"context"
	"errors"
	"net/http"
	"strings"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/lambda"
	"github.com/aws/smithy-go"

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
func (in *Installation) codeBucket() storage.Bucket {
	return storage.Bucket{Name: descriptor.CodeBucket(in.account, in.region), Region: in.region, Account: in.account}
}

// uploadCode uploads the code of the functions, and makes the control plane's stack refer to it. A dry run uploads nothing.
func (in *Installation) uploadCode(ctx context.Context, cfg aws.Config) error {
	bucket := in.codeBucket()
	if err := in.prepareBucket(ctx, cfg, bucket); err != nil {
		action := "s3:CreateBucket"
		if call, ok := errors.AsType[*smithy.OperationError](err); ok && call.OperationName == "HeadBucket" {
			action = "s3:ListBucket"
		}
		return explainCodeBucket(bucket.Name, action, err)
	}

	var to asset.Bucket
	if !in.opts.DryRun {
		to = (&accounts.Accounts{Base: cfg, Own: in.account, Clock: in.target.Clock, Direct: true}).AssetBuckets()
		in.host.Notice("Uploading the code of the functions to bucket %s.", bucket.Name)
	}
	bootstrap.Redirect(in.asm.Stacks[0], bucket.Name)
	err := planecode.Upload(ctx, in.asm.Stacks[0], in.name, asset.Env{Account: in.account, Region: in.region}, to)
	return explainCodeBucket(bucket.Name, "s3:PutObject", err)
}

// explainCodeBucket turns a denial on the code bucket into advice, and returns any other error unchanged. action is the one that the
// request needs. S3 does not always name it.
func explainCodeBucket(bucket, action string, err error) error {
	if awscall.Status(err) != http.StatusForbidden {
		return err
	}
	return diag.Diagnostics{{
		Severity: diag.Error, Code: "code_bucket_denied", Detail: err.Error(),
		Summary: "the control plane's code can't be stored, because " + cmp.Or(awscall.DeniedAction(err.Error()), action) + " is denied on bucket " + bucket,
		Next:    "Allow s3:CreateBucket, s3:ListBucket, s3:PutObject and s3:GetObject on that bucket and its objects, and repeat the command.",
	}}
}

// verifyCode returns an error for each function that does not run its archive. Until an upgrade has changed the execution role, that
// role can still overwrite an archive.
func (in *Installation) verifyCode(ctx context.Context, cfg aws.Config, states *state.Store) error {
	installed, err := descriptor.ReadInstalled(ctx, states, bootstrap.StackName(in.name), in.region)
	if err != nil {
		return err
	}
	var problems diag.Diagnostics
	for _, f := range planecode.Compare(ctx, lambda.NewFromConfig(cfg), installed.Resources) {
		if f.Err != nil {
			in.host.Diagnostics(diag.Diagnostics{{
				Severity: diag.Warning, Code: "control_plane_code_unchecked", Summary: "the code of function " + f.Name + " could not be checked",
				Detail: f.Err.Error(),
			}}.WithNext("Run ", diag.Slipway("doctor"), ", which repeats the check."))
		}
		if f.Differs() {
			problems = append(problems, diag.Diagnostic{
				Severity: diag.Error, Code: "control_plane_code_differs", Summary: "the control plane runs other code than bootstrap has uploaded",
				Detail: f.Difference(),
			}.WithNext(f.Repair()))
		}
	}
	return problems.Err()
}

// removeCode deletes the code of a control plane that has been removed.
func (in *Installation) removeCode(ctx context.Context, cfg aws.Config, states *state.Store) error {
	bucket := in.codeBucket()
	others, err := bootstrap.RemoveAssets(ctx, cfg, states, bucket, in.name)
	if len(others) > 0 {
		in.host.Notice("Bucket %s is kept, because it has the functions of other control planes in %s: %s.", bucket.Name, in.region, strings.Join(others, ", "))
	}
	if awscall.Status(err) == http.StatusForbidden {
		in.host.Notice("Bucket %s is kept if it exists, because s3:ListBucket, s3:DeleteObject or s3:DeleteBucket is denied.", bucket.Name)
		return nil
	}
	return err
}
