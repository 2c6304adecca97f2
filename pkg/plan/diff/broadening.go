package diff

import (
	"encoding/json"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/lib/jsonvalue"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/template/intrinsic"
)

// Broadening is an IAM or security group change that may grant more access than before. Adding a statement, managed policy, group
// membership or security group rule is such a change, and so is attaching one of these to a new target. Removing a Deny or a permissions
// boundary also counts, and so does losing a setting that guards access, such as a login or a firewall.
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
	// Note is set if the access only grows because the update overwrites a change that was made outside Slipway.
	Note string `json:"note,omitempty"`
}

// Broadened returns the statements and rules through which the changes add permissions, compared with the stack's state. The result is in
// the order of the changes. The last parameter holds the desired properties by logical ID, with secrets masked.
//
// A statement or rule is listed whole, unless the old ones provably allow everything that it allows. Those include the grants that another
// changed resource gives up for the same role, function or security group. [AccessChanges] says which part of it is new. A grant that can't
// be compared before the deploy counts as new. See internal/tools/difforacle/decisions.md for how the results are checked against the CDK.
func Broadened(changes []Change, rec *state.Record, desired map[string]map[string]any) []Broadening {
	var out []Broadening
	all := transitionsOf(changes, rec, func(id string) map[string]any { return withoutDrafts(desired[id]) })
	for _, t := range all.list {
		for _, gain := range all.gains(t) {
			out = append(out, t.broadening(gain))
		}
	}
	return out
}

func (t transition) broadening(gain remainder) Broadening {
	b := gain.entry.Broadening
	b.LogicalID = t.LogicalID
	b.Type = t.Type
	b.Holder = strings.Join(gain.targets, ", ")
	return b
}

// withoutDrafts keeps the texts of a Broadening in the form that users' policies expect: an unknown value is one placeholder.
func withoutDrafts(properties map[string]any) map[string]any {
	return jsonvalue.Map(properties, func(leaf any) any {
		if unknown, ok := leaf.(intrinsic.Unknown); ok {
			return intrinsic.Unknown{Refs: unknown.Refs}
		}
		return leaf
	}).(map[string]any)
}

// transition is the access that one resource defines before and after its change.
type transition struct {
	Change
	before, after access
	// opened has the guards that the change turns off.
	opened []remainder
}

// transitions are those of one stack.
type transitions struct {
	list []transition
	// had and has list the grants before and after the changes. With them, a grant that only moves is neither gained nor lost.
	had, has grantIndex
}

func transitionsOf(changes []Change, rec *state.Record, desired func(logicalID string) map[string]any) transitions {
	var list []transition
	reader := &accessReader{rec: rec}
	webACLs := firewallsOf(changes, rec, desired)
	ending := endingIn(changes, rec)
	egress := egressRules{changes: changes, rec: rec, desired: desired}
	for _, c := range changes {
		// A retained resource stays in AWS, so its statements still apply. That is not so if another resource overwrites it (HeldBy).
		//
		// The old resource from an earlier replacement (Leftover) was already checked when it was replaced. The state no longer has its
		// properties.
		stays := c.Action == ActionDelete && ((c.Retain && c.HeldBy == "") || c.Leftover != "")
		if c.RecordOnly || c.Action == ActionNone || stays {
			continue
		}
		t := transition{Change: c}
		var had map[string]any
		var physicalID string
		var route provider.Route
		if rec != nil && rec.Resources[c.LogicalID] != nil {
			was := rec.Resources[c.LogicalID]
			had = was.Properties
			physicalID = was.PhysicalID
			route = writerOf(was)
			t.before = reader.read(was.ResourceType, had)
			ending.setHolders(t.before.grants, was.ResourceType, physicalID)
			t.opened = webACLs.lost(c, was)
		}
		if c.Action == ActionDelete {
			t.before.boundaries = nil
		} else {
			wanted := desired(c.LogicalID)
			t.after = reader.read(c.Type, withOpenPolicy(c.Type, had, wanted))
			ending.setHolders(t.after.grants, c.Type, physicalID)
			t.opened = append(t.opened, lostGuards(c, had, withKept(wanted, keptSettings(c, route, had, wanted)))...)
		}
		list = append(list, egress.closing(t))
	}
	return indexed(list)
}

// withOpenPolicy returns the desired properties. If they drop or empty a policy without which the resource allows everything, it adds a
// policy that says so.
func withOpenPolicy(typ string, had, desired map[string]any) map[string]any {
	name := resourcetype.Of(typ).Access.OpenWithout
	if name == "" || isEmptyPolicy(had[name]) || !isEmptyPolicy(desired[name]) {
		return desired
	}
	everything := map[string]any{"Effect": "Allow", "Principal": "*", "Action": "*", "Resource": "*"}
	return collections.Merge(desired, map[string]any{name: map[string]any{"Statement": []any{everything}}})
}

// isEmptyPolicy reports whether a policy is absent, or is known to have no statements. It may be a JSON string.
func isEmptyPolicy(policy any) bool {
	switch policy := policy.(type) {
	case map[string]any:
		return len(jsonvalue.Items(policy["Statement"])) == 0
	case string:
		var document map[string]any
		return strings.TrimSpace(policy) == "" || (json.Unmarshal([]byte(policy), &document) == nil && isEmptyPolicy(document))
	}
	return policy == nil
}

// gains returns the grants that a change adds, and the restrictions that it removes.
func (all transitions) gains(t transition) []remainder {
	// Every secret is masked as "***", so the values can't show that a secret differs.
	secretChanged := changesSecret(t.Change)
	m := matcher{
		comparable: func(text string) bool { return isKnown(text) && !strings.Contains(text, Mask) },
		unchanged:  func(text string) bool { return isKnown(text) && (!secretChanged || !strings.Contains(text, Mask)) },
	}
	granted := t.before.grants
	if t.Action == ActionReplace {
		// A replacement is a new resource. The permissions of its inline policies and rules therefore count as new, even if they are the
		// same.
		granted = slices.DeleteFunc(slices.Clone(granted), func(e accessEntry) bool { return len(e.targets) == 0 })
	}
	if !t.after.hasDefaultEgress() {
		// The default rule may be gone already, so it covers no declared rule. A rule of another stack revokes it too, and it does not come
		// back when the last rule is removed.
		granted = withoutDefaultEgress(granted)
	}
	var elsewhere grantIndex
	if t.shares() {
		elsewhere.byTarget = all.had.byTarget
	}
	if t.receives() {
		elsewhere.byHolder = all.had.byHolder
	}
	return slices.Concat(
		t.opened,
		m.uncovered(t.after.grants, granted, elsewhere),
		m.uncovered(t.before.limits, t.after.limits, grantIndex{}),
		m.uncovered(t.before.boundaries, t.after.boundaries, grantIndex{}),
	)
}

// isKnown reports whether the text of a value determines what the deploy sends to AWS, apart from secrets.
func isKnown(text string) bool {
	return !strings.Contains(text, dynamicReference) && !strings.Contains(text, unknownPrefix)
}

func changesSecret(c Change) bool {
	return slices.ContainsFunc(c.Changes, func(pc PropertyChange) bool { return hasMask(pc.Old) || hasMask(pc.New) })
}

func hasMask(v any) bool { return strings.Contains(readable(v), Mask) }
