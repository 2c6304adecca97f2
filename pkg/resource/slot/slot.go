// Package slot identifies resources that are really a setting of another resource, such as the policy of a queue, an inline policy of a
// role, or a rule of a security group. The setting is called a slot, and the resource that has the setting is the target.
//
// AWS gives such a resource no identity apart from its slot. Two resources with the same slot are therefore the same thing, whatever their
// logical IDs, stacks or types are. The package does no I/O.
package slot

import (
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
)

// Slot is a setting of one resource that a template declares as a separate resource. An example is the policy of a specific queue, which an
// AWS::SQS::QueuePolicy sets.
type Slot struct {
	// Key identifies the slot within one account.
	Key string
	// Kind is the kind of setting, such as a queue policy. Slots of the same Kind differ only in their Parts.
	Kind string
	// Parts are the values that identify the setting. The first names the resource that has the setting, such as the queue of a queue
	// policy. Parts is empty for a setting of the whole account.
	Parts []string
	// Shared is true if several resources may manage this same setting. For example, the CDK adds the same security group rule to every
	// stack that needs it.
	Shared bool
	// Pending is true if a value that identifies the setting, such as the URL of a new queue, is not known until the deploy. Key then
	// contains a Placeholder for that value, and equals only keys with the same placeholders.
	Pending bool
	// Secret is true if a value that identifies the setting is a NoEcho value, which the state stores as "***". Different settings can then
	// have the same Key.
	Secret bool

	// list is the name of the list property that contains Parts[0], such as the Queues of a queue policy. It is "" if Parts[0] does not
	// come from a list.
	list string
}

// Placeholder represents a value that is not known until the deploy. Equal placeholders must resolve to equal values.
type Placeholder string

// redacted is the text that the state stores instead of a NoEcho value.
const redacted = "***"

// reference begins a dynamic reference.
const reference = "{{resolve:"

// Occupies reports whether resources of the given type are really settings of another resource, as an AWS::SQS::QueuePolicy is of a queue.
func Occupies(typeName string) bool { return resourcetype.Of(typeName).Slots != nil }

// MayBeShared reports whether several resources of a type may manage one setting.
func MayBeShared(typeName string) bool {
	return slices.ContainsFunc(resourcetype.Of(typeName).Slots, func(r resourcetype.Slot) bool { return r.Shared })
}

// Identifies reports whether a property says which setting a resource of a type manages.
func Identifies(typeName, property string) bool {
	return slices.ContainsFunc(resourcetype.Of(typeName).Slots, func(r resourcetype.Slot) bool {
		return slices.Contains(strings.Fields(strings.ReplaceAll(r.On, "?", "")), property)
	})
}

// Of returns the slots of a resource: the settings of other resources that it manages. For example, a queue policy has one slot for each of
// its queues. A slot is left out if a property that identifies it is missing, or is neither a scalar nor a Placeholder.
func Of(region, typeName string, properties map[string]any) []Slot {
	var slots []Slot
	for _, r := range resourcetype.Of(typeName).Slots {
		if r.If != nil && !r.If(properties) {
			continue
		}
		names := strings.Fields(r.On)
		targets := []any{nil}
		list := ""
		if len(names) > 0 {
			targets = []any{properties[names[0]]}
			if items, isList := targets[0].([]any); isList {
				targets = items
				list = names[0]
			}
		}
		for _, target := range targets {
			s, ok := slotOf(r, region, typeName, names, target, properties)
			s.list = list
			if ok && !slices.ContainsFunc(slots, s.Same) {
				slots = append(slots, s)
			}
		}
	}
	return slots
}

// Same reports whether two slots have the same key.
func (s Slot) Same(other Slot) bool { return s.Key == other.Key }

// MayBe reports whether s could turn out to be the same setting as the argument known. Some of the values that identify s are not known
// until the deploy, so only the others are compared.
func (s Slot) MayBe(known Slot) bool {
	return s.Kind == known.Kind && !slices.ContainsFunc(s.Parts, func(part string) bool { return !slices.Contains(known.Parts, part) })
}

// DiffersOnlyInSecrets reports whether two slots of one kind differ, but only where one of them has a dynamic reference to a secret. Two
// such references are taken to have different values.
func (s Slot) DiffersOnlyInSecrets(other Slot) bool {
	isSecret := func(part string) bool {
		return strings.Contains(part, reference+"secretsmanager:") || strings.Contains(part, reference+"ssm-secure:")
	}
	mayBeEqual := func(a, b string) bool { return a == b || isSecret(a) != isSecret(b) }
	return !slices.Equal(s.Parts, other.Parts) && slices.EqualFunc(s.Parts, other.Parts, mayBeEqual)
}

