package teams

import (
	"github.com/aws/aws-sdk-go-v2/aws/arn"

	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/lib/texts"
	"github.com/slipway-cdk/slipway/pkg/resource/partition"
	"github.com/slipway-cdk/slipway/pkg/setup/onboarding"
)

// ExecutionRole identifies a role that runs assume. Team is empty for the one that the teams of an account share.
type ExecutionRole struct{ Account, Team string }

// Onboarding is the request for an execution role. That of a shared role also has the account's storage and its read-only role.
type Onboarding struct {
	Role    ExecutionRole
	Request onboarding.Request
}

// roleOf returns the execution role of a team's stacks in an account.
func (f *File) roleOf(team, account string) ExecutionRole {
	if len(f.Teams[team].ExecutionPolicy) == 0 {
		return ExecutionRole{Account: account}
	}
	return ExecutionRole{Account: account, Team: team}
}

// name returns the role's name. No control plane's name has a dot, so a team's role is not the shared one of another control plane.
func (r ExecutionRole) name(plane string) string {
	return texts.JoinNonEmpty(".", onboarding.DefaultRoleName(plane), r.Team)
}

// Onboardings returns the requests for all accounts, for the control plane with a name.
func (f *File) Onboardings(plane string) (list []Onboarding) {
	for _, name := range f.AccountNames() {
		a := f.Accounts[name]
		policies := a.ExecutionPolicy
		if len(policies) == 0 {
			policies = f.ExecutionPolicy
		}

		shared := f.onboarding(plane, ExecutionRole{Account: name}, policies)
		shared.Request.OwnStorage = true
		shared.Request.ReadOnly = f.readOnly(name)
		list = append(list, shared)

		for _, team := range f.teamsIn(name) {
			if role := f.roleOf(team, name); role.Team != "" {
				own := f.onboarding(plane, role, f.Teams[team].ExecutionPolicy)
				own.Request.RoleOnly = true
				list = append(list, own)
			}
		}
	}
	return list
}

func (f *File) onboarding(plane string, role ExecutionRole, policies List) Onboarding {
	account := string(f.Accounts[role.Account].Account)
	regions := []string{f.Control.Region}
	for _, team := range f.teamsIn(role.Account) {
		regions = append(regions, f.Teams[team].Regions...)
	}

	return Onboarding{Role: role, Request: onboarding.Request{
		Account: account, Regions: regions, RoleName: role.name(plane), PlaneAccount: string(f.Control.Account), Plane: plane,
		Policies: collections.Map(policies, func(policy string) string { return f.iamARN(account, "policy", policy) }),
	}}
}

// readOnly returns all that an account's read-only role has. Teams may read logs only where no change needs an approval.
func (f *File) readOnly(account string) onboarding.ReadOnly {
	a := f.Accounts[account]
	r := onboarding.ReadOnly{Readers: append([]string{onboarding.None}, a.Readers...), LogPrefixes: append([]string{onboarding.None}, a.LogPrefixes...)}
	for _, team := range f.teamsIn(account) {
		r.Readers = append(r.Readers, f.callerARN(team+"-team"))
		if len(a.Approvers) > 0 {
			continue
		}

		for _, prefix := range f.Teams[team].Prefixes {
			r.LogPrefixes = append(r.LogPrefixes, "/aws/lambda/"+prefix, "/cdkd/"+prefix)
		}
	}
	return r
}

// iamARN returns the ARN of a role or a policy, given its name or that ARN.
func (f *File) iamARN(account, kind, name string) string {
	if arn.IsARN(name) {
		return name
	}
	return "arn:" + partition.Of(f.Control.Region).Name + ":iam::" + account + ":" + kind + "/" + name
}

// callerARN returns the ARN of a role in the control account.
func (f *File) callerARN(role string) string {
	return f.iamARN(string(f.Control.Account), "role", role)
}

// GitHubProvider returns the ARN of the control account's OIDC provider for GitHub.
func (f *File) GitHubProvider() string {
	return f.iamARN(string(f.Control.Account), "oidc-provider", GitHubIssuer)
}

// GitHubIssuer is the host that issues the tokens of GitHub's jobs.
const GitHubIssuer = "token.actions.githubusercontent.com"
