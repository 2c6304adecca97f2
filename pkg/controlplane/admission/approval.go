package admission

import (
	"errors"
	"fmt"
	"math"
	"slices"
	"strings"
	"time"

	"github.com/slipway-cdk/slipway/pkg/aws/sessionname"
	"github.com/slipway-cdk/slipway/pkg/engine/approval"
	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/engine/stackgroup"
	"github.com/slipway-cdk/slipway/pkg/lib/input"
	"github.com/slipway-cdk/slipway/pkg/plan"
)

// These are the valid values of Approval.When, which selects the deploys that need approval. "destructive" selects those that delete or
// replace resources, or put data at risk. "stateful" selects those through which the app may lose data or the use of it. "broadening"
// selects those with IAM or security group changes that may grant more access.
const (
	WhenDestructive = "destructive"
	WhenBroadening  = "broadening"
	whenStateful    = "stateful"
)

const (
	defaultApprovalTTL = 24 * time.Hour
	// maxApprovalTTL limits the wait for an approval. A longer wait could exceed the Step Functions quota on the size of an execution's
	// history.
	maxApprovalTTL = 7 * 24 * time.Hour
)

// Approval is part of a rule in the admission policy. It says which of the rule's runs need a person's approval, and who can give it.
type Approval struct {
	// By lists the principals who may approve. They are identified by aws:userid, as in Rule.Principals. Requesters can never approve their
	// own runs.
	By []string `json:"by"`
	// When lists the kinds of plans that need approval: "destructive", "stateful" (the app may lose data or the use of it), or "broadening"
	// (IAM or security group changes that may grant more access). If the list is empty, every change needs approval.
	When []string `json:"when,omitempty"`
	// Expires is how long a run waits for the approval, such as "4h". The default is 24 hours, and the maximum is 168 hours.
	Expires string `json:"expires,omitempty"`
	// TrustSessionNames lets one session of a role approve a run that another session of the same role requested. Set it only if the role's
	// users can't choose their session names. Otherwise a requester could approve their own run under another name.
	TrustSessionNames bool `json:"trustSessionNames,omitempty"`
}

func (a Approval) check() error {
	if len(a.By) == 0 {
		return errors.New(`"by" names no principal, so nobody could approve`)
	}
	for _, when := range a.When {
		if when != WhenDestructive && when != whenStateful && when != WhenBroadening {
			return fmt.Errorf(`"when" can't have %q: use %q, %q or %q, or leave it out to approve every change`,
				when, WhenDestructive, whenStateful, WhenBroadening)
		}
	}
	if life := a.ttl(); life < time.Minute || life > maxApprovalTTL {
		return fmt.Errorf(`"expires" is %q, and must be a duration from 1m to 7d`, a.Expires)
	}
	return checkPatterns(a.By)
}

// ttl returns how long a run waits for the approval. That is Expires as a duration, or the default if Expires is empty. It returns 0 if
// Expires is invalid.
func (a Approval) ttl() time.Duration {
	if a.Expires == "" {
		return defaultApprovalTTL
	}
	life, _ := input.ParseDuration(a.Expires)
	return life
}

// Approvals returns the approvals that an allowed request needs: that of the rule which allows it, and those of the earlier rules that
// would allow it without its options and its role. Asking for more thus never means less review.
func (p Policy) Approvals(a Ask) (needed []*Approval) {
	deciding := slices.Index(p.Explain(a), "")
	a.Role = ""
	a.Options = request.Options{Group: stackgroup.Spec{Preview: a.Options.Group.Preview}, Revert: a.Options.Revert}
	for i, reason := range p.Explain(a)[:deciding+1] {
		if reason == "" && p.Rules[i].Approval != nil {
			needed = append(needed, p.Rules[i].Approval)
		}
	}
	return needed
}

// toRequest returns what makes the deploy engine wait if any of the approvals is due, or nil if there is none.
func toRequest(approvals ...*Approval) *request.Approval {
	if len(approvals) == 0 {
		return nil
	}
	merged := &request.Approval{Seconds: math.MaxInt}
	always := slices.ContainsFunc(approvals, func(a *Approval) bool { return len(a.When) == 0 })
	for _, a := range approvals {
		merged.Destructive = !always && (merged.Destructive || slices.Contains(a.When, WhenDestructive))
		merged.Stateful = !always && (merged.Stateful || slices.Contains(a.When, whenStateful))
		merged.Broadening = !always && (merged.Broadening || slices.Contains(a.When, WhenBroadening))
		merged.Seconds = min(merged.Seconds, int(a.ttl().Seconds()))
	}
	return merged
}

// dueFor returns those of the approvals that a stack's plans need. Without such a one, as for a state command, it returns all.
func dueFor(approvals []*Approval, plans []plan.StackView) []*Approval {
	due := slices.DeleteFunc(slices.Clone(approvals), func(a *Approval) bool { return !approval.IsDue(*toRequest(a), plans) })
	if len(due) == 0 || len(plans) == 0 {
		return approvals
	}
	return due
}

// isRequester reports whether an approver is the same principal that requested the run. The ID of a role session has the form
// "AROA…:session-name". Callers can usually choose that name, so it is ignored unless TrustSessionNames is set.
func (a Approval) isRequester(approver, requester string) bool {
	approver, approverSession, _ := strings.Cut(approver, ":")
	requester, requesterSession, _ := strings.Cut(requester, ":")
	if a.TrustSessionNames && sessionname.DifferentPeople(approverSession, requesterSession) {
		return false
	}
	return strings.EqualFold(approver, requester)
}
