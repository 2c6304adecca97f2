package planner

import (
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/state/physical"
)

// This file finds a switch away from a store that no visible stack has. Only its place in a text shows that a word named such a store.

// fromOutside returns the switch from a part of an old text to one of the stores that the new text has gained. now has all forms of the
// new text.
func (f switchFinder) fromOutside(p *Stack, old string, now []string, gained []store) (storeSwitch, bool) {
	takenOver := func(m physical.Mention[store]) bool { return len(except(m.Of, gained)) < len(m.Of) }
	if slices.ContainsFunc(physical.Find(old, f.names...), takenOver) { // The new store takes over a custom name.
		return storeSwitch{}, false
	}
	if isWord(old) {
		_, lost := wordsOf(old, now)
		return storeSwitch{from: store{physicalID: old}, to: gained[0]}, len(lost) > 0 && f.isOutsideStore(old)
	}
	if word, found := f.displaced(old, now); found {
		return storeSwitch{from: store{physicalID: word}, to: gained[0]}, true
	}

	// A script may have other changes too, so each changed line is compared with each line that names a gained store.
	lines := strings.Split(strings.Join(now, "\n"), "\n")
	kept := collections.Set(lines)
	changed := slices.DeleteFunc(strings.Split(old, "\n"), func(line string) bool { return kept[line] })
	before := collections.Set(strings.Split(old, "\n"))
	added := slices.DeleteFunc(slices.Clone(lines), func(line string) bool { return before[line] })
	for _, line := range lines {
		stores := f.inLine(p, line)
		at := slices.IndexFunc(gained, func(s store) bool { return slices.ContainsFunc(stores, s.is) })
		if at < 0 {
			continue
		}
		for _, was := range changed {
			if word, found := f.displaced(was, []string{line}); found && !hasCloserSuccessor(was, line, added) {
				return storeSwitch{from: store{physicalID: word}, to: gained[at]}, true
			}
		}
	}
	return storeSwitch{}, false
}

// hasCloserSuccessor reports whether one of the added lines keeps more words of an old line than the given line does. The old line was
// then reworded, and the given line is an addition.
func hasCloserSuccessor(was, line string, added []string) bool {
	_, lost := wordsOf(was, []string{line})
	return slices.ContainsFunc(added, func(other string) bool {
		_, lostInOther := wordsOf(was, []string{other})
		return len(lostInOther) < len(lost)
	})
}

// inLine returns the stores that a line of a planned text names, or will name once its unknown parts are known.
func (f switchFinder) inLine(p *Stack, line string) []store {
	stores := f.named(storeReader{plan: p}, line)
	for _, part := range placeholder().FindAllStringSubmatch(line, -1) {
		for ref := range strings.SplitSeq(part[1], ", ") {
			stores = append(stores, f.follow(p, ref)...)
		}
	}
	return stores
}

// displaced returns the word of an old text in whose place the new texts name a store. The stores must be all that is new.
func (f switchFinder) displaced(old string, now []string) (string, bool) {
	gained, lost := wordsOf(old, now)
	for _, text := range now {
		for _, m := range physical.Find(placeholder().ReplaceAllString(text, " "), f.names...) {
			for _, word := range physical.Words(m.Name) {
				delete(gained, word)
			}
		}
	}

	if len(lost) == 0 || len(gained) > 0 {
		return "", false
	}
	return lost[len(lost)-1], !slices.ContainsFunc(lost, f.isOther)
}

// wordsOf returns the known words that only the new texts have, and in their order those that only the old text has.
func wordsOf(old string, now []string) (gained map[string]bool, lost []string) {
	gained = collections.Set(physical.Words(placeholder().ReplaceAllString(strings.Join(now, " "), " ")))
	before := physical.Words(old)
	lost = slices.DeleteFunc(slices.Clone(before), func(word string) bool { return gained[word] })

	for _, word := range before {
		delete(gained, word)
	}
	return gained, lost
}
