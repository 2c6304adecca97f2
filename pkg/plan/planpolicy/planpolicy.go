// Package planpolicy checks policies written in CEL, and evaluates them on the plan of a stack. The deploy engine does not import this
// package. It is given the Judge function instead, so that only programs that create plans link the CEL library.
package planpolicy

import (
	"cmp"
	"context"
	"errors"
	"strings"

	"cel.dev/cel-go/cel"
	"cel.dev/cel-go/common"
	"cel.dev/cel-go/common/types"
	"cel.dev/cel-go/common/types/ref"
	"cel.dev/cel-go/common/types/traits"

	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/plan"
)

// The CEL cost limit for evaluating a policy is baseCost, plus changeCost for each change in the plan. baseCost corresponds to about a
// tenth of a second, and changeCost to about a millisecond.
const (
	baseCost   = 1_000_000
	changeCost = 10_000
)

// Check returns the syntax and type errors of a policy, as diag.Diagnostics.
func Check(p plan.Policy) error {
	if _, err := compile(p, 0); err != nil {
		return diag.Diagnostics{unusable(p, err)}
	}
	return nil
}

// Judge evaluates CEL policies on the plan of a stack, and returns a diagnostic for each violation. A policy that can't be evaluated is
// reported as an error too, so it blocks the deploy. Judge implements plan.Judge.
func Judge(ctx context.Context, policies []plan.Policy, view plan.StackView, properties map[string]map[string]any) diag.Diagnostics {
	input, err := variables(view, properties)
	if err != nil {
		return diag.From(err)
	}
	var diags diag.Diagnostics
	for _, p := range policies {
		violations, err := evaluate(ctx, p, input, len(view.Changes))
		if err != nil {
			violations = diag.Diagnostics{unusable(p, err)}
		}
		diags = append(diags, violations...)
	}
	return diags.InStack(view.Stack)
}

func unusable(p plan.Policy, err error) diag.Diagnostic {
	d := diag.Diagnostic{
		Severity: diag.Error, Code: "invalid_policy", Summary: "the policy " + p.Name + " can't be used", Detail: err.Error(),
	}.WithNext("Correct the expression. ",
		diag.Slipway("plan").Flags("--help"), " lists its variables, and has(c.properties.Name) tests whether a property is set.")
	if wrong, ok := errors.AsType[*typeError](err); ok && wrong.corrected != "" {
		d.Next = "If this is what you meant, replace the expression with:\n" + wrong.corrected
	}
	return d
}

// compile parses and checks a policy's CEL expression. Lists such as "changes" are declared to CEL as list(dyn), so CEL can't check how the
// expression uses their items. typeCheck checks that instead.
func compile(p plan.Policy, changes int) (cel.Program, error) {
	list := cel.ListType(cel.DynType)
	env, err := cel.NewEnv(
		cel.OptionalTypes(), cel.Variable("command", cel.StringType), cel.Variable("stack", cel.MapType(cel.StringType, cel.StringType)),
		cel.Variable("changes", list), cel.Variable("outputs", list), cel.Variable("broadened", list),
	)
	if err != nil {
		return nil, err
	}
	tree, issues := env.CompileSource(common.NewStringSource(p.CEL, p.Name))
	if err := issues.Err(); err != nil {
		return nil, err
	}
	if mistakes := typeCheck(tree.NativeRep()); len(mistakes) > 0 {
		return nil, newTypeError(env, p, tree.NativeRep(), mistakes)
	}
	return env.Program(tree, cel.CostLimit(uint64(baseCost+changeCost*changes)), cel.InterruptCheckFrequency(100))
}

func evaluate(ctx context.Context, p plan.Policy, input map[string]any, changes int) (diag.Diagnostics, error) {
	program, err := compile(p, changes)
	if err != nil {
		return nil, err
	}
	result, _, err := program.ContextEval(ctx, input)
	if err != nil || result == types.True {
		return nil, err
	}
	if result == types.False {
		return diag.Diagnostics{violation(p, result)}, nil
	}
	list, ok := result.(traits.Lister)
	if !ok {
		return nil, errors.New("its result is neither true, false nor a list")
	}
	var diags diag.Diagnostics
	for each := list.Iterator(); each.HasNext() == types.True; {
		diags = append(diags, violation(p, each.Next()))
	}
	return diags, nil
}

// violation converts one item of the list that a policy returned to a diagnostic. The item is a string that gives a reason, one of the
// plan's changes, or an object with the keys "logicalId" and "reason".
func violation(p plan.Policy, item ref.Val) diag.Diagnostic {
	d := diag.Diagnostic{
		Severity: diag.Error, Code: "policy_violation", Summary: "the policy " + p.Name + " does not allow this",
		Next: "Change the app, or ask the owner of the policy.",
	}
	d.Detail, _ = item.Value().(string)
	if object, ok := item.(traits.Mapper); ok {
		member := func(name string) string {
			text, _ := object.Get(types.String(name)).Value().(string)
			return text
		}
		d.LogicalID, d.Detail = member("logicalId"), cmp.Or(member("reason"), strings.TrimSpace(member("action")+" "+member("type")))
	}
	return d
}
