package teams

import (
	"path"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/controlplane/admission"
	"github.com/slipway-cdk/slipway/pkg/engine/tasks"
	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/lib/lazy"
	"github.com/slipway-cdk/slipway/pkg/lib/texts"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
)

// rulePrefix begins the name of each rule that `slipway setup` owns.
const rulePrefix = "setup: "

// Owns reports whether `slipway setup` has written the rule with a name.
func Owns(rule string) bool { return strings.HasPrefix(rule, rulePrefix) }

// approvalTime is below the six hours that a job's session may last, so that the job sees the result.
const approvalTime = "5h"

var all = []string{"*"}

// ruleWriter builds the rules of a file.
type ruleWriter struct {
	*File

	roles map[ExecutionRole]admission.Role
	rules []admission.Rule
}

// Rules returns the rules of the admission policy, with the principals' ARNs. roles has the execution roles of Onboardings.
func (f *File) Rules(roles map[ExecutionRole]admission.Role) []admission.Rule {
	w := &ruleWriter{File: f, roles: roles}
	for _, team := range f.TeamNames() {
		for _, account := range collections.SortUnique(f.Teams[team].Accounts) {
			w.addTeam(team, account)
		}
	}

	// The administrators can repair or remove any stack. They can freeze production, and need an approval there too.
	hasProduction := slices.ContainsFunc(f.AccountNames(), func(name string) bool { return len(f.Accounts[name].Approvers) > 0 })
	for _, account := range f.AccountNames() {
		r := w.rule(platform, ExecutionRole{Account: account}, all, platformRole)
		if r.Approval != nil || !hasProduction {
			r.Commands = []string{"*", string(tasks.Freeze)}
		}
		w.rules = append(w.rules, r)
	}

	w.addApproversOfRollouts()
	return w.rules
}

// rule returns a rule that allows everything on some stacks, with the account's approval.
func (w *ruleWriter) rule(subject string, role ExecutionRole, stacks []string, callers ...string) admission.Rule {
	a := w.Accounts[role.Account]
	r := admission.Rule{
		Name: rulePrefix + subject + " in " + role.Account, Principals: collections.Map(callers, w.callerARN), Stacks: stacks,
		Accounts: []string{string(a.Account)}, Commands: all, Options: all, Roles: []admission.Role{w.roles[role]},
	}
	if len(a.Approvers) > 0 {
		r.Approval = &admission.Approval{By: collections.Map(a.Approvers, w.callerARN), Expires: approvalTime}
	}
	return r
}

func (w *ruleWriter) addTeam(team, account string) {
	t := w.Teams[team]
	role := w.roleOf(team, account)
	stacks := collections.Map(t.Prefixes, func(prefix string) string { return prefix + "*" })
	withJob := func(job string) []string {
		if t.GitHub == "" {
			return []string{team + "-team"}
		}
		return []string{team + "-team", team + "-" + job}
	}

	main := w.rule(team, role, stacks, withJob("deploy")...)
	if t.Inbox {
		main.Inboxes = []string{team}
	}
	if role.Team != "" { // The team's stacks keep one role, whoever deploys them.
		main.Principals = append(main.Principals, w.callerARN(platformRole))
	}

	// The first rule decides, and this one allows no more than the main one.
	if t.ApproveInGitHub && main.Approval != nil {
		r := w.rule("main branch of "+team, role, stacks, team+"-deploy")
		r.Approval.By = append(r.Approval.By, w.callerARN(team+"-approve"))
		w.rules = append(w.rules, r)
	}
	w.rules = append(w.rules, main)

	if w.Accounts[account].Previews {
		r := w.rule("previews of "+team, role, stacks, withJob("preview")...)
		r.Commands = []string{"deploy", "destroy", "rollback"}
		r.Options = []string{"noRollback", "recreateVia"}
		r.Previews = &admission.Previews{MaxLife: "7d", MaxCount: 20}
		w.rules = append(w.rules, r)
	}

	if t.GitHub != "" && !t.DenyDiff && main.Approval != nil {
		r := w.rule("pull requests of "+team, role, stacks, team+"-diff")
		r.Commands = []string{"plan"}
		r.Options = nil
		r.Approval = nil
		w.rules = append(w.rules, r)
	}
}

// addApproversOfRollouts lets the approvers decide the requests of a rollout itself, such as a revert that would lose data. Such a request
// needs a rule for all of the rollout's stacks, so it also covers the accounts without approvers.
func (w *ruleWriter) addApproversOfRollouts() {
	approvers := []string{w.callerARN(approversRole)}
	for _, a := range w.Accounts {
		approvers = append(approvers, collections.Map(a.Approvers, w.callerARN)...)
	}

	for _, approver := range collections.SortUnique(approvers) {
		r := admission.Rule{
			Name: rulePrefix + path.Base(approver) + " of rollouts", Principals: []string{approver}, Stacks: all,
			Commands: []string{string(admission.CommandApprove)},
		}
		for _, name := range w.AccountNames() {
			a := w.Accounts[name]
			if len(a.Approvers) == 0 || slices.Contains(collections.Map(a.Approvers, w.callerARN), approver) {
				r.Accounts = append(r.Accounts, string(a.Account))
			}
		}
		if len(r.Accounts) > 0 {
			w.rules = append(w.rules, r)
		}
	}
}

// mainRule matches the name of the rule that a team has in each of its accounts.
var mainRule = lazy.Regexp(`^` + rulePrefix + `(\S+) in \S+$`)

// teamOf returns the team whose main rule r is, or "".
func teamOf(r admission.Rule) string {
	if m := mainRule().FindStringSubmatch(r.Name); m != nil && m[1] != platform {
		return m[1]
	}
	return ""
}

// Removed returns the teams that have rules in the stored policy and are not in the file.
func (f *File) Removed(stored admission.Policy) (names []string) {
	for _, r := range stored.Rules {
		if team := teamOf(r); team != "" && f.Teams[team] == nil {
			names = append(names, team)
		}
	}
	return collections.SortUnique(names)
}

// Abandoned returns, by team, those of the deployed stacks that belong to a removed team, and that no team of the file takes over.
func (f *File) Abandoned(stored admission.Policy, deployed []addrs.StackRef) map[string][]addrs.StackRef {
	abandoned := map[string][]addrs.StackRef{}
	for _, r := range stored.Rules {
		team := teamOf(r)
		if team == "" || f.Teams[team] != nil {
			continue
		}

		for _, stack := range deployed {
			_, isTakenOver := f.RoleFor(stack)
			if slices.Contains(r.Accounts, stack.Account) && texts.MatchesAny(r.Stacks, stack.Name) && !isTakenOver {
				abandoned[team] = append(abandoned[team], stack)
			}
		}
	}
	return abandoned
}

// RoleFor returns the execution role of a stack, if that belongs to a team.
func (f *File) RoleFor(stack addrs.StackRef) (_ ExecutionRole, found bool) {
	for name, t := range f.Teams {
		if !slices.ContainsFunc(t.Prefixes, func(prefix string) bool { return strings.HasPrefix(stack.Name, prefix) }) {
			continue
		}

		for _, account := range t.Accounts {
			if string(f.Accounts[account].Account) == stack.Account {
				return f.roleOf(name, account), true
			}
		}
	}
	return ExecutionRole{}, false
}
