package installer

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/accounts/descriptor"
	"github.com/slipway-cdk/slipway/pkg/asset"
	"github.com/slipway-cdk/slipway/pkg/aws/awscall"
	"github.com/slipway-cdk/slipway/pkg/controlplane/admission"
	"github.com/slipway-cdk/slipway/pkg/controlplane/policyfile"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/setup/bootstrap"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/store/layout"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore"
)

// checkStoredPolicies stops an upgrade if the new release can't use the stored admission policy or one of its plan policies. After such an
// upgrade, the control plane would reject every deploy. A pattern that can match nothing only gets a warning.
func (in *Installation) checkStoredPolicies(ctx context.Context, objects objectstore.Store) error {
	where := "s3://" + in.bucket.Name + "/" + layout.PolicyKey
	stored, err := objects.Get(ctx, layout.PolicyKey)
	switch {
	case errors.Is(err, objectstore.ErrNotFound):
		return nil
	case awscall.Code(err) == "AccessDenied":
		in.host.Diagnostics(diag.Diagnostics{{
			Severity: diag.Warning, Code: "admission_policy_unchecked", Summary: "the stored policies were not checked", Detail: "s3:GetObject was denied for " + where,
		}}.WithNext("Run ", diag.Slipway("bootstrap").Flags("--dry-run"),
			" with that permission. A policy with an error makes the control plane refuse every deploy."))
		return nil
	case err != nil:
		return fmt.Errorf("reading %s: %w", where, err)
	}
	policy, found := policyfile.Check(stored.Body, policyfile.Target{})
	in.host.Diagnostics(policyfile.PatternWarnings(policy, in.target.Clock.Now()))

	problems := slices.DeleteFunc(found, func(d diag.Diagnostic) bool { return d.Severity != diag.Error })
	if len(problems) == 0 {
		return nil
	}
	return append(problems, diag.Diagnostic{
		Severity: diag.Error, Code: "invalid_admission_policy", Summary: "nothing was changed, because the control plane would refuse every deploy with this policy",
	}.WithNext("Get ", where, " with ", diag.Slipway("policy show"), ", correct it, store it with ",
		diag.Slipway("policy put", "FILE"), ", and repeat this command. ",
		"Before an upgrade, store it with the command line of the installed release."))
}

// lastOpenProtocol is the last protocol whose control planes admitted every caller if they had no admission policy.
const lastOpenProtocol = 8

// getsFirstPolicy reports whether a missing admission policy is written: at an installation, and for a control plane that has worked without
// one. Any other control plane has lost its policy, whose rules, approvals and freezes the first one would lift.
func (in *Installation) getsFirstPolicy() bool {
	d, installed := in.before.Descriptor(in.name)
	return !installed || d.Protocol <= lastOpenProtocol
}

// writeAdmissionPolicy writes the first admission policy (the file that says who may deploy which stacks) if it is due. If the stored policy
// has the user's own rules, it is left unchanged.
func (in *Installation) writeAdmissionPolicy(ctx context.Context, states *state.Store) error {
	if !in.getsFirstPolicy() {
		_, err := states.Objects.Get(ctx, layout.PolicyKey)
		if errors.Is(err, objectstore.ErrNotFound) {
			in.host.Diagnostics(diag.Diagnostics{admission.MissingPolicy(diag.Warning)})
		}
		if err != nil || in.opts.NoRole { // checkStoredPolicies has reported a policy that can't be read.
			return nil
		}
	}
	if in.opts.NoRole {
		_, err := bootstrap.WritePolicy(ctx, states.Objects, "")
		return err
	}

	rec, _, err := states.Load(ctx, bootstrap.RoleStackName(in.name), in.region)
	if err != nil {
		return err
	}
	role, _ := rec.Outputs["RoleArn"].(string)
	stands, err := bootstrap.WritePolicy(ctx, states.Objects, role)
	if err != nil {
		return err
	}

	if !stands {
		in.host.Notice("The policy slipway/policy.json has your own rules and was not changed. The execution role is %s.", role)
	}
	policy, unread := admission.ReadPolicy(ctx, states.Objects)
	if lacking := bootstrap.UnnamedCommands(policy); unread == nil && len(lacking) > 0 {
		in.host.Notice("Nobody can run these commands until a rule lists them in \"commands\": %s.", strings.Join(lacking, ", "))
	}
	return nil
}

// writePolicyAfterFailure writes the first policy if a failed bootstrap has deployed the control plane, but not its execution role. The next
// bootstrap would take that control plane for one that has lost its policy. If this fails too, that bootstrap names `policy put`.
func (in *Installation) writePolicyAfterFailure(ctx context.Context, states *state.Store) {
	if in.opts.DryRun || !in.getsFirstPolicy() {
		return
	}
	ctx = context.WithoutCancel(ctx)
	now, err := descriptor.ReadInstalled(ctx, states, bootstrap.StackName(in.name), in.region)
	if d, installed := now.Descriptor(in.name); err != nil || !installed || d.Protocol <= lastOpenProtocol {
		return
	}

	role := ""
	if !in.opts.NoRole {
		path := cmp.Or(in.parameter(RolePathParameter), "/")
		role = "arn:" + asset.PartitionOf(in.region) + ":iam::" + in.account + ":role" + path + bootstrap.RoleName(in.name, in.region)
	}
	_, _ = bootstrap.WritePolicy(ctx, states.Objects, role)
}
