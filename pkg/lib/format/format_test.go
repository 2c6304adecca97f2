package format_test

import (
	"errors"
	"strings"
	"testing"

	"github.com/slipway-cdk/slipway/pkg/lib/format"
)

type sample struct {
	Version int            `json:"version"`
	Name    string         `json:"name"`
	Parts   []part         `json:"parts,omitempty"`
	Rest    map[string]any `json:"rest,omitempty"`
}

type part struct {
	Size int `json:"size"`
}

var (
	samples = format.Document{Member: "version", Newest: 2}
	marked  = format.Document{Member: "v", Newest: 2}
)

func TestTheVersionIsTheFirstKey(t *testing.T) {
	for _, c := range []struct {
		name string
		of   format.Document
		v    any
		want string
	}{
		{"of a value that has none", marked, part{3}, `{"v":2,"size":3}`},
		{"of an empty one", marked, struct{}{}, `{"v":2}`},
		{"unless the value has it itself", samples, sample{Version: 1, Name: "<a>"}, `{"version":1,"name":"<a>"}`},
	} {
		t.Run(c.name, func(t *testing.T) {
			got, err := c.of.Encode(c.v)
			if err != nil || string(got) != c.want {
				t.Fatalf("%s, %v, want %s", got, err, c.want)
			}
			var back map[string]any
			if err := c.of.Decode("a.json", got, &back); err != nil {
				t.Fatal(err)
			}
		})
	}
	if got, err := marked.Encode([]int{1}); err == nil {
		t.Fatalf("a list became %s", got)
	}
}

func TestWhatIsReadAndWhatIsRefused(t *testing.T) {
	for _, c := range []struct {
		name, body string
		want       string // a substring of the expected error; "" if decoding must succeed
	}{
		{"this version", `{"version":2,"name":"a"}`, ""},
		{"an older one", `{"version":1,"name":"a"}`, ""},
		{"no version is the first one", `{"name":"a"}`, ""},
		{"a version that is not in front", "{ \"name\": \"a\",\n \"version\": 2 }\n", ""},
		{"a member of a later release", `{"version":2,"name":"a","colour":"red"}`, ""},
		{"a newer version", `{"version":7,"name":{"of":"another kind"}}`, "a.json has the newer format version 7, and this Slipway reads up to 2: upgrade Slipway"},
		{"a newer one that is not in front", `{"name":"a", "version" : 7}`, "newer format version 7"},
		{"a version that is none", `{"version":"two","name":"a"}`, "a.json can't be read: field version is not a valid version"},
		{"a negative version", `{"version":-1,"name":"a"}`, "field version is not a valid version"},
		{"a member of another kind", `{"version":1,"name":["secret"]}`, "a.json (format version 1) can't be read: field name is of the kind array and should be string"},
		{"a member further down", `{"version":1,"name":"a","parts":[{"size":"secret"}]}`, "field parts.0.size is of the kind string and should be number"},
		{"a truncated file", `{"version":1,"name":"a","par`, "a.json (format version 1) can't be read: it ends after 28 bytes"},
		{"one that is cut within its version", `{"version":`, "it ends after 11 bytes"},
		{"an empty file", "", "it is empty and not an object"},
		{"a list", `[1]`, "it is a list and not an object"},
		{"null", `null`, "it is null and not an object"},
		{"another program's text", "# notes\n", "it is no JSON and not an object"},
		{"a broken one", `{"version":1,"name":"a",}`, "at byte 25 it is not JSON"},
		{"two documents", `{"version":1,"name":"a"}{"version":1}`, "there is more text after its end"},
	} {
		t.Run(c.name, func(t *testing.T) {
			var got sample
			err := samples.Decode("a.json", []byte(c.body), &got)
			if c.want == "" {
				if err != nil || got.Name != "a" {
					t.Fatalf("got %+v, %v, want the name a and no error", got, err)
				}
				return
			}
			if err == nil || !strings.Contains(err.Error(), c.want) || strings.Contains(err.Error(), "secret") {
				t.Fatalf("%v, want %q", err, c.want)
			}
			if !format.IsRefused(err) {
				t.Error("it is taken for something that may pass")
			}
			var newer *format.NewerError
			if errors.As(err, &newer) != strings.Contains(c.want, "newer") {
				t.Errorf("got an error of type %T, want one for %q", err, c.want)
			}
		})
	}
}
