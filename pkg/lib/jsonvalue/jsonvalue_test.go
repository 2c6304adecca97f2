package jsonvalue

import (
	"encoding/json"
	"fmt"
	"reflect"
	"strings"
	"testing"
)

func decode(t *testing.T, text string) any {
	t.Helper()
	d := json.NewDecoder(strings.NewReader(text))
	d.UseNumber()
	var v any
	if err := d.Decode(&v); err != nil {
		t.Fatal(err)
	}
	return v
}

const sample = `{"b": ["x", {"key": null}], "a": {"0": 1}, "c": [], "d": "y<z"}`

func TestEqualComparesNumbersByValue(t *testing.T) {
	for _, c := range []struct {
		a, b string
		want bool
	}{
		{sample, sample, true},
		{`{"a": [1]}`, `{"a": [1.0]}`, true},
		{`1e999`, `1e999`, true},
		{`1e999`, `2e999`, false},
		{`1`, `"1"`, false},
		{`{"a": null}`, `{"b": null}`, false},
		{`[1, 2]`, `[2, 1]`, false},
		{`[]`, `{}`, false},
		{`null`, `[]`, false},
	} {
		a, b := decode(t, c.a), decode(t, c.b)
		if Equal(a, b) != c.want || Equal(b, a) != c.want {
			t.Errorf("Equal(%s, %s) should be %t", c.a, c.b, c.want)
		}
	}
}

func TestOnlyAtLooksIntoLists(t *testing.T) {
	for _, c := range []struct {
		path      string
		want      any
		at, field bool
	}{
		{"a.0", json.Number("1"), true, true},
		{"b.0", "x", true, false},
		{"b.1.key", nil, true, false},
		{"b.2", nil, false, false},
		{"b.-1", nil, false, false},
		{"b.key", nil, false, false},
		{"d.0", nil, false, false},
	} {
		v, path := decode(t, sample), strings.Split(c.path, ".")
		if got, ok := At(v, path); ok != c.at || got != c.want {
			t.Errorf("At(%s) = %v, %t", c.path, got, ok)
		}
		if got, ok := Field(v, path...); ok != c.field || ok && got != c.want {
			t.Errorf("Field(%s) = %v, %t", c.path, got, ok)
		}
	}
}

func TestWalkAndMapVisitTheLeavesInSortedOrder(t *testing.T) {
	v := decode(t, sample)
	var walked []string
	Walk(v, nil, func(path []string, leaf any) { walked = append(walked, fmt.Sprintf("%v %v", path, leaf)) })
	if got, want := strings.Join(walked, ", "), "[a 0] 1, [b 0] x, [b 1 key] <nil>, [d] y<z"; got != want {
		t.Errorf("Walk visited %s, want %s", got, want)
	}
	n := 0
	numbered, err := Encode(Map(v, func(any) any { n++; return n }), "")
	if want := `{"a":{"0":1},"b":[2,{"key":3}],"c":[],"d":4}` + "\n"; err != nil || string(numbered) != want {
		t.Errorf("Map returned %s, %v, want %s", numbered, err, want)
	}
	if !reflect.DeepEqual(v, decode(t, sample)) {
		t.Errorf("Map changed its argument to %v", v)
	}
}

func TestContainsSearchesStringsButNotKeysOrNumbers(t *testing.T) {
	for part, want := range map[string]bool{"x": true, "<": true, "key": false, "1": false} {
		if got := Contains(decode(t, sample), part); got != want {
			t.Errorf("Contains(%q) = %t", part, got)
		}
	}
}
