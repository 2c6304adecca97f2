package rollout

import (
	"context"
	"errors"
	"fmt"
	"maps"
)

// ErrCalls means that a driver tried to call the Host while a flow was only being validated. Such a call is available only in a real
// rollout.
var ErrCalls = errors.New("a check of a driver calls something, which is done in a rollout only")

// errValidated stops the program once all checks have passed.
var errValidated = errors.New("the flow is walked")

// Validation runs the checks that precede a rollout's first step.
type Validation struct {
	// All, if true, makes the validation continue with the remaining valid steps after it finds a problem.
	All bool
	// Functions is the Host for function calls made by the drivers' checks. If it is nil, a check that calls a function fails with ErrCalls.
	Functions Host
}

// Problems returns the problems that would block a rollout. Each one is the data of the failure event that the rollout would emit. The
// `run` callback executes the program, like Program.Run.
func (v Validation) Problems(arguments map[string]any, run func(Host, map[string]any) error) ([]Data, error) {
	given := map[string]any{"callback_token": "none", "rollout_id": "0", "organization_id": "0", "all_problems": v.All}
	maps.Copy(given, arguments)
	var problems []Data
	err := run(HostFunc(func(ctx context.Context, c Call) (any, error) {
		switch {
		case c.Kind == KindEvaluate:
			return map[string]any{"verdict": "allow"}, nil // policies are evaluated only in a real rollout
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
