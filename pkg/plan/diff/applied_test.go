package diff_test

import (
	"encoding/base64"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"pgregory.net/rapid"

	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/lib/format"
	"github.com/slipway-cdk/slipway/pkg/lib/jsonvalue"
	"github.com/slipway-cdk/slipway/pkg/plan/diff"
	"github.com/slipway-cdk/slipway/pkg/plan/valuediff"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
	"github.com/slipway-cdk/slipway/pkg/resource/schema"
	"github.com/slipway-cdk/slipway/pkg/template/intrinsic"
)

func TestApplyingTheVerboseDiffGivesTheNewValues(t *testing.T) {
	// The type has an ordered list, an unordered one, and free-form JSON.
	function, _ := schema.Lookup("AWS::Lambda::Function")
	rapid.Check(t, func(t *rapid.T) {
		old := map[string]any{}
		desired := map[string]any{}
		for _, name := range []string{"Layers", "Tags", "Environment", "Description"} {
			old[name] = anyValue(t, 3)
			desired[name] = edited(t, old[name])
		}
		_, changes := diff.Reassess(function, function.Name, old, desired)
		if problem := checkApplied(function, old, desired, changes); problem != "" {
			t.Fatal(problem)
		}
	})
}

func anyValue(t *rapid.T, depth int) any {
	word := rapid.SampledFrom([]string{"a", "b", "c", "", "d ", `"a"`, strings.Repeat("long ", 20) + "end", strings.Repeat("1", 64) + ".zip", strings.Repeat("2", 64) + ".zip"})
	script := func() string { return strings.Join(rapid.SliceOfN(word, 2, 9).Draw(t, "lines"), "\n") }
	switch rapid.IntRange(0, min(8, 3+5*depth)).Draw(t, "kind") {
	case 0, 1:
		return word.Draw(t, "word")
	case 2:
		return script()
	case 3:
		return base64.StdEncoding.EncodeToString([]byte("#!/bin/sh\n" + script()))
	case 4, 5:
		list := []any{}
		for range rapid.IntRange(0, 5).Draw(t, "length") {
			list = append(list, anyValue(t, depth-1))
		}
		return list
	case 6:
		return encoded(map[string]any{"a": anyValue(t, depth-1), "b": []any{nil, json.Number("1")}})
	}
	object := map[string]any{}
	for _, key := range rapid.SliceOfN(rapid.SampledFrom([]string{"Key", "Value", "x.y", "0"}), 0, 4).Draw(t, "keys") {
		object[key] = anyValue(t, depth-1)
	}
	return object
}

// edited returns a value that shares most of its parts with v.
func edited(t *rapid.T, v any) any {
	if rapid.IntRange(0, 5).Draw(t, "replace") == 5 {
		return anyValue(t, 1)
	}
	switch v := v.(type) {
	case []any:
		list := collections.Map(v, func(item any) any { return edited(t, item) })
		for range rapid.IntRange(0, 3).Draw(t, "edits") {
			switch at := rapid.IntRange(0, len(list)).Draw(t, "at"); {
			case at == len(list) || rapid.Bool().Draw(t, "insert"):
				list = slices.Insert(list, at, anyValue(t, 1))
			case rapid.Bool().Draw(t, "move"):
				list[0], list[at] = list[at], list[0]
			default:
				list = slices.Delete(list, at, at+1)
			}
		}
		return list
	case map[string]any:
		object := map[string]any{}
		for _, key := range slices.Sorted(maps.Keys(v)) {
			if rapid.IntRange(0, 7).Draw(t, "drop") < 7 {
				object[key] = edited(t, v[key])
			}
		}
		if rapid.Bool().Draw(t, "add") {
			object["new"] = anyValue(t, 1)
		}
		return object
	case string:
		if document, ok := documentIn(v); ok {
			return encoded(edited(t, document))
		}
		if strings.Contains(v, "\n") {
			return strings.Replace(v, "a\n", "b\nc\n", 1)
		}
	}
	return v
}

func encoded(v any) string {
	text, _ := json.Marshal(v)
	return string(text)
}

func documentIn(text string) (document any, ok bool) {
	if trimmed := strings.TrimSpace(text); !strings.HasPrefix(trimmed, "{") && !strings.HasPrefix(trimmed, "[") {
		return nil, false
	}
	ok = json.Valid([]byte(text)) && format.Unmarshal([]byte(text), &document) == nil
	return document, ok
}

// checkApplied applies the verbose diff of a stored plan to the old properties. It returns "" if the deploy would find nothing to change
// between the result and the desired properties.
func checkApplied(typ *schema.Type, old, desired map[string]any, changes []diff.PropertyChange) string {
	var stored []diff.PropertyChange
	if err := format.Unmarshal([]byte(encoded(changes)), &stored); err != nil {
		return err.Error()
	}
	entries := valuediff.Of(stored, valuediff.Options{Verbose: true})
	for _, e := range entries {
		if e.New == keptText && !isKept(typ, old, desired, e.OldPath) {
			return "the diff says that " + e.OldPath + " is kept, and no rule of its type does"
		}
	}

	got := canonical(apply(old, true, entries)).(map[string]any)
	want := canonical(jsonvalue.Map(desired, func(leaf any) any {
		unknown, _ := leaf.(intrinsic.Unknown)
		whole := func(pc diff.PropertyChange) bool { return pc.Unknown && pc.Draft == any(unknown.Draft) }
		if strings.Contains(unknown.Draft, "(known after deploy") || slices.ContainsFunc(changes, whole) {
			return unknown.Draft
		}
		return diff.Redact(leaf, false)
	})).(map[string]any)
	if _, left := diff.Reassess(typ, "", got, want); len(left) > 0 {
		return fmt.Sprintf("the diff does not give the new values (-want +got):\n%s\nentries: %+v", cmp.Diff(want, got), entries)
	}
	return ""
}

