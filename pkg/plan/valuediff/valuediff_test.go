package valuediff

import (
	"encoding/base64"
	"strings"
	"testing"
	"unicode/utf8"

	"github.com/google/go-cmp/cmp"
	"pgregory.net/rapid"

	"github.com/slipway-cdk/slipway/pkg/plan/diff"
)

// shown writes entries as a view does.
func shown(entries []Entry) (lines []string) {
	for _, e := range entries {
		head := e.Path + ": " + e.Summary
		if e.Cause != "" {
			head += " because " + e.Cause
		}
		lines = append(lines, head)
		for _, line := range e.Lines {
			lines = append(lines, string(line.Op)+line.Text)
		}
	}
	return lines
}

func encode(s string) string { return base64.StdEncoding.EncodeToString([]byte(s)) }

func TestOf(t *testing.T) {
	type changes = []diff.PropertyChange
	oldHash, newHash := strings.Repeat("a", 64), strings.Repeat("b", 64)
	const registry = "1.dkr.ecr.eu-west-1.amazonaws.com/assets:"
	for _, c := range []struct {
		name    string
		changes changes
		want    []string
	}{
		{"values", changes{{Path: "A", Old: 3, New: 30}, {Path: "B", New: "b"}, {Path: "Tags.0.Value", Label: "Tags[env].Value", Old: "c"}},
			[]string{"A: 3 → 30", `B: (not set) → "b"`, `Tags[env].Value: "c" → (removed)`}},
		{"the items of a list are one entry", changes{{Path: "L.0", Item: true, New: "a"}, {Path: "L.2", Item: true, Old: "b", New: "c"}},
			[]string{"L: 2 items added, 1 removed", `+"a"`, `-"b"`, `+"c"`}},
		{
			"an item that the change has whole",
			changes{{Path: "L.0", Label: "L[a]", Item: true, Old: map[string]any{"Id": "a", "Status": "Disabled"}, New: map[string]any{"Id": "a", "Status": "Enabled"}}},
			[]string{`L[a].Status: "Disabled" → "Enabled"`},
		},
		{"JSON by structure", changes{{Path: "D", Old: `{"A":{"Next":"x","Path":null},"L":[1]}`, New: `{"L":[0,1], "A":{"Next":"y"}}`}},
			[]string{`D.A.Next: "x" → "y"`, "D.A.Path: null → (removed)", "D.L: adds 0", "+0"}},
		{"large numbers", changes{{Path: "D", Old: `[9007199254740992]`, New: `[9007199254740993]`}},
			[]string{"D: 1 item added, 1 removed", "-9007199254740992", "+9007199254740993"}},
		{"formatting", changes{{Path: "D", Old: `{"A":1}`, New: `{ "A": 1 }`}}, []string{"D: only the formatting differs"}},
		{"an edit beside an unknown value has no cause",
			changes{{Path: "D", Old: `{"A":"arn","B":1}`, Unknown: true, NewRefs: []string{"F.Arn"}, Cause: "F", Draft: `{"A":"(known after deploy: F.Arn)","B":2}`}},
			[]string{`D.A: "arn" → "(known after deploy: F.Arn)" because F`, "D.B: 1 → 2"}},
		{"a script by line", changes{{Path: "S", Old: "1\n2\n3\n4\n5\n6\n7\n8\n9", New: "0\n1\n2\n3\n4\n5\n6\n7\n8\n9 "}},
			[]string{"S: 2 lines added, 1 removed", "+0", " 1", " 2", "…", " 7", " 8", "-9", `+"9 "`}},
		{"user data", changes{{Path: "U", Old: encode("#!/bin/sh"), New: encode("#!/bin/sh\nreboot")}}, []string{"U: 1 line added", " #!/bin/sh", "+reboot"}},
		{"assets", changes{{Path: "Code.S3Key", Old: oldHash + ".zip", New: newHash + ".zip"}, {Path: "Image", Old: registry + oldHash, New: registry + newHash}},
			[]string{"Code.S3Key: new code", "Image: new image"}},
		{"another registry is not just a new image", changes{{Path: "Image", Old: registry + oldHash, New: "2" + registry[1:] + newHash}},
			[]string{`Image: "` + registry + oldHash + `" → "2` + registry[1:] + newHash + `"`}},
		{"a long value that is new", changes{{Path: "A", New: newHash}}, []string{`A: (not set) → "` + newHash + `"`}},
		{"the keys of a literal secret", changes{{Path: "SecretString", Old: `{"a":"1","b":"2"}`, New: `{"a":"1","b":"3","c":{"d":4}}`}},
			[]string{`SecretString.b: "***" → "***" (a secret changes)`, `SecretString.c: (not set) → "***"`}},
		{"a literal secret without keys", changes{{Path: "SecretString", New: "a\nb"}}, []string{`SecretString: (not set) → "***"`}},
		{"a value becomes a list", changes{{Path: "R", Old: oldHash, New: []any{oldHash, "b"}}}, []string{`R: adds "b"`, `+"b"`}},
		{"a list becomes a value", changes{{Path: "R", Old: []any{"b", oldHash}, New: oldHash}}, []string{`R: removes "b"`, `-"b"`}},
		{"a value becomes a list in a JSON string", changes{{Path: "D", Old: `{"R":"a"}`, New: `{"R":["a","b"]}`}}, []string{`D.R: adds "b"`, `+"b"`}},
		{"a value becomes a list of itself", changes{{Path: "R", Old: "a", New: []any{"a"}}}, []string{`R: "a" → ["a"]`}},
		{"a value gives way to a long list", changes{{Path: "R", Old: oldHash, New: []any{oldHash + "1", "b"}}},
			[]string{"R: 2 items added, 1 removed", `-"` + oldHash + `"`, `+"` + oldHash + `1"`, `+"b"`}},
		{"a secret in a list may be another", changes{{Path: "R", Old: diff.Mask, New: []any{diff.Mask, "b"}}}, []string{`R: "***" → ["***","b"]`}},
		{"a secret", changes{{Path: "P", Old: diff.Mask, New: diff.Mask}}, []string{`P: "***" → "***" (a secret changes)`}},
	} {
		if d := cmp.Diff(c.want, shown(Of(c.changes, Options{}))); d != "" {
			t.Errorf("%s (-want +got):\n%s", c.name, d)
		}
	}
}

