package e2e

import (
	"os/exec"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/slipway-cdk/slipway/internal/testsupport/teamsexample"
	"github.com/slipway-cdk/slipway/internal/testsupport/testfiles"
	"github.com/slipway-cdk/slipway/pkg/controlplane/admission"
	"github.com/slipway-cdk/slipway/pkg/controlplane/policyfile"
	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/engine/stackgroup"
	"github.com/slipway-cdk/slipway/pkg/engine/tasks"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

func TestWhatTheExampleForTeamsAllowsOnAPermanentStack(t *testing.T) {
	policy, findings := policyfile.Check(teamsPolicy(t), policyfile.Target{Account: teamsControlAccount, Strict: true})
	if len(findings) > 0 {
		t.Fatalf("policy check finds %+v", findings)
	}
	commands := admission.Open().Rules[0].Commands
	all := strings.Join(slices.DeleteFunc(slices.Clone(commands), func(command string) bool { return command == "approve" }), " ")
	for _, c := range []struct{ role, stack, development, production string }{
		{"web-team", "web-shop", all, all},
		{"web-deploy", "web-shop", all, all},
		{"web-preview", "web-shop", "plan cancel", ""},
		{"web-diff", "web-shop", "", "plan"},
		{"web-team", "OrdersData", "", ""},
		{"orders-team", "OrdersData", all, all},
		{"orders-deploy", "OrdersData", all, all},
		{"orders-preview", "OrdersData", "plan cancel", ""},
		{"orders-diff", "OrdersData", "", "plan"},
		{"orders-team", "web-shop", "", ""},
		{"platform-team", "web-shop", all, all},
		{"approvers", "web-shop", "approve", "approve"},
	} {
		for account, want := range map[string]string{
			teamsControlAccount: "", teamsAccounts["development"]: c.development, teamsAccounts["production"]: c.production,
		} {
			var allowed []string
			for _, command := range commands {
				ask := admission.Ask{
					Who: admission.Who{Principal: teamsRoleID(c.role) + ":ann"}, Command: runlog.Command(command), Of: runlog.CommandDeploy,
					Stack: addrs.StackRef{Account: account, Name: c.stack}, Own: teamsControlAccount,
				}
				if _, refusal := policy.Decide(ask); refusal != nil {
					continue
				}
				allowed = append(allowed, command)
				always := slices.ContainsFunc(policy.Approvals(ask), func(a *admission.Approval) bool { return len(a.When) == 0 })
				if tasks.Changes(ask.Command) && always != (account == teamsAccounts["production"]) {
					t.Errorf("%s by %s in %s always needs an approval: %t", command, c.role, account, always)
				}
			}
			if got := strings.Join(allowed, " "); got != want {
				t.Errorf("%s may run %q on %s in %s, want %q", c.role, got, c.stack, account, want)
			}
		}
	}
}

func TestSetupAdmitsWhatTheScriptOfRelease0120Did(t *testing.T) {
	script := filepath.Join(testfiles.Root(t), "internal/emulators/endtoend/testdata/teams-0.12.0/setup.sh")
	text, err := exec.CommandContext(t.Context(), "bash", script, "--print-policy").Output()
	if err != nil {
		t.Fatal(err)
	}
	target := policyfile.Target{Account: teamsControlAccount, Strict: true}
	released, _ := policyfile.Check(withRoleIDs(t, string(text)), target)
	current, _ := policyfile.Check(teamsPolicy(t), target)

	for name, who := range teamsCallers() {
		for _, ask := range teamsRequests(who) {
			wantRole, _ := released.Decide(ask)
			if role, _ := current.Decide(ask); !reflect.DeepEqual(role, wantRole) {
				t.Fatalf("%s: %+v gets the role %+v, want %+v", name, ask, role, wantRole)
			}
			if got, want := current.Approvals(ask), released.Approvals(ask); !reflect.DeepEqual(got, want) {
				t.Fatalf("%s: %+v needs the approvals %+v, want %+v", name, ask, got, want)
			}
		}
	}
}

func teamsCallers() map[string]admission.Who {
	callers := map[string]admission.Who{"inbox/orders": {Inbox: "orders"}, "inbox/web": {Inbox: "web"}}
	for role := range strings.FieldsSeq("platform-team approvers web-team web-deploy web-preview web-diff web-approve orders-team orders-deploy orders-approve") {
		callers[role] = admission.Who{Principal: teamsRoleID(role) + ":ann"}
	}
	return callers
}

func TestApprovingInGitHubAdmitsNoFurtherRequest(t *testing.T) {
	target := policyfile.Target{Account: teamsControlAccount, Strict: true}
	released, _ := policyfile.Check(teamsPolicy(t), target)
	text := teamsexample.Policy(t, "github:", "approveInGitHub: true, github:")
	current, findings := policyfile.Check(withRoleIDs(t, text), target)
	if len(findings) > 0 {
		t.Fatalf("policy check finds %+v", findings)
	}

	approvers := func(p admission.Policy, ask admission.Ask) (by []string) {
		for _, a := range p.Approvals(ask) {
			by = append(by, a.By...)
		}
		return by
	}

	for name, who := range teamsCallers() {
		for _, ask := range teamsRequests(who) {
			wantRole, wantRefusal := released.Decide(ask)
			role, refusal := current.Decide(ask)
			if (refusal == nil) != (wantRefusal == nil) {
				t.Fatalf("%s: %+v has the refusal %v, want %v", name, ask, refusal, wantRefusal)
			}
			if !reflect.DeepEqual(role, wantRole) {
				t.Fatalf("%s: %+v gets the role %+v, want %+v", name, ask, role, wantRole)
			}

			want := approvers(released, ask)
			if team, isMain := strings.CutSuffix(name, "-deploy"); isMain && len(want) > 0 {
				want = append(want, teamsRoleID(team+"-approve")+":*")
			}
			if got := approvers(current, ask); !slices.Equal(got, want) {
				t.Fatalf("%s: %+v has the approvers %q, want %q", name, ask, got, want)
			}
		}
	}
}

// teamsRequests returns a caller's requests for every command, on each team's stacks, in each account.
func teamsRequests(who admission.Who) (asks []admission.Ask) {
	options := []request.Options{{}, {RemoveProtection: true}, {Group: stackgroup.Spec{Name: "pr-7", Preview: true}}}
	for _, command := range admission.Open().Rules[0].Commands {
		for _, account := range []string{teamsControlAccount, teamsAccounts["development"], teamsAccounts["production"]} {
			for _, stack := range []string{"web-shop", "OrdersData", "SlipwayControlPlane"} {
				for _, o := range options {
					asks = append(asks, admission.Ask{
						Who: who, Command: runlog.Command(command), Of: runlog.CommandDeploy, Options: o,
						Stack: addrs.StackRef{Account: account, Name: stack}, Own: teamsControlAccount,
					})
				}
			}
		}
	}
	return asks
}
