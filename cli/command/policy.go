//go:build !localonly

package command

import (
	"context"
	"encoding/json"

	"github.com/spf13/cobra"

	"github.com/slipway-cdk/slipway/cli/views"
	"github.com/slipway-cdk/slipway/pkg/controlplane/admission"
	"github.com/slipway-cdk/slipway/pkg/controlplane/policyfile"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/input"
	"github.com/slipway-cdk/slipway/pkg/lib/limits"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
)

func newPolicy(inv *invocation) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "policy",
		Short: "Show, check, replace and explain the admission policy",
		Long: `Policy works on the admission policy, which decides who may deploy what through a control plane. These commands are
for an administrator with access to the state bucket. They use the control plane's bucket, or with --direct or
--state-bucket the one that --direct uses.`,
		Example: `  slipway policy show > policy.json
  slipway policy put policy.json`,
	}
	subcommandsOnly(cmd)
	cmd.AddCommand(newPolicyShow(inv), newPolicyCheck(inv), newPolicyPut(inv), newPolicyExplain(inv))
	return cmd
}

func newPolicyShow(inv *invocation) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "show",
		Short: "Print the admission policy",
		Long: `Show prints the admission policy as it is stored, with its comments. If there is none, it warns, and prints the policy
that the control plane then applies.`,
		Example: `  slipway policy show > policy.json`,
		Args:    noArguments,
		RunE:    func(cmd *cobra.Command, _ []string) error { return runPolicyShow(cmd.Context(), inv) },
	}
	jsonFlag(cmd, new(bool), "print one JSON document")
	return cmd
}

func runPolicyShow(ctx context.Context, inv *invocation) (err error) {
	stored, err := openPolicy(ctx, inv)
	if err != nil {
		return err
	}
	defer stored.close(&err)
	body, warnings, err := stored.inForce()
	if err != nil {
		return err
	}
	inv.Streams.Diagnostics(warnings)
	if inv.json {
		return writePolicy(inv.Streams, views.PolicyDocument{Location: stored.location, Warnings: warnings}, body)
	}
	return views.WriteStored(inv.Streams.Out, body)
}

func newPolicyCheck(inv *invocation) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "check [FILE]",
		Short: "Check the admission policy, or a file",
		Long: `Check finds the errors in an admission policy and in its plan policies. A freeze or a rule with an approval that can
match no stack is an error. Check also warns of likely mistakes, such as a rule that lets callers avoid the approval of
another one. Without a FILE it checks the stored policy. With a FILE it needs no credentials.

It exits with 1 if the policy is missing or has an error. Warnings alone are not a failure.`,
		Example: `  slipway policy check
  slipway policy check policy.json`,
		Args: argumentsBetween(0, 1),
		RunE: func(cmd *cobra.Command, args []string) error { return runPolicyCheck(cmd.Context(), inv, args) },
	}
	jsonFlag(cmd, new(bool), "print one JSON document")
	return cmd
}

func runPolicyCheck(ctx context.Context, inv *invocation, args []string) (err error) {
	if len(args) == 1 {
		body, err := readAdmissionPolicy(ctx, args[0])
		if err != nil {
			return err
		}
		return reportPolicy(inv, args[0], body, policyfile.Target{Unstored: true}, nil)
	}
	stored, err := openPolicy(ctx, inv)
	if err != nil {
		return err
	}
	defer stored.close(&err)
	if !stored.exists {
		return diag.Diagnostics{admission.MissingPolicy(diag.Error)}
	}

	body := stored.body
	warnings := stored.directory.Outdated(ctx, body)
	if policy, err := admission.ParsePolicy(body); err == nil { // reportPolicy reports the error.
		deployed := func() ([]addrs.StackRef, error) { return stored.deployed(ctx) }
		warnings = append(warnings, policyfile.Undeployed(policy, inv.Clock.Now(), deployed)...)
	}
	return reportPolicy(inv, stored.location, body, stored.target, warnings)
}

// reportPolicy checks a policy and prints the result.
func reportPolicy(inv *invocation, location string, body []byte, target policyfile.Target, warnings diag.Diagnostics) error {
	target.Strict = true
	target.Now = inv.Clock.Now()
	_, found := policyfile.Check(body, target)
	if found = append(warnings, found...); found.HasErrors() {
		return found
	}
	inv.Streams.Diagnostics(found)
	if inv.json {
		return writePolicy(inv.Streams, views.PolicyDocument{Location: location, Warnings: found}, body)
	}
	inv.Streams.Text("%s has no errors.", location)
	return nil
}

// writePolicy adds the policy in body to doc, and prints doc as JSON.
func writePolicy(streams *views.Streams, doc views.PolicyDocument, body []byte) (err error) {
	if doc.Policy, err = input.JSON(body); err != nil {
		return diag.Diagnostics{{
			Severity: diag.Error, Code: "invalid_admission_policy", Summary: doc.Location + " is not valid JSON", Detail: err.Error(),
			Next: "Leave out --json to print it as it is.",
		}}
	}
	return views.WriteJSON(streams.Out, doc)
}

// inForce returns the admission policy that the control plane enforces. It also returns a warning if no policy is stored.
func (p *storedPolicy) inForce() ([]byte, diag.Diagnostics, error) {
	if p.exists {
		return p.body, nil, nil
	}
	body, err := json.MarshalIndent(admission.Closed(), "", "  ")
	return append(body, '\n'), diag.Diagnostics{admission.MissingPolicy(diag.Warning)}, err
}

func readAdmissionPolicy(ctx context.Context, path string) ([]byte, error) {
	body, err := input.FileOrPipe(ctx, path, limits.Settings)
	if err != nil {
		return nil, diag.Diagnostics{{
			Severity: diag.Error, Code: "file_unreadable", Summary: path + " can't be read", Detail: err.Error(),
		}}.WithNext(diag.Slipway("policy show"), " prints the stored policy.")
	}
	return body, nil
}
