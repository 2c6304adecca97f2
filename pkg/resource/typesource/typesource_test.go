package typesource

import (
	_ "embed"
	"encoding/json"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/slipway-cdk/slipway/pkg/resource/schema"
)

//go:embed testdata/monitor.json
var monitor []byte

func TestASchemaOfAnAccountIsRead(t *testing.T) {
	got, err := Parse("Acme::Watch::Monitor", monitor)
	if err != nil {
		t.Fatal(err)
	}
	want := [][]string{{"Site"}, {"Id", "Url"}, {"ApiKey"}, {"Id"}, {"Tags"}}
	if d := cmp.Diff(want, [][]string{got.CreateOnly, got.ReadOnly, got.WriteOnly, got.RefPaths(), {got.TagProperty}}); d != "" {
		t.Errorf("the paths differ (-want +got):\n%s", d)
	}
	if !got.Provisionable || !got.Updatable || !got.IsAttribute("Url") || got.Properties["Url"] != nil {
		t.Errorf("got %+v, want a provisionable, updatable type with Url as an attribute and not as a property", got)
	}
	deep := map[string]any{"Site": "s", "Filter": []any{"a", []any{[]any{[]any{"b"}}}}}
	if problems := schema.Validate(got, deep, schema.Options{}); len(problems) > 0 {
		t.Errorf("a list of itself: %+v", problems)
	}
}

const endless = `{"properties": {"A": {"$ref": "#/definitions/A"}}, "primaryIdentifier": ["/properties/A/B"],
	"definitions": {"A": {"oneOf": [{"$ref": "#/definitions/A"}, {"$ref": "#/definitions/A"}]}}}`

func TestAnInvalidSchemaIsRejected(t *testing.T) {
	for document, says := range map[string]string{
		`[`: "not a valid resource type schema", `{"properties": {"A": null}}`: "primaryIdentifier", endless: "without end",
	} {
		if _, err := Parse("A::B::C", []byte(document)); err == nil || !strings.Contains(err.Error(), says) {
			t.Errorf("%s: got error %v, want one that contains %q", document, err, says)
		}
	}
}

func FuzzParse(f *testing.F) {
	f.Add(monitor)
	f.Add([]byte(endless))
	f.Add([]byte(`{"properties": {"A": null, "B": {"type": "x", "allOf": [null]}}, "allOf": [null], "primaryIdentifier": [""]}`))
	f.Fuzz(func(t *testing.T, document []byte) {
		got, err := Parse("A::B::C", document)
		if err != nil {
			return
		}
		if _, err := json.Marshal(got); err != nil {
			t.Errorf("a plan can't hold it: %v", err)
		}
	})
}
