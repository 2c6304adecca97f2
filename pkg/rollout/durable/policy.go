package durable

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/rollout/spec"
)

// The verdicts. verdictUnknown means that a policy gave no valid verdict.
const (
	verdictAllow           = "allow"
	verdictRequireApproval = "require_approval"
	verdictUnknown         = "unknown"
	verdictDeny            = "deny"
)

// verdicts is ordered from the least strict to the strictest.
var verdicts = []string{verdictAllow, verdictRequireApproval, verdictUnknown, verdictDeny}

// isStricter reports whether verdict a is stricter than verdict b.
func isStricter(a, b string) bool { return slices.Index(verdicts, a) > slices.Index(verdicts, b) }

// policyInput is the document that a policy evaluates. Every key is always present.
type policyInput struct {
	Trigger  string `json:"trigger"`
	Resource string `json:"resource"`
	// Ledger lists the stages that have ended, each as {environment, outcome}.
	Ledger      any               `json:"ledger"`
	Environment policyEnvironment `json:"environment"`
	// StepType is the type of the step being evaluated. It is "" when the policy evaluates a stage or the whole rollout.
	StepType string `json:"step_type"`
	// Approval is {decision_id, actor} if somebody has approved a request at this point of the rollout. Otherwise it is null.
	Approval   any    `json:"approval"`
	VersionSet any    `json:"version_set"`
	Caller     string `json:"caller"`
	// Time is in RFC 3339 format.
	Time string `json:"time"`
}

// policyEnvironment describes the environment that a stage or a step operates on. A field is "" if its value is not known.
type policyEnvironment struct {
	// Tier is the name of the stage (a group of rollout steps). For a step outside any stage, it is the name of the environment.
	Tier    string `json:"tier"`
	Name    string `json:"name"`
	Account string `json:"account"`
	Region  string `json:"region"`
}

// parseVerdict parses the result of a policy. The result may be a verdict string such as "allow", a boolean, or an object with the keys
// "verdict" and "reason".
func parseVerdict(result any) (verdict, reason string) {
	if object, ok := result.(map[string]any); ok {
		result = object["verdict"]
		reason, _ = object["reason"].(string)
	}
	switch result {
	case true, verdictAllow:
		return verdictAllow, reason
	case false, verdictDeny:
		return verdictDeny, reason
	case verdictRequireApproval:
		return verdictRequireApproval, reason
	}
	return verdictUnknown, "its result is not allow, deny or require_approval"
}

// CheckPolicy validates a CEL or Rego policy in advance. If the policy is not valid, the error is diag.Diagnostics.
func CheckPolicy(ctx context.Context, p spec.Policy) (err error) {
	ctx, cancel := context.WithTimeout(ctx, time.Minute)
	defer cancel()
	switch p.Language {
	case spec.CEL:
		_, err = compileCEL(p)
	case spec.Rego:
		_, err = evalRego(ctx, p, []byte("{}"))
	default:
		err = fmt.Errorf("there is no language %q", p.Language)
	}
	if err != nil {
		return diag.Diagnostics{{
			Severity: diag.Error, Code: "invalid_policy", Summary: "the policy " + p.Name + " can't be used", Detail: err.Error(),
			Next: "Correct it, or give another one.",
		}}
	}
	return nil
}

// runPolicy evaluates a policy that has passed CheckPolicy. input is a policyInput as JSON.
func runPolicy(ctx context.Context, p spec.Policy, input []byte) (result any, err error) {
	if p.Language == spec.CEL {
		return evalCEL(ctx, p, input)
	}
	return evalRego(ctx, p, input)
}
