package provider

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"maps"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/lib/lazy"
	"github.com/slipway-cdk/slipway/pkg/resource/partition"
	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
)

// NameRuleOf returns the rule by which Slipway generates physical names for a resource type (docs/maintainers/state-format.md#names). Generated names
// are deterministic and contain the stack's name. The second result is false if the AWS service chooses the names instead.
func NameRuleOf(typeName string) (resourcetype.NameRule, bool) {
	rule := resourcetype.Of(typeName).Name
	return rule, rule.Property != ""
}

var (
	notNameChar = lazy.Regexp(`[^A-Za-z0-9-]`)
	dashes      = lazy.Regexp(`-{2,}`)
)

// shortest is the minimum name length that every service accepts.
const shortest = 3

// GeneratedName returns the physical name "{stack}-{logicalId}" (docs/maintainers/state-format.md#names). The name is sanitized, so it is valid for the
// type whatever the stack is called. A name that is too long is truncated and ends in eight hex digits of the full name's SHA-256. A
// non-empty suffix is added after the logical ID, so that a replacement's name differs from the old resource's.
func GeneratedName(rule resourcetype.NameRule, stack, logicalID, suffix string, props map[string]any) string {
	full := stack + "-" + logicalID
	if suffix != "" {
		full += "-" + suffix
	}
	tail := fifoSuffix(rule, props)
	name := cleanName(rule, full)
	limit := rule.MaxLen - len(rule.Prefix) - len(tail)
	if len(name) > limit || len(name) < shortest {
		sum := sha256.Sum256([]byte(full))
		name = strings.Trim(name[:min(len(name), limit-9)]+"-"+hex.EncodeToString(sum[:4]), "-")
		name = dashes().ReplaceAllString(name, "-")
	}
	if rule.Lower {
		name = strings.ToLower(name)
	}
	return rule.Prefix + name + tail
}

// StableName returns the physical name "{stack}-{logicalId}-{end}". It is used for stacks whose state contains a UUID for the stack (its
// instance ID). The argument end is a hash of three values (see state.NameSuffix): that UUID, the logical ID, and a counter that increases
// when the resource is recreated.
//
// The name therefore differs between accounts, regions and stacks, and changes with each recreation. It also differs for logical IDs such
// as "Queue" and "queue". cdkd, whose state format Slipway uses, has applied this rule since version 13 of that format.
func StableName(rule resourcetype.NameRule, stack, logicalID, end string, props map[string]any) string {
	tail := fifoSuffix(rule, props)
	name := cleanName(rule, stack+"-"+logicalID)
	limit := rule.MaxLen - len(rule.Prefix) - len(tail) - len(end) - 1
	name = strings.TrimPrefix(strings.TrimRight(name[:min(len(name), limit)], "-")+"-"+end, "-")
	if rule.Lower {
		name = strings.ToLower(name)
	}
	return rule.Prefix + name + tail
}

// cleanName keeps only the characters that every service accepts, and avoids reserved prefixes and suffixes.
func cleanName(rule resourcetype.NameRule, name string) string {
	return avoidReserved(rule, strings.Trim(dashes().ReplaceAllString(notNameChar().ReplaceAllString(name, "-"), "-"), "-"))
}

// fifoSuffix returns the suffix that the name of a FIFO queue or topic requires.
func fifoSuffix(rule resourcetype.NameRule, props map[string]any) string {
	if rule.FifoProperty != "" && isTrue(props[rule.FifoProperty]) {
		return ".fifo"
	}
	return ""
}

// avoidReserved pads the name so that it has no reserved prefix or suffix.
func avoidReserved(rule resourcetype.NameRule, name string) string {
	if rule.Letter && (name == "" || name[0] <= '9') {
		name = "x" + name
	}
	for _, r := range rule.Reserved {
		lower := strings.ToLower(name)
		if begin, ok := strings.CutPrefix(r, "^"); ok && strings.HasPrefix(lower, begin) {
			name = "x-" + name
		}
		if end, ok := strings.CutSuffix(r, "$"); ok && strings.HasSuffix(lower, end) {
			name += "-x"
		}
	}
	return name
}

func isTrue(v any) bool {
	switch x := v.(type) {
	case bool:
		return x
	case string:
		return strings.EqualFold(x, "true")
	}
	return false
}

// Named wraps a Provider and generates a name, by the type's NameRule, for each resource that has no custom name. It removes the name
// from the results, so the properties in the state match the template.
type Named struct{ Provider }

// Create implements Provider.
func (n Named) Create(ctx context.Context, req Request) (Progress, error) {
	return n.Provider.Create(ctx, withName(req))
}

// Poll implements Provider.
func (n Named) Poll(ctx context.Context, req Request, h Handle) (Progress, error) {
	if req.PhysicalID == "" {
		req = withName(req)
	}
	return n.Provider.Poll(ctx, req, h)
}

func withName(req Request) Request {
	rule := resourcetype.NameRuleIn(req.Type, partition.Of(req.Region).Name, req.Region)
	if rule.Property == "" {
		return req
	}
	if req.Properties[rule.Property] != nil || rule.Unless != "" && req.Properties[rule.Unless] != nil {
		return req
	}
	props := maps.Clone(req.Properties)
	if props == nil {
		props = map[string]any{}
	}
	switch {
	case req.NameEnd == "":
		props[rule.Property] = GeneratedName(rule, req.Stack, req.LogicalID, req.NameSuffix, props)
	case req.TwoPartName && resourcetype.HasTwoPartName(req.Type):
		props[rule.Property] = StableName(rule, "", resourcetype.FirstPartOfName(req.Stack, req.LogicalID), req.NameEnd, props)
	default:
		stack := req.Stack
		if req.BalancedName {
			stack = resourcetype.StackInName(rule, stack, req.LogicalID, req.NameEnd)
		}
		props[rule.Property] = StableName(rule, stack, req.LogicalID, req.NameEnd, props)
	}
	req.Properties = props
	return req
}

var _ Provider = Named{}
