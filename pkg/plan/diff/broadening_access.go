package diff

import (
	"cmp"
	"encoding/json"
	"maps"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/lib/jsonvalue"
	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/template/intrinsic"
)

// access holds the permissions and network rules found in one resource's properties.
type access struct {
	// grants are the entries that allow access, and limits are those that restrict it, such as Deny statements. Adding a grant or removing a
	// limit broadens access.
	grants, limits []accessEntry
	// boundaries are the IAM permissions boundaries. They restrict access, but they are not stored in the limits field with Deny
	// statements. Deleting a resource with a Deny broadens access, whereas deleting a role with a boundary does not.
	boundaries []accessEntry
}

// accessEntry is one item that affects access: a policy statement, a security group rule, an attached managed policy or a permissions
// boundary.
type accessEntry struct {
	// Broadening describes the entry to the user.
	Broadening
	permission
	// kind has everything else that affects what the entry allows, even details that the user is not shown. Only entries of one kind can
	// cover each other.
	kind string
	// condition is the Condition of a statement, and traffic is what a security group rule matches.
	condition any
	traffic   *traffic
	// defaultEgress is true for the rule that EC2 creates with a security group, and that no property declares.
	defaultEgress bool
	// unreadable is the name of the property, if the entry stands for a policy that can't be analyzed.
	unreadable string
	// property is the top-level property that has the statement. A statement covers only those of the same property.
	property string
	// setting is the path of a guard, if the entry stands for its loss.
	setting string
	// targets are the identities or resources that the entry is attached to. It is empty for an inline policy or rule.
	targets []string
	// inlineFor is set for an inline grant that could also be a resource of its own. It is the property in which that would name the holder.
	inlineFor string
	// holders is set for a grant that can move. It has the holder of each target, or the only holder of a grant without targets. A holder
	// is "" if it is unknown or may be replaced.
	holders []string
}

// accessReader finds the access entries in the properties of a stack's resources.
type accessReader struct {
	rec *state.Record
	// denying has the ARNs of the stack's managed policies that contain a Deny. It is filled when it is first needed.
	denying map[string]bool
}

func (r *accessReader) read(typ string, properties map[string]any) access {
	a := accessOf(typ, properties)
	for _, arn := range jsonvalue.Items(properties["ManagedPolicyArns"]) {
		if r.denies(readable(arn)) {
			a.boundaries = append(a.boundaries, boundary(lifted+"what policy "+readable(arn)+" denies", "policy", arn))
		}
	}
	return a
}

func (r *accessReader) denies(arn string) bool {
	if r.denying == nil && r.rec != nil {
		r.denying = map[string]bool{}
		for _, res := range r.rec.Resources {
			if res != nil && resourcetype.Of(res.ResourceType).Access.AttachedByARN {
				r.denying[res.PhysicalID] = len(accessOf(res.ResourceType, res.Properties).limits) > 0
			}
		}
	}
	return r.denying[arn]
}

func accessOf(typ string, properties map[string]any) access {
	var a access
	a.ofType(typ, properties)
	if !resourcetype.StatementsMatchRequests(typ) {
		for _, name := range slices.Sorted(maps.Keys(properties)) {
			first := len(a.grants)
			a.walk(name, name, properties[name], namesPolicy(typ, name))
			markInline(a.grants[first:], typ, name)
		}
	}
	if len(a.grants)+len(a.limits) == 0 {
		return a
	}
	targets := attachmentTargets(typ, properties)
	for _, entries := range [][]accessEntry{a.grants, a.limits} {
		for i := range entries {
			entries[i].targets = targets
		}
	}
	return a
}

// markInline sets accessEntry.inlineFor for the grants of one property.
func markInline(grants []accessEntry, typ, property string) {
	for _, slot := range resourcetype.Of(typ).InlineSlots {
		if slot.Property != property {
			continue
		}
		for i := range grants {
			grants[i].inlineFor = slot.Target
		}
	}
}

func (a *access) grant(b Broadening, compared ...any) {
	a.grants = append(a.grants, entryOf(b, compared...))
}

// boundary returns the entry of a policy that restricts an identity. removal describes the policy's removal.
func boundary(removal, noun string, policy any) accessEntry {
	e := entryOf(Broadening{Allows: removal}, noun, policy)
	e.actions = []string{"what " + noun + " " + readable(policy) + " denies"}
	return e
}

