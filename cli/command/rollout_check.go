package command

import (
	"context"
	"errors"
	"slices"

	"github.com/slipway-cdk/slipway/internal/feature/rollouts/builtin"
	"github.com/slipway-cdk/slipway/internal/feature/rollouts/flowcheck"
	"github.com/slipway-cdk/slipway/internal/feature/rollouts/isolated"
	"github.com/slipway-cdk/slipway/internal/feature/rollouts/spec"
	"github.com/slipway-cdk/slipway/pkg/assembly"
	"github.com/slipway-cdk/slipway/pkg/rollout"
	"github.com/slipway-cdk/slipway/pkg/state"
)

// checkRollout rejects an invalid rollout before anything is stored or uploaded. It sets the account and the region of o.Origin.
//
// checkRollout returns nil for an invalid flow if the rollout itself will reject that flow before the first step. Scripts and --callback
// endpoints expect such a flow to be reported as a failed rollout. See flowcheck.LeftToRollout.
func (env *environment) checkRollout(ctx context.Context, p Plane, o *spec.Order, asm *assembly.Assembly, secrets spec.Secrets) (err error) {
	if o.Origin.Account, o.Origin.Region, err = p.Identity(ctx); err != nil {
		return err
	}
	problems := slices.Concat(flowcheck.Problems(o), appProblems(ctx, p, o, asm, secrets))
	if len(problems) == 0 {
		return nil
	}
	rejected, err := engineProblems(ctx, *o, false, func(string) {}) // discard the drivers' output; if the rollout starts, it prints the same output
	failure, failed := errors.AsType[*isolated.Failure](err)
	if err != nil && !failed && !errors.Is(err, rollout.ErrCalls) {
		return err
	}
	// If the child process that runs the drivers died, don't rely on the rollout to reject the flow. The driver may succeed next time, and
	// the rollout would then run despite the problems.
	if flowcheck.LeftToRollout(o, len(rejected) > 0 || failed && !failure.Lost) {
		return nil
	}
	return env.streams.FlowRefusal(o.Name, problems)
}

// appProblems checks the flow and the parameters against the app's templates.
func appProblems(ctx context.Context, p Plane, o *spec.Order, asm *assembly.Assembly, secrets spec.Secrets) []rollout.Data {
	return slices.Concat(flowcheck.Parameters(o, asm, secrets.Parameters, previousValues(ctx, p)), flowcheck.Bakes(o, asm))
}

// engineProblems runs the checks of the Starlark engine and the drivers. It returns only the first problem, unless all is true.
func engineProblems(ctx context.Context, o spec.Order, all bool, printed func(string)) ([]rollout.Data, error) {
	o.ID = "0"
	return rollout.Validation{All: all, Functions: builtin.Offline(&o)}.Problems(o.Arguments(), func(host rollout.Host, arguments map[string]any) error {
		return isolated.Run(ctx, isolated.Job{Drivers: o.Program(), Arguments: arguments}, host, printed)
	})
}

// previousValues returns a function that reports whether a deployed stack's sidecar has a value for a parameter. The function returns true
// if p is nil or the state can't be read. With a control plane, the CLI can never read the state.
func previousValues(ctx context.Context, p Plane) flowcheck.Previous {
	return func(stack spec.Target, parameter string) bool {
		if p == nil {
			return true
		}
		files, err := statesOf(p).Find(ctx, stack.Place)
		if err != nil {
			return true
		}
		sidecar, _, err := files.LoadSidecar(ctx)
		if err != nil {
			return !state.IsNotFound(err)
		}
		has := func(g *state.Generation) bool {
			_, plain := g.Parameters[parameter]
			return plain || g.NoEcho[parameter] != ""
		}
		return has(&sidecar.Next) || sidecar.Previous != nil && has(sidecar.Previous)
	}
}
