//go:build !localonly

package command

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"path"
	"reflect"
	"slices"
	"strings"

	"github.com/aws/aws-sdk-go-v2/service/iam"

	"github.com/slipway-cdk/slipway/cli/internal/locate"
	"github.com/slipway-cdk/slipway/cli/views"
	"github.com/slipway-cdk/slipway/pkg/accounts/descriptor"
	"github.com/slipway-cdk/slipway/pkg/accounts/statebucket"
	"github.com/slipway-cdk/slipway/pkg/aws/awscall"
	"github.com/slipway-cdk/slipway/pkg/controlplane/admission"
	"github.com/slipway-cdk/slipway/pkg/controlplane/policyfile"
	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/parallel"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/setup/bootstrap"
	"github.com/slipway-cdk/slipway/pkg/setup/installer"
	"github.com/slipway-cdk/slipway/pkg/setup/onboarding"
	"github.com/slipway-cdk/slipway/pkg/setup/teams"
	"github.com/slipway-cdk/slipway/pkg/state/stackstate"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// plan reads all accounts, and fills in the plan. It changes nothing, except that it recovers an interrupted run unless this is a dry run.
func (s *setup) plan(ctx context.Context) error {
	s.shown = views.SetupDocument{Create: []string{}, Plan: []plan.StackView{}, Rules: []views.RuleChange{}}
	s.inv.Streams.Working("Reading the accounts")

	accounts := parallel.Start(func() (struct{}, error) { return struct{}{}, s.planAccounts(ctx) })
	defer accounts.Wait()
	if err := s.readControlAccount(ctx); err != nil {
		return err
	}
	if _, err := accounts.Result(); err != nil {
		return err
	}

	if err := s.planPolicy(ctx); err != nil {
		return err
	}
	if err := s.planStacks(ctx); err != nil {
		return err
	}
	s.planProvider(ctx)
	return nil
}

// readControlAccount reads the installed control plane and its policy, if there is a state bucket.
func (s *setup) readControlAccount(ctx context.Context) error {
	t := s.control
	bucket, err := statebucket.Resolve(ctx, t.Config, t.Account, t.Config.Region, t.StateBucket)
	if errors.Is(err, statebucket.ErrNone) {
		s.stored = &storedPolicy{directory: policyfile.IAM(t.Config, t.Account)}
		return nil
	}
	if err != nil {
		return err
	}

	if err := s.openStoredPolicy(ctx, bucket.Name); err != nil {
		return err
	}
	if err := s.readInstalled(ctx, s.stored.states); err != nil {
		return err
	}

	platform, err := descriptor.ReadInstalled(ctx, s.stored.states, teams.PlatformStack, t.Config.Region)
	if err != nil || platform.Resources["GitHub"] == nil {
		return err
	}
	stack := addrs.StackRef{Account: t.Account, Region: t.Config.Region, Name: teams.PlatformStack}
	return refusal("setup_refused", "stack "+teams.PlatformStack+" has GitHub's OIDC provider, which this set-up would delete",
		"Nothing was changed. Run ", addrs.RemoveCommand(stack, "GitHub").Flags("--direct"), ", which keeps the provider, and repeat the command.")
}

// planAccounts plans the execution roles, the storage and the read-only roles.
func (s *setup) planAccounts(ctx context.Context) (err error) {
	list := s.file.Onboardings(s.inv.global.Plane)
	s.onboardings, err = parallel.Map(list, func(o teams.Onboarding) (*onboarding.Plan, error) {
		if err := o.Request.Check(); err != nil {
			return nil, err
		}
		return onboarding.NewPlan(ctx, s.configs[o.Role.Account], s.inv.Clock, o.Request)
	})
	if err != nil {
		return err
	}

	s.roles = map[teams.ExecutionRole]admission.Role{}
	for i, o := range list {
		p := s.onboardings[i]
		s.roles[o.Role] = p.Role.Rule(o.Request.Account).Roles[0]

		doc := onboardDocument(o.Request.Account, p)
		doc.DryRun = s.flags.DryRun
		doc.RoleARN = p.Role.ARN
		s.shown.Accounts = append(s.shown.Accounts, doc)
	}
	return nil
}

