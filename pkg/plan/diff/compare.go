package diff

import (
	"slices"
	"strconv"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/lib/jsonvalue"
	"github.com/slipway-cdk/slipway/pkg/plan/jsondiff"
	"github.com/slipway-cdk/slipway/pkg/resource/schema"
	"github.com/slipway-cdk/slipway/pkg/template/intrinsic"
)

// leaf is one difference between the properties in the state and the desired properties.
type leaf struct {
	path         []string
	old, new     any
	hadOld, gone bool // "hadOld" is true if there was an old value; "gone" is true if there is no new value
	// oldPath, label and item describe the way through lists, as the fields of jsondiff.Edit do.
	oldPath []string
	label   string
	item    bool
}

// comparer compares the properties of one resource.
type comparer struct {
	// t is the schema of the resource's type, or nil if Slipway has no schema for it.
	t *schema.Type
	// secrets lists the property paths whose values derive from secrets.
	secrets []secretPlace
	// quotable, if set, reports whether the summary of a loss may show a desired value.
	quotable func(value string) bool
}

// properties compares the properties in sorted key order. The state stores exactly what was sent to AWS, so a key that only one side
// has is a difference, at any depth.
func (c *comparer) properties(old, desired map[string]any) []leaf {
	return collections.Map(jsondiff.Comparer{Equal: c.equal, Pair: c.pair}.Edits(old, desired), func(e jsondiff.Edit) leaf {
		return leaf{path: e.Path, old: e.Old, new: e.New, hadOld: e.HadOld, gone: !e.HasNew, oldPath: e.OldPath, label: e.Label, item: e.Item}
	})
}

// pair says which items of two lists are compared with each other.
func (c *comparer) pair(path []string, old, desired []any) []jsondiff.Pair {
	switch {
	case c.unordered(path, old, desired):
		return c.pairSet(path, old, desired)
	case c.itemsDecideReplacement(path, old, desired), c.differsOnlyInUnknowns(path, old, desired):
		return c.pairInPlace(path, old, desired)
	}
	return jsondiff.Align(old, desired)
}

// itemsDecideReplacement reports whether only some fields of a list's items require a replacement. An alignment could then turn a change
// of another field into a removed and an added item, and so replace the resource.
func (c *comparer) itemsDecideReplacement(path []string, old, desired []any) bool {
	return c.t != nil && c.verdict(leaf{path: path, old: old, new: desired}) != c.t.Replacement(path)
}

// differsOnlyInUnknowns reports whether a list may turn out to be unchanged. Each unknown value must then be compared with the value at its
// own position, so that every difference has a cause (see Change.Speculative).
func (c *comparer) differsOnlyInUnknowns(path []string, old, desired []any) bool {
	same := len(old) == len(desired) && intrinsic.HasUnknown(desired) != nil
	jsonvalue.Walk(desired, slices.Clip(path), func(at []string, is any) {
		if _, unknown := is.(intrinsic.Unknown); same && !unknown {
			was, _ := jsonvalue.At(old, at[len(path):])
			same = c.equal(at, was, is)
		}
	})
	return same
}

// pairInPlace skips the common prefix and suffix of two ordered lists, and pairs the rest by position.
func (c *comparer) pairInPlace(path []string, old, desired []any) []jsondiff.Pair {
	start := 0
	for start < len(old) && start < len(desired) && c.equal(join(path, strconv.Itoa(start)), old[start], desired[start]) {
		start++
	}
	end := 0
	for end < len(old)-start && end < len(desired)-start &&
		c.equal(join(path, strconv.Itoa(len(desired)-1-end)), old[len(old)-1-end], desired[len(desired)-1-end]) {
		end++
	}
	return jsondiff.ByPosition(len(old)-end, len(desired)-end)[start:]
}

// pairSet pairs the items of unordered lists. It skips equal items, and then pairs items with the same name. It aligns the remaining items
// as it would those of an ordered list.
func (c *comparer) pairSet(path []string, old, desired []any) []jsondiff.Pair {
	unmatched, is := c.unmatched(path, old, desired)
	var pairs []jsondiff.Pair
	var was []int
	for _, i := range unmatched {
		j := slices.IndexFunc(is, func(j int) bool {
			_, same := jsondiff.SameName(old[i], desired[j])
			return same
		})
		if j < 0 {
			was = append(was, i)
			continue
		}
		pairs = append(pairs, jsondiff.Pair{Old: i, New: is[j]})
		is = slices.Delete(is, j, j+1)
	}
	restOld := collections.Map(was, func(i int) any { return old[i] })
	restDesired := collections.Map(is, func(j int) any { return desired[j] })
	rest := jsondiff.ByPosition(len(was), len(is))
	if !c.itemsDecideReplacement(path, old, desired) && !c.differsOnlyInUnknowns(path, restOld, restDesired) {
		rest = jsondiff.Align(restOld, restDesired)
	}
	for _, p := range rest {
		if p.Old != jsondiff.None {
			p.Old = was[p.Old]
		}
		if p.New != jsondiff.None {
			p.New = is[p.New]
		}
		pairs = append(pairs, p)
	}
	return pairs
}

// display converts a difference to the PropertyChange that is shown to the user.
func (c *comparer) display(l leaf) PropertyChange {
	secret := c.secret(l.path)
	pc := PropertyChange{Path: dotted(l.path), NewRefs: intrinsic.HasUnknown(l.new), Item: l.item}
	if was := dotted(l.oldPath); was != pc.Path {
		pc.OldPath = was
	}
	// A label quotes the names of items, which may be secret wherever the property has a secret.
	if l.label != pc.Path && !c.secret(l.path[:1]) {
		pc.Label = l.label
	}
	if l.hadOld {
		pc.Old = Redact(l.old, secret)
	}
	switch _, unknown := l.new.(intrinsic.Unknown); {
	case unknown:
		pc.Unknown = true
	case !l.gone:
		pc.New = Redact(l.new, secret)
	}
	if !secret {
		pc.Draft = draftOf(l.new)
	}
	return pc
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
