//go:build !localonly

package command

import (
	"cmp"
	"context"
	"path"
	"slices"
	"strings"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/ssm"
	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/slipway-cdk/slipway/cli/views"
	"github.com/slipway-cdk/slipway/pkg/accounts/descriptor"
	"github.com/slipway-cdk/slipway/pkg/accounts/statebucket"
	"github.com/slipway-cdk/slipway/pkg/asset/assetstore"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/mode/direct"
	"github.com/slipway-cdk/slipway/pkg/resource/partition"
	"github.com/slipway-cdk/slipway/pkg/setup/bootstrap"
	"github.com/slipway-cdk/slipway/pkg/setup/doctor"
	"github.com/slipway-cdk/slipway/pkg/setup/installer"
	"github.com/slipway-cdk/slipway/pkg/setup/onboarding"
	"github.com/slipway-cdk/slipway/pkg/store/layout"
)

// onboardFlags are the flags of onboard.
type onboardFlags struct {
	onboarding.Request
	Yes, DryRun, JSON bool
	PrintTemplate     bool
	TagList           []string
}

func newOnboard(inv *invocation) *cobra.Command {
	f := &onboardFlags{}
	cmd := &cobra.Command{
		Use:   "onboard",
		Short: "Prepare an account for deploys: execution role and asset storage",
		Long: `Onboard prepares an AWS account so that a control plane, or --direct from another account, can deploy to it. Run it
with that account's credentials. It needs neither CloudFormation nor cdk bootstrap.
To install the control plane itself, use "slipway bootstrap".

It creates an execution role, and asset storage in each region. It shows the changes and asks first.
Then it prints the rule to add to the control plane's admission policy.

The role gets the policies that you name, and permission to publish assets. Each region gets two pairs of a bucket and
an image repository: Slipway's own, which cdk gc does not delete from, and one with the names that CDK apps
publish to, unless cdk bootstrap has created that. With --qualifier it gets only the pair with that qualifier.

Repeat the command to add a region or change the role. A setting that you leave out keeps its value.

--reader creates the account's read-only role, with which that principal can do context lookups. --log-prefix lets the
role read logs too. Both add to what the role has. Without a flag for the execution role or the storage, the command
changes only the read-only role, also in the control plane's own account.

--print-template changes nothing, and prints a CloudFormation template that onboards many accounts with StackSets.

--destroy deletes the roles, and the storage that onboard created in the named regions if it is empty.`,
		Example: `  # For the control plane in account 111122223333
  slipway onboard --profile prod --trust 111122223333 \
    --execution-policy arn:aws:iam::444455556666:policy/stacks \
    --permissions-boundary arn:aws:iam::444455556666:policy/boundary

  # For deploys with --direct --role-arn
  slipway onboard --profile prod \
    --trust-principal arn:aws:iam::111122223333:role/ci \
    --execution-policy arn:aws:iam::444455556666:policy/stacks

  # A template for StackSets, whose role also trusts a standby control plane
  slipway onboard --print-template --trust 111122223333 --standby standby \
    --execution-policy arn:aws:iam::aws:policy/PowerUserAccess > onboard.json

  # Let a team do context lookups, and read its functions' logs
  slipway onboard --reader arn:aws:iam::111122223333:role/web-team \
    --log-prefix /aws/lambda/web-

  # Only asset storage, in two regions
  slipway onboard --assets-only --asset-region eu-west-1 --asset-region us-east-1

  # Remove the role and the empty storage
  slipway onboard --profile prod --destroy`,
		Args: noArguments,
		RunE: func(cmd *cobra.Command, _ []string) error { return runOnboard(cmd.Context(), inv, f) },
	}
	grouped(cmd.Flags(), groupRun, func(fs *pflag.FlagSet) {
		fs.StringVar(&f.PlaneAccount, "trust", "", "let the control plane in this `account` assume the role; --plane names it")
		fs.StringArrayVar(&f.Principals, "trust-principal", nil, "`ARN` of a role or user, or an account ID, that may assume the role with --direct; none removes all; may be repeated")
		fs.StringArrayVar(&f.Policies, "execution-policy", nil, "`ARN` of an IAM policy that says which resources stacks may have; may be repeated")
		fs.StringVar(&f.Boundary, "permissions-boundary", "", "`ARN` of the role's permissions boundary; none removes it")
		fs.StringVar(&f.RoleName, "role-name", "", "`name` of the role, with its path if it has one (default slipway-execution-PLANE)")
		fs.StringVar(&f.RolePath, "role-path", "", "IAM `path` of the role and of the control plane's roles, such as /platform/")
		fs.StringArrayVar(&f.TagList, "tags", nil, "tag the role and new storage with `KEY=VALUE`; may be repeated")
		fs.StringArrayVar(&f.Standbys, "standby", nil, "also trust the control plane of this `name` in the account of --trust; none removes all; may be repeated")
		addReaderFlags(fs, &f.ReadOnly)
		fs.BoolVar(&f.PrintTemplate, "print-template", false, "print a CloudFormation template for StackSets, and change nothing")
		fs.StringVar(&f.ExternalID, "external-id", "", "external `ID` that the control plane must send (default: a random one)")
		fs.StringArrayVar(&f.PlaneRoles, "control-plane-roles", nil, "`pattern` for the names of the control plane's function roles, if its stack has a name of your own; may be repeated")
		fs.StringArrayVar(&f.Regions, "asset-region", nil, "`region` that gets asset storage (default: the current region); may be repeated")
		fs.StringVar(&f.Qualifier, "qualifier", "", "work only on the storage with this `qualifier` (default: slipway, and that of cdk.json or hnb659fds)")
		fs.BoolVar(&f.AssetsOnly, "assets-only", false, "change only the asset storage, not the role")
		fs.BoolVar(&f.Destroy, "destroy", false, "delete the role, and the storage that is empty")
		fs.BoolVar(&f.DeleteAssets, "delete-assets", false, "with --destroy: also delete storage that contains assets")
		fs.BoolVarP(&f.Yes, "yes", "y", false, "don't ask")
		fs.BoolVar(&f.DryRun, "dry-run", false, "show the changes and stop")
	})
	jsonFlag(cmd, &f.JSON, "print one JSON document")
	return cmd
}

