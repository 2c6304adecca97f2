package installer

import (
	"context"

	"github.com/aws/aws-sdk-go-v2/aws"

	"github.com/slipway-cdk/slipway/pkg/accounts/statebucket"
	"github.com/slipway-cdk/slipway/pkg/app/assembly"
	"github.com/slipway-cdk/slipway/pkg/lib/clock"
	"github.com/slipway-cdk/slipway/pkg/mode/plane"
	"github.com/slipway-cdk/slipway/pkg/setup/bootstrap"
	"github.com/slipway-cdk/slipway/pkg/setup/doctor/finding"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// Run is the deploy or the destroy of a control plane's stacks. A destroy has to remove their termination protection.
type Run struct {
	Command  runlog.Command
	Assembly *assembly.Assembly
	Stacks   []*assembly.Stack
	// Parameters has the values for each stack, by its ID. Only a deploy has this field and the following ones.
	Parameters map[string]map[string]string
	Tags       map[string]string
	RoleChecks []finding.Check
}

// Runner plans a Run, gets its approval, and carries it out. In a dry run it only plans.
type Runner func(context.Context, Run) error

// Apply deploys or removes the control plane of a prepared installation. direct is the --direct mode of its state bucket, and run uses it.
func (in *Installation) Apply(ctx context.Context, direct plane.Plane, run Runner) error {
	if in.opts.Destroy {
		return in.remove(ctx, direct, run)
	}

	cfg := in.target.Config
	states := direct.States()
	if err := in.uploadCode(ctx, cfg); err != nil {
		return err
	}
	if err := in.deployStacks(ctx, states, run); err != nil || in.opts.DryRun {
		in.writePolicyAfterFailure(ctx, states)
		return err
	}

	if err := in.writeAdmissionPolicy(ctx, states); err != nil {
		return err
	}
	if err := in.verifyCode(ctx, cfg, states); err != nil {
		return err
	}
	return in.applyReadOnlyRole(ctx)
}

// remove destroys the control plane's stacks, and then deletes what belongs to neither of them.
func (in *Installation) remove(ctx context.Context, direct plane.Plane, run Runner) error {
	cfg := in.target.Config
	states := direct.States()
	if err := in.checkRemovable(ctx, cfg, states); err != nil {
		return err
	}
	in.warnOfUnfinishedWork(ctx, cfg, direct)

	if err := in.destroyStacks(ctx, states, run); err != nil || in.opts.DryRun {
		return err
	}

	if err := in.applyReadOnlyRole(ctx); err != nil {
		return err
	}
	return in.removeCode(ctx, cfg, states)
}

// ApplyInSandbox deploys or removes a control plane's stacks in the sandbox, which needs no storage to be created first.
func ApplyInSandbox(ctx context.Context, host Host, clock clock.Clock, opts Options, sandbox plane.Plane, run Runner) error {
	account, region, err := sandbox.Identity(ctx)
	if err != nil {
		return err
	}
	in := newInstallation(host, Target{Config: aws.Config{Region: region}, Clock: clock, Account: account}, opts)
	in.bucket = statebucket.Found{Name: statebucket.DefaultName(account), Region: region, Owner: account}

	states := sandbox.States()
	if err := in.readBefore(ctx, states); err != nil {
		return err
	}
	if err := in.keepNoRole(ctx, states); err != nil {
		return err
	}
	if err := in.choosePolicies(ctx, states); err != nil {
		return err
	}
	if err := in.findCheckedAssembly(ctx, states); err != nil {
		return err
	}

	if opts.Destroy {
		return in.destroyStacks(ctx, states, run)
	}
	return in.deployStacks(ctx, states, run)
}

// stacks returns the control plane's own stack, followed by that of its execution role if it has one.
func (in *Installation) stacks(ctx context.Context, states *state.Store) ([]*assembly.Stack, error) {
	own := in.asm.Stacks[0]
	// Set this here, because the control plane's cloud assembly from an earlier release does not enable termination protection.
	own.TerminationProtection = true
	if in.opts.NoRole {
		return []*assembly.Stack{own}, nil
	}

	role, err := in.roleStack(ctx, states)
	if role == nil {
		return []*assembly.Stack{own}, err
	}
	return []*assembly.Stack{own, role}, err
}

func (in *Installation) deployStacks(ctx context.Context, states *state.Store, run Runner) error {
	stacks, err := in.stacks(ctx, states)
	if err != nil {
		return err
	}
	own := stacks[0]
	if err := bootstrap.Recall(ctx, states, own.Name, in.region); err != nil {
		return err
	}

	in.parameters["StateBucketName"] = in.bucket.Name
	if in.bucket.Region != in.region {
		in.parameters["StateBucketRegion"] = in.bucket.Region
	}
	return run(ctx, Run{
		Command: runlog.CommandDeploy, Assembly: in.asm, Stacks: stacks,
		Parameters: map[string]map[string]string{own.ID: in.parameters}, Tags: in.tags(), RoleChecks: in.role,
	})
}

func (in *Installation) destroyStacks(ctx context.Context, states *state.Store, run Runner) error {
	stacks, err := in.stacks(ctx, states)
	if err != nil {
		return err
	}
	own := stacks[0]
	if err := bootstrap.Remember(ctx, states, own.Name, in.region, in.target.Clock.Now()); err != nil {
		return err
	}

	if err := run(ctx, Run{Command: runlog.CommandDestroy, Assembly: in.asm, Stacks: stacks}); err != nil || in.opts.DryRun {
		return err
	}

	retained, err := bootstrap.Retained(ctx, states, own.Name, in.region)
	for _, o := range retained {
		in.host.Notice("%s remains: %s %s", o.LogicalID, o.Resource.ResourceType, o.Resource.PhysicalID)
	}
	return err
}
