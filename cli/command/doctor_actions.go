//go:build !localonly

package command

import (
	"context"
	"errors"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/ssm"

	"github.com/slipway-cdk/slipway/cli/internal/selftest"
	"github.com/slipway-cdk/slipway/pkg/accounts/descriptor"
	"github.com/slipway-cdk/slipway/pkg/controlplane/admission"
	"github.com/slipway-cdk/slipway/pkg/controlplane/policyfile"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/mode/plane"
	"github.com/slipway-cdk/slipway/pkg/mode/remote"
	"github.com/slipway-cdk/slipway/pkg/setup/bootstrap"
	"github.com/slipway-cdk/slipway/pkg/setup/delivery"
	"github.com/slipway-cdk/slipway/pkg/setup/doctor"
	"github.com/slipway-cdk/slipway/pkg/setup/doctor/finding"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore/s3store"
)

// doctorActions are the flags that make the doctor command change something instead of running its usual checks.
type doctorActions struct{ SelfTest, Retry, Yes bool }

// runDoctorAction prints the results even if the action ends with an error, because they say what it has changed or left.
func runDoctorAction(ctx context.Context, inv *invocation, cfg aws.Config, f doctorActions) error {
	checks, err := doctorAction(ctx, inv, cfg, f)
	if len(checks) == 0 && err != nil {
		return err
	}
	verdict := printChecks(inv.Streams, checks, inv.json)
	if err != nil {
		inv.Streams.Diagnostics(diag.From(err))
		verdict = exitError{ExitFailed}
	}
	if errors.Is(context.Cause(ctx), ErrInterrupted) {
		return exitError{ExitInterrupted}
	}
	return verdict
}

func doctorAction(ctx context.Context, inv *invocation, cfg aws.Config, f doctorActions) ([]finding.Check, error) {
	if f.SelfTest && inv.global.Direct {
		return directSelfTest(ctx, inv, f)
	}
	if err := reachable(ctx, cfg); err != nil {
		return nil, err
	}
	d, err := descriptor.Read(ctx, ssm.NewFromConfig(cfg), inv.global.Plane)
	if errors.Is(err, descriptor.ErrNoPlane) {
		return nil, refusal("control_plane_not_found", "there is no control plane "+inv.global.Plane+" in "+cfg.Region,
			"Pass --plane-region, or install one with ", diag.Slipway("bootstrap"), ".")
	}
	if err != nil {
		return nil, err
	}
	events := delivery.Plane{Config: cfg, Descriptor: d}
	if f.Retry {
		return events.Retry(ctx, f.confirm(ctx, inv, "These events are delivered again. An upload among them starts a deploy."))
	}
	plane, err := remote.Open(ctx, cfg, inv.global.Plane)
	if err != nil {
		return nil, err
	}
	test := &selftest.ControlPlane{
		Test: newSelfTest(inv, plane, d.Account, d.Region), Delivery: events, Principal: plane.Who,
		State:   &s3store.Store{Client: s3store.NewClient(cfg, d.StateBucketRegion), Bucket: d.StateBucket, Owner: d.Account},
		Uploads: &s3store.Store{Client: s3store.NewClient(cfg, d.Region), Bucket: d.UploadsBucket, Owner: d.Account},
	}
	test.StoreRules = func(ctx context.Context, rules []admission.Rule) error {
		stored, err := openPolicy(ctx, inv)
		if err != nil {
			return err
		}
		return storeRules(ctx, inv, stored, func(name string) bool { return name == doctor.SelfTestRule }, rules, policyfile.First)
	}
	// Ignore the error, because the self-test's first check reports an unreadable state bucket.
	own, _ := descriptor.ReadInstalled(ctx, &state.Store{Objects: test.State, Prefix: inv.global.StatePrefix}, bootstrap.StackName(inv.global.Plane), d.Region)
	test.Tags = own.Tags()
	checks, err := test.Run(ctx, f.confirm(ctx, inv, "The self-test deploys, changes, rolls back and destroys these stacks of empty SQS queues:"))
	return checks, errors.Join(err, plane.Close())
}

func directSelfTest(ctx context.Context, inv *invocation, f doctorActions) (_ []finding.Check, err error) {
	b, err := inv.connect(ctx)
	if err != nil {
		return nil, err
	}
	defer b.close(&err)
	if err := b.awaitSetupChecks(ctx); err != nil {
		return nil, err
	}
	account, region, err := b.plane.Identity(ctx)
	if err != nil {
		return nil, err
	}
	test := &selftest.Direct{Test: newSelfTest(inv, b.plane, account, region)}
	return test.Run(ctx, f.confirm(ctx, inv, "The self-test deploys, changes, rolls back and destroys this stack in account "+account+" in "+region+
		". It has SQS queues, an empty bucket, a role without permissions, a function and a custom resource:"))
}

func newSelfTest(inv *invocation, plane plane.Plane, account, region string) selftest.Test {
	return selftest.Test{
		Plane: plane, Account: account, Region: region, Caller: caller(inv.Getenv), Clock: inv.Clock,
		Progress: func(step string) { inv.Streams.Notice("Self-test: %s", step) },
	}
}

// confirm returns a function that lists what an action affects below a heading, and asks for consent.
func (f doctorActions) confirm(ctx context.Context, inv *invocation, heading string) func([]string) error {
	return func(items []string) error {
		inv.Streams.Notice("%s", heading)
		for _, item := range items {
			inv.Streams.Notice("  %s", item)
		}
		if f.Yes {
			return nil
		}
		return confirm(ctx, inv.Streams, "Continue?")
	}
}
