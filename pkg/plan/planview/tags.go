package planview

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/lib/jsonvalue"
	"github.com/slipway-cdk/slipway/pkg/lib/texts"
	"github.com/slipway-cdk/slipway/pkg/plan/diff"
	"github.com/slipway-cdk/slipway/pkg/plan/plancheck"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/resource/schema"
)

// A tag of an app or a stack changes on nearly every resource at once. This file gives such a change one row.

// namedTagged is the number of resources up to which the row of a tag names each of them.
const namedTagged = 10

// tagChange is the change of one tag. A value is a string, or nil if the resource lacks the tag.
type tagChange struct {
	key      string
	old, new any
}

// foldTags takes the changes of tags that many resources share out of a stack's changes, and returns a row for each. It drops an update
// that does nothing else.
func (d describer) foldTags(changes []diff.Change) (rest []diff.Change, rows []Resource) {
	occurrences := map[tagChange]int{}
	for _, c := range changes {
		for _, pc := range c.Changes {
			for _, tag := range d.tagsIn(c, pc) {
				occurrences[tag]++
			}
		}
	}
	isRare := func(tag tagChange) bool { return occurrences[tag] < manyResources }

	// resources has the logical IDs of each row.
	resources := map[tagChange][]string{}
	for _, c := range changes {
		before := len(c.Changes)
		c.Changes = slices.DeleteFunc(slices.Clone(c.Changes), func(pc diff.PropertyChange) bool {
			tags := d.tagsIn(c, pc)
			if len(tags) == 0 || slices.ContainsFunc(tags, isRare) {
				return false
			}
			for _, tag := range tags {
				if d.NoValues { // In a list, even the key is a value.
					tag = tagChange{}
				}
				resources[tag] = append(resources[tag], c.LogicalID)
			}
			return true
		})

		onlyTags := before > 0 && len(c.Changes) == 0 && len(d.notes(c)) == 0 && !d.changesAccess[c.LogicalID]
		if !onlyTags {
			rest = append(rest, c)
		}
	}

	for tag, ids := range resources {
		rows = append(rows, d.tagRow(tag, collections.SortUnique(ids)))
	}
	slices.SortFunc(rows, func(a, b Resource) int {
		if a.Name != b.Name {
			return cmp.Compare(a.Name, b.Name)
		}
		return cmp.Or(cmp.Compare(a.Properties[0].Summary, b.Properties[0].Summary), slices.Compare(a.SharedBy, b.SharedBy))
	})
	return rest, rows
}

func (d describer) tagRow(tag tagChange, ids []string) Resource {
	names := collections.Map(ids, func(id string) string { return addrs.InStack(d.stack.Name, id, d.byID[id].ConstructPath) })
	slices.Sort(names)
	if len(names) > namedTagged {
		names = byConstruct(names)
	}

	row := Resource{Name: "tags", Type: texts.Plural(len(ids), "resource"), Action: Update, SharedTag: true, SharedBy: names, sharedIDs: ids}
	if !d.NoValues {
		row.Name = "tag " + tag.key
		entry := d.entries([]diff.PropertyChange{{Path: "Tags." + tag.key, Old: tag.old, New: tag.new}})[0]
		row.Properties = []Property{{Entry: entry}}
	}
	return row
}

// SameResources reports whether two rows are those of tags that change on exactly the same resources.
func (r Resource) SameResources(other Resource) bool {
	return r.SharedTag && slices.Equal(r.sharedIDs, other.sharedIDs)
}

// byConstruct replaces the paths that begin with the same construct by the innermost construct that contains them all, with their count,
// as in "Network/Vpc (12 resources)".
func byConstruct(paths []string) (names []string) {
	within := map[string][]string{}
	for _, p := range paths {
		outermost, _, _ := strings.Cut(p, "/")
		within[outermost] = append(within[outermost], p)
	}

	for _, outermost := range slices.Sorted(maps.Keys(within)) {
		group := within[outermost]
		common := group[0]
		for _, p := range group {
			for !strings.HasPrefix(p+"/", common+"/") {
				common = common[:strings.LastIndexByte(common, '/')]
			}
		}
		if len(group) > 1 {
			common += " (" + texts.Plural(len(group), "resource") + ")"
		}
		names = append(names, common)
	}
	return names
}

// tagsIn returns the changes of tags that make up the whole change of a property. It returns none if the reader has to see that change at
// its resource, as with a risk, a replacement or overwritten drift.
func (d describer) tagsIn(c diff.Change, pc diff.PropertyChange) []tagChange {
	if c.Action != diff.ActionUpdate || !strings.Contains(pc.Property(), "Tag") {
		return nil
	}
	_, atRisk := d.risks[[2]string{c.LogicalID, c.Leftover}]
	if atRisk || c.MayReplace || c.Unfinished || plancheck.Moves(c) || pc.ChangedOutside || pc.Cause != "" || !pc.Known() {
		return nil
	}
	if t, found := schema.Lookup(c.Type); !found || t.TagProperty != pc.Property() {
		return nil
	}

	old, oldOK := tagsAt(pc, pc.Old)
	desired, newOK := tagsAt(pc, pc.New)
	if !oldOK || !newOK {
		return nil
	}
	var tags []tagChange
	for _, key := range collections.UnionKeys(old, desired) {
		if old[key] != desired[key] {
			tags = append(tags, tagChange{key, old[key], desired[key]})
		}
	}
	return tags
}

// tagsAt returns the tags in the old or new value of a change within a resource's tags. ok is false if the value has anything else.
func tagsAt(pc diff.PropertyChange, value any) (tags map[string]any, ok bool) {
	property := pc.Property()
	label, inList := strings.CutPrefix(pc.Label, property+"[")
	switch {
	case value == nil:
		return nil, true
	case pc.Item && pc.Old != nil && pc.New != nil:
		return nil, false // The item may change in more than its key and value.
	case pc.Item:
		tags, ok = listedTags([]any{value})
	case inList:
		key, isValue := strings.CutSuffix(label, "].Value")
		tags = map[string]any{key: value}
		ok = isValue
	case pc.Path != property:
		key := strings.TrimPrefix(pc.Path, property+".")
		isPosition := strings.Trim(strings.Split(key, ".")[0], "0123456789") == ""
		tags = map[string]any{key: value}
		ok = !isPosition
	default:
		if tags, ok = value.(map[string]any); !ok {
			tags, ok = listedTags(jsonvalue.Items(value))
		}
	}

	for _, v := range tags {
		if _, isText := v.(string); !isText {
			return nil, false
		}
	}
	return tags, ok
}

// listedTags converts a list of keys and values. An Auto Scaling group's tag counts if it reaches the instances, as the CDK's tags do.
func listedTags(list []any) (tags map[string]any, ok bool) {
	tags = map[string]any{}
	for _, item := range list {
		fields, _ := item.(map[string]any)
		if fields["PropagateAtLaunch"] == true {
			fields = collections.Omit(fields, "PropagateAtLaunch")
		}
		key, hasKey := fields["Key"].(string)
		if !hasKey || len(fields) != 2 {
			return nil, false
		}
		tags[key] = fields["Value"]
	}
	return tags, true
}