func runOnboard(ctx context.Context, inv *invocation, f *onboardFlags) error {
	if err := f.complete(*inv.global); err != nil {
		return err
	}
	g := *inv.global
	g.regionIsOptional = len(f.Regions) > 0
	cfg, err := awsConfig(ctx, g)
	if err != nil {
		return err
	}
	if len(f.Regions) == 0 {
		if cfg.Region == "" {
			return refusal("region_missing", "no region is known for the asset storage", "Give --region or --asset-region, or set AWS_REGION.")
		}
		f.Regions = []string{cfg.Region}
	}
	if f.PrintTemplate {
		return printOnboardingTemplate(inv.Streams, f.Request)
	}
	cfg.Region = cmp.Or(cfg.Region, f.Regions[0])
	if f.Account, err = direct.Account(ctx, cfg); err != nil {
		return err
	}
	if f.PlaneAccount == f.Account && !f.Destroy {
		if f.Local, err = localPlane(ctx, inv.Streams, cfg, *inv.global, f.Account); err != nil {
			return err
		}
	}
	return onboardAccount(ctx, inv, cfg, f)
}

// complete fills in the defaults, and refuses flags that are invalid or contradict each other.
func (f *onboardFlags) complete(g GlobalFlags) error {
	for i, region := range f.Regions {
		f.Regions[i] = partition.Region(region)
	}
	forRole := slices.Concat([]string{f.PlaneAccount, f.Boundary, f.RoleName, f.RolePath, f.ExternalID}, f.Standbys, f.Principals, f.Policies, f.PlaneRoles)
	switch {
	case g.Local:
		return usage("onboard does not work with --local", "The simulated AWS needs no roles and no asset storage.")
	case g.RoleARN != "":
		return usage("onboard does not work with --role-arn", "Choose the account with --profile, and name the new role with --role-name.")
	case f.PrintTemplate && (f.Destroy || len(f.Regions) > 0):
		return usage("--print-template can't be combined with --destroy or --asset-region", "The stack set decides which accounts and regions have the resources.")
	case f.PrintTemplate && f.JSON:
		return usage("--print-template can't be combined with --json", "Leave out --json. The template is JSON already.")
	case f.DeleteAssets && !f.Destroy:
		return usage("--delete-assets needs --destroy", "")
	case f.Destroy && f.ReadOnly.Requested():
		return usage("--destroy can't be combined with --reader or --log-prefix", diag.Slipway("onboard").Option("--reader", "none"),
			" deletes only the read-only role.")
	case f.AssetsOnly && (strings.Join(forRole, "") != "" || f.ReadOnly.Requested()):
		return usage("--assets-only can't be combined with the flags that configure the role", "Leave out --assets-only to create the role too.")
	}
	forOthers := slices.Concat([]string{f.PlaneAccount, f.RoleName, f.ExternalID, f.Qualifier}, f.Standbys, f.Principals, f.Policies, f.PlaneRoles, f.Regions)
	f.ReadOnlyOnly = f.ReadOnly.Requested() && strings.Join(forOthers, "") == ""
	f.Plane = g.Plane
	f.RoleName = cmp.Or(f.RoleName, onboarding.DefaultRoleName(g.Plane))
	if !strings.Contains(f.RoleName, "/") {
		f.RoleName = strings.TrimPrefix(f.RolePath, "/") + f.RoleName
	}
	var err error
	if f.Tags, err = parseTags(f.TagList); err != nil {
		return err
	}
	if f.OwnStorage = f.Qualifier == ""; f.OwnStorage {
		if f.Qualifier, err = projectQualifier(); err != nil {
			return err
		}
	}
	return f.Check()
}