// walk searches v recursively for policy statements, managed policies and security group rules. "property" is the resource's top-level
// property that contains v. "name" is the innermost key that contains v. "policy" is true if that key suggests an access policy, as
// PolicyDocument does.
func (a *access) walk(property, name string, v any, policy bool) {
	switch name {
	case "Statement":
		for _, s := range jsonvalue.Items(v) {
			a.statement(property, s)
		}
		return
	case "ManagedPolicyArns", "ManagedPolicies":
		for _, arn := range jsonvalue.Items(v) {
			a.grant(Broadening{Allows: "policy " + readable(arn)}, property, arn)
		}
		return
	case "SecurityGroupIngress", "SecurityGroupEgress":
		for _, rule := range jsonvalue.Items(v) {
			a.rule(strings.ToLower(strings.TrimPrefix(name, "SecurityGroup")), rule)
		}
		return
	}
	switch v := v.(type) {
	case []any:
		for _, item := range v {
			a.walk(property, name, item, policy)
		}
	case map[string]any:
		for _, key := range slices.Sorted(maps.Keys(v)) {
			a.walk(property, key, v[key], namesPolicy("", key))
		}
	case intrinsic.Unknown:
		if policy {
			a.unreadable(property, v)
		}
	case string:
		// Some resource types take the policy document as a JSON string.
		var document map[string]any
		switch {
		case strings.Contains(v, `"Statement"`) && json.Unmarshal([]byte(v), &document) == nil:
			a.walk(property, name, document, policy)
		case policy && (hasMask(v) || hasDynamicReference(v) || strings.ContainsAny(v, "{(\n")):
			a.unreadable(property, v)
		}
	}
}

// unreadable adds a policy or rule that can't be analyzed, because it is unknown before the deploy, is secret, or is not in the IAM policy
// language. Such a policy may allow or deny anything, so every change to it counts as broadening access.
func (a *access) unreadable(property string, v any) {
	what := property
	if _, unknown := v.(intrinsic.Unknown); unknown {
		what += " " + readable(v)
	}
	grant := entryOf(Broadening{Allows: "not compared: " + what}, property, v)
	grant.actions = []string{"what " + property + " allows"}
	grant.unreadable = property
	a.grants = append(a.grants, grant)
	limit := entryOf(Broadening{Allows: "not compared: the previous " + what}, property, v)
	limit.actions = []string{"what the previous " + property + " denies"}
	limit.unreadable = property
	a.limits = append(a.limits, limit)
}

func (a *access) statement(property string, v any) {
	s, ok := v.(map[string]any)
	if !ok || s["Effect"] != "Allow" && s["Effect"] != "Deny" {
		a.unreadable(property, v)
		return
	}
	// An element such as NotAction is not split into its values. It is a part of the entry's kind, and so has to stay the same.
	rest := collections.Omit(s, "Sid", "Action", "Principal", "Resource", "Condition")
	for _, name := range []string{"NotAction", "NotPrincipal", "NotResource"} {
		rest[name] = asSet(s[name])
	}
	e := entryOf(Broadening{Allows: element(s, "Action"), To: element(s, "Principal"), On: element(s, "Resource"), If: readable(s["Condition"])}, rest)
	e.permission = permission{who: terms(s, "Principal"), actions: terms(s, "Action"), on: terms(s, "Resource")}
	e.condition = s["Condition"]
	e.property = property
	if s["Effect"] == "Deny" {
		e.Allows = lifted + e.Allows
		a.limits = append(a.limits, e)
		return
	}
	a.grants = append(a.grants, e)
}

const (
	// negated begins the text of an element such as NotAction.
	negated = "not: "
	// lifted begins Broadening.Allows for a Deny that is removed.
	lifted = "no longer denied: "
)

// terms returns the values of a statement's element, such as its actions. A principal has the form "Service: sns.amazonaws.com". A missing
// element is one empty term.
func terms(s map[string]any, name string) []string {
	if v, not := s["Not"+name]; not && s[name] == nil {
		return []string{negated + readable(asSet(v))}
	}
	var list []string
	if principals, ok := s[name].(map[string]any); ok {
		for _, kind := range slices.Sorted(maps.Keys(principals)) {
			for _, principal := range jsonvalue.Items(principals[kind]) {
				list = append(list, kind+": "+readable(principal))
			}
		}
	} else {
		list = collections.Map(jsonvalue.Items(s[name]), readable)
	}
	if len(list) == 0 {
		return []string{""}
	}
	return list
}