// planPolicy compares the stored policy with the one that the file gives, and refuses what would strand a stack or admit too much.
func (s *setup) planPolicy(ctx context.Context) error {
	var found diag.Diagnostics
	before := admission.Closed()
	if s.stored.exists {
		before, found = policyfile.Check(s.stored.body, policyfile.Target{})
	}
	if found.HasErrors() {
		return errorsOf(found).WithNext("Correct the policy with ", diag.Slipway("policy show"), " and ", diag.Slipway("policy put", "FILE"), " first.")
	}
	if i := slices.IndexFunc(before.Rules, bootstrap.IsFirstRule); i >= 0 {
		return refusal("setup_refused", policyfile.RuleName(before, i)+" would let the new roles deploy to the control account",
			"Nothing was changed. Remove or narrow that rule with ", diag.Slipway("policy show"), " and ", diag.Slipway("policy put", "FILE"), ".")
	}

	body, err := policyfile.ReplaceRules(s.stored.body, teams.Owns, s.file.Rules(s.roles), policyfile.Last)
	if err != nil {
		return err
	}
	if body, err = s.expectingRoles(s.stored.directory).Resolve(ctx, body); err != nil {
		return err
	}
	after, found := policyfile.Check(body, policyfile.Target{Account: s.control.Account, Strict: true})
	if found.HasErrors() {
		return errorsOf(found)
	}

	s.shown.Rules = ruleChanges(before, after)
	if names := policyfile.Shadowing(after, teams.Owns, s.control.Account); len(names) > 0 {
		s.shown.Warnings = append(s.shown.Warnings, diag.Diagnostic{
			Severity: diag.Warning, Code: "rule_shadowed", Summary: "earlier rules decide some of the requests that the rules of setup allow",
			Detail: strings.Join(names, ", "),
		}.WithNext("They stay. If the file replaces them, remove them with ", diag.Slipway("policy show"), " and ", diag.Slipway("policy put", "FILE"), "."))
	}

	if !s.stored.exists {
		return nil
	}
	return s.checkDeployed(ctx, before)
}

// expectingRoles returns a directory that makes up an ID for each role that the set-up has yet to create.
func (s *setup) expectingRoles(d policyfile.Directory) policyfile.Directory {
	ours := collections.Map(s.file.CallerRoles(), path.Base)
	lookup := d.Lookup

	d.Lookup = func(ctx context.Context, kind, name string) (string, error) {
		id, err := lookup(ctx, kind, name)
		if at := slices.Index(ours, name); awscall.Code(err) == "NoSuchEntity" && kind == "role" && at >= 0 {
			return fmt.Sprint("AROANEW", at), nil
		}
		return id, err
	}
	return d
}

// checkDeployed looks at the stacks that change their team or their execution role.
func (s *setup) checkDeployed(ctx context.Context, before admission.Policy) error {
	states := stackstate.New(s.stored.states, nil)
	all, err := states.List(ctx)
	if err != nil {
		return err
	}
	stacks := collections.Map(all, func(at addrs.StateAddress) addrs.StackRef { return at.StackRef })
	stacks = slices.DeleteFunc(stacks, func(stack addrs.StackRef) bool { return stack != addrs.Outermost(stack) })

	abandoned := s.file.Abandoned(before, stacks)
	for _, team := range s.file.Removed(before) {
		if left := abandoned[team]; len(left) > 0 {
			return refusal("setup_refused", "team "+team+" is not in the file, but still has stacks",
				"Nothing was changed. Keep the team, give its prefixes to another one, or run ", diag.Slipway("destroy").On(left...).Flags("--from-state"),
				" as that team.")
		}

		if stack := (addrs.StackRef{Account: s.control.Account, Region: s.file.Control.Region, Name: teams.StackOf(team)}); slices.Contains(stacks, stack) {
			s.removed = append(s.removed, locate.StackAt(stack))
		}
	}

	warnings, err := parallel.Map(all, func(at addrs.StateAddress) (diag.Diagnostics, error) {
		return s.warnOfFormerRole(ctx, before, states.Of(at))
	})
	s.shown.Warnings = slices.Concat(s.shown.Warnings, slices.Concat(warnings...))
	return err
}

