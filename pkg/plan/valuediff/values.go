package valuediff

import (
	"encoding/json"
	"fmt"
	"maps"
	"reflect"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/slipway-cdk/slipway/pkg/lib/jsonvalue"
	"github.com/slipway-cdk/slipway/pkg/plan/diff"
)

// entries describes one change in the most specific way that fits its values.
func (o Options) entries(c change) []Entry {
	if entries := o.insideStrings(c); entries != nil {
		return entries
	}
	if lines := asLists(c); len(lines) > 0 && !o.Verbose {
		e := c.entry(List)
		e.Lines = lines
		return []Entry{e}
	}

	e := c.entry(Value)
	var removed, added []string
	if c.hadOld {
		removed = indented(c.old)
	}
	if draft, _ := c.new.(string); c.later != "" && !strings.Contains(draft, unknownPrefix) {
		added = []string{c.later}
	} else if c.hasNew {
		added = indented(c.new)
	}
	// A value that is only added or removed can't look like another, so a JSON string is shown as the document that it holds.
	if document, ok := parseDocument(c.old); ok && !c.hasNew {
		removed = indented(document)
	} else if document, ok := parseDocument(c.new); ok && !c.hadOld {
		added = indented(document)
	}
	switch same := slices.Equal(removed, added); {
	case same && jsonvalue.Contains(c.new, diff.Mask):
		e.Note = "a secret changes"
	case same:
		e.Note = "set again"
	case c.item:
		var was int
		e.Kind = List
		e.Path, _ = splitPosition(c.label)
		e.OldPath, was = splitPosition(c.oldPath)
		e.Lines = append(block(Removed, was+1, removed), block(Added, c.position+1, added)...)
		return []Entry{e}
	}
	if len(removed) > 1 || len(added) > 1 {
		e.Lines = append(block(Removed, 1, removed), block(Added, 1, added)...)
	} else {
		e.Old = strings.Join(removed, "")
		e.New = strings.Join(added, "")
	}
	return []Entry{e}
}

// asLists compares a single value with the list that takes its place, or the reverse, as two lists. The CDK writes the only action or
// resource of a statement without brackets. It returns nil for any other change, and for one that reads better as two whole values.
func asLists(c change) []Line {
	old, wasList := c.old.([]any)
	is, isList := c.new.([]any)
	if wasList == isList || !c.hadOld || !c.hasNew || c.item || c.later != "" {
		return nil
	}

	if wasList {
		removed, added := apartFrom(c.new, old, Added, Removed)
		return append(removed, added...)
	}
	added, removed := apartFrom(c.old, is, Removed, Added)
	return append(removed, added...)
}

// apartFrom returns the lines of the items that only a list has, and those of a single value if the list lacks it.
func apartFrom(single any, list []any, singleOp, listOp Op) (ofList, ofSingle []Line) {
	// Two redacted values may differ.
	kept := slices.IndexFunc(list, func(item any) bool { return reflect.DeepEqual(item, single) && !jsonvalue.Contains(item, diff.Mask) })
	if _, isText := single.(string); kept < 0 && (!isText || len(indented(list)) == 1) {
		return nil, nil
	}

	if kept < 0 {
		ofSingle = block(singleOp, 1, indented(single))
	}
	for i, item := range list {
		if i != kept {
			ofList = append(ofList, block(listOp, i+1, indented(item))...)
		}
	}
	return ofList, ofSingle
}

func (c change) entry(kind Kind) Entry {
	return Entry{Path: c.label, OldPath: c.oldPath, Kind: kind, Cause: c.cause}
}

// block returns the lines of one value.
func block(op Op, position int, texts []string) []Line {
	var lines []Line
	for _, text := range texts {
		lines = append(lines, Line{Op: op, Text: text, Position: position})
		position = 0
	}
	return lines
}

func oneLine(v any) string {
	text, err := jsonvalue.Encode(v, "")
	if err != nil {
		return fmt.Sprint(v)
	}
	return strings.TrimSuffix(string(text), "\n")
}

// indented returns a value as lines of JSON. An object or a list that fits on one line stays there.
func indented(v any) []string {
	short := oneLine(v)
	if utf8.RuneCountInString(short) <= valueWidth {
		return []string{short}
	}
	var lines []string
	add := func(label string, inner any) {
		if len(lines) > 0 {
			lines[len(lines)-1] += ","
		}
		for _, line := range indented(inner) {
			lines = append(lines, "  "+label+line)
			label = ""
		}
	}
	switch v := v.(type) {
	case map[string]any:
		for _, key := range slices.Sorted(maps.Keys(v)) {
			add(oneLine(key)+": ", v[key])
		}
		return slices.Concat([]string{"{"}, lines, []string{"}"})
	case []any:
		for _, item := range v {
			add("", item)
		}
		return slices.Concat([]string{"["}, lines, []string{"]"})
	}
	return []string{short}
}

// parseDocument returns the object or list that a string holds as JSON.
func parseDocument(v any) (document any, ok bool) {
	text, _ := v.(string)
	text = strings.TrimSpace(text)
	if (!strings.HasPrefix(text, "{") && !strings.HasPrefix(text, "[")) || !json.Valid([]byte(text)) {
		return nil, false
	}
	decoder := json.NewDecoder(strings.NewReader(text))
	decoder.UseNumber()
	err := decoder.Decode(&document)
	return document, err == nil
}
