package diff

import (
	"slices"
	"strconv"
	"strings"

	"github.com/slipway-cdk/slipway/internal/util/collections"
	"github.com/slipway-cdk/slipway/internal/util/jsonvalue"
	"github.com/slipway-cdk/slipway/pkg/intrinsic"
	"github.com/slipway-cdk/slipway/pkg/schema"
)

// leaf is one difference between the properties in the state and the desired properties.
type leaf struct {
	path         []string
	old, new     any
	hadOld, gone bool // "hadOld" is true if there was an old value; "gone" is true if there is no new value
}

// comparer compares the properties of one resource.
type comparer struct {
	// t is the schema of the resource's type, or nil if Slipway has no schema for it.
	t *schema.Type
	// secrets lists the property paths whose values derive from secrets.
	secrets []secretPlace
	leaves  []leaf
}

// properties compares the properties in sorted key order. The state stores exactly what was sent to AWS, so a key that only one side
// has is a difference, at any depth.
func (c *comparer) properties(old, desired map[string]any) []leaf {
	c.leaves = nil
	for _, key := range collections.UnionKeys(old, desired) {
		c.field([]string{key}, old, desired, key)
	}
	return c.leaves
}

func (c *comparer) field(path []string, old, desired map[string]any, key string) {
	was, had := old[key]
	is, has := desired[key]
	switch {
	case had && has:
		c.value(path, was, is)
	case had:
		c.leaves = append(c.leaves, leaf{path: path, old: was, hadOld: true, gone: true})
	default:
		c.leaves = append(c.leaves, leaf{path: path, new: is})
	}
}

// value finds the differences between two values at a path.
func (c *comparer) value(path []string, old, desired any) {
	if c.equal(path, old, desired) {
		return
	}
	switch was := old.(type) {
	case map[string]any:
		if is, ok := desired.(map[string]any); ok {
			for _, key := range collections.UnionKeys(was, is) {
				c.field(join(path, key), was, is, key)
			}
			return
		}
	case []any:
		if is, ok := desired.([]any); ok {
			if c.unordered(path, was, is) {
				c.set(path, was, is)
			} else {
				c.sequence(path, was, is)
			}
			return
		}
	}
	c.leaves = append(c.leaves, leaf{path: path, old: old, new: desired, hadOld: true})
}

// sequence compares ordered lists. It skips their common prefix and suffix, and compares the rest by position.
func (c *comparer) sequence(path []string, old, desired []any) {
	start := 0
	for start < len(old) && start < len(desired) && c.equal(join(path, strconv.Itoa(start)), old[start], desired[start]) {
		start++
	}
	end := 0
	for end < len(old)-start && end < len(desired)-start &&
		c.equal(join(path, strconv.Itoa(len(desired)-1-end)), old[len(old)-1-end], desired[len(desired)-1-end]) {
		end++
	}
	var was, is []int
	for i := start; i < len(old)-end; i++ {
		was = append(was, i)
	}
	for i := start; i < len(desired)-end; i++ {
		is = append(is, i)
	}
	c.pairs(path, old, desired, was, is)
}

// set compares unordered lists. It first pairs equal items, then items with the same identifying field (see sameIdentity). It pairs the
// remaining items by position.
func (c *comparer) set(path []string, old, desired []any) {
	was, is := c.unmatched(path, old, desired)
	var restWas []int
	for _, i := range was {
		j := slices.IndexFunc(is, func(j int) bool { return sameIdentity(old[i], desired[j]) })
		if j < 0 {
			restWas = append(restWas, i)
			continue
		}
		c.value(join(path, strconv.Itoa(is[j])), old[i], desired[is[j]])
		is = slices.Delete(is, j, j+1)
	}
	c.pairs(path, old, desired, restWas, is)
}

// pairs compares selected items of two lists: old[was[0]] with desired[is[0]], old[was[1]] with desired[is[1]], and so on. If "was" is
// longer than "is", its remaining items count as removed. If "is" is longer, its remaining items count as added.
func (c *comparer) pairs(path []string, old, desired []any, was, is []int) {
	for n := range max(len(was), len(is)) {
		switch {
		case n >= len(is):
			c.leaves = append(c.leaves, leaf{path: join(path, strconv.Itoa(was[n])), old: old[was[n]], hadOld: true, gone: true})
		case n >= len(was):
			c.leaves = append(c.leaves, leaf{path: join(path, strconv.Itoa(is[n])), new: desired[is[n]]})
		default:
			c.value(join(path, strconv.Itoa(is[n])), old[was[n]], desired[is[n]])
		}
	}
}

// sameIdentity reports whether two list items have the same value in a common identifying field, such as Key or Name.
func sameIdentity(a, b any) bool {
	m, okA := a.(map[string]any)
	n, okB := b.(map[string]any)
	if !okA || !okB {
		return false
	}
	for _, key := range []string{"Key", "Name", "Id", "ID", "SID", "IndexName", "AttributeName", "Device", "DeviceName", "RuleName"} {
		x, hasX := m[key].(string)
		y, hasY := n[key].(string)
		if hasX || hasY {
			return hasX && hasY && x == y
		}
	}
	return false
}

// verdict decides whether a changed value requires replacing the resource: always, maybe or never. For an object or a list, it returns the
// most severe result for any value inside. If the new object is not known until the deploy, its create-only fields may turn out to be
// unchanged. Those fields then give ReplaceMaybe instead of ReplaceAlways.
func (c *comparer) verdict(l leaf) schema.Replacement {
	if c.t == nil {
		return schema.ReplaceNever
	}
	verdict := c.t.Replacement(l.path)
	if verdict == schema.ReplaceAlways {
		return verdict
	}
	_, unknown := l.new.(intrinsic.Unknown)
	jsonvalue.Walk(l.old, slices.Clip(l.path), func(path []string, _ any) {
		found := c.t.Replacement(path)
		if unknown && found == schema.ReplaceAlways {
			found = schema.ReplaceMaybe
		}
		verdict = moreSevere(verdict, found)
	})
	jsonvalue.Walk(l.new, slices.Clip(l.path), func(path []string, _ any) { verdict = moreSevere(verdict, c.t.Replacement(path)) })
	return verdict
}

func moreSevere(a, b schema.Replacement) schema.Replacement {
	switch {
	case a == schema.ReplaceAlways || b == schema.ReplaceAlways:
		return schema.ReplaceAlways
	case a == schema.ReplaceMaybe || b == schema.ReplaceMaybe:
		return schema.ReplaceMaybe
	}
	return schema.ReplaceNever
}

func dotted(path []string) string { return strings.Join(path, ".") }
