package diff

import (
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/state"
)

// Broadening is an IAM or security group change that may grant more access than before. Adding a statement, managed policy, group
// membership or security group rule is such a change, and so is attaching one of these to a new target. Removing a Deny or a permissions
// boundary also counts.
type Broadening struct {
	// LogicalID identifies the resource that grants the access.
	LogicalID string `json:"logicalId"`
	Type      string `json:"type"`
	// Allows describes the permission, such as "sqs:SendMessage", "policy arn:…" or "ingress tcp 443". The form "not: s3:*" means every action
	// except s3:*.
	Allows string `json:"allows"`
	// To is the principal of a statement, or the peer of a security group rule. It is empty for an identity-based policy.
	To string `json:"to,omitempty"`
	// On is the resource that the permission applies to.
	On string `json:"on,omitempty"`
	// If holds the permission's conditions.
	If string `json:"if,omitempty"`
	// Holder lists what the policy or rule is attached to, such as "Roles: deployer" or "GroupId: sg-1". It includes only the roles, groups
	// and other targets whose access changes. It is empty for an inline policy or rule, which applies to the resource that declares it.
	Holder string `json:"holder,omitempty"`
}

// Broadened returns the permissions that the changes add, compared with the stack's state. The result is in the order of the changes. The
// last parameter holds the desired properties by logical ID, with secrets masked.
//
// Broadened does not evaluate policies. Like the CDK, it compares whole statements and rules, so removing an action from a statement makes
// the statement count as new. A grant that can't be compared before the deploy also counts as new. See
// internal/tools/difforacle/decisions.md for how the results are checked against the CDK.
func Broadened(changes []Change, rec *state.Record, desired map[string]map[string]any) []Broadening {
	var out []Broadening
	reader := &accessReader{rec: rec}
	for _, c := range changes {
		if c.RecordOnly || c.Action == ActionNone {
			continue
		}
		var before, after access
		if rec != nil && rec.Resources[c.LogicalID] != nil {
			before = reader.read(rec.Resources[c.LogicalID].ResourceType, rec.Resources[c.LogicalID].Properties)
		}
		if c.Action == ActionDelete {
			// Deleting a resource broadens access if the resource has a restriction, such as a Deny. Two kinds of deletion are skipped.
			//
			// A retained resource stays in AWS, so its restrictions still apply. That is not so if another resource overwrites it (HeldBy).
			//
			// The old resource from an earlier replacement (Leftover) was already checked when it was replaced. The state no longer has its
			// properties.
			if c.Retain && c.HeldBy == "" || c.Leftover != "" {
				continue
			}
			before.boundaries = nil
		} else {
			after = reader.read(c.Type, desired[c.LogicalID])
		}
		if c.Action == ActionReplace {
			// A replacement is a new resource. The permissions of its inline policies and rules therefore count as new, even if they are the
			// same.
			before.grants = slices.DeleteFunc(before.grants, func(e accessEntry) bool { return len(e.targets) == 0 })
		}
		secretChanged := slices.ContainsFunc(c.Changes, func(pc PropertyChange) bool { return hasMask(pc.Old) || hasMask(pc.New) })
		for _, b := range slices.Concat(
			unmatched(after.grants, before.grants, secretChanged),
			unmatched(before.limits, after.limits, secretChanged),
			unmatched(before.boundaries, after.boundaries, secretChanged),
		) {
			b.LogicalID = c.LogicalID
			b.Type = c.Type
			out = append(out, b)
		}
	}
	return out
}

// unmatched returns the policy statements and security group rules that are in entries but not in others. It also returns one that is in
// both if, in entries, it is attached to an additional target, such as another role.
//
// Every secret is masked as "***", so the values can't show that a secret differs. If secretChanged is true, masked values never match.
func unmatched(entries, others []accessEntry, secretChanged bool) []Broadening {
	comparable := func(text string) bool {
		return !strings.Contains(text, dynamicReference) && !(secretChanged && strings.Contains(text, Mask))
	}
	// All statements and rules of one resource are attached to the same targets, such as the same roles. It is therefore enough to collect
	// the targets of others[0].
	keys := map[string]bool{}
	targets := map[string]bool{}
	for _, e := range others {
		keys[e.key] = comparable(e.key)
	}
	if len(others) > 0 {
		for _, target := range others[0].targets {
			targets[target] = comparable(target)
		}
	}
	var out []Broadening
	for _, e := range entries {
		affected := e.targets
		if keys[e.key] {
			if affected = slices.DeleteFunc(slices.Clone(affected), func(target string) bool { return targets[target] }); len(affected) == 0 {
				continue
			}
		}
		e.Holder = strings.Join(affected, ", ")
		out = append(out, e.Broadening)
	}
	return out
}

func hasMask(v any) bool { return strings.Contains(readable(v), Mask) }
