package selftest

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/controlplane/admission"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/setup/doctor/finding"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// admitted checks that the admission policy (the rules for who may deploy which stacks) allows every deploy and destroy of the self-test
// without an approval. If it does not, the result shows the rule to add.
func (t *ControlPlane) admitted(ctx context.Context, submitted, uploaded string) finding.Check {
	c := finding.Check{Name: checkName + ": admission", Verdict: finding.Failed}
	policy, err := admission.ReadPolicy(ctx, t.State)
	if err != nil {
		c.Detail = err.Error()
		c.Next = "The self-test needs a valid admission policy, and an administrator's access to the state bucket."
		return c
	}
	me := admission.Who{Principal: t.Principal}
	for _, ask := range []admission.Ask{
		{Who: me, Command: runlog.CommandDeploy, Stack: t.ref(submitted)},
		{Who: me, Command: runlog.CommandDestroy, Stack: t.ref(submitted)},
		{Who: admission.Who{Inbox: Inbox}, Command: runlog.CommandDeploy, Stack: t.ref(uploaded)},
		{Who: me, Command: runlog.CommandDestroy, Stack: t.ref(uploaded)},
	} {
		ask.Own = t.Account
		if i := slices.Index(policy.Explain(ask), ""); i < 0 || policy.Rules[i].Approval != nil {
			c.Detail = fmt.Sprintf("no rule lets %s %s %s* without an approval", ask.Who, ask.Command, StackPrefix)
			c = c.WithNext("Make this the first rule of the admission policy, with ", diag.Slipway("policy put", "FILE"), ": ", t.rule(policy))
			return c
		}
	}
	return finding.Check{Name: c.Name, Verdict: finding.OK, Detail: "the policy admits the test"}
}

func (t *ControlPlane) ref(stack string) addrs.StackRef {
	return addrs.StackRef{Account: t.Account, Region: t.Region, Name: stack}
}

// rule returns, as JSON, the rule that the user must add to the admission policy to allow the self-test. The new rule needs an IAM role to
// deploy with, so it copies the first role in the policy that belongs to the control plane's account. A placeholder replaces that role's
// external ID.
func (t *ControlPlane) rule(policy admission.Policy) string {
	rule := admission.Rule{
		Name: checkName, Principals: []string{t.Principal}, Inboxes: []string{Inbox}, Stacks: []string{StackPrefix + "*"},
		Commands: []string{string(runlog.CommandDeploy), string(runlog.CommandDestroy)},
	}
	for _, r := range policy.Rules {
		for _, role := range r.Roles {
			if rule.Roles == nil && strings.Contains(role.ARN, "::"+t.Account+":") {
				rule.Roles = []admission.Role{{ARN: role.ARN, SourceIdentity: role.SourceIdentity}}
				if role.ExternalID != "" {
					rule.Roles[0].ExternalID = "EXTERNAL_ID"
				}
			}
		}
	}
	text, _ := json.Marshal(rule) // The rule has only strings and booleans, so encoding can't fail.
	return string(text)
}
