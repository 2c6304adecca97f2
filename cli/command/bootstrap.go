//go:build !localonly

package command

import (
	"context"
	"fmt"
	"strings"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/slipway-cdk/slipway/cli/views"
	"github.com/slipway-cdk/slipway/pkg/lib/lazy"
	"github.com/slipway-cdk/slipway/pkg/mode/direct"
	"github.com/slipway-cdk/slipway/pkg/setup/installer"
	"github.com/slipway-cdk/slipway/pkg/setup/onboarding"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// bootstrapFlags are the flags of bootstrap.
type bootstrapFlags struct {
	change     changeFlags
	Assembly   string
	Policies   []string
	NoRole     bool
	BucketOnly bool
	Assets     bool
	Destroy    bool
	Parameters []string

	AllowDowngrade bool
	AllowChange    []string

	Tags     []string
	RolePath string
	Boundary string
	Standby  string
	ReadOnly onboarding.ReadOnly
	// tags and parameters are the parsed forms of Tags and Parameters. parameters also has those that other flags set.
	tags, parameters map[string]string
	// unattended is true if a script's plain bootstrap sets up --direct, which needs no --yes.
	unattended bool
}

func newBootstrap(inv *invocation) *cobra.Command {
	f := &bootstrapFlags{}
	cmd := &cobra.Command{
		Use:   "bootstrap [aws://ACCOUNT/REGION]",
		Short: "Set up an account for --direct, or install the control plane",
		Long: `Bootstrap sets up your account for --direct, or installs a control plane in it. It needs neither CloudFormation nor
cdk bootstrap. At a terminal, a bootstrap without flags asks which of the two you want, unless there is a control plane
to upgrade. It lists what it will create before it creates anything.

With --direct, it creates the state bucket, and a bucket and a repository for assets. Add --assets=false to keep
using the asset storage of cdk bootstrap. If only cdk.json or a variable sets that mode, bootstrap does the same,
unless there is a control plane to upgrade, or a flag asks for one.
In a script, and without --yes or --assets, it creates only what can't affect your stacks: a missing state bucket,
and the storage of a region that has neither storage nor stacks.

For a control plane, bootstrap creates the state bucket and a bucket for the functions, and then deploys the control
plane's own stack with --direct. Run it again to upgrade, or to complete an interrupted installation. It refuses to
install an older release than the current one, unless you pass --allow-downgrade.
In a region other than the state bucket's, bootstrap also creates a bucket for the responses of custom resources.
To prepare another account for an existing control plane, use "slipway onboard".

Other tools may share an existing bucket, so bootstrap lists its changes to one and asks. Without consent it uses the
bucket as it is, and warns of each missing setting.

A new control plane gets its own asset storage, which cdk gc does not delete from. --parameter AssetStorage=cdk uses
the storage of cdk bootstrap instead. An upgrade keeps the current storage.

A package includes the control plane's assembly. A program from go install builds it once from the source of its own
version, which needs Go. That build keeps the architecture of an installed control plane.

The control plane deploys stacks under an execution role with the IAM policies that you name. There is no default.
Bootstrap warns of missing permissions before it creates anything. A control plane that was installed with
--no-execution-role stays without that role until you pass --execution-policy.

--reader creates the account's read-only role, with which that principal can do context lookups. --log-prefix lets the
role read logs too. Both add to what the role has, and an upgrade keeps it.

--destroy removes the control plane, after it has named the open runs and the previews. It keeps the state bucket, the
run log, the uploads, the key for secrets, the asset storage and the response buckets. The bucket with the
functions of control planes is deleted with the last of them. Detach the caller policy from its users, groups and
roles first.`,
		Example: `  # Prepare an account for --direct
  slipway bootstrap --direct

  # Install or upgrade a control plane
  slipway bootstrap --execution-policy arn:aws:iam::111122223333:policy/deploy

  # In an organization that demands tags, a role path and a boundary
  slipway bootstrap --execution-policy arn:aws:iam::111122223333:policy/deploy \
    --tags team=platform --role-path /platform/ \
    --permissions-boundary arn:aws:iam::111122223333:policy/boundary

  # Try it in the simulated AWS
  slipway bootstrap --local --no-execution-role --yes`,
		Args:        applyEnvironmentArgument,
		Annotations: map[string]string{jsonShape: jsonResult},
		RunE:        func(cmd *cobra.Command, _ []string) error { return runBootstrap(cmd.Context(), inv, f) },
	}
	grouped(cmd.Flags(), groupRun, func(fs *pflag.FlagSet) {
		fs.StringVar(&f.Assembly, "assembly", "", "`directory` of the control plane's assembly (default: the package's, or built from this release's source)")
		fs.StringArrayVar(&f.Policies, "execution-policy", nil, "`ARN` of an IAM policy for the execution role; may be repeated")
		fs.BoolVar(&f.NoRole, "no-execution-role", false, "create no execution role; use your own roles or the functions' permissions")
		fs.StringArrayVar(&f.Parameters, "parameter", nil, "parameter of the control plane's stack, as `NAME=VALUE`; may be repeated")
		fs.StringArrayVar(&f.Tags, "tags", nil, "tag the control plane and new storage with `KEY=VALUE`; may be repeated")
		fs.StringVar(&f.RolePath, "role-path", "", "IAM `path` of all roles, such as /platform/")
		fs.StringVar(&f.Boundary, "permissions-boundary", "", "`ARN` of the permissions boundary of all roles; none removes it")
		fs.StringVar(&f.Standby, "standby", "", "let the execution role also trust the control plane `NAME@REGION`; none removes it")
		addReaderFlags(fs, &f.ReadOnly)
		fs.BoolVar(&f.BucketOnly, "bucket-only", false, "the same as --direct, but create asset storage only with --assets")
		fs.BoolVar(&f.Assets, "assets", false, "create Slipway's own asset storage, as --direct does unless you pass --assets=false")
		fs.BoolVar(&f.AllowDowngrade, "allow-downgrade", false, "replace the control plane even if its release is newer")
		fs.StringArrayVar(&f.AllowChange, "allow-change", nil, "allow a loss of the control plane's data, with the `VALUE` that the error prints; may be repeated")
		fs.BoolVar(&f.Destroy, "destroy", false, "remove the control plane")
		fs.BoolVarP(&f.change.Yes, "yes", "y", false, "don't ask")
		fs.BoolVar(&f.change.DryRun, "dry-run", false, "show the changes and stop")
	})
	jsonFlag(cmd, &f.change.JSON, "print the result as one JSON document")
	return cmd
}

// addReaderFlags adds the flags with which bootstrap and onboard configure the read-only role.
func addReaderFlags(fs *pflag.FlagSet, r *onboarding.ReadOnly) {
	fs.StringArrayVar(&r.Readers, "reader", nil, "also let the role or user with this `ARN` assume the read-only role, for lookups; none removes all; may be repeated")
	fs.StringArrayVar(&r.LogPrefixes, "log-prefix", nil, "also let the read-only role read the log groups with this `prefix`; none removes all; may be repeated")
}

var environmentArgument = lazy.Regexp(`^(?:aws://)?(\d{12})/([A-Za-z0-9-]+)$`)

// applyEnvironmentArgument reads the argument of bootstrap as --account and --region. The account must then be that of the credentials.
func applyEnvironmentArgument(cmd *cobra.Command, args []string) error {
	if len(args) == 0 {
		return nil
	}
	m := environmentArgument().FindStringSubmatch(args[0])
	if m == nil || len(args) > 1 {
		return usage(fmt.Sprintf("slipway bootstrap takes one aws://ACCOUNT/REGION, but got %q", strings.Join(args, " ")),
			"Run it once for each account and region.")
	}

	for i, name := range []string{"account", "region"} {
		value := m[i+1]
		if given := cmd.Flag(name); given.Changed && !strings.EqualFold(given.Value.String(), value) {
			return usage("--"+name+" differs from "+args[0], "Leave out one of them.")
		}
		if err := cmd.Flags().Set(name, value); err != nil {
			return err
		}
	}
	return nil
}

func runBootstrap(ctx context.Context, inv *invocation, f *bootstrapFlags) error {
	if err := f.check(inv); err != nil {
		return err
	}
	if inv.global.Local {
		return bootstrapLocal(ctx, inv, f)
	}

	offerMode, err := chooseWhatToBootstrap(ctx, inv, f)
	if err != nil {
		return err
	}
	if err := bootstrapAWS(ctx, inv, f); err != nil {
		return err
	}

	switch {
	case inv.json && (f.BucketOnly || f.unattended):
		return views.WriteJSON(inv.Streams.Out, views.ResultDocument{Result: runlog.ResultSucceeded, Runs: []views.RunDocument{}})
	case offerMode && !f.change.DryRun:
		return offerToSaveDirect(ctx, inv)
	}
	return nil
}

// options returns the options of the installer for the checked flags.
func (f *bootstrapFlags) options(g GlobalFlags) installer.Options {
	return installer.Options{
		Plane: g.Plane, Release: releaseName(), Parameters: f.parameters, Tags: f.tags,
		StorageOnly: f.BucketOnly, Assets: f.Assets, Destroy: f.Destroy, DryRun: f.change.DryRun, AllowDowngrade: f.AllowDowngrade,
		Policies: f.Policies, NoRole: f.NoRole, Boundary: f.Boundary, Standby: f.Standby, ReadOnly: f.ReadOnly,
	}
}

// bootstrapLocal deploys the control plane's stack to the sandbox.
func bootstrapLocal(ctx context.Context, inv *invocation, f *bootstrapFlags) (err error) {
	b, err := inv.connect(ctx)
	if err != nil {
		return err
	}
	defer b.close(&err)

	host := bootstrapHost{inv: inv, f: f}
	return installer.ApplyInSandbox(ctx, host, inv.Clock, f.options(*inv.global), b.plane, host.runner(b))
}

// bootstrapAWS sets up what the flags ask for in the account of the credentials.
func bootstrapAWS(ctx context.Context, inv *invocation, f *bootstrapFlags) error {
	cfg, err := awsConfig(ctx, *inv.global)
	if err != nil {
		return err
	}
	account, err := direct.Account(ctx, cfg)
	if err != nil {
		return err
	}
	target, err := setUpTarget(inv, cfg, account)
	if err != nil {
		return err
	}

	host := bootstrapHost{inv: inv, f: f}
	if f.unattended {
		return installer.PrepareUnattended(ctx, host, target, f.options(*inv.global))
	}
	in, err := installer.Prepare(ctx, host, target, f.options(*inv.global))
	switch {
	case err != nil || f.BucketOnly:
		return err
	case in.HasStateBucket():
		return applyInstallation(ctx, host, in)
	case f.change.JSON:
		return views.WriteJSON(inv.Streams.Out, views.ResultDocument{Result: runlog.ResultSucceeded, Runs: []views.RunDocument{}, ExecutionRole: in.RoleChecks()})
	}
	return nil
}

// setUpTarget describes an account to the installer, with the state bucket and the asset storage that the flags and cdk.json choose.
func setUpTarget(inv *invocation, cfg aws.Config, account string) (installer.Target, error) {
	choice, err := StateBucketChoice(*inv.global)
	if err != nil {
		return installer.Target{}, err
	}
	appContext, err := projectContext()
	if err != nil {
		return installer.Target{}, err
	}
	return installer.Target{Config: cfg, Clock: inv.Clock, Account: account, StateBucket: choice, CDKStorage: usesCDKStorage(*inv.global, appContext)}, nil
}

// applyInstallation deploys or removes the stacks of a prepared installation with --direct.
func applyInstallation(ctx context.Context, host bootstrapHost, in *installer.Installation) (err error) {
	inv := host.inv
	g := *inv.global
	g.Direct = true
	g.StateBucket = in.StateBucket()

	// The bootstrap deploys directly, so the control plane has no record of this run. Slipway's messages suggest follow-up commands, and
	// those need --direct too in order to find the run.
	inv.mode = inv.mode.With("direct")
	b, err := inv.connectWith(ctx, g)
	if err != nil {
		return err
	}
	defer b.close(&err)

	return in.Apply(ctx, b.plane, host.runner(b))
}
