package slot

import (
	"cmp"
	"encoding/json"
	"maps"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/lib/jsonvalue"
	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
)

// Link is a slot that a resource may fill while another resource fills it too: a resourcetype.Link, or an inline slot.
type Link struct {
	Slot
	// Rule describes a resourcetype.Link. It is the zero value for an inline slot.
	Rule resourcetype.Link
	// Item is the item of the list that declares the link, or nil.
	Item any

	// property is the name of that list, and index is the item's position.
	property string
	index    int
}

// Links returns the links that a resource declares. physicalID is "" if it is not known. A link with an unknown value is left out.
func Links(region, typeName, physicalID string, properties map[string]any) (links []Link) {
	for _, r := range resourcetype.LinksOf(typeName) {
		for i, item := range linkItems(r, properties) {
			if s, ok := linkOf(r, region, physicalID, properties, item); ok {
				links = append(links, Link{Slot: s, Rule: r, Item: item, property: r.List, index: i})
			}
		}
	}
	return links
}

// linkItems returns one item for each link that the properties declare in a given way.
func linkItems(r resourcetype.Link, properties map[string]any) []any {
	if r.List == "" || r.Single {
		return []any{properties[r.List]}
	}
	return itemsOf(properties[r.List])
}

// MayDeclare reports whether a resource has a link that is the link known, or could turn out to be. A Placeholder may stand for a value,
// for an item or for a whole list. physicalID is "" for a new resource.
func MayDeclare(typeName, physicalID string, properties map[string]any, known Slot) bool {
	for _, r := range resourcetype.LinksOf(typeName) {
		items := linkItems(r, properties)
		if list, unknown := properties[r.List].(Placeholder); unknown {
			items = []any{list}
		}
		if r.Kind == known.Kind && slices.ContainsFunc(items, func(item any) bool { return mayBeLink(r, physicalID, properties, item, known) }) {
			return true
		}
	}
	return false
}

func mayBeLink(r resourcetype.Link, physicalID string, properties map[string]any, item any, known Slot) bool {
	for i, name := range r.Values {
		name = strings.TrimSuffix(name, "?")
		if isUnknownInLink(name, properties, item) {
			continue
		}

		part, _ := text(linkValue(name, physicalID, properties, item))
		part = canonicalInLink(name, part)
		other := canonicalInLink(name, known.Parts[i])
		if part != other && (!r.InIAM || !strings.EqualFold(part, other)) {
			return false
		}
	}
	return true
}

// isUnknownInLink reports whether an entry of resourcetype.Link.Values is a Placeholder, or lies in one.
func isUnknownInLink(name string, properties map[string]any, item any) bool {
	if _, unknown := linkValue(name, "", properties, item).(Placeholder); unknown {
		return true
	}
	i := strings.LastIndexByte(name, '.')
	return i >= 0 && isUnknownInLink(name[:i], properties, item)
}

// LinksAndInline returns the links and the inline slots of a resource.
func LinksAndInline(region, typeName, physicalID string, properties map[string]any) []Link {
	return append(Links(region, typeName, physicalID, properties), inlineLinks(region, typeName, physicalID, properties)...)
}

func inlineLinks(region, typeName, physicalID string, properties map[string]any) (links []Link) {
	if resourcetype.IsEventBus(typeName) {
		return statementLinks(region, physicalID, properties)
	}

	for _, r := range resourcetype.Of(typeName).InlineSlots {
		items, _ := properties[r.Property].([]any)
		for i, item := range items {
			fields, isObject := item.(map[string]any)
			if !isObject {
				continue
			}

			fields = maps.Clone(fields)
			fields[r.Target] = physicalID
			for _, s := range Of(region, r.Like, fields) {
				links = append(links, Link{Slot: s, Item: item, property: r.Property, index: i})
			}
		}
	}
	return links
}

