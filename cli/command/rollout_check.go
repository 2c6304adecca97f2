package command

import (
	"context"
	"errors"
	"slices"

	"github.com/slipway-cdk/slipway/cli/internal/locate"
	"github.com/slipway-cdk/slipway/pkg/app/assembly"
	"github.com/slipway-cdk/slipway/pkg/engine/stackgroup"
	"github.com/slipway-cdk/slipway/pkg/mode/plane"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/rollout"
	"github.com/slipway-cdk/slipway/pkg/rollout/durable"
	"github.com/slipway-cdk/slipway/pkg/rollout/flowcheck"
	"github.com/slipway-cdk/slipway/pkg/rollout/isolated"
	"github.com/slipway-cdk/slipway/pkg/rollout/spec"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/state/moves"
)

// checkRollout rejects an invalid rollout before anything is stored or uploaded. It also sets the account and the region of o.Origin.
//
// Some errors in the flow (the file that lists the rollout's steps) would also make the rollout itself fail before its first step. For
// those, checkRollout returns nil and lets the rollout start. Scripts and --callback endpoints expect to see a failed rollout in that case.
// See flowcheck.LeftToRollout.
func (rc rolloutClient) checkRollout(ctx context.Context, o *spec.Order, asm *assembly.Assembly, secrets spec.Secrets) (err error) {
	if o.Origin.Account, o.Origin.Region, err = rc.plane.Identity(ctx); err != nil {
		return err
	}
	problems := slices.Concat(flowcheck.Problems(o), appProblems(ctx, rc.plane, o, asm, secrets))
	if len(problems) == 0 {
		return nil
	}
	// The checks run the rollout's Starlark modules, which may print text. Discard that text, because the rollout prints it again if it
	// starts.
	rejected, err := engineProblems(ctx, *o, false, func(string) {})
	failure, failed := errors.AsType[*isolated.Failure](err)
	if err != nil && !failed && !errors.Is(err, rollout.ErrCalls) {
		return err
	}
	// Return nil, which lets the rollout start, only if the rollout is certain to fail on these problems by itself. That is not certain if
	// failure.Lost is true, which means that the child process that ran the checks died. The process might survive next time, and the
	// rollout would then run despite the problems.
	if flowcheck.LeftToRollout(o, len(rejected) > 0 || failed && !failure.Lost) {
		return nil
	}
	return rc.streams.FlowRefusal(o.Name, problems)
}

// appProblems checks a rollout's steps and parameter values against the app's templates.
func appProblems(ctx context.Context, p plane.Plane, o *spec.Order, asm *assembly.Assembly, secrets spec.Secrets) []rollout.Data {
	return slices.Concat(flowcheck.Parameters(o, asm, secrets.Parameters, previousValues(ctx, p)), flowcheck.Bakes(o, asm), flowcheck.SplitMoves(o, asm, dueMoves(ctx, p)))
}

// engineProblems validates a rollout by running its Starlark code. That code consists of the built-in interpreter of the steps, and of the
// drivers (modules that add step types). The result has only the first problem, unless the all argument is true.
func engineProblems(ctx context.Context, o spec.Order, all bool, printed func(string)) ([]rollout.Data, error) {
	o.ID = "0"
	return rollout.Validation{All: all, Functions: durable.OfflineHost(&o)}.Problems(o.Arguments(), func(host rollout.Host, arguments map[string]any) error {
		return isolated.Default(ctx, isolated.Job{Drivers: o.Program(), Arguments: arguments}, host, printed)
	})
}

// previousValues returns a function that reports whether a deployed stack has a stored value for a template parameter. If the function
// can't find out, it returns true. That happens if p is nil or the state can't be read, which is always the case if the command uses a
// control plane.
func previousValues(ctx context.Context, p plane.Plane) flowcheck.Previous {
	return func(stack spec.Target, parameter string) bool {
		if p == nil {
			return true
		}
		files, err := locate.StatesOf(p).Find(ctx, stack.Place)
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

// dueMoves returns a function that reports whether the state has the source of a move. If the function can't find out, as with a control
// plane, it returns false, and the rollout's deploy decides.
func dueMoves(ctx context.Context, p plane.Plane) func(moves.Link) bool {
	stored := map[addrs.StackRef][]moves.Resource{}
	return func(l moves.Link) bool {
		if p == nil {
			return false
		}
		if _, known := stored[l.Source()]; !known {
			stored[l.Source()], _, _ = stackgroup.Addresses(ctx, locate.StatesOf(p), l.Source())
		}
		source, found := moves.NewIndex(stored[l.Source()], l.StackPath).Find(l.From)
		return found && source.Type == l.To.Type && l.IsConfirmedBy(source)
	}
}
