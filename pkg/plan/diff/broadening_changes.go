package diff

import (
	"cmp"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/lib/jsonvalue"
	"github.com/slipway-cdk/slipway/pkg/lib/lazy"
	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/template/intrinsic"
)

// AccessChange says who gains or loses which actions on what. A resource of the stack is written as the CDK writes it: "${Orders.Arn}".
type AccessChange struct {
	// LogicalID identifies the resource that has the policy or rule.
	LogicalID string `json:"logicalId"`
	Type      string `json:"type"`
	// Gains is true if the access is gained, and false if it is lost.
	Gains bool `json:"gains"`
	// Who lists the identities, principals or network peers.
	Who []string `json:"who"`
	// Actions lists only what is gained or lost, such as "sqs:SendMessage", "policy arn:…" or "ingress tcp 443".
	Actions []string `json:"actions"`
	// On lists the resources that the actions apply to.
	On []string `json:"on,omitempty"`
	// If holds the conditions of the statement.
	If string `json:"if,omitempty"`
	// Note explains a change that is not simply a grant, such as "a Deny is removed", or names what remains of a lost wildcard.
	Note string `json:"note,omitempty"`
	// Setting is the path of a setting that guards access, if the gain is its loss. Who is then the resource that was guarded, and Actions
	// says what it now allows.
	Setting string `json:"setting,omitempty"`
	// Kept lists those of On for which the old policy had all of this gain by the same reference, as before the replacement of a resource.
	Kept []string `json:"kept,omitempty"`
}

// AccessChanges returns the access that the changes add, and then the access that they take away. It reads only the policies and rules
// that change, so another policy may already grant what is gained, or still grant what is lost.
//
// The first three parameters are those of [Broadened]. dependencies lists the resources that each desired resource refers to, and label
// returns the name to show for a logical ID.
func AccessChanges(
	changes []Change, rec *state.Record, desired map[string]map[string]any, dependencies map[string][]string, label func(logicalID string) string,
) []AccessChange {
	all := transitionsOf(changes, rec, func(id string) map[string]any { return desired[id] })
	var out []AccessChange
	var named []transition
	for _, t := range all.list {
		if t.before.empty() && t.after.empty() && len(t.opened) == 0 {
			continue
		}
		n := newNamer(rec, t.LogicalID, dependencies[t.LogicalID], label)
		for _, r := range all.gains(t) {
			for _, p := range r.parts {
				c := t.describe(n.entry(r.entry), n.part(p), label)
				c.Gains = true
				if r.entry.unreadable != "" {
					c.Note = "can't be compared before the deploy"
				} else if r.entry.denies() {
					c.Note = "a Deny is removed"
				}
				out = append(out, c)
			}
		}
		if len(t.before.grants) > 0 && mayHavePlaintext(t.Change, rec.Resources[t.LogicalID].Properties, desired[t.LogicalID]) {
			t.before.grants = nil // a loss would quote the old grant
		}
		named = append(named, transition{Change: t.Change, before: n.access(t.before), after: n.access(t.after)})
	}
	// Losses are found by names, and not by values. Access to a resource is then not lost merely because its ARN is unknown.
	byName := indexed(named)
	for _, t := range named {
		out = append(out, byName.losses(t, label)...)
	}
	return withoutMoves(byName.withKept(merged(out), label), label)
}

// withKept sets AccessChange.Kept. The transitions have names in place of values, so their gains are those that no new ARN explains.
func (all transitions) withKept(changes []AccessChange, label func(string) string) []AccessChange {
	type grant struct{ logicalID, condition, on string }
	gained := map[grant][]AccessChange{}
	for _, t := range all.list {
		t.Action = ActionUpdate // A Lambda permission is replaced with its function, and still grants the same.
		for _, r := range all.gains(t) {
			for _, p := range r.parts {
				c := t.describe(r.entry, p, label)
				for _, on := range c.On {
					key := grant{c.LogicalID, c.If, on}
					gained[key] = append(gained[key], c)
				}
			}
		}
	}

	for i, c := range changes {
		if !c.Gains || c.Note != "" || c.Setting != "" {
			continue
		}
		overlaps := func(other AccessChange) bool { return hasAny(c.Who, other.Who) && hasAny(c.Actions, other.Actions) }
		for _, on := range c.On {
			if !slices.ContainsFunc(gained[grant{c.LogicalID, c.If, on}], overlaps) {
				changes[i].Kept = append(changes[i].Kept, on)
			}
		}
	}
	return changes
}

// withoutMoves drops a loss that another resource of the plan grants again, although it is not a proven move, as when the holder is
// replaced. The gain stays, because the two only read alike, and says where it comes from.
func withoutMoves(changes []AccessChange, label func(string) string) []AccessChange {
	gains := map[string]int{}
	var out []AccessChange
	for _, c := range changes {
		i, regained := gains[c.key()]
		switch {
		case c.Gains:
			gains[c.key()] = len(out)
		case regained && out[i].Note == "" && out[i].LogicalID != c.LogicalID:
			out[i].Note = "until now granted by ${" + label(c.LogicalID) + "}"
			continue
		}
		out = append(out, c)
	}
	return out
}

