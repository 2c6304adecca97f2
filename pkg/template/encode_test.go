package template_test

import (
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/slipway-cdk/slipway/pkg/template"
)

func encoded(t *testing.T, tmpl *template.Template) *template.Template {
	t.Helper()
	data, err := tmpl.Encode()
	if err != nil {
		t.Fatal(err)
	}
	again, err := template.Parse(data)
	if err != nil {
		t.Fatalf("%s: unexpected error: %v", data, err)
	}
	return again
}

func TestAnEncodedTemplateIsReadAsTheSame(t *testing.T) {
	tmpl, err := template.Parse([]byte(`{"AWSTemplateFormatVersion": "2010-09-09", "Description": "é <&> \u2028",
	 "Parameters": {"Z": {"Type": "Number", "Default": 1.50}, "A": {"Type": "String", "Default": ""}},
	 "Conditions": {"C": {"Fn::Equals": [{"Ref": "A"}, ""]}}, "Mappings": {"M": {"k": {"v": [1e3, true, "007"]}}},
	 "Resources": {"Zebra": {"Type": "T", "Condition": "C", "Properties": {"N": 12345678901234567890, "E": {}, "L": [], "S": "<script>"}}, "Alpha": {"Type": "T"}, "Mike": {"Type": "T", "DependsOn": ["Alpha"]}},
	 "Outputs": {"Z": {"Value": 1}, "A": {"Value": 2}}}`))
	if err != nil {
		t.Fatal(err)
	}
	if diff := cmp.Diff(tmpl, encoded(t, tmpl)); diff != "" {
		t.Fatalf("(-before +after):\n%s", diff)
	}
}
