//go:build !localonly

package command

import (
	"cmp"
	"context"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/slipway-cdk/slipway/cli/views"
	"github.com/slipway-cdk/slipway/pkg/controlplane/admission"
	"github.com/slipway-cdk/slipway/pkg/controlplane/policyfile"
	"github.com/slipway-cdk/slipway/pkg/engine/freeze"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// policyExplainFlags are the flags of `slipway policy explain`.
type policyExplainFlags struct {
	Options []string
	File    string
	Role    string
}

func newPolicyExplain(inv *invocation) *cobra.Command {
	f := &policyExplainFlags{}
	cmd := &cobra.Command{
		Use:   "explain CALLER COMMAND STACK",
		Short: "Explain why the admission policy allows or refuses a request",
		Long: `Explain says for each rule why it does or does not allow a request, and which execution role and approval the request
gets. The first rule that allows a request decides, unless a freeze is in force for the stack now.

CALLER is the ID or the ARN of an IAM role, user or role session, or inbox/NAME. COMMAND is one that a rule can list in
"commands". STACK is a stack's name, and not its construct path. --account and --region say where it is.

It exits with 1 if the request is refused.`,
		Example: `  slipway policy explain arn:aws:iam::111122223333:role/developer deploy web-prod --account 444455556666

  # Try a file before you store it
  slipway policy explain inbox/web deploy web-prod --option noRollback --file policy.json`,
		Args:              argumentsBetween(3, 3),
		ValidArgsFunction: cobra.NoFileCompletions,
		RunE:              func(cmd *cobra.Command, args []string) error { return runPolicyExplain(cmd.Context(), inv, f, args) },
	}
	grouped(cmd.Flags(), groupSelection, func(fs *pflag.FlagSet) {
		fs.StringSliceVar(&f.Options, "option", nil, "`name` of an option that the request has, as in a rule's \"options\"; may be repeated")
		fs.StringVar(&f.Role, "role", "", "`ARN` of the execution role that the request names")
		fs.StringVar(&f.File, "file", "", "use the policy in this `file` instead of the stored one")
	})
	jsonFlag(cmd, new(bool), "print one JSON document")
	return cmd
}

func runPolicyExplain(ctx context.Context, inv *invocation, f *policyExplainFlags, args []string) (err error) {
	ask := admission.Ask{Command: runlog.Command(args[1]), Role: f.Role}
	if ask.Options, err = policyfile.Options(args[1], f.Options); err != nil {
		return usage(err.Error(), "docs/reference/admission.md lists the commands and options of rules.")
	}
	if ask.Command == runlog.CommandPlan || ask.Command == runlog.CommandCancel {
		ask.Of = runlog.CommandDeploy
	}
	stack := addrs.ParseStack(args[2])
	if stack.IsPath() {
		return pathToExplain(stack)
	}

	stored, err := openPolicy(ctx, inv)
	if err != nil {
		return err
	}
	defer stored.close(&err)
	policy, err := policyToExplain(ctx, inv.Streams, stored, f.File)
	if err != nil {
		return err
	}
	inv.Streams.Diagnostics(policyfile.PatternWarnings(policy, inv.Clock.Now()))

	if ask.Who, err = stored.directory.Who(ctx, args[0]); err != nil {
		return err
	}
	ask.Own = stored.target.Account
	ask.Stack = addrs.StackRef{
		Name: stack.Name, Account: cmp.Or(stack.Account, inv.global.Account, ask.Own), Region: cmp.Or(stack.Region, inv.global.Region, stored.region),
	}
	doc := explanationOf(policy, ask, inv.Clock.Now())
	if inv.json {
		err = views.WriteJSON(inv.Streams.Out, doc)
	} else {
		inv.Streams.Explanation(doc)
	}
	if err == nil && !doc.Allowed {
		return exitError{ExitFailed}
	}
	return err
}

// pathToExplain returns the error for a construct path. The policy does not match paths, because a caller can choose any.
func pathToExplain(stack addrs.Stack) error {
	next := diag.Say(diag.Slipway("state list"), " prints the names of the deployed stacks.")
	if name := stack.DefaultName(); name != stack.Name {
		next = diag.Say("Its name is ", name, ", unless the app sets stackName.")
	}
	return usage("policy explain needs a stack's name, and "+stack.Name+" is a construct path", next)
}

// policyToExplain returns the stored policy. If a file is given, it returns the policy that `slipway policy put` would store for that
// file.
func policyToExplain(ctx context.Context, streams *views.Streams, stored *storedPolicy, file string) (admission.Policy, error) {
	body, warnings, err := stored.inForce()
	if file == "" {
		streams.Diagnostics(append(warnings, stored.directory.Outdated(ctx, body)...))
	} else if body, err = readAdmissionPolicy(ctx, file); err == nil {
		body, err = stored.directory.Resolve(ctx, body)
	}
	if err != nil {
		return admission.Policy{}, err
	}
	policy, found := policyfile.Check(body, stored.target)
	return policy, errorsOf(found).Err()
}

func explanationOf(policy admission.Policy, ask admission.Ask, now time.Time) views.ExplanationDocument {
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

	frozen := policy.Freezes.Match(doc.Caller, []addrs.StackRef{ask.Stack}, now)
	if frozen != nil && doc.Allowed && freeze.Binds(ask.Command) {
		doc.Allowed = false
		doc.Freeze = &views.ExplainedFreeze{Reason: frozen.Reason, Until: frozen.Until}
	}
	return doc
}
