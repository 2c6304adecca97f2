package command

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/slipway-cdk/slipway/cli/internal/locate"
	"github.com/slipway-cdk/slipway/pkg/app/synth"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
)

// This file has the flags about accounts: --account, --state-account and --role-arn.

// roleFlag is the pflag.Value of --role-arn, which can be given several times. Its Type method still returns "string", as in earlier
// releases.
type roleFlag struct{ g *GlobalFlags }

func (f roleFlag) Type() string   { return "string" }
func (f roleFlag) String() string { return strings.Join(f.g.roleARNs(), ",") }

// Values returns each role that was given, for the commands that Slipway suggests.
func (f roleFlag) Values() []string { return f.g.roleARNs() }

func (f roleFlag) Set(role string) error {
	switch {
	case role == "" || slices.Contains(f.g.roleARNs(), role):
	case f.g.RoleARN == "":
		f.g.RoleARN = role
	default:
		f.g.MoreRoleARNs = append(f.g.MoreRoleARNs, role)
	}
	return nil
}

func (g *GlobalFlags) roleARNs() []string {
	if g.RoleARN == "" {
		return nil
	}
	return append([]string{g.RoleARN}, g.MoreRoleARNs...)
}

func (g *GlobalFlags) checkRoles() error {
	if g.RoleARN != "" && !g.Direct && !g.withoutMode {
		return usage("--role-arn needs --direct", "A control plane's policy chooses the roles, and the simulated AWS has none.")
	}
	seen := map[string]bool{}
	for _, role := range g.roleARNs() {
		account := synth.RoleAccount(role)
		switch {
		case account == "":
			return usage(fmt.Sprintf("--role-arn can't be %q", role), "The ARN of a role is arn:aws:iam::ACCOUNT:role/NAME.")
		case seen[account]:
			return usage("--role-arn names two roles in account "+account, "Give one role for each account.")
		}
		seen[account] = true
	}
	return nil
}

func (g *GlobalFlags) checkAccounts(getenv func(string) string) error {
	from := "--account"
	if g.Account == "" {
		g.Account = getenv(locate.AccountVariable)
		from = locate.AccountVariable
	}
	for _, given := range [][2]string{{from, g.Account}, {"--state-account", g.StateAccount}} {
		if id := given[1]; id != "" && !synth.ValidAccount(id) {
			return usage(fmt.Sprintf("%s can't be %q", given[0], id), "An account ID has 12 digits, such as 111122223333.")
		}
	}
	return nil
}

// stateAccountImplied lists the commands in which --account also sets --state-account. That flag says which account an old state file
// belongs to, if the file itself records no account.
var stateAccountImplied = []string{"drift", "rollback", "scrub", "events prune", "state browse", "state pull", "state push", "state mv", "state rm"}

// scopeOf returns the account and region that a command's flags select.
func scopeOf(cmd *cobra.Command, g *GlobalFlags) locate.Scope {
	s := locate.Scope{Account: g.Account, Region: explicitRegion(cmd, g), StateAccount: g.StateAccount}
	// A control plane admits --state-account only if the caller's rule allows that option. So --account implies it only in the other modes.
	implied := slices.Contains(stateAccountImplied, commandName(cmd)) && (g.Local || g.Direct)
	if implied && cmd.Flags().Changed("account") {
		s.StateAccount = cmp.Or(s.StateAccount, g.Account)
	}
	return s
}

// onlyOwnAccount returns an error if --account differs from the account of the user's credentials. It is for commands that can't work in
// any other account.
func onlyOwnAccount(command, asked, own string) error {
	if asked == "" || asked == own {
		return nil
	}
	return diag.Diagnostics{{
		Severity: diag.Error, Code: "wrong_environment", Summary: command + " can't work in account " + asked,
		Detail: "it works in the account of your credentials, which is " + own,
		Next:   "Use credentials of account " + asked + ", or leave out --account and " + locate.AccountVariable + ".",
	}}
}
