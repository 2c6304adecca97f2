package planner

import (
	"context"
	"slices"

	"github.com/slipway-cdk/slipway/pkg/engine/internal/runstore"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
)

// rule judges a plan and does not change it. T is what it judges: a stack, the comparison of a deploy, one change or a whole deployment.
type rule[T any] struct {
	// code is the code of the rule's diagnostics, unless they have one of their own.
	code string
	// The rule applies in the situations of in, but not in those of except.
	in     situations
	except []situations
	// lenient makes the rule's errors warnings in a plan that is only displayed.
	lenient bool
	// ifValid skips the rule after an error, from which its findings may only follow.
	ifValid bool
	// judge returns the problems that the rule finds. An error that holds diagnostics refuses the plan, even in a diff. Any other error is
	// transient.
	judge func(T, context.Context) (diag.Diagnostics, error)
}

// phase has the rules that are judged at one point of the planning, in the order of their diagnostics.
type phase[T any] []rule[T]

// judge adds the diagnostics of the rules that apply in a situation to diags. It returns only a transient error.
func (p phase[T]) judge(ctx context.Context, at situation, subject T, diags *diag.Diagnostics) error {
	for _, r := range p {
		if !r.applies(at) || (r.ifValid && diags.HasErrors()) {
			continue
		}
		found, err := r.judge(subject, ctx)
		found = found.WithCode(r.code)
		if r.lenient && at.displayed {
			for i := range found {
				found[i].Severity = diag.Warning
			}
		}
		refused, err := runstore.AsDiagnostics(err)
		if err != nil {
			return err
		}
		*diags = append(append(*diags, found...), refused.WithCode(r.code)...)
	}
	return nil
}

func (r rule[T]) applies(at situation) bool {
	return r.in.has(at) && !slices.ContainsFunc(r.except, func(set situations) bool { return set.has(at) })
}

// pure adapts the function of a rule that makes no request.
func pure[T any](judge func(T) diag.Diagnostics) func(T, context.Context) (diag.Diagnostics, error) {
	return func(subject T, _ context.Context) (diag.Diagnostics, error) { return judge(subject), nil }
}
