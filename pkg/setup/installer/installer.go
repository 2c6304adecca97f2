// Package installer sets up an account: it creates the storage for --direct, and installs, upgrades or removes a control plane. It decides
// on the steps and their order, and package bootstrap has their building blocks.
//
// An installation has two halves, because the control plane's stacks keep their state in a bucket that the first half creates. Prepare
// checks the account and creates the storage. The caller then opens the state bucket with --direct, and calls Installation.Apply.
//
// The package neither prints nor asks. Its Host does both. No call changes its Options, so one value may serve several accounts.
package installer

import (
	"cmp"
	"context"
	"maps"

	"github.com/aws/aws-sdk-go-v2/aws"

	"github.com/slipway-cdk/slipway/pkg/accounts/descriptor"
	"github.com/slipway-cdk/slipway/pkg/accounts/statebucket"
	"github.com/slipway-cdk/slipway/pkg/accounts/storage"
	"github.com/slipway-cdk/slipway/pkg/app/assembly"
	"github.com/slipway-cdk/slipway/pkg/lib/clock"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/setup/bootstrap"
	"github.com/slipway-cdk/slipway/pkg/setup/doctor/finding"
	"github.com/slipway-cdk/slipway/pkg/setup/installer/intent"
	"github.com/slipway-cdk/slipway/pkg/setup/onboarding"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore/s3store"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// Options say what an installation does. The caller has validated them.
type Options struct {
	// Plane is the control plane's name, unless the parameter NamePrefix has another one.
	Plane string
	// Release is the program's release. It applies to an assembly that names none.
	Release string
	// Parameters are those of the control plane's stack. A parameter that is left out keeps its installed value.
	Parameters map[string]string
	// Tags are for the control plane and for new storage. Without any, the installed tags stay.
	Tags map[string]string

	// StorageOnly prepares the account for --direct, and installs no control plane.
	StorageOnly bool
	// Assets creates Slipway's own asset storage. A new control plane gets it by default.
	Assets bool
	// Destroy removes the control plane.
	Destroy bool
	// DryRun shows the changes, and makes none.
	DryRun bool
	// AllowDowngrade replaces a control plane of a newer release.
	AllowDowngrade bool

	// Policies are the ARNs of the execution role's policies. Without any, an existing role keeps its own, and the Host is asked for those
	// of a new one.
	Policies []string
	// NoRole installs the control plane without an execution role.
	NoRole bool
	// Boundary is the permissions boundary of the read-only role, or onboarding.None. It defaults to that of the control plane's roles.
	Boundary string
	// Standby is the NAME@REGION of another control plane that the execution role trusts, or onboarding.None. Without it, the role keeps
	// its standby.
	Standby string
	// ReadOnly has the additions to the account's read-only role.
	ReadOnly onboarding.ReadOnly
}

// Target is the account and region to set up.
type Target struct {
	// Config has the region, and credentials of the account.
	Config  aws.Config
	Clock   clock.Clock
	Account string
	// StateBucket is the user's choice of the state bucket and its prefix.
	StateBucket statebucket.Choice
	// CDKStorage is true if the user has chosen the asset storage of cdk bootstrap. FindMissing then does not look for any other.
	CDKStorage bool
}

func (t Target) findStateBucket(ctx context.Context) (statebucket.Found, error) {
	return statebucket.Resolve(ctx, t.Config, t.Account, t.Config.Region, t.StateBucket)
}

func (t Target) objects(bucket statebucket.Found) *s3store.Store {
	return &s3store.Store{Client: s3store.NewClient(t.Config, bucket.Region), Bucket: bucket.Name, Owner: t.Account, Clock: t.Clock}
}

// Reporter shows messages to the user.
type Reporter interface {
	Notice(format string, args ...any)
	Diagnostics(list diag.Diagnostics)
}

// Host is the program that runs an installation. A dry run asks it for no approval.
type Host interface {
	Reporter

	// Assembly returns the control plane's cloud assembly. Each call returns a new value, because the installation changes it. architecture
	// is that of the installed functions, or "" for a new control plane.
	Assembly(ctx context.Context, architecture string) (*assembly.Assembly, error)

	// ShowIntent lists what the installation will create.
	ShowIntent(summary intent.Summary)
	// ShowReadOnlyRole lists the steps for an account's read-only role.
	ShowReadOnlyRole(account string, plan *onboarding.Plan)
	// StacksOfRun returns the names of a run's stacks, as a list of runs shows them. children are the runs of those stacks.
	StacksOfRun(run runlog.Header, children []runlog.Header) []string

	// AskPolicies returns the ARNs of the policies for a new execution role, or an error if there are none.
	AskPolicies(ctx context.Context) ([]string, error)
	// ApproveStorage returns an error unless the storage in the summary may be created.
	ApproveStorage(ctx context.Context, summary intent.Summary) error
	// ApproveChanges reports whether the listed changes to an existing bucket or repository may be made.
	ApproveChanges(ctx context.Context, resource string) (bool, error)
	// ApproveReadOnlyRole returns an error unless the listed steps for the read-only role may be taken.
	ApproveReadOnlyRole(ctx context.Context) error
}

// Installation holds the inputs of one account's set-up, and what has been read from that account.
type Installation struct {
	host            Host
	target          Target
	opts            Options
	unattended      bool // true if only that is created which needs no approval
	account, region string
	name            string            // the control plane's name
	parameters      map[string]string // those of the options, and those that the installation has chosen
	asm             *assembly.Assembly

	bucket    statebucket.Found
	newBucket bool                 // true if the state bucket did not exist when the installation began
	installed bootstrap.Installed  // the release and permissions boundary of the control plane when the installation began
	before    descriptor.Installed // the control plane's stack as it was when the installation began
	standby   *descriptor.Standby  // the control plane that Options.Standby names
	role      []finding.Check      // the checks of the execution role's policies
	readOnly  *onboarding.Plan     // the approved change of the read-only role, or nil

	// existing has the plans for storage that the preview has found, so that they are read only once.
	existing struct {
		stateBucket *storage.Plan
		assets      *storage.AssetPlans
	}
}

func newInstallation(host Host, target Target, opts Options) *Installation {
	in := &Installation{host: host, target: target, opts: opts, account: target.Account, region: target.Config.Region}
	in.name = cmp.Or(opts.Parameters["NamePrefix"], opts.Plane)

	in.parameters = map[string]string{}
	maps.Copy(in.parameters, opts.Parameters)
	in.parameters["NamePrefix"] = in.name
	return in
}

// StateBucket returns the name of the state bucket.
func (in *Installation) StateBucket() string { return in.bucket.Name }

// HasStateBucket reports whether the state bucket exists. It is false only after a dry run in a new account, which can't be applied.
func (in *Installation) HasStateBucket() bool { return !in.newBucket || !in.opts.DryRun }

// RoleChecks returns the results of checking the execution role's policies for missing permissions.
func (in *Installation) RoleChecks() []finding.Check { return in.role }
