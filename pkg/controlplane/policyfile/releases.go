package policyfile

import (
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/controlplane/admission"
	"github.com/slipway-cdk/slipway/pkg/engine/freeze"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/version"
)

// ReleasedCommands returns the commands that release 0.2.0 supports, in the order in which that release's initial admission policy lists
// them.
func ReleasedCommands() []string {
	return strings.Fields(`deploy destroy rollback plan cancel approve drift drift-accept drift-revert events events-prune export import
		migrate orphan refactor scrub state-mv state-pull state-push state-rm`)
}

const releasedOptions = "* forceStatefulRecreation replace removeProtection deleteRetained skipFinalSnapshot force recreateVia noRollback"

// unknownTo returns an error if a policy uses a key or a value that the target's release does not support yet. body is the
// policy's file.
func unknownTo(t Target, p admission.Policy, body []byte) diag.Diagnostics {
	release := t.Release
	var unknown []string
	if len(p.CloudFormation) > 0 && version.Older(release, "0.4.0-dev") {
		unknown = append(unknown, `"cloudFormation"`)
	}
	inDays := func(r admission.Rule) bool { return r.Approval != nil && strings.Contains(r.Approval.Expires, "d") }
	if slices.ContainsFunc(p.Rules, inDays) && version.Older(release, "0.4.0-dev") {
		unknown = append(unknown, `days in "expires"`)
	}
	byName := func(r admission.Rule) bool {
		return slices.ContainsFunc(r.Roles, func(role admission.Role) bool { return role.Name != "" })
	}
	if slices.ContainsFunc(p.Rules, byName) && version.Older(release, "0.4.0-dev") {
		unknown = append(unknown, `"name" in "roles"`)
	}
	if slices.ContainsFunc(p.Rules, func(r admission.Rule) bool { return r.Previews != nil }) && version.Older(release, "0.4.0-dev") {
		unknown = append(unknown, `"previews"`)
	}
	ifStateful := func(r admission.Rule) bool { return r.Approval != nil && slices.Contains(r.Approval.When, "stateful") }
	if slices.ContainsFunc(p.Rules, ifStateful) && version.Older(release, "0.5.0-dev") {
		unknown = append(unknown, `"stateful" in "when"`)
	}
	if slices.ContainsFunc(p.Rules, func(r admission.Rule) bool { return len(r.AcceptAssetsFrom) > 0 }) && version.Older(release, "0.6.0-dev") {
		unknown = append(unknown, `"acceptAssetsFrom"`)
	}
	if slices.ContainsFunc(p.Rules, func(r admission.Rule) bool { return slices.Contains(r.Commands, "*") }) && version.Older(release, "0.8.0-dev") {
		unknown = append(unknown, `"*" in "commands"`)
	}
	if hasFreezes(body) && version.Older(release, "0.10.0-dev") {
		unknown = append(unknown, `"freezes"`)
	}
	looseTimes := func(f freeze.Freeze) bool { return standardTime(f.From) != f.From || standardTime(f.Until) != f.Until }
	if slices.ContainsFunc(p.Freezes, looseTimes) && !t.Unstored && version.Older(release, "0.11.0-dev") {
		unknown = append(unknown, "times that are not in RFC 3339, which `slipway policy put FILE` converts")
	}
	// note records that the policy uses a key or value that was added in release 0.3.0.
	note := func(used bool, name string) {
		if used && version.Older(release, "0.3.0-dev") && !slices.Contains(unknown, `"`+name+`"`) {
			unknown = append(unknown, `"`+name+`"`)
		}
	}
	note(len(p.CloudControl) > 0, "cloudControl")
	for _, r := range p.Rules {
		note(r.Approval != nil, "approval")
		note(slices.ContainsFunc(r.Roles, func(role admission.Role) bool { return role.SourceIdentity }), "sourceIdentity")
		for _, command := range r.Commands {
			note(command != "*" && !slices.Contains(ReleasedCommands(), command), command)
		}
		for _, option := range r.Options {
			note(!slices.Contains(strings.Fields(releasedOptions), option), option)
		}
	}
	if len(unknown) == 0 {
		return nil
	}
	return diag.Diagnostics{{
		Severity: diag.Error, Code: "control_plane_outdated", Summary: "a control plane of release " + release + " can't use the admission policy",
		Detail: "that release does not know " + strings.Join(unknown, ", "), Next: "Remove these from the policy, or use a newer control plane.",
	}}
}
