// Package planpolicy asks policies in CEL what they have against the plan of a stack. The engine is handed Judge, so that only programs
// which plan link the language.
package planpolicy

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"strings"

	"cel.dev/cel-go/cel"
	"cel.dev/cel-go/common"
	"cel.dev/cel-go/common/types"
	"cel.dev/cel-go/common/types/ref"
	"cel.dev/cel-go/common/types/traits"

	"github.com/slipway-cdk/slipway/pkg/diag"
	"github.com/slipway-cdk/slipway/pkg/diff"
	"github.com/slipway-cdk/slipway/pkg/intrinsic"
	"github.com/slipway-cdk/slipway/pkg/plan"
)

// The cost that an evaluation may have: a tenth of a second, and a millisecond for each change.
const (
	baseCost   = 1_000_000
	changeCost = 10_000
)

// unknown stands for a value that the deploy decides.
const unknown = "(known after deploy)"

// Check says why a policy can't be asked, as diag.Diagnostics.
func Check(p plan.Policy) error {
	if _, err := compile(p, 0); err != nil {
		return diag.Diagnostics{unusable(p, err)}
	}
	return nil
}

// Judge is a plan.Judge. A policy that comes to no answer allows nothing.
func Judge(ctx context.Context, policies []plan.Policy, view plan.StackView, properties map[string]map[string]any) diag.Diagnostics {
	input, err := variables(view, properties)
	if err != nil {
		return diag.From(err)
	}
	var diags diag.Diagnostics
	for _, p := range policies {
		objections, err := ask(ctx, p, input, len(view.Changes))
		if err != nil {
			objections = diag.Diagnostics{unusable(p, err)}
		}
		diags = append(diags, objections...)
	}
	return diags.InStack(view.Stack)
}

func unusable(p plan.Policy, err error) diag.Diagnostic {
	return diag.Diagnostic{
		Severity: diag.Error, Summary: "the policy " + p.Name + " can't be used", Detail: err.Error(),
		Next: "Correct it: `slipway plan --help` tells what it sees, and has(c.properties.Name) whether a property is there.",
	}
}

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
	return env.Program(tree, cel.CostLimit(uint64(baseCost+changeCost*changes)), cel.InterruptCheckFrequency(100))
}

func ask(ctx context.Context, p plan.Policy, input map[string]any, changes int) (diag.Diagnostics, error) {
	program, err := compile(p, changes)
	if err != nil {
		return nil, err
	}
	answer, _, err := program.ContextEval(ctx, input)
	if err != nil || answer == types.True {
		return nil, err
	}
	if answer == types.False {
		return diag.Diagnostics{objection(p, answer)}, nil
	}
	list, ok := answer.(traits.Lister)
	if !ok {
		return nil, errors.New("its answer is neither true, false nor a list")
	}
	var diags diag.Diagnostics
	for each := list.Iterator(); each.HasNext() == types.True; {
		diags = append(diags, objection(p, each.Next()))
	}
	return diags, nil
}

// objection reads an item of an answer: a reason, a change, or an object with logicalId and reason.
func objection(p plan.Policy, item ref.Val) diag.Diagnostic {
	d := diag.Diagnostic{Severity: diag.Error, Summary: "the policy " + p.Name + " does not allow this", Next: "Change the app, or ask whoever keeps the policy."}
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

// variables are what a policy sees. A change has every member, so that none has to be asked for.
func variables(view plan.StackView, properties map[string]map[string]any) (input map[string]any, err error) {
	changes := []any{}
	for _, c := range view.Changes {
		changes = append(changes, map[string]any{
			"logicalId": c.LogicalID, "type": c.Type, "action": c.Action, "stateful": c.Stateful, "retain": c.Retain,
			"deletionPolicy": c.DeletionPolicy, "changes": append([]diff.PropertyChange{}, c.Changes...), "properties": known(properties[c.LogicalID]),
		})
	}
	body, err := json.Marshal(map[string]any{
		"command": view.Command, "stack": map[string]string{"name": view.Stack, "account": view.Account, "region": view.Region},
		"changes": changes, "outputs": append([]diff.OutputChange{}, view.Outputs...), "broadened": append([]diff.Broadening{}, view.Broadened...),
	})
	if err == nil {
		err = json.Unmarshal(body, &input)
	}
	return input, err
}

// known is a value with a text in place of what is not known yet.
func known(v any) any {
	switch v := v.(type) {
	case intrinsic.Unknown:
		return unknown
	case []any:
		out := []any{}
		for _, item := range v {
			out = append(out, known(item))
		}
		return out
	case map[string]any:
		out := map[string]any{}
		for name, member := range v {
			out[name] = known(member)
		}
		return out
	}
	return v
}
