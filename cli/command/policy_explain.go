//go:build !localonly

package command

import (
	"cmp"
	"context"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/slipway-cdk/slipway/cli/views"
	"github.com/slipway-cdk/slipway/internal/feature/policyfile"
	"github.com/slipway-cdk/slipway/pkg/admission"
	"github.com/slipway-cdk/slipway/pkg/runlog"
	"github.com/slipway-cdk/slipway/pkg/state"
)

func newPolicyExplain(env *environment, global *globalFlags) *cobra.Command {
	var options []string
	var file, role string
	cmd := &cobra.Command{
		Use:   "explain CALLER COMMAND STACK",
		Short: "Explain why the admission policy allows or refuses a request",
		Long: `Explain says for each rule why it does or does not allow a request, and which execution role and approval the request
gets. The first rule that allows a request decides.

CALLER is the ID or the ARN of an IAM role, user or role session, or inbox/NAME. COMMAND is one that a rule can list in
"commands". STACK is a stack's name, and --account and --region say where it is.

It exits with 1 if the request is refused.`,
		Example: `  slipway policy explain arn:aws:iam::111122223333:role/developer deploy web-prod --account 444455556666

  # Try a file before you store it
  slipway policy explain inbox/web deploy web-prod --option noRollback --file policy.json`,
		Args:              argumentsBetween(3, 3),
		ValidArgsFunction: cobra.NoFileCompletions,
		RunE: func(cmd *cobra.Command, args []string) (err error) {
			ctx := cmd.Context()
			ask := admission.Ask{Command: runlog.Command(args[1]), Role: role}
			if ask.Options, err = policyfile.Options(args[1], options); err != nil {
				return usage(err.Error(), "docs/reference/admission.md lists the commands and options of rules.")
			}
			if ask.Command == runlog.CommandPlan || ask.Command == runlog.CommandCancel {
				ask.Of = runlog.CommandDeploy
			}
			return env.withPolicy(ctx, global, func(stored *storedPolicy) error {
				policy, err := env.policyToExplain(ctx, stored, file)
				if err != nil {
					return err
				}
				if ask.Who, err = stored.directory.Who(ctx, args[0]); err != nil {
					return err
				}
				ask.Own = stored.target.Account
				ask.Stack = runlog.StackRef{Name: state.OutermostStack(args[2]), Account: cmp.Or(global.Account, ask.Own), Region: cmp.Or(global.Region, stored.region)}
				doc := explanationOf(policy, ask)
				if env.json {
					err = views.WriteJSON(env.streams.Out, doc)
				} else {
					env.streams.Explanation(doc)
				}
				if err == nil && !doc.Allowed {
					return exitError{exitFailed}
				}
				return err
			})
		},
	}
	grouped(cmd.Flags(), groupSelection, func(fs *pflag.FlagSet) {
		fs.StringSliceVar(&options, "option", nil, "`name` of an option that the request has, as in a rule's \"options\"; may be repeated")
		fs.StringVar(&role, "role", "", "`ARN` of the execution role that the request names")
		fs.StringVar(&file, "file", "", "use the policy in this `file` instead of the stored one")
	})
	jsonFlag(cmd, new(bool), "print one JSON document")
	return cmd
}

// policyToExplain returns the stored policy. If a file is given, it returns the policy that `slipway policy put` would store for that
// file.
func (env *environment) policyToExplain(ctx context.Context, stored *storedPolicy, file string) (admission.Policy, error) {
	body, warnings, err := stored.inForce()
	if file == "" {
		env.streams.Diagnostics(warnings)
	} else if body, err = readAdmissionPolicy(ctx, file); err == nil {
		body, err = stored.directory.Resolve(ctx, body)
	}
	if err != nil {
		return admission.Policy{}, err
	}
	policy, found := policyfile.Check(body, stored.target)
	return policy, errorsOf(found).Err()
}

func explanationOf(policy admission.Policy, ask admission.Ask) views.ExplanationDocument {
	doc := views.ExplanationDocument{
		Caller: ask.Who.String(), Command: string(ask.Command), Stack: ask.Stack.Name, Account: ask.Stack.Account, Region: ask.Stack.Region,
		Rules: []views.ExplainedRule{},
	}
	for i, reason := range policy.Explain(ask) {
		rule := policy.Rules[i]
		doc.Rules = append(doc.Rules, views.ExplainedRule{Name: rule.Name, Allowed: reason == "", Reason: reason})
		if reason != "" || doc.Allowed {
			continue
		}
		doc.Allowed = true
		doc.Rule = i + 1
	}
	for _, a := range policy.Approvals(ask) {
		if policyfile.Changes(doc.Command) {
			doc.Approval = &views.ExplainedApproval{By: a.By, When: a.When}
			doc.Approvals = append(doc.Approvals, *doc.Approval)
		}
	}
	if role, _ := policy.Decide(ask); role != nil {
		doc.Role = role.ARN
	}
	return doc
}
