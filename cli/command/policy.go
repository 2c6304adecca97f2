//go:build !localonly

package command

import (
	"context"
	"encoding/json"

	"github.com/spf13/cobra"

	"github.com/slipway-cdk/slipway/cli/views"
	"github.com/slipway-cdk/slipway/internal/feature/policyfile"
	"github.com/slipway-cdk/slipway/pkg/admission"
	"github.com/slipway-cdk/slipway/pkg/diag"
	"github.com/slipway-cdk/slipway/pkg/input"
	"github.com/slipway-cdk/slipway/pkg/limits"
)

func newPolicy(env *environment, global *globalFlags) *cobra.Command {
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
	cmd.AddCommand(newPolicyShow(env, global), newPolicyCheck(env, global), newPolicyPut(env, global), newPolicyExplain(env, global))
	return cmd
}

func newPolicyShow(env *environment, global *globalFlags) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "show",
		Short: "Print the admission policy",
		Long: `Show prints the admission policy as it is stored, with its comments. If there is none, it warns, and prints the policy
that the control plane then applies.`,
		Example: `  slipway policy show > policy.json`,
		Args:    noArguments,
		RunE: func(cmd *cobra.Command, _ []string) error {
			return env.withPolicy(cmd.Context(), global, func(stored *storedPolicy) error {
				body, warnings, err := stored.inForce()
				if err != nil {
					return err
				}
				env.streams.Diagnostics(warnings)
				if env.json {
					return env.writePolicy(views.PolicyDocument{Location: stored.location, Warnings: warnings}, body)
				}
				return views.WriteStored(env.streams.Out, body)
			})
		},
	}
	jsonFlag(cmd, new(bool), "print one JSON document")
	return cmd
}

func newPolicyCheck(env *environment, global *globalFlags) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "check [FILE]",
		Short: "Check the admission policy, or a file",
		Long: `Check finds the errors in an admission policy and in its plan policies. It also warns of likely mistakes, such as a
rule that lets callers avoid the approval of another one. Without a FILE it checks the stored policy. With a FILE it
needs no credentials.

It exits with 1 if the policy can't be used. Warnings alone are not a failure.`,
		Example: `  slipway policy check
  slipway policy check policy.json`,
		Args: argumentsBetween(0, 1),
		RunE: func(cmd *cobra.Command, args []string) error {
			if len(args) == 1 {
				body, err := readAdmissionPolicy(cmd.Context(), args[0])
				if err != nil {
					return err
				}
				return env.reportPolicy(args[0], body, policyfile.Target{}, nil)
			}
			return env.withPolicy(cmd.Context(), global, func(stored *storedPolicy) error {
				body, warnings, err := stored.inForce()
				if err != nil {
					return err
				}
				return env.reportPolicy(stored.location, body, stored.target, warnings)
			})
		},
	}
	jsonFlag(cmd, new(bool), "print one JSON document")
	return cmd
}

// reportPolicy checks a policy and prints the result.
func (env *environment) reportPolicy(location string, body []byte, target policyfile.Target, warnings diag.Diagnostics) error {
	target.Strict = true
	_, found := policyfile.Check(body, target)
	if found = append(warnings, found...); found.HasErrors() {
		return found
	}
	env.streams.Diagnostics(found)
	if env.json {
		return env.writePolicy(views.PolicyDocument{Location: location, Warnings: found}, body)
	}
	env.streams.Text("%s has no errors.", location)
	return nil
}

// writePolicy adds the policy in body to doc, and prints doc as JSON.
func (env *environment) writePolicy(doc views.PolicyDocument, body []byte) (err error) {
	if doc.Policy, err = input.JSON(body); err != nil {
		return diag.Diagnostics{{Severity: diag.Error, Summary: doc.Location + " is not valid JSON", Detail: err.Error(), Next: "Leave out --json to print it as it is."}}
	}
	return views.WriteJSON(env.streams.Out, doc)
}

// inForce returns the admission policy that the control plane enforces. It also returns a warning if no policy is stored.
func (p *storedPolicy) inForce() ([]byte, diag.Diagnostics, error) {
	if p.exists {
		return p.body, nil, nil
	}
	body, err := json.MarshalIndent(admission.Open(), "", "  ")
	return append(body, '\n'), diag.Diagnostics{policyfile.Missing()}, err
}

func readAdmissionPolicy(ctx context.Context, path string) ([]byte, error) {
	body, err := input.FileOrPipe(ctx, path, limits.Settings)
	if err != nil {
		return nil, diag.Diagnostics{{Severity: diag.Error, Summary: path + " can't be read", Detail: err.Error(), Next: "`slipway policy show` prints the stored policy."}}
	}
	return body, nil
}