// element formats a statement element, such as Action, or its negated form, such as NotAction.
func element(s map[string]any, name string) string {
	if v, not := s["Not"+name]; not {
		return negated + readable(v)
	}
	return readable(s[name])
}

// noEgress is the rule with which the CDK displaces the default egress rule of a security group. No packet matches it.
var noEgress = Broadening{Allows: "egress icmp 252-86", To: "255.255.255.255/32"}

// rule adds a rule of a security group.
func (a *access) rule(direction string, v any) {
	rule, ok := v.(map[string]any)
	if !ok {
		a.unreadable(direction+" rule", v)
		return
	}
	ports := readable(rule["FromPort"])
	if to := readable(rule["ToPort"]); to != ports {
		ports += "-" + to
	}
	protocol := readable(rule["IpProtocol"])
	if protocol == "-1" {
		protocol = "everything"
		ports = ""
	}
	peer := ""
	for _, name := range []string{"CidrIp", "CidrIpv6", "SourceSecurityGroupId", "SourceSecurityGroupName", "DestinationSecurityGroupId", "SourcePrefixListId", "DestinationPrefixListId"} {
		peer = cmp.Or(peer, readable(rule[name]))
	}
	b := Broadening{Allows: strings.TrimSpace(direction + " " + protocol + " " + ports), To: peer}
	if b == noEgress {
		return
	}
	e := entryOf(b, direction, collections.Omit(rule, "Description", "GroupId", "GroupName", "IpProtocol", "FromPort", "ToPort", "CidrIp", "CidrIpv6"))
	e.traffic = &traffic{
		protocol: readable(rule["IpProtocol"]), from: readable(rule["FromPort"]), to: readable(rule["ToPort"]),
		block: readable(rule["CidrIp"]) + readable(rule["CidrIpv6"]),
	}
	if direction == "egress" {
		e.who, e.on = e.on, e.who
	}
	a.grants = append(a.grants, e)
}

// entryOf returns an access entry that is displayed as b. The remaining arguments form its kind.
func entryOf(b Broadening, compared ...any) accessEntry {
	return accessEntry{Broadening: b, permission: permission{who: []string{b.To}, actions: []string{b.Allows}, on: []string{b.On}}, kind: comparisonKey(compared)}
}

// comparisonKey returns a string that is the same for equivalent values, such as 443 and "443". A value that is not known until the deploy
// becomes its placeholder.
func comparisonKey(v any) string {
	var parts []string
	switch v := v.(type) {
	case nil:
		return ""
	case intrinsic.Unknown:
		return `"` + readable(v) + `"`
	case []any:
		for _, item := range v {
			parts = append(parts, comparisonKey(item))
		}
		return "[" + strings.Join(parts, ",") + "]"
	case map[string]any:
		for _, key := range slices.Sorted(maps.Keys(v)) {
			parts = append(parts, comparisonKey(key)+":"+comparisonKey(v[key]))
		}
		return "{" + strings.Join(parts, ",") + "}"
	}
	s, _ := jsonvalue.FormatScalar(v)
	return `"` + strings.ReplaceAll(s, `"`, `""`) + `"`
}

// asSet normalizes a statement element to a sorted list. IAM ignores the order, and treats a single value like a list of one.
func asSet(v any) any {
	if principals, ok := v.(map[string]any); ok {
		out := make(map[string]any, len(principals))
		for kind, names := range principals {
			out[kind] = asSet(names)
		}
		return out
	}
	return slices.SortedFunc(slices.Values(jsonvalue.Items(v)), func(a, b any) int { return cmp.Compare(readable(a), readable(b)) })
}

// readable formats a value for display. List items are separated by commas, and an unknown value is its draft, or else
// "(known after deploy: …)".
func readable(v any) string {
	var parts []string
	switch v := v.(type) {
	case []any:
		for _, item := range v {
			parts = append(parts, readable(item))
		}
		return strings.Join(parts, ", ")
	case map[string]any:
		for _, k := range slices.Sorted(maps.Keys(v)) {
			parts = append(parts, k+": "+readable(v[k]))
		}
		return strings.Join(parts, "; ")
	case intrinsic.Unknown:
		if strings.Contains(v.Draft, unknownPrefix) {
			return v.Draft
		}
	}
	s, _ := jsonvalue.FormatScalar(Redact(v, false))
	return s
}

// unknownPrefix begins the placeholder that Redact writes for a value that is not known until the deploy.
const unknownPrefix = "(known after deploy: "
