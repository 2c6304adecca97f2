package executor

import (
	"context"
	"slices"
	"time"

	"github.com/slipway-cdk/slipway/pkg/engine/internal/runstore"
	"github.com/slipway-cdk/slipway/pkg/lib/clock"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore/ahead"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// chainFor is how long after its start a provisioner may still begin a link. Only the planner checks the stack's lock and state, so this
// bounds how long a change of those goes unnoticed.
const chainFor = 5 * time.Second

// ExecuteInWave is Execute for one of the concurrent operations of a wave. When the operation has succeeded, it continues with the links of
// its chain, if it has one. It also executes the operation's siblings. It returns the entries of the operations that it has
// executed.
//
// It returns early if another operation ends the wave. It ends the wave if it unblocks an operation that it does not begin itself. In a
// wave with chains or siblings it also does so after a failure, because no new operation may begin then.
func (e Executor) ExecuteInWave(ctx context.Context, o Invocation, input runstore.OperationInput) (done []runlog.Op, err error) {
	all, err := e.Waves.Inputs(ctx, o.RunID, o.Wave)
	if err != nil {
		return nil, err
	}
	watching, stop := context.WithCancel(ctx)
	defer stop()
	end := e.watchWave(watching, &o, all, input.Operation.ID)
	if group, ok := all.Siblings[input.Operation.ID]; ok {
		return e.executeSiblings(ctx, o, end, group)
	}
	began := e.Clock.Now()
	slice := o.Slice
	chain := all.Chains[input.Operation.ID]
	for {
		op, err := e.Execute(ctx, o, input)
		if err != nil {
			return done, err
		}
		done = append(done, op)
		switch {
		case !isFinal(op):
			return done, nil
		case op.Status != runlog.OpSucceeded && len(all.Chains)+len(all.Siblings) > 0, end.unblockedBy(ctx, op.OpID):
			end.announce(ctx)
			return done, nil
		case len(done) > len(chain) || op.Wave != o.Wave: // or a later wave has taken over
			return done, nil
		}
		spent := e.Clock.Now().Sub(began)
		if input, err = all.LinkInput(done); err != nil || spent > clock.Span(e.Clock)(min(chainFor, slice)) || e.stopped(ctx, o, end, input) {
			end.announce(ctx) // the next turn begins the link, or reports why it can't
			return done, nil  //nolint:nilerr // see above
		}
		o.Slice = max(slice-spent, time.Second)
		o.link = true
	}
}

// stopped reports whether a wave is ending or its run was cancelled. A read that fails counts as both.
func (e Executor) stopped(ctx context.Context, o Invocation, end *waveEnding, input runstore.OperationInput) bool {
	if end.begun() {
		return true
	}
	keys := runstore.CancelKeys(o.RunID, input.Root)
	if end.stored {
		keys = append(keys, end.key)
	}
	ctx = ahead.Read(ctx, e.Waves.Objects, keys...)
	found := slices.ContainsFunc(keys, func(key string) bool {
		_, err := e.Waves.Objects.Get(ctx, key)
		return !runstore.IsAbsent(err)
	})

	// The wave may have begun to end during the reads, and a further operation would delay the next one.
	return found || end.begun()
}
