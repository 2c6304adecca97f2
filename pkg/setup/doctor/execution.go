package doctor

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"path"
	"slices"
	"strings"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/iam"
	"golang.org/x/sync/errgroup"

	"github.com/slipway-cdk/slipway/pkg/accounts/descriptor"
	"github.com/slipway-cdk/slipway/pkg/accounts/executionrole"
	"github.com/slipway-cdk/slipway/pkg/accounts/grants"
	"github.com/slipway-cdk/slipway/pkg/aws/iampolicy"
	"github.com/slipway-cdk/slipway/pkg/aws/iampolicy/attached"
	"github.com/slipway-cdk/slipway/pkg/controlplane/admission"
	"github.com/slipway-cdk/slipway/pkg/providers/sdk"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/setup/doctor/finding"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/state/stackstate"
	"github.com/slipway-cdk/slipway/pkg/store/layout"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore"
)

// executionRole is the name under which the checks in this file are reported.
const executionRole = "execution role"

// executionRoles checks that each role in the admission policy has the permissions needed for the resources of its stacks. If a role is in
// another account than the caller's, executionRoles also checks that account.
func (x *checkRun) executionRoles(ctx context.Context, objects objectstore.Store) {
	var policy admission.Policy
	stored, err := objects.Get(ctx, layout.PolicyKey)
	if err == nil {
		policy, err = admission.ParsePolicy(stored.Body)
	}
	if err != nil {
		x.addCheck(executionRole, finding.Unknown, "the execution roles and onboarded accounts could not be checked: "+err.Error(), "")
		return
	}
	states := &state.Store{Objects: objects, Prefix: x.Bucket.Prefix, Account: x.account}
	stacks, err := deployed(ctx, stackstate.New(states, nil))
	if err != nil {
		x.addCheck(executionRole, finding.Unknown, "the state of the stacks can't be read, so the roles are checked without it: "+err.Error(), "")
	}
	checkEach(x, slices.Sorted(slices.Values(policy.RolesFor("", ""))), func(x *checkRun, role string) {
		if accountOf(role) == x.account {
			x.executionRole(ctx, role, resourcesUnder(policy, stacks, role))
		}
	})
	if len(policy.RolesFor("", "")) > 0 {
		x.inspectRoles(ctx, stored.Body, stacks, func(role string) []grants.Resource { return resourcesUnder(policy, stacks, role) })
	}
}

// resourcesUnder returns the resources of every stack that may be deployed under the given IAM role. The admission policy (the file that
// says who may deploy what) determines which stacks those are.
func resourcesUnder(policy admission.Policy, stacks []deployedStack, role string) []grants.Resource {
	var all []grants.Resource
	for _, s := range stacks {
		if s.account == accountOf(role) && slices.Contains(policy.RolesFor(s.StackName, s.Region), role) {
			all = append(all, resources(s.Record)...)
		}
	}
	return all
}

// executionRole checks that a role in the caller's account has the permissions to deploy its stacks' resources. If none of those stacks is
// deployed yet, it checks the permissions for each resource type that the role is allowed to create.
func (x *checkRun) executionRole(ctx context.Context, role string, deployed []grants.Resource) {
	found, err := attached.ReadRole(ctx, iam.NewFromConfig(x.Config), path.Base(role))
	switch {
	case errors.Is(err, attached.ErrNoRole):
		x.addCheck(executionRole, finding.Failed, role+" does not exist, and "+layout.PolicyKey+" names it", "Create the role, or name another one there.")
		return
	case errors.Join(err, found.Unread) != nil:
		x.addCheck(executionRole, finding.Unknown, "what "+role+" may do can't be read: "+errors.Join(err, found.Unread).Error(),
			"Ask for iam:GetRole, ListRolePolicies, GetRolePolicy, ListAttachedRolePolicies, GetPolicy and GetPolicyVersion.")
		return
	}
	x.checkGrants(role, found.Grants, grants.Session{Role: role, Account: x.account, Region: x.Config.Region}, deployed)
	x.policyWriter(role, found.Grants)
	x.unboundedIAM(role, found.Grants)
}

// Proposal describes an execution role that `slipway onboard` is about to create or update.
type Proposal struct {
	ARN    string
	Inline iampolicy.Document
	// Policies are the ARNs of the role's managed policies.
	Policies []string
	// Boundary is the ARN of the role's permissions boundary, if any.
	Boundary string
	// Region and Qualifier identify the asset storage that the role must be able to publish to.
	Region, Qualifier string
}

// ProposedRole reports the permissions that a role would be missing, before the role is created or changed. cfg must have credentials for
// the role's account.
func ProposedRole(ctx context.Context, cfg aws.Config, p Proposal) []finding.Check {
	x := &checkRun{Patient: Patient{Config: cfg, Qualifier: p.Qualifier}, account: accountOf(p.ARN)}
	g := iampolicy.Grants{Policies: append(x.managed(ctx, p.Policies...), p.Inline)}
	if p.Boundary != "" {
		if read := x.managed(ctx, p.Boundary); len(read) > 0 {
			g.Boundary = &read[0]
		}
	}
	if len(x.checks) == 0 {
		x.checkGrants(p.ARN, g, grants.Session{Role: p.ARN, Account: x.account, Region: p.Region}, nil)
		x.publishing(executionRole, p.ARN, g, p.Region)
	}
	return x.checks
}

