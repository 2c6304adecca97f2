// Package onboarding prepares an AWS account for deploys from elsewhere. It creates an execution role, asset storage and a read-only role
// with direct calls to IAM, S3 and ECR, so it needs neither CloudFormation nor a state bucket.
//
// The storage has the same names that `cdk bootstrap` would use. CDK apps already publish to those names, so no template has to be
// rewritten. Nothing has to be registered in the state bucket either, which matters because the onboarded account can't write to that
// bucket.
//
// The package keeps no state. It tags the resources that it creates, and changes or deletes only resources with that tag. Planning reads
// the account and returns the steps that are still missing, so running an interrupted command again finishes the work.
package onboarding

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/aws/arn"

	"github.com/slipway-cdk/slipway/pkg/accounts/executionrole"
	"github.com/slipway-cdk/slipway/pkg/asset/assetstore"
	"github.com/slipway-cdk/slipway/pkg/lib/clock"
	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/lazy"
	"github.com/slipway-cdk/slipway/pkg/setup/bootstrap"
)

// These constants define the tag that this package puts on every resource it creates.
const (
	tagKey   = "slipway:created-by"
	tagValue = "onboard"
)

// None can be given in a Request in place of a permissions boundary or a trusted principal, to remove that setting from the role. An empty
// value would leave the setting unchanged.
const None = "none"

// Request describes the execution role and the asset storage that the account should have. If the role already exists, an empty field
// leaves the corresponding setting unchanged.
type Request struct {
	// Account is the account to onboard. It is the account that the credentials belong to.
	Account string
	// Regions lists the regions that get asset storage. It must not be empty.
	Regions []string
	// Qualifier is the CDK bootstrap qualifier, which is part of the bucket and repository names. "" selects the CDK's default.
	Qualifier string
	// OwnStorage creates Slipway's own asset bucket and repository, in addition to those with the CDK's bootstrap names.
	OwnStorage bool
	// AssetsOnly restricts the request to the asset storage. The execution role is not touched.
	AssetsOnly bool
	// RoleOnly restricts it to the execution role.
	RoleOnly bool
	// ReadOnly has the changes to the read-only role. ReadOnlyOnly restricts the request to that role.
	ReadOnly     ReadOnly
	ReadOnlyOnly bool

	// RoleName may begin with a path: "team/deploy".
	RoleName string
	// PlaneAccount and Plane are the account and the name of the control plane that the role trusts.
	PlaneAccount, Plane string
	// PlaneRoles are name patterns for the IAM roles of the control plane's Lambda functions. They replace the default patterns in the
	// trust policy.
	PlaneRoles []string
	// Standbys has the names of standby control planes (for disaster recovery) that the execution role also trusts. They are in
	// PlaneAccount too. The value "none" removes all standbys from the trust policy.
	Standbys []string
	// RolePath is the IAM path of the Lambda roles of the trusted control planes. It is not the path of the execution role.
	RolePath string
	// Tags are applied to the role and to newly created buckets and repositories.
	Tags map[string]string
	// Local is set if the control plane is installed in the same account that is being onboarded, and describes that installation. The
	// execution role's policy then denies changes to the control plane's own resources.
	Local *bootstrap.Installation
	// ExternalID is the external ID that the control plane must send to assume the role. If neither the request nor the role has an external
	// ID, a random ID is generated.
	ExternalID string
	// Principals lists who may assume the role with --direct. Each item is a role ARN, a user ARN or an account ID.
	Principals []string
	// Policies are the ARNs of the role's managed policies.
	Policies []string
	// Boundary is the ARN of the role's permissions boundary.
	Boundary string

	// Destroy deletes the execution role and the asset storage that onboarding created. A bucket or repository that still contains assets
	// is deleted only if DeleteAssets is set too.
	Destroy, DeleteAssets bool
}

// DefaultRoleName returns the default name of the execution role for the named control plane: "slipway-execution-" followed by that name.
// The control plane's ExecutionRoleNames parameter allows this name by default.
func DefaultRoleName(plane string) string { return RoleNamePrefix + plane }

