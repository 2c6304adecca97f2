package admission

import (
	"cmp"
	"context"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/engine/freeze"
	"github.com/slipway-cdk/slipway/pkg/engine/run"
	"github.com/slipway-cdk/slipway/pkg/engine/tasks"
	"github.com/slipway-cdk/slipway/pkg/lib/diag/codes"
	"github.com/slipway-cdk/slipway/pkg/lib/parallel"
	"github.com/slipway-cdk/slipway/pkg/lib/texts"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore"
)

// readPolicyInForce is ReadPolicy with the freezes that callers have begun.
func readPolicyInForce(ctx context.Context, objects objectstore.Store) (Policy, error) {
	reading := parallel.Start(func() (freeze.List, error) { return freeze.OfCallers(ctx, objects) })
	policy, err := ReadPolicy(ctx, objects)
	ofCallers, unread := reading.Result()

	policy.Freezes = slices.Concat(policy.Freezes, ofCallers)
	return policy, cmp.Or(err, unread)
}

// freezeScopes returns the selectors and the exception of a freeze for each rule that lets a principal begin one.
func (p Policy) freezeScopes(principal, own string) (scopes freeze.List) {
	for _, r := range p.Rules {
		if !r.matchesCaller(Who{Principal: principal}) || !r.Lists(tasks.Freeze) || len(r.Stacks) == 0 {
			continue
		}

		scope := freeze.Freeze{Accounts: r.Accounts, Regions: r.Regions, Stacks: r.Stacks, Except: []string{principal}}
		if len(r.Accounts) == 0 {
			scope.Accounts = []string{own}
		}

		// Each command of one person may have another session of the role.
		if role, _, isSession := strings.Cut(principal, ":"); isSession && matches(r.Principals, role+":\x00") {
			scope.Except = []string{role + ":*"}
		}

		if !slices.ContainsFunc(scopes, func(other freeze.Freeze) bool { return freeze.SameStacks(other, scope) }) {
			scopes = append(scopes, scope)
		}
	}
	return scopes
}

// freeze begins or ends the freeze of the caller's rules, and sets a.audit. It is idempotent.
func (a *uploadAdmission) freeze(ctx context.Context, sub Submission) (freeze.Outcome, error) {
	e := a.admitter.Engine
	me := a.uploadKey.who.Principal
	order := *cmp.Or(sub.Freeze, &freeze.Order{})
	now := e.Clock.Now()

	scopes := a.policy.freezeScopes(me, a.admitter.Account)
	a.startAudit(sub.Caller, run.Submission{Message: describeOrder(order)})
	if len(scopes) == 0 {
		return freeze.Outcome{}, &run.Denial{Audit: a.audit, Err: rejection(codes.NotAdmitted, "the control plane does not allow this",
			"none of your rules lists the command freeze, and * does not include it", "Ask an administrator of the control plane to add it to a rule.")}
	}
	if err := order.Check(now); err != nil {
		return freeze.Outcome{}, rejection("invalid_submission", "the freeze can't begin", err.Error(), "")
	}

	// A caller ends its own freezes, and those that its rules would let it begin. It replaces only its own, so that it shortens no other.
	isOwn := func(f freeze.Freeze) bool { return texts.MatchesAny(f.Except, me) }
	mayEnd := func(f freeze.Freeze) bool {
		return isOwn(f) || slices.ContainsFunc(scopes, func(scope freeze.Freeze) bool { return freeze.SameStacks(scope, f) })
	}

	var out freeze.Outcome
	err := freeze.Change(ctx, e.Objects, now, func(list freeze.List) freeze.List {
		out = freeze.Outcome{Ended: order.End, Freezes: freeze.List{}}
		if order.End {
			out.Freezes = append(out.Freezes, slices.DeleteFunc(slices.Clone(list), func(f freeze.Freeze) bool { return !mayEnd(f) })...)
			return slices.DeleteFunc(list, mayEnd)
		}

		for _, scope := range scopes {
			out.Freezes = append(out.Freezes, order.Of(scope))
		}
		return append(slices.DeleteFunc(list, isOwn), out.Freezes...)
	})
	return out, err
}

// describeOrder returns the message of an order's audit record.
func describeOrder(o freeze.Order) string {
	if o.End {
		return "ends the freeze"
	}
	return "freezes until " + o.Of(freeze.Freeze{}).Until + ": " + o.Reason
}
