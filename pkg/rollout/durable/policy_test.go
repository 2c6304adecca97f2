package durable

import (
	"encoding/json"
	"os"
	"os/exec"
	"strings"
	"testing"

	"github.com/slipway-cdk/slipway/pkg/rollout/spec"
)

// evaluatePolicy evaluates a policy for a stage. The ledger argument lists the earlier stages. The result is the verdict with its reason, or the
// error.
func evaluatePolicy(t *testing.T, p spec.Policy, tier, ledger string) string {
	in := policyInput{Ledger: json.RawMessage(ledger), Time: "2026-12-25T10:00:00Z"}
	in.Environment.Tier = tier
	input, _ := json.Marshal(in)
	if err := CheckPolicy(t.Context(), p); err != nil {
		return err.Error()
	}
	result, err := runPolicy(t.Context(), p, input)
	if err != nil {
		return err.Error()
	}
	verdict, reason := parseVerdict(result)
	return strings.TrimSpace(verdict + " " + reason)
}

func TestPoliciesReturnVerdicts(t *testing.T) {
	const ten = "[0,1,2,3,4,5,6,7,8,9].all(x, "
	for language, others := range map[string]map[string]string{
		spec.CEL: {
			`approval == null ? "require_approval" : "allow"`:                      "require_approval",
			`{"verdict": timestamp(time).getDayOfWeek() != 5, "reason": "Friday"}`: "deny Friday",
			`[true]`:                                "unknown",
			"true &&\nno":                           "p:2:1: undeclared reference",
			strings.Repeat(ten, 8) + "true))))))))": "cost limit",
		},
		spec.Rego: {
			"package rollout\nverdict := \"deny\"\nreason := input.time":    "deny 2026",
			"package rollout\nverdict := \"allow\" if input.approval.actor": "unknown",
			"package other\nverdict := \"allow\"":                           "not of the package rollout",
			"package rollout\nverdict :=":                                   "rego:2",
		},
	} {
		t.Run(language, func(t *testing.T) {
			if _, err := exec.LookPath("opa"); err != nil && language == spec.Rego {
				t.Skip("Rego needs the program opa, which is not installed")
			}
			example, err := os.ReadFile("../../../examples/rollout/staging-first." + language)
			if err != nil {
				t.Fatal(err)
			}
			p := spec.Policy{Name: "p", Language: language, Source: string(example)}
			got := []string{evaluatePolicy(t, p, "", "[]"), evaluatePolicy(t, p, "production", "[]"), evaluatePolicy(t, p, "production", `[{"environment":"staging","outcome":"healthy"}]`)}
			if strings.Join(got, " ") != "allow deny allow" {
				t.Errorf("the example says %q", got)
			}
			for source, want := range others {
				p.Source = source
				if got := evaluatePolicy(t, p, "", "[]"); !strings.Contains(got, want) {
					t.Errorf("%s: %s, want %s", source, got, want)
				}
			}
		})
	}
}

func TestRegoIsRefusedWithoutItsProgram(t *testing.T) {
	t.Setenv("PATH", t.TempDir())
	if got := evaluatePolicy(t, spec.Policy{Language: spec.Rego}, "", "[]"); !strings.Contains(got, "need the program opa") {
		t.Errorf("got %v, want an error that says that opa is needed", got)
	}
}
