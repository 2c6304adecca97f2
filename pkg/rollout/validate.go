package rollout

import (
	"context"
	"errors"
	"fmt"
	"maps"
)

// ErrCalls means that a driver (a Starlark module that adds step types) tried to call the Host while a rollout was only being validated.
// Such a call is available only in a real rollout.
var ErrCalls = errors.New("a check of a driver calls something, which is done in a rollout only")

// errValidated stops the program once all checks have passed.
var errValidated = errors.New("the flow is walked")

// Validation runs the checks that precede a rollout's first step.
type Validation struct {
	// All, if true, makes the validation continue with the remaining valid steps after it finds a problem.
	All bool
	// Functions performs the function calls that drivers (the Starlark modules that add step types) make while they validate a step. If it
	// is nil, such a call fails with ErrCalls.
	Functions Host
}

// Problems validates a rollout without running its steps, and returns the problems that would block it. Each problem is the data of the
// failure event that the rollout would emit. The `run` callback must execute the rollout's Starlark code, as Program.Run does.
func (v Validation) Problems(arguments map[string]any, run func(Host, map[string]any) error) ([]Data, error) {
	given := map[string]any{"callback_token": "none", "rollout_id": "0", "organization_id": "0", "all_problems": v.All}
	maps.Copy(given, arguments)
	var problems []Data
	err := run(HostFunc(func(ctx context.Context, c Call) (any, error) {
		switch {
		case c.Kind == KindEvaluate:
			// Allow everything, because policies are evaluated only in a real rollout and not during validation.
			return map[string]any{"verdict": "allow"}, nil
		case c.Kind == KindFunction && v.Functions != nil:
			return v.Functions.Do(ctx, c)
		case c.Kind != KindReport:
			return nil, fmt.Errorf("%s: %w", c.Kind, ErrCalls)
		}
		e, err := c.Event()
		if err == nil && e.Type != StepFailed {
			return nil, errValidated
		}
		problems = append(problems, e.Data)
		return Accepted(), err
	}), given)
	if errors.Is(err, errValidated) {
		err = nil
	}
	return problems, err
}