// key is the same for changes that describe the same access.
func (c AccessChange) key() string {
	return fmt.Sprintf("%q %q %q %q %q %q", c.Who, c.Actions, c.On, c.If, c.Note, c.Setting)
}

// mayHavePlaintext reports whether a resource involves a secret that its state does not mask, as a state that cdkd has written doesn't.
func mayHavePlaintext(c Change, recorded, desired map[string]any) bool {
	masks := strings.Count(readable(recorded), Mask)
	return masks < strings.Count(readable(desired), Mask) || (masks == 0 && changesSecret(c))
}

func (a access) empty() bool { return len(a.grants)+len(a.limits)+len(a.boundaries) == 0 }

func (e accessEntry) denies() bool { return e.property != "" && strings.HasPrefix(e.Allows, lifted) }

// losses returns the grants that a change removes, and the restrictions that it adds.
func (all transitions) losses(t transition, label func(string) string) []AccessChange {
	m := byText
	elsewhere := grantIndex{byHolder: all.has.byHolder}
	if t.shares() {
		elsewhere.byTarget = all.has.byTarget
	}
	lost := slices.Concat(m.uncovered(t.before.grants, t.after.grants, elsewhere), m.uncovered(t.after.limits, t.before.limits, grantIndex{}))
	if t.Action != ActionCreate {
		lost = append(lost, m.uncovered(t.after.boundaries, t.before.boundaries, grantIndex{})...)
	}
	unreadable := collections.Set(collections.Map(t.after.grants, func(e accessEntry) string { return e.unreadable }))
	var out []AccessChange
	for _, r := range lost {
		// A policy that can't be analyzed may still grant anything. Its change is among the gains.
		if r.entry.unreadable != "" || (r.entry.property != "" && unreadable[r.entry.property]) {
			continue
		}
		for _, p := range r.parts {
			c := t.describe(r.entry, p, label)
			c.Note = m.kept(r.entry, p, t.after.grants)
			if r.entry.denies() {
				c.Note = "a new Deny"
			}
			out = append(out, c)
		}
	}
	return out
}

// kept describes what the new grants keep of a lost part, such as one action of a wildcard. It returns "" if they keep nothing.
func (m matcher) kept(lost accessEntry, p part, grants []accessEntry) string {
	lost.permission = p.permission
	var kept []string
	for _, e := range grants {
		if !m.applies(lost, e) || slices.ContainsFunc(p.targets, func(target string) bool { return !slices.Contains(e.targets, target) }) {
			continue
		}
		if in, _ := m.split(lost, e.permission); !in.empty() {
			text := strings.Join(in.actions, ", ")
			if !slices.Equal(in.who, p.who) && e.traffic != nil {
				text += " from " + strings.Join(in.who, ", ")
			}
			if !slices.Equal(in.on, p.on) {
				text += " on " + strings.Join(in.on, ", ")
			}
			if e.If != lost.If {
				text += " if " + e.If
			}
			kept = append(kept, text)
		}
	}
	if len(kept) == 0 {
		return ""
	}
	return "keeps " + strings.Join(kept, "; ")
}

// describe fills the empty terms of a part. A statement without a principal applies to what its policy is attached to. So does one with a
// principal but without a resource, such as that of a trust policy.
func (t transition) describe(e accessEntry, p part, label func(string) string) AccessChange {
	holders := p.targets
	if len(holders) == 0 {
		holders = []string{"${" + label(t.LogicalID) + "}"}
	}
	c := AccessChange{LogicalID: t.LogicalID, Type: t.Type, Who: p.who, Actions: p.actions, On: p.on, If: e.If, Setting: e.setting}
	switch noResource := p.on[0] == ""; {
	case e.setting != "" && resourcetype.FirewallTarget(t.Type) != "":
		c.Who = p.on
		c.On = nil
	case p.who[0] == "" && noResource:
		c.Who = holders
		c.On = nil
	case p.who[0] == "":
		c.Who = holders
	case noResource:
		c.On = holders
	}
	c.Who = collections.Map(c.Who, withoutKind)
	if c.On != nil {
		c.On = collections.Map(c.On, withoutKind)
	}
	return c
}

var kindOfResource = lazy.Regexp(`^[A-Z]\w*: (\$\{[^}]+\})$`)

// withoutKind shortens "Roles: ${Worker}" to "${Worker}".
func withoutKind(term string) string { return kindOfResource().ReplaceAllString(term, "$1") }