// RoleNamePrefix is the required prefix of an execution role's name, unless the control plane's ExecutionRoleNames parameter was changed.
const RoleNamePrefix = executionrole.NamePrefix

var (
	accountID  = lazy.Regexp(`^[0-9]{12}$`)
	regionName = lazy.Regexp(`^[a-z]{2,8}(-[a-z]+)+-[0-9]+$`)
	qualifier  = lazy.Regexp(`^[a-z0-9]{0,10}$`)
	roleName   = lazy.Regexp(`^([\w+=,.@-]+/)*[\w+=,.@-]{1,64}$`)
	rolesLike  = lazy.Regexp(`^[\w+=,.@-][\w+=,.@/*?-]*$`)
	rolePath   = lazy.Regexp(`^/([\w+=,.@-]+/)*$`)
	planeName  = lazy.Regexp(`^[a-z][a-z0-9-]{0,30}$`)
	externalID = lazy.Regexp(`^[\w+=,.@:/-]{8,1000}$`)
)

// Check validates the request and returns an error for the first invalid value. The error refers to the corresponding command-line flag.
// Check ignores Account and does not require a region.
func (r Request) Check() error {
	invalid := func(value, what, next string) error {
		return diag.Diagnostics{{Severity: diag.Error, Code: "invalid_usage", Summary: fmt.Sprintf("%q is not %s", value, what), Next: next}}
	}
	for _, region := range r.Regions {
		if !regionName().MatchString(region) {
			return invalid(region, "a valid region", "A region looks like eu-west-1. Repeat --asset-region for each one.")
		}
	}
	for _, pattern := range r.PlaneRoles {
		if !rolesLike().MatchString(pattern) {
			return invalid(pattern, "a valid pattern for role names", "Begin it with the name of the control plane's stack, as in MyControlPlane-*.")
		}
	}
	for _, p := range r.Principals {
		if !validPrincipal(p) && (p != None || len(r.Principals) > 1) {
			return invalid(p, "a valid principal", "Give --trust-principal the ARN of an IAM role or user, or an account ID.")
		}
	}
	for _, name := range r.Standbys {
		if !planeName().MatchString(name) || name == None && len(r.Standbys) > 1 {
			return invalid(name, "a valid name of a control plane", "Give --standby the name that you passed to bootstrap with --plane.")
		}
	}
	if err := cmp.Or(r.ReadOnly.Check(), CheckGuardrails(r.RolePath, r.Boundary)); err != nil {
		return err
	}
	switch {
	case len(r.Standbys) > 0 && r.PlaneAccount == "":
		return problem("invalid_usage", "--standby needs --trust", "", "Add --trust with the account of both control planes.")
	case !qualifier().MatchString(r.Qualifier):
		return invalid(r.Qualifier, "a valid qualifier", "A qualifier has at most 10 lowercase letters and digits.")
	case r.PlaneAccount != "" && !accountID().MatchString(r.PlaneAccount):
		return invalid(r.PlaneAccount, "a valid account ID", "Give --trust the 12 digits of the control plane's account.")
	case !r.AssetsOnly && !roleName().MatchString(r.RoleName):
		return invalid(r.RoleName, "a valid role name", "A name has at most 64 letters, digits and characters of +=,.@_-, and may follow a path: team/deploy.")
	case r.ExternalID != "" && !externalID().MatchString(r.ExternalID):
		return invalid(r.ExternalID, "a valid external ID", "Use at least 8 letters, digits and characters of +=,.@:/_-, or leave out --external-id to get a random one.")
	}
	return bootstrap.CheckPolicies(r.Policies)
}

// CheckGuardrails validates the values of --role-path and --permissions-boundary. Both may be empty.
func CheckGuardrails(path, boundary string) error {
	if path != "" && !rolePath().MatchString(path) {
		return problem("invalid_usage", fmt.Sprintf("%q is not a valid role path", path), "", "A path begins and ends with a slash, as in /platform/.")
	}
	if boundary == "" || boundary == None {
		return nil
	}
	return bootstrap.CheckPolicies([]string{boundary})
}

