package admission

import (
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/engine/approval"
	"github.com/slipway-cdk/slipway/pkg/engine/assettrust"
	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/engine/stackgroup"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/store/layout"
)

// parseWho is the inverse of Who.String.
func parseWho(text string) Who {
	if inbox, ok := strings.CutPrefix(text, layout.InboxPrefix); ok {
		return Who{Inbox: inbox}
	}
	return Who{Principal: text}
}

// acceptsAssetsOf reports whether a deploy may use what another caller has published. That is so if the deploy's rule names that caller,
// or if the caller could put the same code into the stack itself: under the same role, and with no approval that the deploy lacks. The
// deploy's options don't count, because they have no effect on the code. Whether it is a preview does.
func (p Policy) acceptsAssetsOf(publisher Who, deploy Ask, c assettrust.Case) bool {
	if rule, no := p.ruleFor(deploy); no == nil && rule.namesPublisher(publisher) {
		return true
	}
	theirs := Ask{
		Who: publisher, Command: deploy.Command, Stack: deploy.Stack, Own: deploy.Own,
		Options: request.Options{Group: stackgroup.Spec{Preview: deploy.Options.Group.Preview}},
	}
	if c.Stack.Role != nil {
		theirs.Role = c.Stack.Role.ARN
	}
	if role, no := p.Decide(theirs); no != nil || (role == nil) != (c.Stack.Role == nil) {
		return false
	}
	var ours []*Approval
	if c.Stack.Approval != nil { // The policy may have gained an approval since the deploy was admitted.
		ours = p.Approvals(deploy)
	}
	lacking := func(needed *Approval) bool {
		due := c.Plans == nil || needed.isDue(c.Plans)
		return due && !slices.ContainsFunc(ours, func(given *Approval) bool { return given.covers(needed, c.Plans) })
	}
	return !slices.ContainsFunc(p.Approvals(theirs), lacking)
}

// namesPublisher reports whether AcceptAssetsFrom has a caller. As in the rest of a rule, a pattern for principals matches no inbox.
func (r Rule) namesPublisher(publisher Who) bool {
	return slices.ContainsFunc(r.AcceptAssetsFrom, func(pattern string) bool {
		return strings.HasPrefix(pattern, layout.InboxPrefix) == (publisher.Inbox != "") && matches([]string{pattern}, publisher.String())
	})
}

func (a *Approval) isDue(plans []plan.StackView) bool { return approval.IsDue(*toRequest(a), plans) }

// covers reports whether an approval is due whenever another one is, and can be given only by principals who could give the other one.
// plans may be nil.
func (a *Approval) covers(other *Approval, plans []plan.StackView) bool {
	notOurs := func(kind string) bool { return !slices.Contains(a.When, kind) }
	asOften := len(a.When) == 0 || (len(other.When) > 0 && !slices.ContainsFunc(other.When, notOurs))
	due := asOften || (plans != nil && a.isDue(plans))
	moreApprovers := slices.ContainsFunc(a.By, func(approver string) bool { return !matches(other.By, approver) })
	return due && !moreApprovers && (!a.TrustSessionNames || other.TrustSessionNames)
}
