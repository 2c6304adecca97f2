package selftest

import (
	"slices"
	"strings"

	"github.com/aws/aws-sdk-go-v2/aws/arn"

	"github.com/slipway-cdk/slipway/pkg/controlplane/admission"
	"github.com/slipway-cdk/slipway/pkg/lib/texts"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/setup/doctor"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// place is an account that the self-test deploys to.
type place struct {
	account, region string
	// role is nil if runs use the control plane's own permissions.
	role *admission.Role
}

// places returns each account that the policy lets somebody deploy to, with the first role and region that it names there. A policy without
// any gives the control plane's account.
func (t *ControlPlane) places(policy admission.Policy) (list []place) {
	add := func(p place) {
		if !slices.ContainsFunc(list, func(other place) bool { return other.account == p.account }) {
			list = append(list, p)
		}
	}

	for _, r := range policy.Rules {
		region := t.Region
		if len(r.Regions) > 0 && !texts.MatchesAny(r.Regions, region) && !strings.ContainsAny(r.Regions[0], "*?[") {
			region = r.Regions[0]
		}

		for _, role := range r.Roles {
			parsed, _ := arn.Parse(role.ARN) // The policy has been checked.
			add(place{parsed.AccountID, region, &admission.Role{ARN: role.ARN, ExternalID: role.ExternalID, SourceIdentity: role.SourceIdentity}})
		}
		if len(r.Roles) == 0 && len(r.Accounts) == 0 && r.Lists(runlog.CommandDeploy) {
			add(place{account: t.Account, region: region})
		}
	}

	if len(list) == 0 {
		return []place{{account: t.Account, region: t.Region}}
	}
	return list
}

// missingRules returns the rules that the policy needs in order to allow every deploy and destroy of the self-test without an approval.
func (t *ControlPlane) missingRules(policy admission.Policy, places []place) (rules []admission.Rule) {
	me := admission.Who{Principal: t.Principal}
	for i, p := range places {
		asks := []admission.Ask{{Who: me, Command: runlog.CommandDeploy}, {Who: me, Command: runlog.CommandDestroy}}
		rule := admission.Rule{
			Name: doctor.SelfTestRule, Principals: []string{t.Principal}, Stacks: []string{StackPrefix + "*"}, Accounts: []string{p.account},
			Commands: []string{string(runlog.CommandDeploy), string(runlog.CommandDestroy)},
		}
		if i == 0 {
			asks = append(asks, admission.Ask{Who: admission.Who{Inbox: Inbox}, Command: runlog.CommandDeploy})
			rule.Inboxes = []string{Inbox}
		}
		if p.role != nil {
			rule.Roles = []admission.Role{*p.role}
		}

		isRefused := func(ask admission.Ask) bool {
			ask.Own = t.Account
			ask.Stack = addrs.StackRef{Account: p.account, Region: p.region, Name: StackPrefix + randomHex()}
			deciding := slices.Index(policy.Explain(ask), "")
			return deciding < 0 || policy.Rules[deciding].Approval != nil
		}
		if slices.ContainsFunc(asks, isRefused) {
			rules = append(rules, rule)
		}
	}
	return rules
}