// ownTags returns the user's tags plus the tag that marks a resource as created by this package.
func ownTags(tags map[string]string) map[string]string {
	return collections.Merge(tags, map[string]string{tagKey: tagValue})
}

func validPrincipal(p string) bool {
	a, err := arn.Parse(p)
	if err != nil {
		return accountID().MatchString(p)
	}
	named := strings.HasPrefix(a.Resource, "role/") || strings.HasPrefix(a.Resource, "user/") || a.Resource == "root"
	return a.Service == "iam" && accountID().MatchString(a.AccountID) && named && !strings.ContainsAny(p, "*?")
}

// Action is what a step does with its resource.
type Action string

// These are the actions that a step can take.
const (
	Create Action = "create"
	Update Action = "update"
	Delete Action = "delete"
	Keep   Action = "keep"
)

// Step is the planned action for one resource.
type Step struct {
	Action Action
	// Type is "role", "bucket" or "repository". A role has no Region.
	Type, Name, Region string
	// Details lists the settings that the step applies, or the reason why the resource is kept.
	Details []string

	apply func(context.Context) error
}

// Plan has a step for each resource, in the order in which they are applied.
type Plan struct {
	Steps []Step
	// Role is the execution role as it will be after Apply. It is nil if the request sets AssetsOnly, ReadOnlyOnly or Destroy.
	Role *Role
	// Warnings lists the storage settings that Apply could not set because AWS denied access.
	Warnings diag.Diagnostics
	// Unchecked has a warning if the plan leaves out the read-only role, because AWS has denied reading it.
	Unchecked diag.Diagnostics
}

// NewPlan reads the account and returns what a request would change. It changes nothing.
func NewPlan(ctx context.Context, cfg aws.Config, clk clock.Clock, r Request) (*Plan, error) {
	p := &Plan{}
	if r.ReadOnlyOnly {
		return p, p.addReadOnlyRole(ctx, cfg, clk, r)
	}
	if r.RoleOnly {
		return p, p.addRole(ctx, cfg, clk, r)
	}
	if !r.AssetsOnly {
		if err := p.addRole(ctx, cfg, clk, r); err != nil {
			return nil, err
		}
		if err := p.addReadOnlyRole(ctx, cfg, clk, r); err != nil {
			return nil, err
		}
	}
	for _, region := range sorted(r.Regions) {
		storages := []assetstore.Storage{assetstore.CDKNames(r.Qualifier, r.Account, region)}
		if r.OwnStorage {
			storages = append(storages, assetstore.OnboardedNames(r.Account, region))
		}
		for _, names := range slices.Compact(storages) {
			if err := p.addStorage(ctx, cfg, r, region, names); err != nil {
				return nil, err
			}
		}
	}
	return p, nil
}

// Changes reports whether applying the plan would change anything.
func (p *Plan) Changes() bool {
	return slices.ContainsFunc(p.Steps, func(s Step) bool { return s.Action != Keep })
}

// Apply executes the steps, and runs the callback after each step that changed something. It stops at the first error.
func (p *Plan) Apply(ctx context.Context, done func(Step)) error {
	for _, s := range p.Steps {
		if s.Action == Keep {
			continue
		}
		if err := s.apply(ctx); err != nil {
			return diag.Diagnostics{{
				Severity: diag.Error, Code: "onboarding_failed", Summary: fmt.Sprintf("could not %s %s %s", s.Action, s.Type, s.Name), Detail: err.Error(),
				Next: "Fix the cause and repeat the command. It continues with what is missing.",
			}}
		}
		done(s)
	}
	return nil
}

// sorted returns a sorted copy without duplicates.
func sorted(list []string) []string { return slices.Compact(slices.Sorted(slices.Values(list))) }
