//go:build !localonly

package command

import (
	"context"
	"errors"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/ssm"

	"github.com/slipway-cdk/slipway/cli/internal/selftest"
	"github.com/slipway-cdk/slipway/internal/aws/descriptor"
	"github.com/slipway-cdk/slipway/internal/feature/delivery"
	"github.com/slipway-cdk/slipway/pkg/bootstrap"
	"github.com/slipway-cdk/slipway/pkg/doctor"
	"github.com/slipway-cdk/slipway/pkg/objectstore/s3"
	"github.com/slipway-cdk/slipway/pkg/remote"
	"github.com/slipway-cdk/slipway/pkg/state"
)

// doctorActions are the flags that make the doctor command change something instead of running its usual checks.
type doctorActions struct{ SelfTest, Retry, Yes bool }

func doctorAction(ctx context.Context, inv *invocation, cfg aws.Config, f doctorActions) ([]doctor.Check, error) {
	if err := reachable(ctx, cfg); err != nil {
		return nil, err
	}
	d, err := descriptor.Read(ctx, ssm.NewFromConfig(cfg), inv.global.Plane)
	if errors.Is(err, descriptor.ErrNoPlane) {
		return nil, refusal("control_plane_not_found", "there is no control plane "+inv.global.Plane+" in "+cfg.Region,
			"Pass --plane-region, or install one with `slipway bootstrap`.")
	}
	if err != nil {
		return nil, err
	}
	confirm := func(heading string) func([]string) error {
		return func(items []string) error {
			inv.streams.Notice("%s", heading)
			for _, item := range items {
				inv.streams.Notice("  %s", item)
			}
			if f.Yes {
				return nil
			}
			return confirm(ctx, inv.streams, "Continue?")
		}
	}
	events := delivery.Plane{Config: cfg, Descriptor: d}
	if f.Retry {
		return events.Retry(ctx, confirm("These events are delivered again. An upload among them starts a deploy."))
	}
	plane, err := remote.Open(ctx, cfg, inv.global.Plane)
	if err != nil {
		return nil, err
	}
	test := &selftest.Test{
		Plane: plane, Descriptor: d, Delivery: events, Principal: plane.Who, Caller: caller(inv.getenv), Clock: inv.clock,
		State:    &s3.Store{Client: s3.NewClient(cfg, d.StateBucketRegion), Bucket: d.StateBucket, Owner: d.Account},
		Uploads:  &s3.Store{Client: s3.NewClient(cfg, d.Region), Bucket: d.UploadsBucket, Owner: d.Account},
		Progress: func(step string) { inv.streams.Notice("Self-test: %s", step) },
	}
	// Ignore the error, because the self-test's first check reports an unreadable state bucket.
	own, _ := descriptor.ReadInstalled(ctx, &state.Store{Objects: test.State, Prefix: inv.global.StatePrefix}, bootstrap.StackName(inv.global.Plane), d.Region)
	test.Tags = own.Tags()
	checks, err := test.Run(ctx, confirm("The self-test deploys, changes, rolls back and destroys these stacks of empty SQS queues in account "+d.Account+":"))
	return checks, errors.Join(err, plane.Close())
}
