package schemacache_test

import (
	"encoding/json"
	"slices"
	"strings"
	"testing"

	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/lib/format"
	"github.com/slipway-cdk/slipway/pkg/resource/schema"
	"github.com/slipway-cdk/slipway/pkg/resource/schemacache"
	"github.com/slipway-cdk/slipway/pkg/resource/typesource"
)

// laterFunction is newer than the embedded schema in some ways, and older in others.
const laterFunction = `{"additionalProperties": false, "primaryIdentifier": ["/properties/Handler"], "required": ["Code"],
	"createOnlyProperties": ["/properties/Zone", "/properties/Description", "/properties/FileSystemConfigs/*/Kind"],
	"writeOnlyProperties": ["/properties/Rules/Token", "/properties/Timeout"], "readOnlyProperties": ["/properties/Url", "/properties/Handler"],
	"definitions": {"Rule": {"type": "object", "additionalProperties": false, "required": ["Name"],
		"properties": {"Name": {"type": "string"}, "Token": {"type": "string"}, "Next": {"$ref": "#/definitions/Rule"}}}},
	"properties": {"Handler": {"type": "string"}, "Role": {"type": "string"}, "Description": {"type": "string"}, "Zone": {"type": "string"},
		"Url": {"type": "string"}, "Rules": {"$ref": "#/definitions/Rule"}, "Timeout": {"type": "integer"},
		"MemorySize": {"type": "integer", "minimum": 256, "maximum": 999999},
		"PackageType": {"type": "string", "enum": ["Zip", "Wasm"]}, "Runtime": {"type": "string", "enum": ["cobol9"]},
		"FileSystemConfigs": {"type": "array", "items": {"type": "object", "properties": {"Kind": {"type": "string"}}}}}}`