// keptText is shown as the new value of a removed setting that keeps its value in AWS.
const keptText = "(kept)"

// isKept reports whether the rules of a type keep a removed setting. The diff names an attribute by its position, and the rules by its key.
func isKept(typ *schema.Type, old, desired map[string]any, path string) bool {
	if typ == nil {
		return false
	}

	property, _, _ := strings.Cut(path, ".")
	return slices.ContainsFunc(provider.RemovedSettings(typ.Name, provider.RouteSDK, old, desired), func(s provider.RemovedSetting) bool {
		isAttribute := resourcetype.IsAttributeList(typ.Name, property) && strings.HasPrefix(s.Path, property+".")
		return s.Value == nil && (s.Path == path || isAttribute)
	})
}

// canonical replaces each JSON string with its document, because the diff shows that and not its formatting.
func canonical(v any) any {
	return jsonvalue.Map(v, func(leaf any) any {
		text, _ := jsonvalue.FormatScalar(leaf)
		if document, ok := documentIn(text); ok {
			return canonical(document)
		}
		return leaf
	})
}

// absent is the result of apply for a value that is removed.
type absent struct{}

// apply returns a value after the entries, whose old paths are relative to it. It reads only the texts and positions that are shown.
func apply(v any, exists bool, entries []valuediff.Entry) any {
	if len(entries) == 0 {
		return v
	}
	if e := entries[0]; e.OldPath == "" && e.Kind != valuediff.List {
		return applyWhole(v, exists, e)
	}
	switch v := v.(type) {
	case string:
		document, _ := documentIn(v)
		return apply(document, true, entries)
	case []any:
		byIndex := below(entries, collections.Set(collections.Map(indexes(len(v)), strconv.Itoa)))
		items := slices.Clone(v)
		for i := range items {
			items[i] = apply(v[i], true, byIndex[strconv.Itoa(i)])
		}
		var lines []valuediff.Line
		for _, e := range byIndex[""] {
			lines = append(lines, e.Lines...)
		}
		return applyLines(items, lines, parsed)
	}
	object, _ := v.(map[string]any)
	out := collections.Merge(object)
	for key, inner := range below(entries, collections.Set(slices.Collect(maps.Keys(object)))) {
		was, had := object[key]
		if out[key] = apply(was, had, inner); out[key] == any(absent{}) {
			delete(out, key)
		}
	}
	return out
}

func indexes(n int) []int {
	list := make([]int, n)
	for i := range list {
		list[i] = i
	}
	return list
}

// below groups entries by the key with which their path begins, and removes it. A key may contain dots. Any other path is a new key.
func below(entries []valuediff.Entry, keys map[string]bool) map[string][]valuediff.Entry {
	byKey := map[string][]valuediff.Entry{}
	for _, e := range entries {
		key := e.OldPath
		for !keys[key] && strings.Contains(key, ".") {
			key = key[:strings.LastIndexByte(key, '.')]
		}
		if !keys[key] {
			key = e.OldPath
		}
		e.OldPath = strings.TrimPrefix(e.OldPath[len(key):], ".")
		byKey[key] = append(byKey[key], e)
	}
	return byKey
}

func applyWhole(v any, exists bool, e valuediff.Entry) any {
	if e.Kind == valuediff.Text {
		return applyText(v, exists, e)
	}
	text := e.New
	for _, line := range e.Lines {
		if line.Op == valuediff.Added {
			text += line.Text
		}
	}
	if text == "" || text == keptText { // A kept setting has left the template too.
		return absent{}
	}
	return parsed(text)
}

func applyText(v any, exists bool, e valuediff.Entry) any {
	text, _ := v.(string)
	isBase64 := e.Note == "decoded from Base64"
	if isBase64 {
		plain, _ := base64.StdEncoding.DecodeString(text)
		text = string(plain)
	}
	var lines []any
	if exists {
		lines = collections.AnyList(strings.Split(text, "\n"))
	}
	lines = applyLines(lines, e.Lines, func(line string) any {
		if quoted, ok := parsed(line).(string); ok {
			return quoted
		}
		return line
	})
	if len(lines) == 0 {
		return absent{}
	}
	text = strings.Join(collections.Map(lines, func(line any) string { return line.(string) }), "\n")
	if isBase64 {
		return base64.StdEncoding.EncodeToString([]byte(text))
	}
	return text
}

// applyLines removes items at their old positions, and then inserts items at their new ones.
func applyLines(items []any, lines []valuediff.Line, parse func(string) any) []any {
	added := map[int]string{}
	position := 0
	for _, line := range lines {
		if line.Position > 0 {
			position = line.Position
		}
		switch line.Op {
		case valuediff.Removed:
			items[position-1] = absent{}
		case valuediff.Added:
			added[position] += line.Text
		}
	}
	items = slices.DeleteFunc(items, func(item any) bool { return item == any(absent{}) })
	for _, position := range slices.Sorted(maps.Keys(added)) {
		items = slices.Insert(items, position-1, parse(added[position]))
	}
	return items
}

// parsed returns the value that a text shows. Only the placeholder of an unknown value is not JSON.
func parsed(text string) (v any) {
	if !json.Valid([]byte(text)) || format.Unmarshal([]byte(text), &v) != nil {
		return text
	}
	return v
}
