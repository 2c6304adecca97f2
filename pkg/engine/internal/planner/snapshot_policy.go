package planner

import (
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/plan/planrisk"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
)

// CloudFormation accepts the policy Snapshot for a type without snapshots, and treats it as Delete. The check
// template-snapshot-policy-on-unsupported-type-deletes of aws/aws-emulator-evaluation-suite records that. Slipway does the same only if the
// delete loses no data, because the template's author expects to keep a copy.

// PolicySnapshot is the DeletionPolicy or UpdateReplacePolicy that takes a snapshot before a resource is deleted.
const PolicySnapshot = "Snapshot"

// NeedsSnapshot reports whether the policy Snapshot applies to a type. If it does and the type has no snapshots, the executor refuses the
// delete.
func NeedsSnapshot(typeName string) bool {
	mayLoseData := planrisk.IsStateful(typeName) || resourcetype.IsCustom(typeName) || resourcetype.DeleteRisk(typeName, nil) != ""
	return provider.CanSnapshot(typeName) || mayLoseData
}

// checkSnapshots warns of each resource that has the policy Snapshot although its type has no snapshots.
func (c *comparison) checkSnapshots() (diags diag.Diagnostics) {
	for _, id := range c.template.Order {
		r := c.template.Resources[id]
		if !c.template.Live(id, c.facts.Conditions) || provider.CanSnapshot(r.Type) {
			continue
		}

		var policy string
		switch {
		case r.DeletionPolicy == PolicySnapshot:
			policy = "DeletionPolicy"
		case r.UpdateReplacePolicy == PolicySnapshot:
			policy = "UpdateReplacePolicy"
		default:
			continue
		}

		effect := "which counts as Delete"
		if NeedsSnapshot(r.Type) {
			effect = "so its delete fails unless you pass --skip-final-snapshot"
		}
		diags = append(diags, diag.Diagnostic{
			Severity: diag.Warning, LogicalID: id, Path: policy,
			Summary: r.Type + " has no snapshots", Detail: "its " + policy + " is Snapshot, " + effect,
			Next: "Choose Delete, Retain or RetainExceptOnCreate.",
		})
	}
	return diags
}
