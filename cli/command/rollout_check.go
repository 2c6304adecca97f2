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

// checkRollout rejects an invalid rollout before anything is stored or uploaded. It also sets the account and the region of o.Origin.
//
// Some errors in the flow (the file that lists the rollout's steps) would also make the rollout itself fail before its first step. For
// those, checkRollout returns nil and lets the rollout start. Scripts and --callback endpoints expect to see a failed rollout in that case.
// See flowcheck.LeftToRollout.
func (env *environment) checkRollout(ctx context.Context, p Plane, o *spec.Order, asm *assembly.Assembly, secrets spec.Secrets) (err error) {
	if o.Origin.Account, o.Origin.Region, err = p.Identity(ctx); err != nil {
		return err
	}
	problems := slices.Concat(flowcheck.Problems(o), appProblems(ctx, p, o, asm, secrets))
	if len(problems) == 0 {
		return nil
	}
	// Discard what the drivers (Starlark modules that add step types) print. If the rollout starts, it prints the same text.
	rejected, err := engineProblems(ctx, *o, false, func(string) {})
	failure, failed := errors.AsType[*isolated.Failure](err)
	if err != nil && !failed && !errors.Is(err, rollout.ErrCalls) {
		return err
	}
	// Let the rollout start only if it is certain to fail on these problems itself. failure.Lost means that the child process of the
	// Starlark checks died. That may not happen again, and the rollout would then run despite the problems.
	if flowcheck.LeftToRollout(o, len(rejected) > 0 || failed && !failure.Lost) {
		return nil
	}
	return env.streams.FlowRefusal(o.Name, problems)
}

// appProblems checks the flow and the parameters against the app's templates.
func appProblems(ctx context.Context, p Plane, o *spec.Order, asm *assembly.Assembly, secrets spec.Secrets) []rollout.Data {
	return slices.Concat(flowcheck.Parameters(o, asm, secrets.Parameters, previousValues(ctx, p)), flowcheck.Bakes(o, asm))
}

// engineProblems returns the problems that the rollout's Starlark code finds: the engine that interprets the steps, and the drivers
// (modules that add step types). It returns only the first problem, unless all is true.
func engineProblems(ctx context.Context, o spec.Order, all bool, printed func(string)) ([]rollout.Data, error) {
	o.ID = "0"
	return rollout.Validation{All: all, Functions: builtin.Offline(&o)}.Problems(o.Arguments(), func(host rollout.Host, arguments map[string]any) error {
		return isolated.Run(ctx, isolated.Job{Drivers: o.Program(), Arguments: arguments}, host, printed)
	})
}

// previousValues returns a function that reports whether a deployed stack has a stored value for a template parameter. If the function
// can't find out, it returns true. That happens if p is nil or the state can't be read, which is always the case if the command uses a
// control plane.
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
