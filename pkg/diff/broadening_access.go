package diff

import (
	"cmp"
	"encoding/json"
	"maps"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/internal/util/collections"
	"github.com/slipway-cdk/slipway/internal/util/jsonvalue"
	"github.com/slipway-cdk/slipway/internal/util/scalar"
	"github.com/slipway-cdk/slipway/pkg/intrinsic"
	"github.com/slipway-cdk/slipway/pkg/state"
)

// access is what the properties of one resource say about permissions and network access.
type access struct {
	// grants broaden when they are added, limits when they are removed.
	grants, limits []accessEntry
	// boundaries are limits that don't matter any more when their resource is deleted.
	boundaries []accessEntry
}

// accessEntry is one statement, rule, attachment or boundary.
type accessEntry struct {
	// Broadening is how the entry is reported.
	Broadening
	// key is what is compared. It has everything that decides what the entry allows, also what the report leaves out.
	key string
	// holders are what the entry is attached to. There are none where that is the resource itself.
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
			a.boundaries = append(a.boundaries, entryOf(Broadening{Allows: "no longer denied: what policy " + readable(arn) + " denies"}, "detached", arn))
		}
	}
	return a
}

func (r *accessReader) denies(arn string) bool {
	if r.denying == nil && r.rec != nil {
		r.denying = map[string]bool{}
		for _, res := range r.rec.Resources {
			if res != nil && res.ResourceType == "AWS::IAM::ManagedPolicy" {
				r.denying[res.PhysicalID] = len(accessOf(res.ResourceType, res.Properties).limits) > 0
			}
		}
	}
	return r.denying[arn]
}

func accessOf(typ string, properties map[string]any) access {
	var a access
	a.ofType(typ, properties)
	if !strings.HasPrefix(typ, "AWS::WAFv2::") { // the Statement of a WAF rule matches requests, and is not part of a policy
		for _, name := range slices.Sorted(maps.Keys(properties)) {
			a.walk(name, name, properties[name], namesPolicy(typ, name))
		}
	}
	if len(a.grants)+len(a.limits) == 0 {
		return a
	}
	holders := holdersOf(typ, properties)
	for _, entries := range [][]accessEntry{a.grants, a.limits} {
		for i := range entries {
			entries[i].holders = holders
		}
	}
	return a
}

func (a *access) grant(b Broadening, compared ...any) {
	a.grants = append(a.grants, entryOf(b, compared...))
}

func (a *access) limit(b Broadening, compared ...any) {
	a.limits = append(a.limits, entryOf(b, compared...))
}

// walk finds policies wherever a type has them: a document is known by its statements. property is the top-level property that v is
// part of, name the key that it has or that its list has. policy says that the name announces a policy.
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
		// Some types take a policy as text.
		var document map[string]any
		switch {
		case strings.Contains(v, `"Statement"`) && json.Unmarshal([]byte(v), &document) == nil:
			a.walk(property, name, document, policy)
		case policy && (hasMask(v) || hasDynamicReference(v) || strings.ContainsAny(v, "{(\n")):
			a.unreadable(property, v)
		}
	}
}

// unreadable adds a policy or rule that is not known before the deploy, is secret, or is written in another language than IAM's. It may
// allow or deny anything, so that every change of it counts.
func (a *access) unreadable(property string, v any) {
	what := property
	if _, unknown := v.(intrinsic.Unknown); unknown {
		what += " " + readable(v)
	}
	a.grant(Broadening{Allows: "not compared: " + what}, property, v)
	a.limit(Broadening{Allows: "not compared: the previous " + what}, property, v)
}

func (a *access) statement(property string, v any) {
	s, ok := v.(map[string]any)
	if !ok || s["Effect"] != "Allow" && s["Effect"] != "Deny" {
		a.unreadable(property, v)
		return
	}
	b := Broadening{Allows: element(s, "Action"), To: element(s, "Principal"), On: element(s, "Resource"), If: readable(s["Condition"])}
	labelled := func(label string) Broadening {
		with := b
		with.Allows = label + b.Allows
		return with
	}
	compared, exception := maps.Clone(s), false
	for _, name := range []string{"Action", "Principal", "Resource"} {
		compared[name], compared["Not"+name] = asSet(s[name]), asSet(s["Not"+name])
		exception = exception || s["Not"+name] != nil
	}
	// NotAction, NotPrincipal and NotResource reverse a statement for the CDK. Slipway counts such a statement in both directions, so that
	// it asks wherever the CDK does.
	if s["Effect"] == "Deny" {
		a.limit(labelled("no longer denied: "), property, compared)
		if exception {
			a.grant(labelled("new Deny with an exception: "), property, compared)
		}
		return
	}
	a.grant(b, property, compared)
	if exception {
		a.limit(labelled("removed Allow with an exception: "), property, compared)
	}
}

// element is an element of a statement, or its opposite.
func element(s map[string]any, name string) string {
	if v, not := s["Not"+name]; not {
		return "not: " + readable(v)
	}
	return readable(s[name])
}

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
		protocol, ports = "everything", ""
	}
	peer := ""
	for _, name := range []string{"CidrIp", "CidrIpv6", "SourceSecurityGroupId", "SourceSecurityGroupName", "DestinationSecurityGroupId", "SourcePrefixListId", "DestinationPrefixListId"} {
		peer = cmp.Or(peer, readable(rule[name]))
	}
	a.grant(Broadening{Allows: strings.TrimSpace(direction + " " + protocol + " " + ports), To: peer}, direction, collections.Omit(rule, "Description", "GroupId", "GroupName"))
}

// entryOf makes an entry that is equal to another if the compared values are.
func entryOf(b Broadening, compared ...any) accessEntry {
	return accessEntry{Broadening: b, key: comparisonKey(compared)}
}

// comparisonKey is the same for values that mean the same: 443 and "443". An unknown value has a key that no value in a state has.
func comparisonKey(v any) string {
	var parts []string
	switch v := v.(type) {
	case nil:
		return ""
	case intrinsic.Unknown:
		return "?"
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
	s, _ := scalar.Format(v)
	return `"` + strings.ReplaceAll(s, `"`, `""`) + `"`
}

// asSet removes from an element of a statement what IAM ignores: the order of a list, and whether one value is written as a list.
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

// readable writes a value for people: a list by its items, and an unknown value as "(known after deploy: …)".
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
	}
	s, _ := scalar.Format(Redact(v, false))
	return s
}
