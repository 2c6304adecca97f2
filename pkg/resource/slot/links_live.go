package slot

import (
	"net/netip"
	"slices"
	"strconv"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/lib/jsonvalue"
)

// Rewrite is an update that replaces a resource's lists of links as a whole, and so removes each live item that it does not send.
type Rewrite struct {
	Region, Type, PhysicalID string
	Previous, Desired, Live  map[string]any
	// Shared has the keys of the links that another resource is known to declare.
	Shared []string
	// WasSent reports whether text is the secret that Previous hides at a path. It may be nil.
	WasSent func(at []string, text string) bool
}

func (r Rewrite) linksIn(properties map[string]any) []Link {
	links := LinksAndInline(r.Region, r.Type, r.PhysicalID, properties)
	return slices.DeleteFunc(links, func(l Link) bool { return l.property == "" || l.Rule.Single })
}

// Undeclared returns the live links that neither the previous nor the desired properties have.
func (r Rewrite) Undeclared() []Link {
	declared := slices.Concat(r.linksIn(r.Previous), r.linksIn(r.Desired))
	return slices.DeleteFunc(r.linksIn(r.Live), func(live Link) bool {
		isOwn := slices.ContainsFunc(declared, func(l Link) bool { return l.compare(live) == same })
		return isOwn || r.hadSecret(live) || (r.isDefaultRule(live) && !r.isShared(live))
	})
}

// Keep returns the desired properties with the undeclared links of the lists that change. unclear has those lists in which a kept link may
// be one that the update was to remove. If unfinished is true, an earlier update may have left items that Previous lacks.
func (r Rewrite) Keep(unfinished bool) (desired map[string]any, unclear []string) {
	kept := slices.DeleteFunc(r.Undeclared(), func(l Link) bool { return jsonvalue.Equal(r.Previous[l.property], r.Desired[l.property]) })
	if len(kept) == 0 {
		return r.Desired, nil
	}

	unfound := r.unfound()
	doubtful := slices.DeleteFunc(slices.Clone(kept), func(live Link) bool {
		list, _ := r.Previous[live.property].(string)
		hidesList := isHidden(list) && len(listOf(r.Previous, live.property)) == 0
		return !unfinished && !hidesList && !slices.ContainsFunc(unfound, func(l Link) bool { return l.compare(live) == maybeSame })
	})
	return withLinks(r.Desired, kept), r.Unclaimed(doubtful)
}

// Unclaimed returns the sorted names of the lists of those links that no other resource is known to declare.
func (r Rewrite) Unclaimed(links []Link) []string {
	return collections.SortUnique(collections.Map(slices.DeleteFunc(slices.Clone(links), r.isShared), Link.Property))
}

func (r Rewrite) isShared(live Link) bool {
	return slices.ContainsFunc(r.Shared, func(key string) bool { return Link{Slot: Slot{Key: key}}.compare(live) == same })
}

// unfound returns the links that the update gives up, and that are not recognized among the live ones.
func (r Rewrite) unfound() []Link {
	live := r.linksIn(r.Live)
	return slices.DeleteFunc(Missing(r.linksIn(r.Previous), r.linksIn(r.Desired)), func(l Link) bool {
		return slices.ContainsFunc(live, func(other Link) bool { return l.compare(other) == same || r.sentAs(l, other) })
	})
}

func (r Rewrite) hadSecret(live Link) bool {
	return slices.ContainsFunc(r.linksIn(r.Previous), func(l Link) bool { return r.sentAs(l, live) })
}

// sentAs reports whether the secrets that name a previous link had the values of a live one.
func (r Rewrite) sentAs(previous, live Link) bool {
	if r.WasSent == nil || !previous.IsHidden() || previous.compare(live) != maybeSame {
		return false
	}

	sent := true
	jsonvalue.Walk(previous.Item, nil, func(path []string, leaf any) {
		if part, _ := text(leaf); isHidden(part) && slices.Contains(previous.Parts, part) {
			value, _ := jsonvalue.At(live.Item, path)
			now, _ := text(value)
			sent = sent && r.WasSent(slices.Concat([]string{previous.property, strconv.Itoa(previous.index)}, path), now)
		}
	})
	return sent
}

// isDefaultRule reports whether a live link is the rule that EC2 gives a security group without egress rules. The first declared rule
// replaces it.
func (r Rewrite) isDefaultRule(live Link) bool {
	if live.property != "SecurityGroupEgress" || len(listOf(r.Previous, live.property)) > 0 {
		return false
	}
	toAll := field(live.Item, "CidrIp") == "0.0.0.0/0" || field(live.Item, "CidrIpv6") == "::/0"
	return toAll && protocol(field(live.Item, "IpProtocol")) == "-1"
}

// likeness says whether a live link is a declared one.
type likeness int

const (
	different likeness = iota
	maybeSame
	same
)

// compare compares a declared link with a live one, which AWS may have respelled or completed.
func (l Link) compare(live Link) likeness {
	declared := strings.Split(l.Key, "\x00")
	listed := strings.Split(live.Key, "\x00")
	if len(declared) != len(listed) {
		return different
	}

	result := same
	for i, part := range declared {
		result = min(result, l.comparePart(part, listed[i], live))
	}
	return result
}

func (l Link) comparePart(declared, listed string, live Link) likeness {
	switch {
	case declared == "", asListed(declared) == asListed(listed), listed == "-1" && ignoresPorts(l.Item):
		return same
	case isHidden(declared) && listed != "", isHidden(listed): // SNS lists a URL with asterisks in place of its password.
		return maybeSame
	case listed == "" && declared == field(l.Item, "SourceSecurityGroupName") && field(live.Item, "SourceSecurityGroupId") != "":
		if field(l.Item, "SourceSecurityGroupId") != "" {
			return same
		}
		return maybeSame
	}
	return different
}

// asListed normalizes the values that AWS respells: networks, phone numbers and the ARNs of capacity providers.
func asListed(value string) string {
	if network, err := netip.ParsePrefix(value); err == nil {
		return network.Masked().String()
	}
	if _, name, isARN := strings.Cut(value, ":capacity-provider/"); isARN {
		return name
	}
	return strings.TrimPrefix(value, "+")
}

// ignoresPorts reports whether an item is a rule for a protocol without ports.
func ignoresPorts(item any) bool {
	return !slices.Contains([]string{"", "tcp", "udp", "icmp", "icmpv6", "-1"}, protocol(field(item, "IpProtocol")))
}

func isHidden(value string) bool {
	return strings.Contains(value, redacted) || strings.Contains(value, reference)
}

func field(item any, name string) string {
	value, _ := jsonvalue.Field(item, name)
	found, _ := text(value)
	return found
}
