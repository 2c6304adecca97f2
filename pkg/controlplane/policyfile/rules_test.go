package policyfile

import (
	"bytes"
	"slices"
	"strings"
	"testing"

	"github.com/slipway-cdk/slipway/pkg/controlplane/admission"
	"github.com/slipway-cdk/slipway/pkg/lib/collections"
)

func TestReplacingRulesKeepsTheRestOfThePolicy(t *testing.T) {
	const stored = `// Ask #platform.
{"version": 1, "rules": [
  {"name": "ours: old", "principals": ["AIDAOLD"], "stacks": ["*"]},
  // The auditors
  {"name": "by hand", "principals": [/* arn:aws:iam::111122223333:user/ann */ "AIDAANN"], "stacks": ["web-*"]},
], "cloudControl": ["all"]}`
	owned := func(name string) bool { return strings.HasPrefix(name, "ours: ") }
	rules := []admission.Rule{{Name: `ours: "new" */ <b>`, Principals: []string{"AIDAANN"}, Stacks: []string{"*"}}}
	replace := func(body []byte) []byte {
		replaced, err := ReplaceRules(body, owned, rules, Last)
		if err != nil {
			t.Fatal(err)
		}
		return replaced
	}

	body := replace([]byte(stored))

	for _, kept := range []string{"// Ask #platform.", "// The auditors", "/* arn:aws:iam::111122223333:user/ann */", `"cloudControl": ["all"]`} {
		if !strings.Contains(string(body), kept) {
			t.Errorf("the policy lacks %s:\n%s", kept, body)
		}
	}
	if again := replace(body); !bytes.Equal(again, body) {
		t.Errorf("the second replacement gives\n%s\nand the first\n%s", again, body)
	}

	p, err := admission.ParsePolicy(body)
	if err != nil {
		t.Fatal(err)
	}
	if names := collections.Map(p.Rules, func(r admission.Rule) string { return r.Name }); !slices.Equal(names, []string{"by hand", rules[0].Name}) {
		t.Errorf("the rules are %q", names)
	}
	if got := Shadowing(p, owned, "111122223333"); !slices.Equal(got, []string{"rule 1 (by hand)"}) {
		t.Errorf("the shadowing rules are %q", got)
	}
}
