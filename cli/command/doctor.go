//go:build !localonly

package command

import (
	"context"
	"slices"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/ssm"
	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/slipway-cdk/slipway/cli/views"
	"github.com/slipway-cdk/slipway/pkg/accounts"
	"github.com/slipway-cdk/slipway/pkg/accounts/descriptor"
	"github.com/slipway-cdk/slipway/pkg/lib/clock"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/setup/doctor"
	"github.com/slipway-cdk/slipway/pkg/setup/doctor/finding"
)

// doctorFlags are the flags of doctor.
type doctorFlags struct {
	PrintPolicy bool
	actions     doctorActions
}

func newDoctor(inv *invocation) *cobra.Command {
	f := &doctorFlags{}
	cmd := &cobra.Command{
		Use:   "doctor",
		Short: "Check credentials, state bucket, control plane and permissions",
		Long: `Doctor checks that your account is ready for Slipway, and changes nothing. It checks your credentials and permissions,
the state bucket, the asset storage, the control plane's release, resources and concurrency limit, the admission
policy, and the permissions of the execution roles. The control plane assumes each role as a deploy would, so this
covers every account in which the admission policy names one. A caller gets the roles of its own rules, and skips the
checks that only an administrator can make. To find out why one run failed, use "slipway diagnose".

It also checks that the control plane's sweep runs, and lists the events that could not be delivered.
--retry-undelivered delivers them again.

--self-test proves an installation. It asks, and then deploys, changes, rolls back and destroys a few empty SQS queues,
in each account and through an inbox. It prints the overhead of each run. If the admission policy does not allow that,
it adds a rule for you and these stacks, and removes it afterwards.
With --direct, it needs only the state bucket. It deploys one stack from this machine, and adds an empty bucket, a role, a
function and a custom resource to the queues. It destroys its stacks also after a failure or one Ctrl-C.

It exits with 1 if a check fails. Warnings alone are not a failure.`,
		Example: `  slipway doctor

  # Try your account with a small deploy that cleans up after itself
  slipway doctor --self-test --direct

  # Try a new control plane with real deploys
  slipway doctor --self-test

  # Print the IAM policy that callers of the control plane need
  slipway doctor --print-caller-policy`,
		Args: noArguments,
		RunE: func(cmd *cobra.Command, _ []string) error { return runDoctor(cmd.Context(), inv, f) },
	}
	grouped(cmd.Flags(), groupOutput, func(fs *pflag.FlagSet) {
		fs.BoolVar(&f.PrintPolicy, "print-caller-policy", false, "print the IAM policy that callers of the control plane need")
	})
	grouped(cmd.Flags(), groupRun, func(fs *pflag.FlagSet) {
		fs.BoolVar(&f.actions.SelfTest, "self-test", false, "deploy and destroy small test stacks, through the control plane or with --direct")
		fs.BoolVar(&f.actions.Retry, "retry-undelivered", false, "deliver the events in the control plane's dead-letter queue again")
		fs.BoolVarP(&f.actions.Yes, "yes", "y", false, "don't ask")
	})
	cmd.MarkFlagsMutuallyExclusive("self-test", "retry-undelivered", "print-caller-policy")
	jsonFlag(cmd, new(bool), "print one JSON document")
	return cmd
}

func runDoctor(ctx context.Context, inv *invocation, f *doctorFlags) error {
	cfg, err := awsConfig(ctx, *inv.global)
	if err != nil {
		return err
	}
	if f.actions.SelfTest || f.actions.Retry {
		return runDoctorAction(ctx, inv, cfg, f.actions)
	}
	if f.PrintPolicy {
		d, err := descriptor.Read(ctx, ssm.NewFromConfig(cfg), inv.global.Plane)
		if err != nil {
			return err
		}
		body, err := descriptor.CallerPolicy(d.Scope(inv.global.Plane)).JSON()
		if err != nil {
			return err
		}
		return views.WriteStored(inv.Streams.Out, body)
	}
	checks, err := examine(ctx, inv, cfg)
	if err != nil {
		return err
	}

	if inv.global.Direct && !inv.json {
		checks = withoutAbsentControlPlane(checks)
	}
	return printChecks(inv.Streams, checks, inv.json)
}

// examine runs the checks of doctor.
func examine(ctx context.Context, inv *invocation, cfg aws.Config) ([]finding.Check, error) {
	choice, err := StateBucketChoice(*inv.global)
	if err != nil {
		return nil, err
	}
	qualifier, err := projectQualifier()
	if err != nil {
		return nil, err
	}

	defer inv.Streams.Waiting("Checking the account", inv.Clock)()
	return doctor.Examine(ctx, doctor.Patient{
		Config: cfg, Bucket: choice, Plane: inv.global.Plane, Release: releaseName(), Qualifier: qualifier,
		Providers: func(account string) *provider.Registry {
			clients := &accounts.Accounts{Base: cfg, Own: account, Clock: clock.Real{}}
			return clients.Providers(clock.Real{}, nil)
		},
	}), nil
}

// withoutAbsentControlPlane leaves out the warning that no control plane was found, because --direct needs none. The warnings about an
// existing control plane follow a passed check of the same name, and stay.
func withoutAbsentControlPlane(checks []finding.Check) []finding.Check {
	i := slices.IndexFunc(checks, func(c finding.Check) bool { return c.Name == "control plane" })
	if i < 0 || checks[i].Verdict != finding.Warning {
		return checks
	}
	return slices.Delete(checks, i, i+1)
}

// printChecks prints the results of checks, and returns an error if any check failed.
func printChecks(streams *views.Streams, checks []finding.Check, asJSON bool) (err error) {
	if asJSON {
		err = views.WriteJSON(streams.Out, views.NewDoctorDocument(checks))
	} else {
		streams.Checks(checks)
	}
	for _, c := range checks {
		if err == nil && c.Verdict == finding.Failed {
			err = exitError{ExitFailed}
		}
	}
	return err
}