// localPlane describes the control plane that is installed in the account being onboarded. It reads the control plane's SSM parameter to
// find the state bucket. If that read fails, it assumes the bucket name that `slipway bootstrap` would choose.
func localPlane(ctx context.Context, streams *views.Streams, cfg aws.Config, g GlobalFlags, account string) (*bootstrap.Installation, error) {
	cfg.Region = cmp.Or(g.PlaneRegion, cfg.Region)
	in := &bootstrap.Installation{Plane: g.Plane, Account: account, Region: cfg.Region}
	d, unread := descriptor.Read(ctx, ssm.NewFromConfig(cfg), g.Plane)
	in.StateBucket = d.StateBucket
	if unread == nil {
		return in, nil
	}
	choice, err := StateBucketChoice(g)
	if err != nil {
		return nil, err
	}
	in.StateBucket = cmp.Or(choice.Bucket, statebucket.DefaultName(account))
	streams.Diagnostics(diag.Diagnostics{{
		Severity: diag.Warning, Code: "control_plane_assumed",
		Summary: "the role protects a control plane in " + in.Region + " with the state bucket " + in.StateBucket + ", but none was found",
		Detail:  unread.Error(), Next: "If these are wrong, pass --plane-region, and allow ssm:GetParameter or pass --state-bucket.",
	}})
	return in, nil
}

// projectQualifier returns the bootstrap qualifier that the project in the current directory sets, or "".
func projectQualifier() (string, error) {
	appContext, err := projectContext()
	qualifier, _ := appContext["@aws-cdk/core:bootstrapQualifier"].(string)
	return qualifier, err
}

// onboardAccount prepares an account for deploys. It shows the plan, asks for confirmation and applies the plan. It then prints the rule to add to
// the admission policy (the file that says who may deploy which stacks).
func onboardAccount(ctx context.Context, inv *invocation, cfg aws.Config, f *onboardFlags) error {
	plan, err := onboarding.NewPlan(ctx, cfg, inv.Clock, f.Request)
	if err != nil {
		return err
	}
	doc := onboardDocument(f.Account, plan)
	doc.DryRun = f.DryRun
	inv.Streams.OnboardPlan(doc)
	noticeOfCDKNames(inv.Streams, plan, f.Request)
	inv.Streams.Diagnostics(plan.Unchecked)
	if role := plan.Role; role != nil {
		doc.RoleARN = role.ARN
		doc.ExecutionRole = doctor.ProposedRole(ctx, cfg, doctor.Proposal{
			ARN: role.ARN, Inline: role.Base, Policies: role.Policies, Boundary: role.Boundary, Region: f.Regions[0], Qualifier: f.Qualifier,
		})
		inv.Streams.Diagnostics(append(installer.RoleWarnings(doc.ExecutionRole), roleNameWarning(role)...))
		// doc.Rule is the rule for the admission policy that lets deploys use this role. It contains the role's external ID. A dry run that
		// would create or change the role omits the rule, because the real run may generate a different ID.
		if !f.DryRun || plan.Steps[0].Action == onboarding.Keep {
			doc.Rule = role.Rule(f.Account)
		}
	}
	switch {
	case !plan.Changes():
		inv.Streams.Notice("There is nothing to change.")
	case !f.DryRun:
		if !f.Yes {
			if err := confirm(ctx, inv.Streams, "Apply these changes to account "+f.Account+"?"); err != nil {
				return err
			}
		}
		if err := installer.ApplyOnboarding(ctx, inv.Streams, plan); err != nil {
			return err
		}
	}
	if f.JSON {
		return views.WriteJSON(inv.Streams.Out, doc)
	}
	return printOnboarded(inv.Streams, doc, plan.Role)
}

