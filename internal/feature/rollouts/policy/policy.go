// Package policy asks the policies that come as files, in CEL or in Rego, and reads the verdict of any policy.
package policy

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/slipway-cdk/slipway/internal/feature/rollouts/order"
	"github.com/slipway-cdk/slipway/pkg/diag"
)

// The verdicts. Unknown is that of a policy that has given none.
const (
	Allow           = "allow"
	RequireApproval = "require_approval"
	Unknown         = "unknown"
	Deny            = "deny"
)

// verdicts are in the order of their strictness.
var verdicts = []string{Allow, RequireApproval, Unknown, Deny}

// Stricter reports whether one verdict counts before another.
func Stricter(a, b string) bool { return slices.Index(verdicts, a) > slices.Index(verdicts, b) }

// Input is what a policy judges. Every member is always there.
type Input struct {
	Trigger  string `json:"trigger"`
	Resource string `json:"resource"`
	// Ledger has the stages that have ended, as {environment, outcome}.
	Ledger any `json:"ledger"`
	// Environment has the name of the stage, "" outside of one.
	Environment struct {
		Tier string `json:"tier"`
	} `json:"environment"`
	// Approval is {decision_id, actor} after one that was asked for at this boundary, else null.
	Approval   any    `json:"approval"`
	VersionSet any    `json:"version_set"`
	Caller     string `json:"caller"`
	// Time is in the form of RFC 3339.
	Time string `json:"time"`
}

// Verdict reads what a policy has answered: a verdict, true or false, or an object with verdict and reason.
func Verdict(answer any) (verdict, reason string) {
	if object, ok := answer.(map[string]any); ok {
		answer = object["verdict"]
		reason, _ = object["reason"].(string)
	}
	switch answer {
	case true, Allow:
		return Allow, reason
	case false, Deny:
		return Deny, reason
	case RequireApproval:
		return RequireApproval, reason
	}
	return Unknown, "its result is not allow, deny or require_approval"
}

// Check says why a file can't be asked, as diag.Diagnostics.
func Check(ctx context.Context, p order.Policy) (err error) {
	ctx, cancel := context.WithTimeout(ctx, time.Minute)
	defer cancel()
	switch p.Language {
	case order.CEL:
		_, err = compileCEL(p)
	case order.Rego:
		_, err = askRego(ctx, p, []byte("{}"))
	default:
		err = fmt.Errorf("there is no language %q", p.Language)
	}
	if err != nil {
		return diag.Diagnostics{{Severity: diag.Error, Summary: "the policy " + p.Name + " can't be used", Detail: err.Error(), Next: "Correct it, or give another one."}}
	}
	return nil
}

// Ask asks a file that Check has passed. input is an Input as JSON.
func Ask(ctx context.Context, p order.Policy, input []byte) (answer any, err error) {
	if p.Language == order.CEL {
		return askCEL(ctx, p, input)
	}
	return askRego(ctx, p, input)
}
