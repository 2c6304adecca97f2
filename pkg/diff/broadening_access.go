package diff

import (
	"cmp"
	"encoding/json"
	"maps"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/internal/model/resourcetype"
	"github.com/slipway-cdk/slipway/internal/util/collections"
	"github.com/slipway-cdk/slipway/internal/util/jsonvalue"
	"github.com/slipway-cdk/slipway/internal/util/scalar"
	"github.com/slipway-cdk/slipway/pkg/intrinsic"
	"github.com/slipway-cdk/slipway/pkg/state"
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
	// key is used to compare entries. It includes everything that affects what the entry allows, even details that the user is not shown.
	key string
	// targets are the identities or resources that the entry is attached to. It is empty for an inline policy or rule.
	targets []string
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
			a.walk(name, name, properties[name], namesPolicy(typ, name))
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

func (a *access) grant(b Broadening, compared ...any) {
	a.grants = append(a.grants, entryOf(b, compared...))
}

func (a *access) limit(b Broadening, compared ...any) {
	a.limits = append(a.limits, entryOf(b, compared...))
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
	compared := maps.Clone(s)
	exception := false
	for _, name := range []string{"Action", "Principal", "Resource"} {
		compared[name] = asSet(s[name])
		compared["Not"+name] = asSet(s["Not"+name])
		exception = exception || s["Not"+name] != nil
	}
	// The CDK treats a statement with NotAction, NotPrincipal or NotResource as having the opposite effect. Slipway counts such a statement
	// as both granting and restricting access. The user must then approve both adding it and removing it, so Slipway asks for approval in
	// every case in which the CDK would.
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

// element formats a statement element, such as Action, or its negated form, such as NotAction.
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
		protocol = "everything"
		ports = ""
	}
	peer := ""
	for _, name := range []string{"CidrIp", "CidrIpv6", "SourceSecurityGroupId", "SourceSecurityGroupName", "DestinationSecurityGroupId", "SourcePrefixListId", "DestinationPrefixListId"} {
		peer = cmp.Or(peer, readable(rule[name]))
	}
	a.grant(Broadening{Allows: strings.TrimSpace(direction + " " + protocol + " " + ports), To: peer}, direction, collections.Omit(rule, "Description", "GroupId", "GroupName"))
}

// entryOf returns an access entry that is displayed as b. The remaining arguments form the key by which entries are compared.
func entryOf(b Broadening, compared ...any) accessEntry {
	return accessEntry{Broadening: b, key: comparisonKey(compared)}
}

// comparisonKey returns a string that is the same for equivalent values, such as 443 and "443". A value that is not known until the deploy
// becomes "?", which never matches a deployed value.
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

// readable formats a value for display. List items are separated by commas, and an unknown value is "(known after deploy: …)".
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
