package diff

import (
	"cmp"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/lib/jsonvalue"
	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
)

// Masked returns a change without the texts of a sensitivity or a higher one. It keeps the losses that those texts show, and does not
// change c. properties are the resource's whole old and new properties, as far as the caller has them.
func (c Change) Masked(from resourcetype.Sensitivity, properties ...map[string]any) Change {
	whole := c
	masked := false
	for i, pc := range whole.Changes {
		at := resourcetype.Place{Type: c.Type, Path: strings.Split(pc.Path, ".")}
		for _, name := range pc.itemNames(properties) {
			at.Item = name
			if shown, changed := pc.masked(at, from); changed {
				if !masked {
					c.Changes = slices.Clone(c.Changes)
				}
				pc = shown
				c.Changes[i] = shown
				masked = true
			}
		}
	}
	if !masked {
		return c
	}

	remaining := c.Losses()
	for _, loss := range whole.Losses() {
		at := slices.IndexFunc(c.Changes, func(pc PropertyChange) bool { return pc.Property() == loss.Property })
		if at >= 0 && !slices.Contains(remaining, loss) {
			c.Changes[at].Losses = append(slices.Clip(c.Changes[at].Losses), loss)
		}
	}
	return c
}

// itemNames returns the names that the object around a changed value may have, or else only "".
func (pc PropertyChange) itemNames(properties []map[string]any) (names []string) {
	if open := strings.LastIndexByte(pc.Label, '['); open >= 0 {
		name, _, _ := strings.Cut(pc.Label[open+1:], "]")
		names = append(names, name)
	}
	for _, p := range properties {
		for _, path := range slices.Compact([]string{pc.Path, cmp.Or(pc.OldPath, pc.Path)}) {
			segments := strings.Split(path, ".")
			parent, _ := jsonvalue.At(p, segments[:len(segments)-1])
			object, _ := parent.(map[string]any)
			names = append(names, resourcetype.ItemName(object))
		}
	}
	if len(names) == 0 {
		return []string{""}
	}
	return collections.SortUnique(names)
}

// masked gives a changed part of a larger value another mask than its old text, so that the change still shows.
func (pc PropertyChange) masked(at resourcetype.Place, from resourcetype.Sensitivity) (_ PropertyChange, changed bool) {
	var old map[string]string
	ofOld := resourcetype.Masker{From: from, Mask: func(path []string, text string) string {
		old = collections.Merge(old, map[string]string{dotted(path): text})
		return Mask
	}}
	ofNew := resourcetype.Masker{From: from, Mask: func(path []string, text string) string {
		if was, found := old[dotted(path)]; found && was != text && len(path) > len(at.Path) {
			return anotherSecret
		}
		return Mask
	}}

	mask := func(m resourcetype.Masker, value *any) {
		shown, masked := m.Value(at, *value)
		*value = shown
		changed = changed || masked
	}
	mask(ofOld, &pc.Old)
	mask(ofNew, &pc.New)
	mask(ofNew, &pc.Draft)
	mask(ofNew, &pc.Live)
	return pc, changed
}
