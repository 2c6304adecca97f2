//go:build !localonly

package command

import (
	"bytes"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/slipway-cdk/slipway/cli/views"
	"github.com/slipway-cdk/slipway/pkg/controlplane/admission"
	"github.com/slipway-cdk/slipway/pkg/controlplane/policyfile"
	"github.com/slipway-cdk/slipway/pkg/engine/audit"
	"github.com/slipway-cdk/slipway/pkg/engine/run"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/store/layout"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

type policyPutFlags struct{ Yes, DryRun bool }

func newPolicyPut(inv *invocation) *cobra.Command {
	f := &policyPutFlags{}
	cmd := &cobra.Command{
		Use:   "put FILE",
		Short: "Replace the admission policy with a file",
		Long: `Put checks a file, shows how it differs from the stored admission policy, asks, and stores it. It stores nothing if
the policy or one of its plan policies has an error, or if somebody else changes the policy meanwhile. The audit
trail records each change. Put warns if a pattern of a freeze or of a rule with an approval matches no deployed stack.

In "principals", "acceptAssetsFrom", "by" and "except", the file may have the ARNs of IAM roles, users and role sessions.
Put stores their IDs, and keeps each ARN as a comment. A role that is deleted and recreated has a new ID.`,
		Example: `  slipway policy put policy.json --dry-run
  slipway policy put policy.json --yes`,
		Args: oneArgument("a FILE"),
		RunE: func(cmd *cobra.Command, args []string) error { return runPolicyPut(cmd.Context(), inv, f, args) },
	}
	grouped(cmd.Flags(), groupRun, func(fs *pflag.FlagSet) {
		fs.BoolVarP(&f.Yes, "yes", "y", false, "don't ask")
		fs.BoolVar(&f.DryRun, "dry-run", false, "show the changes and stop")
	})
	jsonFlag(cmd, new(bool), "print one JSON document")
	return cmd
}

func runPolicyPut(ctx context.Context, inv *invocation, f *policyPutFlags, args []string) (err error) {
	body, err := readAdmissionPolicy(ctx, args[0])
	if err != nil {
		return err
	}
	stored, err := openPolicy(ctx, inv)
	if err != nil {
		return err
	}
	defer stored.close(&err)
	if stored.outdated != nil {
		return stored.outdated
	}
	return putPolicy(ctx, inv, stored, body, *f)
}

func putPolicy(ctx context.Context, inv *invocation, stored *storedPolicy, file []byte, f policyPutFlags) error {
	// Check the file once before its ARNs are resolved, so that the positions in errors match the user's file.
	stored.target.Strict = true
	stored.target.Now = inv.Clock.Now()
	asWritten := stored.target
	asWritten.Unstored = true
	if _, found := policyfile.Check(file, asWritten); found.HasErrors() {
		return append(errorsOf(found), diag.Diagnostic{
			Severity: diag.Error, Code: "invalid_admission_policy", Summary: "nothing was stored",
			Next: "Correct the file, and repeat the command.",
		})
	}
	body, err := stored.directory.Resolve(ctx, file)
	if err != nil {
		return err
	}
	body = policyfile.KeepNames(body, stored.body)
	policy, found := policyfile.Check(body, stored.target)
	if found.HasErrors() {
		return found
	}
	found = append(found, policyfile.Undeployed(policy, stored.target.Now, func() ([]addrs.StackRef, error) { return stored.deployed(ctx) })...)

	doc := views.PolicyDocument{Location: stored.location, Changes: policyfile.Diff(stored.body, body), Warnings: found}
	to := inv.Streams.Out
	if inv.json {
		to = inv.Streams.Err
	}
	inv.Streams.PolicyChanges(to, doc.Changes)
	inv.Streams.Diagnostics(doc.Warnings)
	switch {
	case len(doc.Changes) == 0:
		inv.Streams.Notice("There is nothing to change.")
	case !f.DryRun:
		if !f.Yes {
			if err := confirm(ctx, inv.Streams, "Replace "+stored.location+"?"); err != nil {
				return err
			}
		}
		if err := stored.replace(ctx, body); err != nil {
			return err
		}
		doc.Stored = true
		effect := "It applies to new requests."
		if !stored.enforced {
			effect = "Only a control plane enforces it, so deploys without one ignore its rules and freezes."
		}
		inv.Streams.Notice("Stored %s. %s", stored.location, effect)
		unrecorded := auditPolicy(ctx, inv, stored, body)
		inv.Streams.Diagnostics(unrecorded)
		doc.Warnings = append(doc.Warnings, unrecorded...)
	}
	if inv.json {
		return writePolicy(inv.Streams, doc, body)
	}
	return nil
}

// storeRules replaces the stored rules whose names are owned, and records that in the audit trail. It prints no rule, because a rule has
// external IDs.
func storeRules(ctx context.Context, inv *invocation, stored *storedPolicy, owned func(string) bool, rules []admission.Rule, at policyfile.Place) error {
	body, err := policyfile.ReplaceRules(stored.body, owned, rules, at)
	if err != nil {
		return err
	}
	if body, err = stored.directory.Resolve(ctx, body); err != nil || bytes.Equal(body, stored.body) {
		return err
	}
	if _, found := policyfile.Check(body, stored.target); found.HasErrors() {
		return errorsOf(found)
	}

	if err := stored.replace(ctx, body); err != nil {
		return err
	}
	inv.Streams.Notice("Stored %s.", stored.location)
	inv.Streams.Diagnostics(auditPolicy(ctx, inv, stored, body))
	return nil
}

// auditPolicy writes an audit record that says who has stored an admission policy. The record has the policy's SHA-256 digest and version ID
// but not its text, because every user of the control plane can read the audit trail.
func auditPolicy(ctx context.Context, inv *invocation, stored *storedPolicy, body []byte) diag.Diagnostics {
	now := inv.Clock.Now()
	id := run.NewRunID(now)
	ctx = context.WithoutCancel(ctx)
	version, warnings := stored.versionOf(ctx, body)
	err := audit.Write(ctx, stored.objects, runlog.Header{
		RunID: id, Root: id, Kind: runlog.KindDeployment, Command: audit.PolicyPut, Result: runlog.ResultSucceeded,
		CreatedAt: now, StartedAt: now, FinishedAt: now,
		Audit: &runlog.Audit{
			Principal: stored.principal, Name: caller(inv.Getenv), Assembly: fmt.Sprintf("%x", sha256.Sum256(body)), PolicyVersion: version,
		},
	})
	if err == nil {
		return warnings
	}
	return diag.Diagnostics{{
		Severity: diag.Warning, Code: "audit_not_recorded", Summary: "the change is not in the audit trail", Detail: err.Error(),
		Next: "Allow s3:PutObject on " + audit.Prefix + "* in the state bucket.",
	}}
}

// versionOf returns the S3 version ID of the policy that has just been stored. It returns "" if the bucket keeps no versions, or if somebody
// has replaced the policy since.
func (p *storedPolicy) versionOf(ctx context.Context, body []byte) (string, diag.Diagnostics) {
	bucket := p.objects.Versioning()
	if bucket == nil {
		return "", nil
	}

	versions, err := bucket.Versions(ctx, layout.PolicyKey)
	if denied, ok := errors.AsType[*objectstore.DeniedError](err); ok {
		return "", diag.Diagnostics{{
			Severity: diag.Warning, Code: "audit_not_recorded", Summary: "the audit record lacks the policy's version ID",
			Detail: denied.Action + " is denied", Next: "Allow " + denied.Action + " on the state bucket.",
		}}
	}
	if err != nil || len(versions) == 0 || versions[0].ID == objectstore.UnversionedID {
		return "", nil
	}

	if now, err := p.objects.Get(ctx, layout.PolicyKey); err != nil || !bytes.Equal(now.Body, body) {
		return "", nil
	}
	return versions[0].ID, nil
}
