package diff

import (
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/state"
)

// Broadening is an IAM or security group change that may allow more than before: a new statement, managed policy, group membership or
// security group rule, a new attachment of one of these, or a Deny or permissions boundary that is removed.
type Broadening struct {
	// LogicalID is the resource that allows it.
	LogicalID string `json:"logicalId"`
	Type      string `json:"type"`
	// Allows is the permission, such as "sqs:SendMessage", "not: s3:*" for every other action, "policy arn:…" or "ingress tcp 443".
	Allows string `json:"allows"`
	// To is the principal or the peer. It is empty in an identity policy.
	To string `json:"to,omitempty"`
	// On is the resource that the permission applies to, and If has its conditions.
	On string `json:"on,omitempty"`
	If string `json:"if,omitempty"`
	// Holder names what the policy or rule is attached to, by the properties that say so: "Roles: deployer", "GroupId: sg-1". It lists only
	// the holders for which something changes, and is empty where the resource itself is the holder.
	Holder string `json:"holder,omitempty"`
}

// Broadened lists the permissions that the changes add to those in the stack's state, in the order of the changes. desired has the
// desired properties by logical ID, with secrets masked.
//
// It does not evaluate policies. Like the CDK, it compares whole statements and rules, so a statement that loses one of its actions is a new
// statement. A grant that can't be compared before the deploy counts as new.
// internal/tools/difforacle/decisions.md says how this is checked against the CDK.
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
			// The state's entry does not describe a leftover. Its limits were compared when it was replaced.
			// A policy whose slot another resource takes over is overwritten, so its limits end although nothing is deleted.
			if c.Retain && c.HeldBy == "" || c.Leftover != "" {
				continue
			}
			before.boundaries = nil
		} else {
			after = reader.read(c.Type, desired[c.LogicalID])
		}
		if c.Action == ActionReplace {
			// The replacement is a different resource, so its inline grants count as new.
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

// unmatched returns the entries that others lacks, or has for fewer targets. Two masked values look the same, so they match only if no
// secret of the resource changes.
func unmatched(entries, others []accessEntry, secretChanged bool) []Broadening {
	comparable := func(text string) bool {
		return !strings.Contains(text, dynamicReference) && !(secretChanged && strings.Contains(text, Mask))
	}
	// All entries of a resource have the same targets.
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
