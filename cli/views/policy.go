package views

import (
	"cmp"
	"encoding/json"
	"fmt"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/texts"
)

// PolicyDocument is the JSON output of the commands `policy show`, `policy check` and `policy put`.
type PolicyDocument struct {
	// Location is the file that was checked, or where the control plane's policy is stored.
	Location string `json:"location"`
	// Policy is the admission policy without its comments.
	Policy json.RawMessage `json:"policy"`
	// Changes has the lines of the admission policy that `policy put` changes, with a few lines of context.
	Changes []string `json:"changes,omitempty"`
	// Stored is true if `policy put` wrote the policy.
	Stored   bool             `json:"stored,omitempty"`
	Warnings diag.Diagnostics `json:"warnings,omitempty"`
}

// PolicyChanges prints a diff of two admission policies, with removed lines in red and added lines in green.
func (s *Streams) PolicyChanges(to Stream, lines []string) {
	p := to.palette()
	for _, line := range lines {
		switch line = CleanLines(line); line[0] {
		case '-':
			line = p.red(line)
		case '+':
			line = p.green(line)
		}
		_, _ = fmt.Fprintln(to, line)
	}
}

// ExplanationDocument is the JSON output of `slipway policy explain`.
type ExplanationDocument struct {
	// Caller identifies who makes the request. It is an aws:userid, or "inbox/NAME" for a deploy that is started by an upload to S3.
	Caller  string `json:"caller"`
	Command string `json:"command"`
	Stack   string `json:"stack"`
	Account string `json:"account"`
	Region  string `json:"region"`
	Allowed bool   `json:"allowed"`
	// Rule is the number of the rule that applies, if one allows the request. Rules are numbered from 1.
	Rule int `json:"rule,omitempty"`
	// Role is the ARN of the execution role. If it is empty, the control plane's Lambda functions use their own permissions.
	Role string `json:"role,omitempty"`
	// Approvals are all the approvals that the request needs.
	Approvals []ExplainedApproval `json:"approvals,omitempty"`
	// Approval is the last of them.
	Approval *ExplainedApproval `json:"approval,omitempty"`
	Rules    []ExplainedRule    `json:"rules"`
	// Freeze is set if a rule allows the request, and a freeze refuses it now. Allowed is then false.
	Freeze *ExplainedFreeze `json:"freeze,omitempty"`
}

// ExplainedFreeze is a freeze of the admission policy. Until is an RFC 3339 time.
type ExplainedFreeze struct {
	Reason string `json:"reason"`
	Until  string `json:"until"`
}

// ExplainedApproval says who must approve, and which plans need approval. If the When field is empty, every change needs approval.
type ExplainedApproval struct {
	By   []string `json:"by"`
	When []string `json:"when,omitempty"`
}

// ExplainedRule says whether one rule allows the request.
type ExplainedRule struct {
	Name    string `json:"name,omitempty"`
	Allowed bool   `json:"allowed"`
	// Reason is the first reason why the rule does not allow the request.
	Reason string `json:"reason,omitempty"`
}

// Explanation prints whether each rule of the admission policy allows a request, and then the overall decision.
func (s *Streams) Explanation(d ExplanationDocument) {
	s.Text("%s of stack %s (%s, %s) by %s", d.Command, d.Stack, d.Account, d.Region, d.Caller)
	for i, r := range d.Rules {
		name := ""
		verdict := r.Reason
		if r.Name != "" {
			name = " (" + r.Name + ")"
		}
		switch {
		case i+1 == d.Rule:
			verdict = "it allows the request"
		case r.Allowed:
			verdict = fmt.Sprintf("it allows the request, but rule %d comes first", d.Rule)
		}
		s.Text("  rule %d%s: %s", i+1, name, verdict)
	}
	if d.Freeze != nil {
		s.Text("The request is refused, because the stack is frozen until %s: %s", d.Freeze.Until, d.Freeze.Reason)
		return
	}
	if !d.Allowed {
		s.Text("The request is refused, because no rule allows it.")
		return
	}
	s.Text("The request is allowed by rule %d.", d.Rule)
	s.Text("  role:     %s", cmp.Or(d.Role, "none; the functions use their own permissions"))
	approval := "none"
	if a := d.Approval; a != nil {
		approval = "by " + strings.Join(a.By, " or ") + ", for every change"
		if len(a.When) > 0 {
			approval = "by " + strings.Join(a.By, " or ") + ", if the plan is " + strings.Join(a.When, " or ")
		}
	}
	s.Text("  approval: %s", approval)
	for _, a := range d.Approvals[:max(len(d.Approvals)-1, 0)] {
		s.Text("  and by %s, for every %s", strings.Join(a.By, " or "), texts.JoinNonEmpty(" ", strings.Join(a.When, " or "), "change"))
	}
}
