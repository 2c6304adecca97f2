package asl

import (
	"reflect"
	"testing"

	"github.com/theory/jsonpath"

	"github.com/slipway-cdk/slipway/pkg/lib/format"
)

const sample = `{"a":{"b":[10,{"c":null,"é ":"x"}],"":1},"n":1.50,"list":[]}`

func TestAReferencePathFindsOneValueOrNone(t *testing.T) {
	data, err := decode([]byte(sample))
	if err != nil {
		t.Fatal(err)
	}
	for _, test := range []struct {
		path, want string // want is the value at the path as JSON, or "" if the path should match nothing
	}{
		{"$", sample},
		{"$.n", "1.50"},
		{"$.a.b[0]", "10"},
		{"$['a']['b'][1]", `{"c":null,"é ":"x"}`},
		{`$["a"].b[1]['é ']`, `"x"`},
		{"$.a['']", "1"},
		{"$.a.b[1].c", "null"},
		{"$.list", "[]"},
		{"$.list[0]", ""},
		{"$.missing", ""},
		{"$.missing.b", ""},
		{"$.n.b", ""},
		{"$.a[0]", ""},
		{"$.a.b.c", ""},
		{"$.a.b[1].c.d", ""},
	} {
		p, err := parsePath(test.path)
		if err != nil {
			t.Errorf("%s: got %v, want no error", test.path, err)
			continue
		}
		v, ok := p.get(data)
		got, _ := encode(v)
		if want, _ := decode([]byte(test.want)); ok != (test.want != "") || ok && !reflect.DeepEqual(v, want) {
			t.Errorf("%s: got %s (found: %v), want %q", test.path, got, ok, test.want)
		}
	}
}

func TestAPathThatFindsNothingReportsWhereItEnds(t *testing.T) {
	data, err := decode([]byte(sample))
	if err != nil {
		t.Fatal(err)
	}
	for text, want := range map[string]string{
		"$.missing":     "No results for path: $['missing']",
		"$.a.missing":   "No results for path: $['a']['missing']",
		"$.a.b[7]":      "No results for path: $['a']['b'][7]",
		"$.a.b[7].c":    "No results for path: $['a']['b'][7]['c']",
		"$.a.no.such.x": "Missing property in path $['a']['no']",
	} {
		p, err := parsePath(text)
		if err != nil {
			t.Fatal(err)
		}
		if got := p.missing(data); got != want {
			t.Errorf("%s: %s, want %s", text, got, want)
		}
	}
}

func TestAValueIsPutAtAPath(t *testing.T) {
	// If setting the path should fail, want is "!" followed by the error message.
	for _, test := range []struct{ data, path, want string }{
		{`{"a":1}`, "$", `"v"`},
		{`{"a":1}`, "$.b", `{"a":1,"b":"v"}`},
		{`{"a":1}`, "$.a", `{"a":"v"}`},
		{`{"a":{"x":1}}`, "$.a.b.c", `{"a":{"b":{"c":"v"},"x":1}}`},
		{`{}`, "$['b c'].d", `{"b c":{"d":"v"}}`},
		{`{"a":1}`, "$.a.b", `!Unable to apply ReferencePath $.a.b to input 1`},
		{`{"a":[1]}`, "$.a[0]", `!Unable to apply step "" to input [1]`},
		{`[1,2]`, "$.a.b", `!Unable to apply step "a" to input [1,2]`},
		{`null`, "$.a", `!Unable to apply ReferencePath $.a to input null`},
		{`{"a":null}`, "$.a.b", `!Unable to apply ReferencePath $.a.b to input null`},
	} {
		data, err := decode([]byte(test.data))
		if err != nil {
			t.Fatal(err)
		}
		p, err := parsePath(test.path)
		if err != nil {
			t.Fatal(err)
		}
		v, err := p.set(data, "v")
		got, _ := encode(v)
		if err != nil {
			got = "!" + err.Error()
		}
		if got != test.want {
			t.Errorf("%s in %s = %s, want %s", test.path, test.data, got, test.want)
		}
		if after, _ := encode(data); after != test.data {
			t.Errorf("%s in %s changed the data to %s", test.path, test.data, after)
		}
	}
}

// FuzzPath checks two properties of every accepted path. Reading the path gives the same result as the JSONPath library. A value that is
// written to the path can be read back.
func FuzzPath(f *testing.F) {
	for _, path := range []string{"$", "$.a", "$.a.b[1].c", "$['a'][\"b\"][0]", "$$.Execution.Id", "$.a[-1]", "$..a", "$.a[*]", "$[?@.a]", "$.a[0:1]", "$.a[0,1]", "$.é", "$['\\u00e9 ']", "$.a[99999999999]"} {
		f.Add(path, sample)
	}
	f.Fuzz(func(t *testing.T, text, document string) {
		p, err := parsePath(text)
		if err != nil {
			return
		}
		var data any
		if format.Unmarshal([]byte(document), &data) != nil {
			return
		}
		v, ok := p.get(data)
		query := text
		if p.context {
			query = text[1:]
		}
		oracle := jsonpath.MustParse(query).Select(data)
		if ok != (len(oracle) == 1) || ok && !reflect.DeepEqual(v, oracle[0]) {
			t.Errorf("%s in %s: got %v, %v, want %v", text, document, v, ok, oracle)
		}
		changed, err := p.set(data, "v")
		if err != nil {
			return
		}
		if v, ok := p.get(changed); !ok || v != "v" {
			t.Errorf("%s put into %s is not found in %v", text, document, changed)
		}
	})
}

// FuzzLoad checks that no definition makes the loader panic.
func FuzzLoad(f *testing.F) {
	f.Add(`{"StartAt":"S","States":{"S":{"Type":"Choice","Choices":[{"Not":{"Variable":"$.a","IsPresent":true},"Next":"T"}]},"T":{"Type":"Succeed"}}}`)
	f.Add(`{"StartAt":"S","States":{"S":{"Type":"Map","ItemProcessor":{"StartAt":"T","States":{"T":{"Type":"Wait","Seconds":1,"End":true}}},"End":true}}}`)
	f.Fuzz(func(t *testing.T, definition string) {
		m, err := Load([]byte(definition), nil)
		if (m == nil) == (err == nil) {
			t.Errorf("machine %v, error %v", m, err)
		}
	})
}
