package admission

import (
	"maps"
	"os"
	"reflect"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/slipway-cdk/slipway/internal/testsupport/shapes"
	"github.com/slipway-cdk/slipway/pkg/engine/option"
	"github.com/slipway-cdk/slipway/pkg/store/layout"
)

func TestJSONSchemas(t *testing.T) {
	o := shapes.Options{Written: true, Closed: true}
	type roleObject Role
	role := shapes.Of(t, roleObject{}, o)
	role.Type, role.Types = "", []string{"string", "object"}
	role.AnyOf = []*shapes.Schema{{Required: []string{"arn"}}, {Required: []string{"name"}}}
	o.Own = map[reflect.Type]*shapes.Schema{reflect.TypeFor[Role](): role}

	policy := shapes.Of(t, Policy{}, o)
	policy.Required, policy.Properties["version"].Enum = []string{"version"}, []any{policyVersion}
	for member, known := range map[string][]string{"commands": knownCommands(), "options": slices.Sorted(maps.Keys(option.Guarded(Options{}.Options)))} {
		item := policy.Properties["rules"].Items.Properties[member].Items
		for _, name := range append(known, "*") {
			item.Enum = append(item.Enum, name)
		}
	}
	policy.Properties["freezes"].Items.Required = []string{"reason", "until"}
	shapes.Keep(t, "policy-file", "A control plane's "+layout.PolicyKey, policy)

	options := shapes.Of(t, Options{}, o)
	options.Required, options.Properties["version"].Enum = []string{"version"}, []any{submissionVersion}
	shapes.Keep(t, "inbox-file", "slipway.json in an archive for an inbox", options)

	documented := func(path, member string) string {
		page, _ := os.ReadFile("../../../docs/" + path)
		return strings.TrimPrefix(regexp.MustCompile("```json[^`]*\""+member+"\"[^`]*").FindString(string(page)), "```json")
	}
	shapes.Agree(t, "policy-file", func(b []byte) error { _, err := ParsePolicy(b); return err }, map[string]bool{
		documented("reference/admission.md", "rules"): true, `{"version": 1, "rules": [{"commands": ["*"]}]}`: true,
		`{"version": 1, "rules": [{"roles": ["arn:aws:iam::111122223333:role/a"]}]}`: true,
		documented("reference/admission.md", "freezes"):                              true, `{"version": 1, "freezes": [{"reason": "holidays"}]}`: false,
		`{"rules": []}`: false, `{"version": 1, "rules": [{"stack": ["a"]}]}`: false,
		`{"version": 1, "rules": [{"commands": ["dploy"]}]}`: false, `{"version": 1, "rules": [{"options": ["all"]}]}`: false,
	})
	shapes.Agree(t, "inbox-file", func(b []byte) error { return decodeStrict(b, &Options{}) }, map[string]bool{
		documented("control-plane/inboxes.md", "exclusively"): true, `{"version": 1}`: true,
		`{"version": 1, "options": {"rollback": false}}`: false, `{"version": 1, "stacks": "a"}`: false,
	})
}