// managed fetches the documents of IAM managed policies, given their ARNs. For each policy that it can't read, it adds a check result that
// says so.
func (x *checkRun) managed(ctx context.Context, policies ...string) []iampolicy.Document {
	client := iam.NewFromConfig(x.Config)
	var documents []iampolicy.Document
	for _, p := range policies {
		d, err := attached.Managed(ctx, client, p)
		if err != nil {
			x.addCheck(executionRole, finding.Unknown, "what policy "+p+" allows can't be read: "+err.Error(), "Check its ARN, and ask for iam:GetPolicy and iam:GetPolicyVersion.")
			continue
		}
		documents = append(documents, d)
	}
	return documents
}

// checkGrants reports the permissions that are missing from the policies of an existing or proposed role.
func (x *checkRun) checkGrants(who string, g iampolicy.Grants, session grants.Session, deployed []grants.Resource) {
	g = withoutKeyGuard(g)
	findings, err := grants.Of(g, session, deployed)
	if len(deployed) == 0 {
		findings, err = grants.Foreseen(g, session)
	}
	if err != nil {
		x.addCheck(executionRole, finding.Unknown, "what "+who+" may do is not understood: "+err.Error(), "Check its policies manually. docs/reference/permissions.md lists the permissions that stacks need.")
		return
	}
	before := len(x.checks)
	x.addMissingActions(session.Role, finding.Warning, who+" may not ", findings.Lacks, "Allow it in a policy of the role, and in its permissions boundary if it has one: a deploy that needs it fails.")
	x.addMissingActions(session.Role, finding.Unknown, "conditions decide whether "+who+" may ", findings.Depends, "Check them manually.")
	x.addMissingActions(session.Role, finding.Unknown, "of the permissions that AWS lists, "+who+" may not ", findings.Listed, "Some of these are needed only for certain properties. Allow those that your stacks use.")
	if len(x.checks) == before {
		x.addCheck(executionRole, finding.OK, who+" may do what its stacks need", "")
	}
}

// ExecutionPolicies reports the permissions that an execution role would lack if bootstrap created it with the given policies. If policies
// is empty, it checks the existing role, if there is one.
func ExecutionPolicies(ctx context.Context, cfg aws.Config, account, role string, policies []string) []finding.Check {
	x := &checkRun{Patient: Patient{Config: cfg}, account: account}
	client := iam.NewFromConfig(cfg)
	arn := "arn:" + sdk.Partition(cfg.Region) + ":iam::" + account + ":role/" + role
	if len(policies) == 0 {
		if _, err := attached.ReadRole(ctx, client, role); !errors.Is(err, attached.ErrNoRole) {
			x.executionRole(ctx, arn, nil)
		}
		return x.checks
	}
	g := iampolicy.Grants{Policies: append(x.managed(ctx, policies...), executionrole.BasePolicy(sdk.Partition(cfg.Region), account))}
	if len(x.checks) == 0 {
		x.checkGrants("a role with "+strings.Join(policies, ", "), g, grants.Session{Role: arn, Account: account, Region: cfg.Region}, nil)
	}
	return x.checks
}

// addMissingActions adds a check result that lists the IAM actions that a role is missing. It does nothing if the list is empty.
func (x *checkRun) addMissingActions(role string, v finding.Verdict, about string, lacks []grants.Lack, next string) {
	if len(lacks) > 0 {
		x.addCheck(executionRole, v, about+grants.Told(lacks), next)
		x.checks[len(x.checks)-1].Role = &finding.Role{ARN: role, Lacks: lacks}
	}
}

// deployedStack is the state of a stack, and the account that the stack is in.
type deployedStack struct {
	*state.Record
	account string
}

// deployed reads the state of every stack, across all accounts. It omits the control planes' own stacks, because those are deployed
// without an execution role.
func deployed(ctx context.Context, bucket stackstate.Bucket) ([]deployedStack, error) {
	refs, err := bucket.List(ctx)
	if err != nil {
		return nil, err
	}
	refs = slices.DeleteFunc(refs, func(r addrs.StateAddress) bool {
		return r.Account == bucket.Account() && descriptor.IsOwnStack(r.Name)
	})
	records := make([]deployedStack, len(refs))
	group, ctx := errgroup.WithContext(ctx)
	group.SetLimit(concurrentReads)
	for i, r := range refs {
		group.Go(func() error {
			rec, _, err := bucket.Of(r).Load(ctx)
			if err != nil && !state.IsNotFound(err) { // the stack may have been deleted since the listing
				return fmt.Errorf("stack %s in account %s, region %s: %w", r.Name, r.Account, r.Region, err)
			}
			records[i] = deployedStack{rec, r.Account}
			return nil
		})
	}
	err = group.Wait()
	return slices.DeleteFunc(records, func(s deployedStack) bool { return s.Record == nil }), err
}

// resources returns the resources in a stack's state, sorted by logical ID.
func resources(rec *state.Record) []grants.Resource {
	out := make([]grants.Resource, 0, len(rec.Resources))
	for _, id := range slices.Sorted(maps.Keys(rec.Resources)) {
		r := rec.Resources[id]
		out = append(out, grants.Resource{
			Stack: rec.StackName, Region: rec.Region, Type: r.ResourceType, Route: provider.Route(r.ProvisionedBy), ARN: arnOf(r), Properties: r.Properties,
		})
	}
	return out
}

// arnOf returns a resource's ARN, or "" if the state does not have it. It removes the ":*" that ends a log group's ARN.
func arnOf(r *state.Resource) string {
	if arn, ok := r.Attributes["Arn"].(string); ok && strings.HasPrefix(arn, "arn:") {
		return strings.TrimSuffix(arn, ":*")
	}
	if strings.HasPrefix(r.PhysicalID, "arn:") {
		return r.PhysicalID
	}
	return ""
}
