package diff

import (
	"fmt"
	"net/netip"
	"slices"
	"strconv"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/lib/jsonvalue"
)

// This file decides whether one statement or rule covers another: whether it applies to every request that the other applies to. It has
// only rules that always hold. What they can't prove counts as not covered.

// permission stands for each combination of one principal, one action and one resource of its lists. An empty term means the resource that
// has the policy, or what the policy is attached to.
type permission struct {
	who, actions, on []string
}

// remainder is the part of an entry that other entries don't cover.
type remainder struct {
	entry accessEntry
	// targets are those of the entry's targets for which a part remains.
	targets []string
	parts   []part
}

// part is a permission that remains for some of an entry's targets. An inline policy has none.
type part struct {
	permission
	targets []string
}

// matcher compares entries.
type matcher struct {
	// comparable reports whether two values with this text are the same value.
	comparable func(text string) bool
	// unchanged reports the same for a whole entry or target that a resource has before and after its change. It may accept a masked secret,
	// whereas the masks in different entries can hide different secrets.
	unchanged func(text string) bool
}

// byText takes two values with the same text to be the same, even if they are unknown or secret.
var byText = matcher{comparable: anyText, unchanged: anyText}

func anyText(string) bool { return true }

// uncovered returns what remains of entries after others, which belong to the same resource. elsewhere has the grants of other resources.
func (m matcher) uncovered(entries, others []accessEntry, elsewhere grantIndex) []remainder {
	byKind := map[string][]accessEntry{}
	unchanged := map[string]bool{}
	var attached map[string]bool // all entries of a resource have the same targets
	for _, o := range others {
		byKind[o.kind] = append(byKind[o.kind], o)
		unchanged[o.key()] = m.unchanged(o.key())
	}
	if len(others) > 0 {
		attached = collections.Set(others[0].targets)
	}
	var out []remainder
	for _, e := range entries {
		var notKept []permission
		if !unchanged[e.key()] {
			notKept = m.subtract(e, []permission{e.permission}, byKind[e.kind])
		}
		r := remainder{entry: e}
		if len(e.targets) == 0 {
			r.add(m.subtractMoved(e, 0, notKept, elsewhere))
		}
		for i, target := range e.targets {
			rest := []permission{e.permission}
			if attached[target] && m.unchanged(target) {
				rest = notKept
			}
			if m.comparable(target) {
				rest = m.subtract(e, rest, elsewhere.byTarget[target])
			}
			r.add(m.subtractMoved(e, i, rest, elsewhere), target)
		}
		if len(r.parts) > 0 {
			out = append(out, r)
		}
	}
	return out
}

// key is the same for entries that are written alike.
func (e accessEntry) key() string {
	return fmt.Sprintf("%s %s %q %s %q", e.property, e.kind, e.permission, comparisonKey(e.condition), e.traffic)
}

func (r *remainder) add(permissions []permission, target ...string) {
	if len(permissions) > 0 {
		r.targets = append(r.targets, target...)
	}
	for _, p := range permissions {
		i := slices.IndexFunc(r.parts, func(q part) bool {
			return slices.Equal(p.who, q.who) && slices.Equal(p.actions, q.actions) && slices.Equal(p.on, q.on)
		})
		if i < 0 {
			i = len(r.parts)
			r.parts = append(r.parts, part{permission: p})
		}
		r.parts[i].targets = append(r.parts[i].targets, target...)
	}
}

// subtract removes what others cover from some permissions of e.
func (m matcher) subtract(e accessEntry, permissions []permission, others []accessEntry) []permission {
	for _, o := range others {
		if len(permissions) == 0 || !m.applies(o, e) {
			continue
		}
		var rest []permission
		for _, p := range permissions {
			in, out := m.split(o, p)
			if in.empty() {
				rest = append(rest, p)
				continue
			}
			rest = append(rest,
				permission{who: in.who, actions: out.actions, on: in.on},
				permission{who: in.who, actions: p.actions, on: out.on},
				permission{who: out.who, actions: p.actions, on: p.on},
			)
		}
		permissions = slices.DeleteFunc(rest, permission.empty)
	}
	return permissions
}

func (p permission) empty() bool { return len(p.who) == 0 || len(p.actions) == 0 || len(p.on) == 0 }

// applies reports whether o covers e, apart from the principals, actions and resources of statements.
func (m matcher) applies(o, e accessEntry) bool {
	sameKind := o.property == e.property && o.kind == e.kind
	return sameKind && m.comparable(e.kind) && m.coversCondition(o.condition, e.condition) && m.coversTraffic(o.traffic, e.traffic)
}

