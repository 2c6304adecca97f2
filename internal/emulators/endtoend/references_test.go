//go:build emulators

package endtoend

import (
	"net/url"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/aws/aws-sdk-go-v2/service/iam"
	"github.com/aws/aws-sdk-go-v2/service/ssm"

	"github.com/slipway-cdk/slipway/internal/testsupport/everydayapps"
	"github.com/slipway-cdk/slipway/pkg/aws/iampolicy"
	"github.com/slipway-cdk/slipway/pkg/controlplane/admission"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// The producer is in the prod account, and its consumers are in the dev account. Only the consumer in eu-west-1 has the execution role of
// `cdk bootstrap`. The third account is that of the state bucket. See examples/accounts.
func TestTheCDKsReferenceBetweenAccountsIsReadOnlyByItsConsumers(t *testing.T) {
	inBothModes(t, func(e *multiAccountApp, mode []string) {
		everydayapps.RunScript(e.T, "accounts/synth.ts", e.user.dir, e.name, prodAccount, devAccount, account)
		e.useSourceIdentity()
		cdkRole := func(region string) string { return "cdk-" + e.name + "-cfn-exec-role-" + devAccount + "-" + region }
		_, err := iam.NewFromConfig(e.in(devAccount, region)).CreateRole(e.Context(), &iam.CreateRoleInput{
			RoleName:                 new(cdkRole("eu-west-1")),
			AssumeRolePolicyDocument: new(`{"Statement": [{"Effect": "Allow", "Action": "sts:AssumeRole", "Principal": {"Service": "cloudformation.amazonaws.com"}}]}`),
		})
		e.check(err)

		app := slices.Concat([]string{"--app", ".", e.name + "-web", e.name + "-api", e.name + "-data"}, mode)
		_, err = e.user.changes(e.T, runlog.ResultSucceeded, append([]string{"deploy"}, app...)...)
		e.check(err)
		queue := "arn:aws:sqs:" + region + ":" + prodAccount + ":" + e.name + "-orders"
		e.wantParameters(devAccount, region, queue, "orders")
		e.wantParameters(devAccount, "eu-west-1", queue)

		trust := e.trustOfReferenceRole()
		for role, want := range map[string]iampolicy.Trust{
			cdkRole("eu-west-1"): iampolicy.TrustNamed, cdkRole(region): iampolicy.TrustAccount, "slipway-execution-" + e.name: iampolicy.TrustNone,
		} {
			arn := "arn:aws:iam::" + devAccount + ":role/" + role
			got, err := trust.Trusts("sts:AssumeRole", arn, "arn:aws:iam::"+devAccount+":root", map[string][]string{"aws:PrincipalArn": {arn}})
			if err != nil || got != want {
				e.Errorf("the trust in %s is %v, %v; want %v", role, got, err, want)
			}
		}
		e.user.must(e.T, slices.Concat([]string{"drift", e.name + "-data", "--account", prodAccount}, mode)...)

		manifest, err := os.ReadFile(e.user.dir + "/manifest.json")
		if err != nil || strings.Count(string(manifest), cdkRole(region)) != 2 {
			e.Fatalf("the manifest does not name the trusted role for two stacks: %v", err)
		}
		out, stderr, code := e.user.run(e.T, slices.Concat([]string{"deploy", "--app", ".", e.name + "-other", "--yes"}, mode)...)
		if text := strings.Join(strings.Fields(string(out)+string(stderr)), " "); code != 1 || !strings.Contains(text, "can't be assumed") || strings.Contains(text, queue) {
			e.Errorf("the deploy to the third account has ended with %d, want it refused:\n%s\n%s", code, out, stderr)
		}
		e.wantParameters(account, region)

		_, err = e.user.changes(e.T, runlog.ResultSucceeded, append([]string{"destroy"}, app...)...)
		e.check(err)
		e.wantNoState()
	})
}

// useSourceIdentity makes the control plane set the source identity of the execution roles' sessions.
func (e *multiAccountApp) useSourceIdentity() {
	rule := admission.Rule{Principals: []string{"*"}, Stacks: []string{"*"}, Accounts: threeAccounts, Commands: []string{"deploy", "destroy", "drift"}}
	for i, id := range threeAccounts {
		_, err := iam.NewFromConfig(e.in(id, region)).UpdateAssumeRolePolicy(e.Context(), &iam.UpdateAssumeRolePolicyInput{
			RoleName: new("slipway-execution-" + e.name),
			PolicyDocument: new(`{"Statement": [{"Effect": "Allow", "Action": ["sts:AssumeRole", "sts:TagSession", "sts:SetSourceIdentity"],
				"Principal": {"AWS": "arn:aws:iam::` + account + `:root"}}]}`),
		})
		e.check(err)
		rule.Roles = append(rule.Roles, admission.Role{ARN: e.roles[i], SourceIdentity: true})
	}
	e.putPolicy(rule)
}

// wantParameters checks the values of the app's SSM parameters in one account and region, in sorted order.
func (e *multiAccountApp) wantParameters(id, region string, want ...string) {
	e.Helper()
	found, err := ssm.NewFromConfig(e.in(id, region)).GetParametersByPath(e.Context(), &ssm.GetParametersByPathInput{Path: new("/" + e.name)})
	e.check(err)
	var got []string
	for _, p := range found.Parameters {
		got = append(got, *p.Value)
	}
	slices.Sort(got)
	if !slices.Equal(got, want) {
		e.Errorf("account %s has %q in %s, want %q", id, got, region, want)
	}
}

// trustOfReferenceRole returns the trust policy that IAM has for the role which the CDK has added to the producer.
func (e *multiAccountApp) trustOfReferenceRole() iampolicy.Document {
	e.Helper()
	roles, err := iam.NewFromConfig(e.in(prodAccount, region)).ListRoles(e.Context(), &iam.ListRolesInput{})
	e.check(err)
	for _, role := range roles.Roles {
		if strings.HasPrefix(*role.RoleName, e.name) && strings.Contains(*role.RoleName, "GetStackOutputRole") {
			text, err := url.PathUnescape(*role.AssumeRolePolicyDocument)
			e.check(err)
			trust, err := iampolicy.Parse([]byte(text))
			e.check(err)
			return trust
		}
	}
	e.Fatal("the producer has no role for the reference")
	return iampolicy.Document{}
}