// noticeOfCDKNames says what follows if a plan creates storage under the names of cdk bootstrap.
func noticeOfCDKNames(streams *views.Streams, plan *onboarding.Plan, r onboarding.Request) {
	takesName := func(s onboarding.Step) bool {
		return s.Action == onboarding.Create && s.Name == assetstore.CDKNames(r.Qualifier, r.Account, s.Region).Bucket
	}
	if r.OwnStorage && slices.ContainsFunc(plan.Steps, takesName) {
		streams.Notice("This takes the names of the storage of cdk bootstrap, so a later cdk bootstrap needs another --qualifier here. " +
			"To avoid that, run cdk bootstrap first.")
	}
}

// onboardDocument returns the document that lists the steps of a plan.
func onboardDocument(account string, plan *onboarding.Plan) views.OnboardDocument {
	doc := views.OnboardDocument{Account: account, Resources: []views.OnboardResource{}}
	for _, s := range plan.Steps {
		doc.Resources = append(doc.Resources, views.OnboardResource{Action: string(s.Action), Type: s.Type, Name: s.Name, Region: s.Region, Details: s.Details})
	}
	return doc
}

// printOnboardingTemplate prints the onboarding template, and explains how to add the onboarded accounts to the admission policy.
func printOnboardingTemplate(streams *views.Streams, r onboarding.Request) error {
	template, err := onboarding.Template(r)
	if err != nil {
		return err
	}
	if !r.AssetsOnly {
		streams.Notice("Deploy the template with CAPABILITY_NAMED_IAM and a random ExternalId. Only the stack instances in %s create the role. "+
			`Then list the account IDs in "accounts" of an admission rule, and give it this role:`, r.Regions[0])
		streams.Notice(`  {"name": %q, "externalId": "EXTERNAL_ID", "sourceIdentity": true}`, r.RoleName)
	}
	return views.WriteJSON(streams.Out, template)
}

// printOnboarded says how to use the role.
func printOnboarded(streams *views.Streams, doc views.OnboardDocument, role *onboarding.Role) error {
	if role != nil && len(role.Principals) > 0 && !doc.DryRun {
		streams.Notice("To deploy from your machine, pass --direct --role-arn %s", role.ARN)
	}
	if doc.Rule == nil {
		return nil
	}
	streams.Notice("Add this rule to \"rules\" in %s, in the state bucket of account %s. It admits every caller of the control plane, "+
		"so narrow \"principals\" and \"stacks\" first. Keep the external ID private. With that account's credentials, "+
		"%s prints the file and %s replaces it.", layout.PolicyKey, role.PlaneAccount, diag.Slipway("policy show"), diag.Slipway("policy put", "FILE"))
	return views.WriteJSON(streams.Out, doc.Rule)
}

// roleNameWarning warns if a control plane in another account may not be allowed to assume the role. A control plane may assume only roles
// that match its ExecutionRoleNames parameter. That parameter can't be read from this account, so the role's name is compared with the
// parameter's default.
func roleNameWarning(role *onboarding.Role) diag.Diagnostics {
	if role.PlaneAccount == "" {
		return nil
	}
	planePath, _ := path.Split(role.PlaneRoles[0])
	if strings.Contains(role.ARN, ":role/"+planePath+onboarding.RoleNamePrefix) {
		return nil
	}
	return diag.Diagnostics{{
		Severity: diag.Warning, Code: "role_name_not_allowed", Summary: "the control plane may not be allowed to assume " + role.ARN,
		Detail: "its parameter ExecutionRoleNames must match the role's path and name, and the default is " + planePath + onboarding.RoleNamePrefix + "*",
	}}.WithNext("After you have added the rule, ", diag.Slipway("doctor"), " in the control plane's account checks this.")
}