// warnOfFormerRole warns if a stack gets another execution role, and its state mentions the former one.
func (s *setup) warnOfFormerRole(ctx context.Context, before admission.Policy, files stackstate.Files) (diag.Diagnostics, error) {
	stack := addrs.Outermost(files.StackRef)
	role, isOfTeam := s.file.RoleFor(stack)
	former := before.RolesFor(stack.Name, stack.Region)
	at := slices.IndexFunc(former, func(arn string) bool { return strings.Contains(arn, "::"+stack.Account+":") })
	if !isOfTeam || at < 0 || former[at] == s.roles[role].ARN {
		return nil, nil
	}

	rec, _, err := files.Load(ctx)
	if err != nil {
		return nil, err
	}
	body, err := rec.Encode()
	if err != nil || !bytes.Contains(body, []byte(former[at]+`"`)) {
		return nil, err
	}

	return diag.Diagnostics{{
		Severity: diag.Warning, Code: "former_role_mentioned", Summary: "stack " + files.String() + " mentions the execution role that it leaves",
		Detail: "a policy that names " + former[at] + ", such as that of a key, may lock the new role out",
		Next:   "Allow " + s.roles[role].ARN + " there too, and deploy that first.",
	}}, nil
}

// planStacks plans the control plane and the stacks of the callers' roles.
func (s *setup) planStacks(ctx context.Context) error {
	in, err := s.prepare(ctx, true)
	if err != nil {
		return err
	}

	callers, installed, err := s.callersRun()
	if err != nil {
		return err
	}
	if !installed {
		names := collections.Map(s.file.CallerRoles(), path.Base)
		s.shown.Create = append(s.shown.Create, "topics for notifications and alarms", "roles "+strings.Join(names, ", "))
	}
	if len(s.installed.Resources) == 0 {
		return nil
	}

	return s.withDirect(ctx, in.StateBucket(), func(b *backend) error {
		planRun := func(ctx context.Context, r installer.Run) error {
			c := installerChange(b, r)
			c.executed = !s.flags.DryRun
			p, err := c.plan(ctx)
			s.shown.Plan = append(s.shown.Plan, p.views...)
			return err
		}

		err := in.Apply(ctx, b.plane, planRun)
		if err == nil && installed {
			err = planRun(ctx, callers)
		}
		if err == nil && len(s.removed) > 0 {
			err = planRun(ctx, installer.Run{Command: runlog.CommandDestroy, Stacks: s.removed})
		}
		return err
	})
}

// planProvider plans GitHub's OIDC provider. An account has only one, so it belongs to no stack.
func (s *setup) planProvider(ctx context.Context) {
	if !s.file.UsesGitHub() {
		return
	}

	in := &iam.GetOpenIDConnectProviderInput{OpenIDConnectProviderArn: new(s.file.GitHubProvider())}
	_, err := iam.NewFromConfig(s.control.Config).GetOpenIDConnectProvider(ctx, in)
	s.needsProvider = awscall.Code(err) == "NoSuchEntity"

	if s.needsProvider {
		s.shown.Create = append(s.shown.Create, "OIDC provider "+teams.GitHubIssuer)
	} else if err != nil {
		s.shown.Warnings = append(s.shown.Warnings, providerWarning("could not be read", err))
	}
}

func providerWarning(what string, err error) diag.Diagnostic {
	return diag.Diagnostic{
		Severity: diag.Warning, Code: "oidc_provider_missing", Summary: "GitHub's OIDC provider " + what, Detail: err.Error(),
		Next: "GitHub's jobs can't sign in unless the control account has one for " + teams.GitHubIssuer + ".",
	}
}

// ruleChanges returns how the rules of setup differ between two policies.
func ruleChanges(before, after admission.Policy) []views.RuleChange {
	changes := []views.RuleChange{}
	for _, r := range after.Rules {
		i := slices.IndexFunc(before.Rules, func(old admission.Rule) bool { return old.Name == r.Name })
		switch {
		case !teams.Owns(r.Name):
		case i < 0:
			changes = append(changes, views.RuleChange{Action: "add", Name: r.Name})
		case !reflect.DeepEqual(before.Rules[i], r):
			changes = append(changes, views.RuleChange{Action: "update", Name: r.Name, Details: policyfile.RuleDiff(before, before.Rules[i], after, r)})
		}
	}

	for _, old := range before.Rules {
		if teams.Owns(old.Name) && !slices.ContainsFunc(after.Rules, func(r admission.Rule) bool { return r.Name == old.Name }) {
			changes = append(changes, views.RuleChange{Action: "remove", Name: old.Name})
		}
	}
	return changes
}