func encoded(t *testing.T, v any) string {
	t.Helper()
	text, err := json.Marshal(v)
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

func functions(t *testing.T) (embedded, extended *schema.Type) {
	t.Helper()
	embedded, _ = schema.Lookup("AWS::Lambda::Function")
	registry, err := typesource.Parse(embedded.Name, []byte(laterFunction))
	if err != nil {
		t.Fatal(err)
	}
	before := encoded(t, embedded)
	t.Cleanup(func() {
		if encoded(t, embedded) != before {
			t.Error("the embedded schema, which all runs of a process share, has changed")
		}
	})
	return embedded, schemacache.Extend(embedded, registry)
}

func function(t *testing.T, more string) (properties map[string]any) {
	t.Helper()
	if err := format.Unmarshal([]byte(`{"Code": {}, "Role": "arn:aws:iam::111122223333:role/r", `+more+`}`), &properties); err != nil {
		t.Fatal(err)
	}
	return properties
}

const mount = `"Arn": "arn:aws:elasticfilesystem:us-east-1:111122223333:access-point/fsap-0123456789abcdef0", "LocalMountPath": "/mnt/a"`

func TestTheRegistryOnlyAddsToAnEmbeddedSchema(t *testing.T) {
	_, extended := functions(t)
	for _, c := range []struct{ properties, problems, unhandled string }{
		{`"Zone": "a", "Rules": {"Name": "a", "Next": {"Name": "b"}}`, "", "Rules, Zone"},
		{`"Rules": {"Next": {"Name": "b", "Other": 1}}`, "Rules/Name Rules/Next/Other", "Rules"},
		{`"FileSystemConfigs": [{` + mount + `, "Kind": "a"}]`, "", "FileSystemConfigs.Kind"},
		{`"PackageType": "Wasm"`, "", "the new value of PackageType"},
		{`"PackageType": "Image", "Layers": [], "Handler": "h", "MemorySize": 128`, "", ""},
		{`"Runtime": "cobol9", "MemorySize": 999999`, "", ""},
		{`"PackageType": "Tar", "Timeout": 0, "Url": "u", "Zoen": "a"`, "PackageType Timeout Url Zoen", ""},
	} {
		properties := function(t, c.properties)
		problems := collections.Map(schema.Validate(extended, properties, schema.Options{}), func(p schema.Problem) string { return strings.Join(p.Path, "/") })
		if got := strings.Join(problems, " "); got != c.problems {
			t.Errorf("%s has the problems %q, want %q", c.properties, got, c.problems)
		}
		if got := strings.Join(schemacache.Unhandled(extended, properties), ", "); got != c.unhandled {
			t.Errorf("%s leaves %q to Cloud Control, want %q", c.properties, got, c.unhandled)
		}
	}
	if got := schemacache.Attributes(extended, []string{"Arn", "Url", "None"}); !slices.Equal(got, []string{"Url"}) {
		t.Errorf("the new attributes are %v", got)
	}
	if slices.Contains(extended.Required, "Role") || !slices.Contains(extended.Required, "Code") {
		t.Errorf("it requires %v", extended.Required)
	}
}

func TestTheRegistryDecidesOnlyAboutWhatIsNew(t *testing.T) {
	embedded, extended := functions(t)
	for path, want := range map[string]schema.Replacement{
		"Zone": schema.ReplaceAlways, "FileSystemConfigs/0/Kind": schema.ReplaceAlways, "FunctionName": schema.ReplaceAlways,
		"Description": schema.ReplaceNever, "Rules": schema.ReplaceNever,
	} {
		if got := extended.Replacement(strings.Split(path, "/")); got != want {
			t.Errorf("a change of %s replaces %q, want %q", path, got, want)
		}
	}
	if !extended.IsWriteOnly([]string{"Rules", "Token"}) || extended.IsWriteOnly([]string{"Timeout"}) || extended.IsReadOnly([]string{"Handler"}) {
		t.Errorf("write-only are %v, and read-only are %v", extended.WriteOnly, extended.ReadOnly)
	}
	facts := func(of *schema.Type) string {
		return encoded(t, []any{of.PrimaryIdentifier, of.RefProperty, of.ARN, of.Stateful, of.Provisionable, of.TagProperty, of.ChangedBy, of.Replacements})
	}
	if facts(extended) != facts(embedded) {
		t.Errorf("the facts are %s, want %s", facts(extended), facts(embedded))
	}
}

func TestARegistryWithTheSameSchemaAddsNothing(t *testing.T) {
	for _, name := range schema.Names() {
		embedded, _ := schema.Lookup(name)
		same := schemacache.Extend(embedded, embedded)
		if len(same.Properties) != len(embedded.Properties) || !slices.Equal(same.CreateOnly, embedded.CreateOnly) || !slices.Equal(same.ReadOnly, embedded.ReadOnly) {
			t.Errorf("%s has changed", name)
		}
	}
}

func TestWhatIsAssumedIsAllowedAndMayReplace(t *testing.T) {
	embedded, _ := functions(t)
	properties := function(t, `"Zone": {"A": 1}, "Architectures": ["riscv"], "FileSystemConfigs": [{`+mount+`, "Kind": "a"}]`)
	if misses := schemacache.Deployed(embedded, properties, false); len(misses) != 2 {
		t.Errorf("the unknown properties are %v", misses)
	}
	assumed := schemacache.Assume(embedded, schemacache.Deployed(embedded, properties, true))
	for _, of := range []*schema.Type{assumed, schemacache.Loosened(embedded)} {
		if problems := schema.Validate(of, properties, schema.Options{}); len(problems) > 0 {
			t.Errorf("the problems %v are left", problems)
		}
	}
	for _, path := range [][]string{{"Zone", "A"}, {"FileSystemConfigs", "1", "Kind"}} {
		if got := assumed.Replacement(path); got != schema.ReplaceMaybe {
			t.Errorf("a change of %v replaces %q", path, got)
		}
	}
	if problems := schema.Validate(assumed, function(t, `"Other": 1, "PackageType": "Tar"`), schema.Options{}); len(problems) != 2 {
		t.Errorf("what was not assumed has the problems %v", problems)
	}
}