// split divides each list of a permission into the terms that o covers and the others.
func (m matcher) split(o accessEntry, p permission) (in, out permission) {
	if o.traffic != nil {
		return p, permission{} // the terms of a rule only describe its traffic
	}
	divide := func(patterns, terms []string, covers func(pattern, term string) bool) (in, out []string) {
		for _, term := range terms {
			if slices.ContainsFunc(patterns, func(pattern string) bool { return covers(pattern, term) }) {
				in = append(in, term)
			} else {
				out = append(out, term)
			}
		}
		return in, out
	}
	// The principal "*" does not cover a named one. IAM grants more to a principal that a resource-based policy names.
	in.who, out.who = divide(o.who, p.who, m.same)
	in.actions, out.actions = divide(o.actions, p.actions, m.coversAction)
	in.on, out.on = divide(o.on, p.on, m.coversResource)
	return in, out
}

func (m matcher) same(a, b string) bool { return a == b && m.comparable(a) }

// coversAction ignores case, as IAM does.
func (m matcher) coversAction(pattern, action string) bool {
	return m.same(pattern, action) ||
		(isKnown(pattern) && !strings.Contains(pattern, Mask) && strings.EqualFold(pattern, action)) ||
		coversByPrefix(strings.ToLower(pattern), strings.ToLower(action))
}

// coversResource accepts a wildcard only in the last segment of an ARN, where it matches any text
// (https://docs.aws.amazon.com/IAM/latest/UserGuide/reference_policies_elements_resource.html).
func (m matcher) coversResource(pattern, resource string) bool {
	return m.same(pattern, resource) || ((pattern == "*" || strings.Count(pattern, ":") >= 5) && coversByPrefix(pattern, resource))
}

// coversByPrefix reports whether a pattern ends with a wildcard, and the term begins with the rest of it. A term that is not known yet is
// covered only by "*".
func coversByPrefix(pattern, term string) bool {
	prefix, wildcard := strings.CutSuffix(pattern, "*")
	literal := isKnown(pattern) && !strings.Contains(pattern, Mask) && !strings.HasPrefix(pattern, negated)
	return pattern == "*" || (wildcard && literal && !strings.Contains(term, unknownPrefix) && strings.HasPrefix(term, prefix))
}

// coversCondition reports whether the condition "wide" holds whenever "narrow" does. That is so if narrow has each of its tests, with the
// same values or with fewer alternatives.
func (m matcher) coversCondition(wide, narrow any) bool {
	operators, ok := wide.(map[string]any)
	if !ok {
		return wide == nil || m.same(comparisonKey(wide), comparisonKey(narrow))
	}
	for operator, v := range operators {
		tests, ok := v.(map[string]any)
		if !ok {
			other, _ := jsonvalue.Field(narrow, operator)
			if !m.same(comparisonKey(v), comparisonKey(other)) {
				return false
			}
		}
		for key, values := range tests {
			others, found := jsonvalue.Field(narrow, operator, key)
			many := collections.Map(jsonvalue.Items(values), comparisonKey)
			few := collections.Map(jsonvalue.Items(others), comparisonKey)
			// A negated operator, such as StringNotEquals, matches less with each further value.
			if strings.Contains(operator, "Not") {
				many, few = few, many
			}
			added := func(value string) bool { return !m.comparable(value) || !slices.Contains(many, value) }
			if !found || (len(few) == 0 && len(many) > 0) || slices.ContainsFunc(few, added) {
				return false
			}
		}
	}
	return true
}

// traffic is what a security group rule matches. block is empty if the peer is a security group or a prefix list.
type traffic struct {
	protocol, from, to, block string
}

func (m matcher) coversTraffic(wide, narrow *traffic) bool {
	if wide == nil || narrow == nil {
		return wide == narrow
	}
	outer, outerErr := netip.ParsePrefix(wide.block)
	inner, innerErr := netip.ParsePrefix(narrow.block)
	within := outerErr == nil && innerErr == nil && outer.Bits() <= inner.Bits() && outer.Contains(inner.Addr())
	switch {
	case !within && !m.same(wide.block, narrow.block):
		return false
	case wide.protocol == "-1":
		return true
	case !m.same(wide.protocol, narrow.protocol):
		return false
	case m.same(wide.from, narrow.from) && m.same(wide.to, narrow.to):
		return true
	}
	// For other protocols the two numbers are not a range of ports.
	return slices.Contains([]string{"tcp", "udp", "6", "17"}, wide.protocol) && ascending(wide.from, narrow.from, narrow.to, wide.to)
}

func ascending(ports ...string) bool {
	last := 0
	for _, text := range ports {
		port, err := strconv.Atoi(text)
		if err != nil || port < last {
			return false
		}
		last = port
	}
	return true
}