// IsHidden reports whether a NoEcho value or an unresolved dynamic reference hides which setting it is.
func (s Slot) IsHidden() bool {
	return s.Secret || slices.ContainsFunc(s.Parts, func(part string) bool { return strings.Contains(part, reference) })
}

func slotOf(r resourcetype.Slot, region, typeName string, names []string, target any, properties map[string]any) (Slot, bool) {
	s := Slot{Kind: cmp.Or(r.Kind, typeName), Shared: r.Shared}
	if r.Global {
		region = ""
	}
	key := []string{s.Kind, region}
	for i, name := range names {
		name, optional := strings.CutSuffix(name, "?")
		value := properties[name]
		if i == 0 {
			value = target
		}
		switch value := value.(type) {
		case Placeholder:
			s.Pending = true
			key = append(key, "?"+string(value))
		case nil:
			if !optional {
				return s, false
			}
			key = append(key, canonical(typeName, name, "", properties))
		default:
			part, ok := text(value)
			if !ok {
				return s, false
			}
			s.Parts, key = append(s.Parts, part), append(key, canonical(typeName, name, part, properties))
			s.Secret = s.Secret || strings.Contains(part, redacted)
		}
	}
	s.Key = strings.Join(key, "\x00")
	return s, true
}

func text(v any) (string, bool) {
	switch v := v.(type) {
	case string:
		return v, true
	case json.Number, int, float64:
		return fmt.Sprint(v), true
	}
	return "", false
}

// protocols maps the aliases of IP protocols to their canonical forms
// (https://docs.aws.amazon.com/AWSEC2/latest/APIReference/API_IpPermission.html).
var protocols = map[string]string{"1": "icmp", "6": "tcp", "17": "udp", "58": "icmpv6", "all": "-1"}

func protocol(name string) string {
	name = strings.ToLower(name)
	return cmp.Or(protocols[name], name)
}

// canonical normalizes a property's value, so that values that AWS treats as equal have the same spelling.
func canonical(typeName, property, value string, properties map[string]any) string {
	switch property {
	case "IpProtocol":
		return protocol(value)
	case "FromPort", "ToPort":
		// A rule for all protocols covers all ports, regardless of the ports that it specifies.
		if name, _ := text(properties["IpProtocol"]); value == "" || protocol(name) == "-1" {
			return "-1"
		}
	case "FunctionName", "TargetFunctionArn":
		if _, name, isARN := strings.Cut(value, ":function:"); isARN {
			return name
		}
	case "EventBusName":
		return cmp.Or(value, "default")
	}
	if resourcetype.TargetsIgnoreCase(typeName) && property != "PolicyName" {
		return strings.ToLower(value)
	}
	return value
}

// Inline returns the slots (settings that a separate resource could also manage) that a resource sets through its own properties. Examples
// are the Policies of a role and the rules of a security group.
func Inline(region, typeName, physicalID string, properties map[string]any) []Slot {
	var slots []Slot
	for _, l := range inlineLinks(region, typeName, physicalID, properties) {
		slots = append(slots, l.Slot)
	}
	return slots
}

// Without returns a copy of a resource's properties with some list items removed. For example, it removes one queue from the Queues list of
// a queue policy. Each Slot names one item. The result ok is false if a Slot does not come from a list.
func Without(properties map[string]any, slots []Slot) (rest map[string]any, ok bool) {
	rest = maps.Clone(properties)
	for _, s := range slots {
		items, isList := rest[s.list].([]any)
		if !isList {
			return nil, false
		}
		rest[s.list] = slices.DeleteFunc(slices.Clone(items), func(item any) bool { return item == s.Parts[0] })
	}
	return rest, true
}

// String describes the slot for a message: "queue policy (https://sqs…)".
func (s Slot) String() string {
	if s.Pending || len(s.Parts) == 0 {
		return s.Kind
	}
	parts := s.Parts
	if shown := resourcetype.Of(s.Kind).ShownSlotParts; shown > 0 {
		parts = parts[:shown]
	}
	return s.Kind + " (" + strings.Join(parts, ", ") + ")"
}