// merged joins the changes of a resource that differ only in their actions, and then those that differ only in their resources.
func merged(changes []AccessChange) []AccessChange {
	for _, field := range []func(*AccessChange) *[]string{
		func(c *AccessChange) *[]string { return &c.Actions },
		func(c *AccessChange) *[]string { return &c.On },
	} {
		var out []AccessChange
		at := map[string]int{}
		for _, c := range changes {
			rest := c
			*field(&rest) = nil
			key := fmt.Sprint(c.LogicalID, c.Gains, rest.key())
			terms := *field(&c)
			i, found := at[key]
			if !found {
				i = len(out)
				at[key] = i
				out = append(out, rest)
			}
			list := field(&out[i])
			for _, term := range terms {
				if !slices.Contains(*list, term) {
					*list = append(*list, term)
				}
			}
		}
		changes = out
	}
	return changes
}

// namer replaces the physical IDs, ARNs and unknown values in the entries of one resource with references such as "${Orders.Arn}". It knows
// only the resources that this one depends on, because resources of different types can have the same name.
type namer struct {
	label   func(logicalID string) string
	byValue map[string]string
	// aliases gives one name to references with the same value, such as the Ref and the GroupId of a security group.
	aliases map[string]string
}

func newNamer(rec *state.Record, id string, dependencies []string, label func(string) string) namer {
	n := namer{label: label, byValue: map[string]string{}, aliases: map[string]string{}}
	if rec == nil {
		return n
	}
	if was := rec.Resources[id]; was != nil {
		dependencies = slices.Concat(dependencies, was.Dependencies)
	}
	dependencies = slices.DeleteFunc(collections.SortUnique(slices.Clone(dependencies)), func(id string) bool { return rec.Resources[id] == nil })
	add := func(value, ref string) {
		if value != "" && value != Mask {
			n.byValue[value] = cmp.Or(n.byValue[value], ref)
			// Two resources can have one value, as a bucket and its policy do. Each keeps its own name.
			if owner, _, _ := strings.Cut(ref, "."); n.byValue[value] == owner || strings.HasPrefix(n.byValue[value], owner+".") {
				n.aliases[ref] = n.byValue[value]
			}
		}
	}
	for _, id := range dependencies {
		add(rec.Resources[id].PhysicalID, id)
	}
	for _, id := range dependencies {
		r := rec.Resources[id]
		for _, name := range slices.Sorted(maps.Keys(r.Attributes)) {
			// An attribute such as KmsKeyArn may be the ARN of another resource, and is then named after this one, which is still true.
			if value, _ := r.Attributes[name].(string); value == r.PhysicalID || strings.HasPrefix(value, "arn:") {
				add(value, id+"."+name)
			}
		}
	}
	return n
}

// nameable matches a placeholder, or else a word.
var nameable = lazy.Regexp(regexp.QuoteMeta(unknownPrefix) + `[^()]*\)|[^\s,;"(]+`)

func (n namer) text(s string) string {
	return nameable().ReplaceAllStringFunc(s, func(word string) string {
		if refs, unknown := strings.CutPrefix(word, unknownPrefix); unknown {
			if list := strings.Split(strings.TrimSuffix(refs, ")"), ", "); !slices.ContainsFunc(list, intrinsic.Foreign) {
				return n.reference(list...)
			}
			return word
		}
		// An ARN may go on with a path or a qualifier, as in "${Bucket.Arn}/*".
		for end := len(word); end > 0; end = strings.LastIndexAny(word[:end], "/:") {
			if ref := n.byValue[word[:end]]; ref != "" && (end == len(word) || strings.HasPrefix(word, "arn:")) {
				return n.reference(ref) + word[end:]
			}
		}
		return word
	})
}

func (n namer) reference(refs ...string) string {
	return "${" + strings.Join(collections.Map(refs, func(ref string) string {
		ref = cmp.Or(n.aliases[ref], ref)
		id, _, _ := strings.Cut(ref, ".")
		return n.label(id) + ref[len(id):]
	}), ", ") + "}"
}

func (n namer) part(p part) part {
	return part{
		permission: permission{who: collections.Map(p.who, n.text), actions: collections.Map(p.actions, n.text), on: collections.Map(p.on, n.text)},
		targets:    collections.Map(p.targets, n.text),
	}
}

func (n namer) entry(e accessEntry) accessEntry {
	p := n.part(part{e.permission, e.targets})
	e.permission = p.permission
	e.targets = p.targets
	e.If = n.text(e.If)
	e.kind = n.text(e.kind)
	if e.condition != nil {
		e.condition = jsonvalue.Map(e.condition, func(leaf any) any { return n.text(readable(leaf)) })
	}
	return e
}

func (n namer) access(a access) access {
	return access{grants: collections.Map(a.grants, n.entry), limits: collections.Map(a.limits, n.entry), boundaries: collections.Map(a.boundaries, n.entry)}
}
