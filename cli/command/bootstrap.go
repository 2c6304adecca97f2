//go:build !localonly

package command

import (
	"cmp"
	"context"
	"errors"
	"strconv"
	"strings"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/slipway-cdk/slipway/cli/views"
	"github.com/slipway-cdk/slipway/pkg/accounts/descriptor"
	"github.com/slipway-cdk/slipway/pkg/accounts/executionrole"
	"github.com/slipway-cdk/slipway/pkg/accounts/statebucket"
	"github.com/slipway-cdk/slipway/pkg/accounts/storage"
	"github.com/slipway-cdk/slipway/pkg/app/assembly"
	"github.com/slipway-cdk/slipway/pkg/lib/clock"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/mode/direct"
	"github.com/slipway-cdk/slipway/pkg/mode/plane"
	"github.com/slipway-cdk/slipway/pkg/setup/bootstrap"
	"github.com/slipway-cdk/slipway/pkg/setup/doctor"
	"github.com/slipway-cdk/slipway/pkg/setup/doctor/finding"
	"github.com/slipway-cdk/slipway/pkg/setup/onboarding"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore/s3store"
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

// installation holds the inputs of the bootstrap command, and the information that the command has read from the account.
type installation struct {
	streams         *views.Streams
	clock           clock.Clock
	f               *bootstrapFlags
	asm             *assembly.Assembly
	account, region string
	name            string // the control plane's name
	bucket          statebucket.Found
	newBucket       bool   // true if the state bucket did not exist when the command began
	prefix          string // the value of --state-prefix
	parameters      map[string]string
	installed       bootstrap.Installed  // the release and permissions boundary of the control plane when the command began
	before          descriptor.Installed // the control plane's stack as it was when the command began
	standby         *descriptor.Standby  // the control plane given by --standby
	// checkRolePolicies checks the execution role's policies for missing permissions. It is nil in the sandbox. The caller stores the
	// results in the role field below.
	checkRolePolicies func(ctx context.Context) []finding.Check
	role              []finding.Check
}

// newInstallation takes the control plane's name and parameters from the checked flags.
func newInstallation(inv *invocation, f *bootstrapFlags) *installation {
	in := &installation{streams: inv.Streams, clock: inv.Clock, f: f, parameters: f.parameters}
	in.plane(*inv.global)
	return in
}

// bootstrapLocal deploys the control plane's stack to the sandbox, which needs no buckets to be created first.
func bootstrapLocal(ctx context.Context, inv *invocation, f *bootstrapFlags) (err error) {
	in := newInstallation(inv, f)
	b, err := inv.connect(ctx)
	if err != nil {
		return err
	}
	defer b.close(&err)
	if in.account, in.region, err = b.plane.Identity(ctx); err != nil {
		return err
	}
	in.bucket = statebucket.Found{Name: statebucket.DefaultName(in.account), Region: in.region, Owner: in.account}
	if err := in.readBefore(ctx, b.plane.States()); err != nil {
		return err
	}
	if err := in.keepNoRole(ctx, b.plane.States()); err != nil {
		return err
	}
	if err := in.choosePolicies(ctx, b.plane.States()); err != nil {
		return err
	}
	if err := in.findCheckedAssembly(ctx, inv, b.plane.States()); err != nil {
		return err
	}
	return in.install(ctx, b)
}

// bootstrapAWS creates the buckets and deploys the control plane to AWS.
func bootstrapAWS(ctx context.Context, inv *invocation, f *bootstrapFlags) error {
	cfg, err := awsConfig(ctx, *inv.global)
	if err != nil {
		return err
	}
	account, err := direct.Account(ctx, cfg)
	if err != nil {
		return err
	}

	if f.unattended {
		if needed, err := chooseUnattended(ctx, inv, f, cfg, account); err != nil || !needed {
			return err
		}
	}
	return bootstrapAccount(ctx, inv, f, cfg, account)
}

// bootstrapAccount sets up what the flags ask for in the account of the credentials.
func bootstrapAccount(ctx context.Context, inv *invocation, f *bootstrapFlags, cfg aws.Config, account string) (err error) {
	g := *inv.global
	in := newInstallation(inv, f)
	in.account = account
	in.region = cfg.Region
	choice, err := StateBucketChoice(g)
	if err != nil {
		return err
	}
	in.bucket, err = statebucket.Resolve(ctx, cfg, account, cfg.Region, choice)
	absent := errors.Is(err, statebucket.ErrNone)
	switch {
	case absent:
		in.bucket = statebucket.Found{Name: cmp.Or(choice.Bucket, statebucket.DefaultName(account)), Region: cfg.Region, Owner: account}
	case err != nil:
		return cmp.Or(storage.DeniedByOrganization(ctx, s3store.NewClient(cfg, ""), cmp.Or(choice.Bucket, statebucket.DefaultName(account))), err)
	}
	inv.Streams.Diagnostics(in.bucket.Warnings)
	if f.Destroy && absent {
		return diag.Errorf("there is nothing to remove", "account "+account+" has no state bucket").WithCode("state_bucket_missing")
	}
	if (f.BucketOnly || absent) && !f.unattended {
		switch served, err := executionrole.ServedBy(ctx, cfg, g.Plane); {
		case served != nil:
			inv.Streams.Diagnostics(diag.Diagnostics{served.Diagnostic(diag.Warning)})
		case err != nil && absent:
			inv.Streams.Diagnostics(diag.Diagnostics{executionrole.Unchecked(account, err)})
		}
	}
	in.newBucket = absent
	in.prefix = choice.Prefix
	objects := &s3store.Store{Client: s3store.NewClient(cfg, in.bucket.Region), Bucket: in.bucket.Name, Owner: account, Clock: inv.Clock}
	if !f.BucketOnly {
		var states *state.Store
		if !absent {
			states = &state.Store{Objects: objects, Prefix: in.prefix}
		}
		if err := in.readBefore(ctx, states); err != nil {
			return err
		}
		if err := in.checkOpenRuns(ctx, cfg); err != nil {
			return err
		}
		if err := in.keepNoRole(ctx, states); err != nil {
			return err
		}
		if err := in.choosePolicies(ctx, states); err != nil {
			return err
		}
		if err := in.findStandby(ctx, cfg); err != nil {
			return err
		}
		if err := in.findCheckedAssembly(ctx, inv, states); err != nil {
			return err
		}
	}
	if !f.Destroy && !f.BucketOnly && !absent {
		if err := in.checkStoredPolicies(ctx, objects); err != nil {
			return err
		}
	}
	readOnly, err := in.planReadOnlyRole(ctx, cfg)
	if err != nil {
		return err
	}
	if !f.Destroy {
		if !f.BucketOnly {
			in.checkRolePolicies = func(ctx context.Context) []finding.Check {
				return doctor.ExecutionPolicies(ctx, cfg, account, bootstrap.RoleName(in.name, in.region), f.Policies)
			}
			in.warnOfMissingPermissions(ctx)
			if err := in.fitConcurrency(ctx, cfg); err != nil {
				return err
			}
		}
		if err := in.preview(ctx, cfg, objects); err != nil {
			return err
		}
		if err := in.prepareStateBucket(ctx, cfg); err != nil {
			return err
		}
		if err := in.prepareStorage(ctx, cfg, objects); err != nil {
			return err
		}
		in.registerBucket(ctx, cfg, objects)
		if err := in.prepareResponseBucket(ctx, cfg); err != nil {
			return err
		}
		if f.BucketOnly {
			return nil
		}
		if f.change.DryRun && absent {
			if !f.change.JSON {
				return nil
			}
			return views.WriteJSON(inv.Streams.Out, views.ResultDocument{Result: runlog.ResultSucceeded, Runs: []views.RunDocument{}, ExecutionRole: in.role})
		}
	}
	g.Direct = true
	g.StateBucket = in.bucket.Name
	// The bootstrap deploys directly, so the control plane has no record of this run. Slipway's messages suggest follow-up commands, and
	// those need --direct too in order to find the run.
	inv.mode = inv.mode.With("direct", " --direct")
	b, err := inv.connectWith(ctx, g)
	if err != nil {
		return err
	}
	defer b.close(&err)
	states := b.plane.States()
	if f.Destroy {
		if err := in.checkRemovable(ctx, cfg, b.plane.States()); err != nil {
			return err
		}
		in.warnOfUnfinishedWork(ctx, cfg, b.plane, in.name)
	} else if err := in.uploadCode(ctx, cfg); err != nil {
		return err
	}
	if err := in.install(ctx, b); err != nil || f.change.DryRun {
		in.writePolicyAfterFailure(ctx, states)
		return err
	}
	if f.Destroy {
		if err := in.applyReadOnlyRole(ctx, readOnly); err != nil {
			return err
		}
		return in.removeCode(ctx, cfg, states)
	}
	if err := in.writeAdmissionPolicy(ctx, states); err != nil {
		return err
	}
	if err := in.verifyCode(ctx, cfg, states); err != nil {
		return err
	}
	return in.applyReadOnlyRole(ctx, readOnly)
}

// prepareStateBucket creates the state bucket, or adds the settings that it lacks.
func (in *installation) prepareStateBucket(ctx context.Context, cfg aws.Config) error {
	bucket := storage.StateBucket(in.bucket.Name, in.bucket.Region, in.account, in.prefix)
	if days, err := strconv.ParseInt(in.parameter("JournalDays"), 10, 32); err == nil && days >= 0 {
		bucket.RunDays = cmp.Or(int32(days), storage.Forever)
	}
	err := in.prepareBucket(ctx, cfg, bucket)
	if err == nil && in.newBucket && !in.f.change.DryRun {
		in.streams.Notice("Created bucket %s in %s.", in.bucket.Name, in.bucket.Region)
	}
	return err
}

// install deploys or removes the stacks of a control plane.
func (in *installation) install(ctx context.Context, b *backend) error {
	plane := b.plane
	own := in.asm.Stacks[0]
	// Set this here, because the control plane's cloud assembly from an earlier release does not enable termination protection.
	own.TerminationProtection = true
	stacks := []*assembly.Stack{own}
	values := map[string]map[string]string{own.ID: in.parameters}
	in.parameters["StateBucketName"] = in.bucket.Name
	if in.bucket.Region != in.region {
		in.parameters["StateBucketRegion"] = in.bucket.Region
	}
	if !in.f.NoRole {
		role, err := in.roleStack(ctx, plane)
		if err != nil {
			return err
		}
		if role != nil {
			stacks = append(stacks, role)
		}
	}
	c := &change{backend: b, desired: desired{asm: in.asm, stacks: stacks}, flags: in.f.change}
	c.options.Concurrency = defaultConcurrency
	if in.f.Destroy {
		if err := bootstrap.Remember(ctx, plane.States(), own.Name, in.region, in.clock.Now()); err != nil {
			return err
		}
		c.command = runlog.CommandDestroy
		c.options.RemoveProtection = true
		err := c.run(ctx)
		if err != nil || in.f.change.DryRun {
			return err
		}
		retained, err := bootstrap.Retained(ctx, plane.States(), own.Name, in.region)
		for _, o := range retained {
			in.streams.Notice("%s remains: %s %s", o.LogicalID, o.Resource.ResourceType, o.Resource.PhysicalID)
		}
		return err
	}
	if err := bootstrap.Recall(ctx, plane.States(), own.Name, in.region); err != nil {
		return err
	}
	c.options.Tags = in.tags()
	c.options.AllowChange = in.f.AllowChange
	c.command = runlog.CommandDeploy
	c.parameters = values
	c.role = in.role
	return c.run(ctx)
}

// warnOfMissingPermissions warns about permissions that the execution role's policies lack, before the role is created.
func (in *installation) warnOfMissingPermissions(ctx context.Context) {
	if in.checkRolePolicies == nil || in.f.NoRole || in.f.Destroy {
		return
	}
	in.role = in.checkRolePolicies(ctx)
	in.streams.Diagnostics(roleWarnings(in.role))
}

// roleWarnings returns a warning for each execution role check that did not pass.
func roleWarnings(checks []finding.Check) diag.Diagnostics {
	var warnings diag.Diagnostics
	for _, c := range checks {
		if c.Verdict != finding.OK {
			warnings = append(warnings, diag.Diagnostic{
				Severity: diag.Warning, Code: "permission_missing", Summary: "the execution role may lack permissions", Detail: c.Detail,
				Next: c.Next,
			})
		}
	}
	return warnings
}

// keepNoRole applies --no-execution-role to a control plane that is installed without such a role, unless a flag asks for one.
func (in *installation) keepNoRole(ctx context.Context, states *state.Store) error {
	asksForRole := len(in.f.Policies) > 0 || in.f.Standby != ""
	if in.f.NoRole || in.f.Destroy || asksForRole || len(in.before.Resources) == 0 {
		return nil
	}

	hasRole, err := in.hasRoleStack(ctx, states)
	if err != nil || hasRole {
		return err
	}
	in.f.NoRole = true
	in.streams.Notice("The control plane stays without an execution role in account %s. --execution-policy would create one.", in.account)
	return nil
}

// choosePolicies asks for the policies of a new execution role, before anything is built or created. states is nil if there is no state
// bucket yet. A dry run then ends before it plans the role.
func (in *installation) choosePolicies(ctx context.Context, states *state.Store) (err error) {
	endsEarly := states == nil && in.f.change.DryRun
	if in.f.NoRole || in.f.Destroy || len(in.f.Policies) > 0 || endsEarly {
		return nil
	}

	if states != nil {
		if hasRole, err := in.hasRoleStack(ctx, states); err != nil || hasRole {
			return err
		}
	}
	in.f.Policies, err = in.askPolicies(ctx)
	return err
}

// hasRoleStack reports whether the execution role's stack has a state.
func (in *installation) hasRoleStack(ctx context.Context, states *state.Store) (bool, error) {
	refs, err := states.List(ctx)
	for _, r := range refs {
		if r.Stack == bootstrap.RoleStackName(in.name) && r.Region == in.region {
			return true, nil
		}
	}
	return false, err
}

// roleStack returns the execution role's stack. With --destroy, it returns nil if that stack is not deployed.
func (in *installation) roleStack(ctx context.Context, plane plane.Plane) (*assembly.Stack, error) {
	recorded, err := in.hasRoleStack(ctx, plane.States())
	if err != nil {
		return nil, err
	}
	if in.f.Destroy && !recorded {
		return nil, nil
	}
	standby, err := in.chooseStandby(ctx, plane.States())
	if err != nil {
		return nil, err
	}
	return bootstrap.ExecutionRole{
		Installation: bootstrap.Installation{Plane: in.name, Account: in.account, Region: in.region, StateBucket: in.bucket.Name},
		Policies:     in.f.Policies, Boundary: in.parameter(bootstrap.BoundaryParameter), Path: in.parameter(rolePathParameter), Standby: standby,
	}.Stack(in.asm.Stacks[0].Name)
}

// plane sets the name of the control plane. The name comes from the NamePrefix parameter, or else from --plane.
func (in *installation) plane(g GlobalFlags) {
	if in.parameters["NamePrefix"] == "" {
		in.parameters["NamePrefix"] = g.Plane
	}
	in.name = in.parameters["NamePrefix"]
}

// askPolicies asks for the policies of a new execution role.
func (in *installation) askPolicies(ctx context.Context) ([]string, error) {
	needed := diag.Diagnostics{{
		Severity: diag.Error, Code: "execution_policies_needed", Summary: "the policies of the execution role are needed",
		Detail: "the control plane deploys stacks under this role, and there is no default for its permissions",
		Next:   "Name them with --execution-policy ARN, which may be repeated, or pass --no-execution-role.",
	}}
	if !in.streams.InTerminal {
		return nil, needed
	}
	line, err := in.streams.AskText(ctx, "ARNs of the IAM policies for the execution role:")
	if err != nil {
		return nil, err
	}
	policies := strings.FieldsFunc(line, func(r rune) bool { return r == ',' || r == ' ' })
	if len(policies) == 0 {
		return nil, needed
	}
	return policies, bootstrap.CheckPolicies(policies)
}