// itemsOf returns the items of a list, which may be in JSON text.
func itemsOf(list any) (items []any) {
	encoded, isText := list.(string)
	if !isText {
		items, _ = list.([]any)
		return items
	}

	decoder := json.NewDecoder(strings.NewReader(encoded))
	decoder.UseNumber()
	if decoder.Decode(&items) != nil {
		return nil
	}
	return items
}

// awsManaged is a part of the ARN of each AWS managed policy. No template declares such a policy, so only one end can attach it.
const awsManaged = ":iam::aws:policy/"

func linkOf(r resourcetype.Link, region, physicalID string, properties map[string]any, item any) (Slot, bool) {
	s := Slot{Kind: r.Kind, Shared: true}
	key := []string{r.Kind, region}
	for _, name := range r.Values {
		name, optional := strings.CutSuffix(name, "?")
		part, _ := text(linkValue(name, physicalID, properties, item))
		if (part == "" && !optional) || (r.InIAM && strings.Contains(part, awsManaged)) {
			return s, false
		}

		s.Parts = append(s.Parts, part)
		s.Secret = s.Secret || strings.Contains(part, redacted)
		key = append(key, canonicalInLink(name, part))
	}

	s.Key = strings.Join(key, "\x00")
	if r.InIAM {
		s.Key = strings.ToLower(strings.Join(slices.Delete(key, 1, 2), "\x00"))
	}
	return s, true
}

// linkValue returns the value for an entry of resourcetype.Link.Values.
func linkValue(name, physicalID string, properties map[string]any, item any) any {
	switch path := strings.Split(name, "."); path[0] {
	case resourcetype.LinkSelf:
		return physicalID
	case resourcetype.LinkItem:
		value, _ := jsonvalue.Field(item, path[1:]...)
		return value
	}
	return properties[name]
}

// canonicalInLink normalizes a value. The physical ID of an Elastic IP address stands for its allocation ID, and all versions of a
// Kubernetes API group serve the same objects.
func canonicalInLink(name, value string) string {
	if i := strings.Index(value, "|eipalloc-"); i >= 0 {
		return value[i+1:]
	}

	switch name {
	case resourcetype.LinkItem + ".apiVersion":
		return value[:strings.IndexByte(value, '/')+1]
	case resourcetype.LinkItem + ".metadata.namespace":
		return cmp.Or(value, "default")
	}
	return value
}

// WithoutLinks returns a copy of the properties without the list items that declare some of their links. A list that becomes empty is
// left out.
func WithoutLinks(properties map[string]any, links []Link) map[string]any {
	dropped := map[string][]int{}
	for _, l := range links {
		if l.property != "" {
			dropped[l.property] = append(dropped[l.property], l.index)
		}
	}

	rest := maps.Clone(properties)
	for property, indexes := range dropped {
		var items []any
		for i, item := range listOf(properties, property) {
			if !slices.Contains(indexes, i) {
				items = append(items, item)
			}
		}

		rest[property] = items
		if len(items) == 0 {
			delete(rest, property)
		} else if property == busPolicy {
			rest[property] = withStatements(properties, items)
		} else if _, isText := properties[property].(string); isText {
			encoded, _ := json.Marshal(items) //nolint:errchkjson // they were decoded from JSON
			rest[property] = string(encoded)
		}
	}
	return rest
}

// withLinks returns a copy of the properties with the list items that declare further links.
func withLinks(properties map[string]any, links []Link) map[string]any {
	all := map[string]any{}
	maps.Copy(all, properties)
	for _, l := range links {
		items := append(slices.Clip(listOf(all, l.property)), l.Item)
		if l.property == busPolicy {
			all[l.property] = withStatements(all, items)
		} else {
			all[l.property] = items
		}
	}
	return all
}

// Property returns the name of the list that declares the link, or "".
func (l Link) Property() string { return l.property }

// Missing returns those of the links that are not among the others.
func Missing(links, others []Link) []Link {
	return slices.DeleteFunc(slices.Clone(links), func(l Link) bool {
		return slices.ContainsFunc(others, func(other Link) bool { return l.Key == other.Key })
	})
}
