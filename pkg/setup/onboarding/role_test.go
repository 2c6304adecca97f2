package onboarding

import (
	"encoding/json"
	"slices"
	"testing"

	"github.com/aws/aws-sdk-go-v2/service/iam"

	"github.com/slipway-cdk/slipway/pkg/aws/iampolicy"
	"github.com/slipway-cdk/slipway/pkg/aws/iampolicy/attached/attachedtest"
	"github.com/slipway-cdk/slipway/pkg/setup/bootstrap"
)

// wantedRole returns the execution role as it would be after onboarding with r. The parameter "have" is the role that already exists, or
// nil.
func wantedRole(t *testing.T, r Request, have *existingRole) *Role {
	t.Helper()
	const policy = "arn:aws:iam::aws:policy/PowerUserAccess"
	r.Plane, r.RoleName, r.Policies = "slipway", "deploy", []string{policy}
	cfg := attachedtest.IAM{Policies: map[string]string{policy: "{}"}}.Config(t)
	want, err := roleClient{Client: iam.NewFromConfig(cfg), partition: "aws"}.wanted(t.Context(), r, have)
	if err != nil {
		t.Fatal(err)
	}
	return want
}

// existing returns a role as it is read back from IAM.
func existing(t *testing.T, role Role, trust iampolicy.Document) *existingRole {
	trust = stored(t, trust)
	role.Trust, role.Base = trustOf(trust), stored(t, role.Base)
	return &existingRole{Role: role, ours: true, trustPolicy: trust}
}

func TestTheRuleHasTheSourceIdentityIfTheTrustPolicyAllowsIt(t *testing.T) {
	const planner = "arn:aws:iam::" + planeAccount + ":role/SlipwayControlPlane-PlannerRole-0123456789ab"
	created := wantedRole(t, Request{Account: prodAccount, PlaneAccount: planeAccount}, nil)
	earlier := created.Trust
	earlier.SourceIdentity = false
	edited := earlier.document("aws")
	edited.Statement[0] = edited.Statement[0].If("StringLike", "aws:RequestTag/slipway:stack", "web-*")
	for name, c := range map[string]struct {
		role *Role
		want bool
	}{
		"a new role":             {created, true},
		"a role without it":      {wantedRole(t, Request{Account: prodAccount}, existing(t, *created, earlier.document("aws"))), true},
		"an edited trust policy": {wantedRole(t, Request{Account: prodAccount}, existing(t, *created, edited)), false},
	} {
		trust, err := stored(t, c.role.document("aws")).Trusts("sts:SetSourceIdentity", planner, "arn:aws:iam::"+planeAccount+":root", map[string][]string{"aws:PrincipalArn": {planner}})
		if inRule := c.role.Rule(prodAccount).Roles[0].SourceIdentity; err != nil || (trust != iampolicy.TrustNone) != c.want || inRule != c.want {
			t.Errorf("%s: the trust is %v, and the rule says %t: %v", name, trust, inRule, err)
		}
	}
}

func TestATrustedPrincipalMayHaveASourceIdentity(t *testing.T) {
	const ci = "arn:aws:iam::" + planeAccount + ":role/ci"
	created := wantedRole(t, Request{Account: prodAccount, Principals: []string{ci}}, nil)
	released := Trust{Principals: []string{ci}}
	edited := released.document("aws")
	edited.Statement[0] = edited.Statement[0].If("StringLike", "aws:RequestTag/slipway:stack", "web-*")
	for name, c := range map[string]struct {
		policy           iampolicy.Document
		allowed, changed bool
	}{
		"a new role":             {created.document("aws"), true, false},
		"a role of 0.4.0":        {released.document("aws"), true, true},
		"an edited trust policy": {edited, false, false},
	} {
		have := existing(t, *created, c.policy)
		want := wantedRole(t, Request{Account: prodAccount}, have)
		trust, err := stored(t, want.document("aws")).Trusts("sts:SetSourceIdentity", ci, "arn:aws:iam::"+planeAccount+":root", nil)
		if changes := differences(&have.Role, want); err != nil || (trust != iampolicy.TrustNone) != c.allowed || (len(changes) > 0) != c.changed {
			t.Errorf("%s: the trust is %v, and the changes are %q: %v", name, trust, changes, err)
		}
	}
}

func TestARoleInTheControlPlanesAccountKeepsItsGuard(t *testing.T) {
	local := &bootstrap.Installation{Plane: "slipway", Account: planeAccount, Region: "eu-west-1", StateBucket: "state"}
	created := wantedRole(t, Request{Account: planeAccount, PlaneAccount: planeAccount, Local: local}, nil)
	d, err := iampolicy.Evaluate(iampolicy.Call{Action: "s3:PutObject", Resource: "arn:aws:s3:::state/slipway/policy.json"}, created.Base)
	if err != nil || d.Allowed || d.By == nil || !slices.Contains(differences(&Role{}, created), "is denied changes to the control plane and its state bucket") {
		t.Errorf("writing the admission policy is not denied: %+v, %v", d, err)
	}
	have := existing(t, *created, created.document("aws"))
	if changes := differences(&have.Role, wantedRole(t, Request{Account: planeAccount}, have)); len(changes) > 0 {
		t.Errorf("repeating the command without --trust changes the role: %q", changes)
	}
}

func TestARoleTrustsAStandbyUntilItIsRemoved(t *testing.T) {
	var have *existingRole
	for _, step := range []struct {
		request Request
		want    bool
	}{
		{Request{Standbys: []string{"standby"}, RolePath: "/platform/"}, true}, {Request{}, true}, {Request{Standbys: []string{None}}, false},
	} {
		step.request.Account, step.request.PlaneAccount = prodAccount, planeAccount
		role := wantedRole(t, step.request, have)
		have = existing(t, *role, role.document("aws"))
		if text, err := json.Marshal(role.document("aws")); err != nil || len(text) > trustPolicyQuota {
			t.Errorf("the trust policy has %d characters, %v; want at most %d", len(text), err, trustPolicyQuota)
		}
		for plane, want := range map[string]bool{"slipway": true, "standby": step.want, "other": false} {
			planner := "arn:aws:iam::" + planeAccount + ":role/platform/" + bootstrap.StackName(plane) + "-PlannerRole-0123456789ab"
			request := map[string][]string{"aws:PrincipalArn": {planner}, "sts:ExternalId": {role.ExternalID}}
			trust, err := have.trustPolicy.Trusts("sts:AssumeRole", planner, "arn:aws:iam::"+planeAccount+":root", request)
			if err != nil || (trust != iampolicy.TrustNone) != want {
				t.Errorf("after --standby %v, the trust in %s is %v, %v; want %t", step.request.Standbys, plane, trust, err, want)
			}
		}
	}
}
