// Package finding defines the results of package doctor, so that views can show them without importing AWS clients.
package finding

import (
	"github.com/slipway-cdk/slipway/pkg/accounts/grants"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
)

// Verdict is the outcome of a check.
type Verdict string

// The verdicts. Unknown means that the check could not be performed.
const (
	OK      Verdict = "ok"
	Warning Verdict = "warning"
	Failed  Verdict = "failed"
	Unknown Verdict = "unknown"
)

// Check is the result of one check.
type Check struct {
	Name    string  `json:"name"`
	Verdict Verdict `json:"verdict"`
	Detail  string  `json:"detail"`
	// Next tells the user how to fix the problem.
	Next string `json:"next,omitempty"`
	// Advised has the commands that Detail and Next advise.
	Advised diag.Advised `json:"advised,omitempty"`
	// Role is set if an execution role lacks permissions.
	Role *Role `json:"role,omitempty"`
}

// WithNext returns the check with another next step, whose parts are those of diag.Say.
func (c Check) WithNext(parts ...any) Check {
	next := diag.Say(parts...)
	c.Next = next.Plain
	c.Advised = c.Advised.And(next.Advised).In(c.Detail, c.Next)
	return c
}

// Role identifies an execution role and lists the IAM actions that it is missing.
type Role struct {
	ARN   string        `json:"arn"`
	Lacks []grants.Lack `json:"lacks"`
}
