package durable

import (
	"context"
	"encoding/json"
	"reflect"

	"cel.dev/cel-go/cel"
	"cel.dev/cel-go/common"

	"github.com/slipway-cdk/slipway/pkg/rollout/spec"
)

// maxCELCost is the CEL cost limit, which allows an evaluation to take about a tenth of a second. Kubernetes uses the same limit for each
// CEL expression.
const maxCELCost = 1_000_000

// compileCEL compiles one expression, whose variables are the fields of policyInput.
func compileCEL(p spec.Policy) (cel.Program, error) {
	var variables []cel.EnvOption
	for field := range reflect.TypeFor[policyInput]().Fields() {
		variables = append(variables, cel.Variable(field.Tag.Get("json"), cel.DynType))
	}
	env, err := cel.NewEnv(variables...)
	if err != nil {
		return nil, err
	}
	tree, issues := env.CompileSource(common.NewStringSource(p.Source, p.Name))
	if err := issues.Err(); err != nil {
		return nil, err
	}
	return env.Program(tree, cel.CostLimit(maxCELCost), cel.InterruptCheckFrequency(100))
}

func evalCEL(ctx context.Context, p spec.Policy, input []byte) (any, error) {
	program, err := compileCEL(p)
	if err != nil {
		return nil, err
	}
	var variables map[string]any
	if err := json.Unmarshal(input, &variables); err != nil {
		return nil, err
	}
	result, _, err := program.ContextEval(ctx, variables)
	if err != nil {
		return nil, err
	}
	if result.Type().TypeName() == "map" {
		return result.ConvertToNative(reflect.TypeFor[map[string]any]())
	}
	return result.Value(), nil
}