func TestHideSeesWholeAndDecodedValues(t *testing.T) {
	o := Options{Hide: func(text string) bool { return strings.Contains(text, "password") }}
	got := shown(Of([]diff.PropertyChange{
		{Path: "UserData", Old: encode("set password\n\n\n\nmarker1"), New: encode("set password\n\n\n\nmarker2")},
		{Path: "Environment.0.Value", Old: "password marker1", New: "password marker2"},
		{Path: "Text", Unknown: true, Draft: "password marker (known after deploy: A)"},
	}, o))
	if text := strings.Join(got, "\n"); len(got) != 3 || strings.Contains(text, "marker") {
		t.Errorf("got\n%s", text)
	}
}

func TestALongChangeShowsBothSides(t *testing.T) {
	e := Of([]diff.PropertyChange{{Path: "S", Old: strings.Repeat("old\n", 100), New: strings.Repeat("new\n", 100)}}, Options{})[0]
	if count(e.Lines, Removed) != mostLines/2 || count(e.Lines, Added) != mostLines/2 || e.More != 201-mostLines {
		t.Errorf("got %+v", e)
	}
}

func TestCutValuesStillDiffer(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		start := strings.Repeat("ä", rapid.IntRange(0, 300).Draw(t, "start"))
		end := strings.Repeat("ä", rapid.IntRange(0, 300).Draw(t, "end"))
		old := start + end
		is := start + rapid.SampledFrom([]string{"ä", "b"}).Draw(t, "inserted") + end
		width := rapid.IntRange(8, 80).Draw(t, "width")
		if a, b := Pair(old, is, width); a == b || utf8.RuneCountInString(a) > width || utf8.RuneCountInString(b) > width {
			t.Fatalf("got %s and %s", a, b)
		}
		lines := Of([]diff.PropertyChange{{Path: "L.0", Item: true, Old: old, New: is}}, Options{})[0].Lines
		if lines[0].Text == lines[1].Text {
			t.Fatalf("both lines are %s", lines[0].Text)
		}
	})
}

func TestCuttingHidesNoSecondChange(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		same := func() string { return strings.Repeat("ä", rapid.IntRange(0, 300).Draw(t, "length")) }
		old := same() + "1" + same() + "2" + same()
		is := strings.NewReplacer("1", "X", "2", "Y").Replace(old)
		row := diff.PropertyChange{Path: "L.0", Item: rapid.Bool().Draw(t, "item"), Old: old, New: is}

		text := strings.Join(shown(Of([]diff.PropertyChange{row}, Options{})), "\n")
		for _, change := range []string{"X", "Y"} {
			if !strings.Contains(text, change) {
				t.Fatalf("%s is missing from %s", change, text)
			}
		}
	})
}

func TestCompactLinesMoveOnlyTheBracketsOfValues(t *testing.T) {
	long := strings.Repeat("a", valueWidth)
	item := map[string]any{"A": long, "B": 1}
	for name, c := range map[string]struct {
		changes []diff.PropertyChange
		want    []string
	}{
		"items stay apart": {
			[]diff.PropertyChange{{Path: "L.0", Item: true, Old: item}, {Path: "L.1", Item: true, Old: item}},
			[]string{`-{ "A": "` + long + `",`, `-  "B": 1 }`, `-{ "A": "` + long + `",`, `-  "B": 1 }`},
		},
		"nested brackets": {
			[]diff.PropertyChange{{Path: "V", New: []any{item, "}"}}},
			[]string{`+[ { "A": "` + long + `",`, `+    "B": 1 },`, `+  "}" ]`},
		},
		"a script keeps its lines": {
			[]diff.PropertyChange{{Path: "S", New: "{\n  run\n}"}},
			[]string{"+{", "+  run", "+}"},
		},
	} {
		var got []string
		for _, line := range Of(c.changes, Options{})[0].CompactLines() {
			got = append(got, string(line.Op)+line.Text)
		}
		if d := cmp.Diff(c.want, got); d != "" {
			t.Errorf("%s (-want +got):\n%s", name, d)
		}
	}
}
