//go:build !localonly

package command

import (
	"context"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/setup/bootstrap"
	"github.com/slipway-cdk/slipway/pkg/setup/installer"
	"github.com/slipway-cdk/slipway/pkg/setup/installer/intent"
	"github.com/slipway-cdk/slipway/pkg/setup/onboarding"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// bootstrapHost prints the installer's messages and asks its questions, as the flags of bootstrap say.
type bootstrapHost struct {
	inv *invocation
	f   *bootstrapFlags
}

var _ installer.Host = bootstrapHost{}

func (h bootstrapHost) Notice(format string, args ...any) { h.inv.Streams.Notice(format, args...) }

func (h bootstrapHost) Diagnostics(list diag.Diagnostics) { h.inv.Streams.Diagnostics(list) }

func (h bootstrapHost) ShowIntent(summary intent.Summary) { h.inv.Streams.BootstrapIntent(summary) }

func (h bootstrapHost) ShowReadOnlyRole(account string, plan *onboarding.Plan) {
	h.inv.Streams.OnboardPlan(onboardDocument(account, plan))
}

func (bootstrapHost) StacksOfRun(run runlog.Header, children []runlog.Header) []string {
	return runEntry(run, children).Stacks
}

func (h bootstrapHost) ApproveStorage(ctx context.Context, summary intent.Summary) error {
	streams := h.inv.Streams

	// A script needs --yes only for the state bucket, as in earlier releases.
	inScript := !streams.InTerminal || h.f.change.JSON
	needsConsent := summary.NewBucket || (len(summary.Storage) > 0 && !inScript)
	if !needsConsent || h.f.change.Yes {
		return nil
	}

	if !streams.InTerminal {
		return diag.Diagnostics{{
			Severity: diag.Error, Code: "approval_needed", Summary: "approval is needed, but Slipway can't prompt for it", Detail: "standard input is not a terminal",
			Next: "Review the changes above, then repeat the command with --yes.",
		}}
	}
	yes, err := streams.Ask(ctx, "Create this storage?")
	if err == nil && !yes {
		return diag.Errorf("nothing was created", "it was not approved").WithCode("not_approved")
	}
	return err
}

func (h bootstrapHost) ApproveChanges(ctx context.Context, resource string) (bool, error) {
	if h.f.change.Yes || !h.inv.Streams.InTerminal {
		return h.f.change.Yes, nil
	}
	return h.inv.Streams.Ask(ctx, "Change "+resource+"?")
}

func (h bootstrapHost) ApproveReadOnlyRole(ctx context.Context) error {
	if h.f.change.Yes {
		return nil
	}
	return confirm(ctx, h.inv.Streams, "Make this change to the read-only role?")
}

func (h bootstrapHost) AskPolicies(ctx context.Context) ([]string, error) {
	needed := diag.Diagnostics{{
		Severity: diag.Error, Code: "execution_policies_needed", Summary: "the policies of the execution role are needed",
		Detail: "the control plane deploys stacks under this role, and there is no default for its permissions",
		Next:   "Name them with --execution-policy ARN, which may be repeated, or pass --no-execution-role.",
	}}
	if !h.inv.Streams.InTerminal {
		return nil, needed
	}
	line, err := h.inv.Streams.AskText(ctx, "ARNs of the IAM policies for the execution role:")
	if err != nil {
		return nil, err
	}
	policies := strings.FieldsFunc(line, func(r rune) bool { return r == ',' || r == ' ' })
	if len(policies) == 0 {
		return nil, needed
	}
	return policies, bootstrap.CheckPolicies(policies)
}

// runner returns the function that plans, approves and follows the installer's deploy or destroy like that of any other stack.
func (h bootstrapHost) runner(b *backend) installer.Runner {
	return func(ctx context.Context, r installer.Run) error {
		c := installerChange(b, r)
		c.flags = h.f.change
		if r.Command == runlog.CommandDeploy {
			c.options.AllowChange = h.f.AllowChange
		}
		return c.run(ctx)
	}
}

func installerChange(b *backend, r installer.Run) *change {
	c := &change{backend: b, desired: desired{asm: r.Assembly, stacks: r.Stacks}, command: r.Command, role: r.RoleChecks}
	c.parameters = r.Parameters
	c.options.Concurrency = defaultConcurrency
	c.options.Tags = r.Tags
	c.options.RemoveProtection = r.Command == runlog.CommandDestroy
	return c
}
