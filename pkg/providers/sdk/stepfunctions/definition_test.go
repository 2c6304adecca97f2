package stepfunctions

import (
	"strings"
	"testing"

	"github.com/slipway-cdk/slipway/pkg/providers/sdk"
)

func TestAPlaceholderInsideAValueIsReplaced(t *testing.T) {
	got, err := substituted(`{"a": "${one}", "b": "${two}", "c": "${three}", "d": "$.one"}`, map[string]any{"one": "1-${two}", "two": "2"})
	if err != nil {
		t.Fatal(err)
	}

	if want := `{"a": "1-2", "b": "2", "c": "${three}", "d": "$.one"}`; got != want {
		t.Errorf("it is %s, want %s", got, want)
	}
}

func TestSubstitutionsThatNeverEndAreRefused(t *testing.T) {
	for want, values := range map[string]map[string]any{
		"cycle":  {"one": "${two}", "two": "${one}"},
		"longer": {"one": strings.Repeat("${two}", 2000), "two": strings.Repeat("x", 2000)},
	} {
		if _, err := substituted(`"${one}"`, values); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("the error is %v, want one with %q", err, want)
		}
	}
}

func TestALiveDefinitionIsWrittenAsTheTemplateHasIt(t *testing.T) {
	live := `{"StartAt":"Go","States":{}}`
	for _, c := range []struct {
		name     string
		recorded map[string]any
		property string
		same     bool
	}{
		{"as text, spaced otherwise", map[string]any{"DefinitionString": "{\"StartAt\": \"${s}\", \"States\": {}}", "DefinitionSubstitutions": map[string]any{"s": "Go"}}, "DefinitionString", true},
		{"as an object", map[string]any{"Definition": map[string]any{"StartAt": "Go", "States": map[string]any{}}}, "Definition", true},
		{"in S3", map[string]any{"DefinitionS3Location": map[string]any{"Bucket": "b", "Key": "k"}}, "DefinitionS3Location", true},
		{"changed text", map[string]any{"DefinitionString": `{"StartAt":"Wait"}`}, "DefinitionString", false},
		{"a changed object", map[string]any{"Definition": map[string]any{"StartAt": "Wait"}}, "Definition", false},
	} {
		r := &call{}
		r.Previous = c.recorded
		properties := map[string]any{}
		readDefinition(r, live, properties)
		if properties[c.property] == nil || sdk.Same("", "", properties[c.property], c.recorded[c.property]) != c.same {
			t.Errorf("%s: it is read as %v", c.name, properties)
		}
	}
}

func TestAWordInAYAMLDefinitionStaysAString(t *testing.T) {
	got, err := asJSON("Result: [NO, yes, on, Off]\nEnd: true\n")
	if err != nil {
		t.Fatal(err)
	}

	if want := `{"Result":["NO","yes","on","Off"],"End":true}`; got != want {
		t.Errorf("it is %s, want %s", got, want)
	}
}
