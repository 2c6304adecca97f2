package workingstate

import (
	"context"
	"fmt"
	"maps"
	"slices"

	"github.com/slipway-cdk/slipway/pkg/engine/internal/runstore"
	"github.com/slipway-cdk/slipway/pkg/lib/parallel"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/resource/partition"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/state/stackstate"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// Owner names a resource and the stack that owns it.
type Owner struct {
	state.Ref
	// Label is the logical ID for use in messages. It also says if the resource was replaced, or if an open run has it.
	Label string
	// Unused is true if a rollback or a replacement has left the resource behind, so that its stack may use it again.
	Unused bool
}

// loadedAtOnce is how many states of an account are in memory at a time.
const loadedAtOnce = 32

// VisitTracked calls visit for each resource in the saved states of an account, including orphans and pending deletions. It returns the
// stacks whose state can't be read.
func VisitTracked(ctx context.Context, states stackstate.Bucket, account string, visit func(Owner, *state.Resource)) (unread []state.Ref, _ error) {
	stacks, err := states.ListAccount(ctx, account)
	if err != nil {
		return nil, err
	}

	// The states are loaded in parts, which bounds the memory for a large account.
	for part := range slices.Chunk(stacks, loadedAtOnce) {
		loaded, err := parallel.Map(part, func(at addrs.StateAddress) (*State, error) {
			ws, err := Load(states.Of(at).AheadOfLoad(ctx), states.Of(at))
			if err != nil {
				_, failed := runstore.AsDiagnostics(err)
				return nil, failed
			}
			return ws, nil
		})
		if err != nil {
			return nil, err
		}

		for i, ws := range loaded {
			ref := state.Ref{Stack: part[i].Name, Region: part[i].Region}
			if ws == nil {
				unread = append(unread, ref)
			} else {
				ws.visitTracked(ref, visit)
			}
		}
	}
	return unread, nil
}

func (ws *State) visitTracked(ref state.Ref, visit func(Owner, *state.Resource)) {
	for _, id := range slices.Sorted(maps.Keys(ws.Record.Resources)) {
		visit(Owner{Ref: ref, Label: id}, ws.Record.Resources[id])
	}
	for _, old := range ws.Cleanup {
		if !old.Retained { // The stack has given that one up.
			visit(Owner{Ref: ref, Label: "the replaced " + old.LogicalID, Unused: true}, old.Resource)
		}
	}
	for _, o := range ws.Record.Orphans {
		visit(Owner{Ref: ref, Label: o.LogicalID, Unused: true}, o.Resource)
	}
}

// VisitOwned is like VisitTracked, and also visits the resources that a running or interrupted run has not saved yet.
func VisitOwned(ctx context.Context, log runlog.Store, states stackstate.Bucket, account string, visit func(Owner, *state.Resource)) (unread []state.Ref, _ error) {
	// The runs are read first, because a run that ends in between has saved its state by then.
	if err := visitUnsaved(ctx, log, account, visit); err != nil {
		return nil, err
	}
	return VisitTracked(ctx, states, account, visit)
}

// visitUnsaved visits the resources that open runs have changed or are creating.
func visitUnsaved(ctx context.Context, log runlog.Store, account string, visit func(Owner, *state.Resource)) error {
	open, err := log.ListRuns(ctx, runlog.Filter{Open: true})
	if err != nil {
		return err
	}

	open = slices.DeleteFunc(open, func(h runlog.Header) bool { return h.Kind != runlog.KindStack || h.Stack.Account != account })
	ops, err := parallel.Map(open, func(h runlog.Header) ([]runlog.Op, error) { return log.Ops(ctx, h.RunID) })
	if err != nil {
		return err
	}

	for i, h := range open {
		for _, op := range ops[i] {
			if err := runstore.CheckEntry(op.After); err != nil {
				return fmt.Errorf("reading the state of %s in run %s: %w", op.LogicalID, h.RunID, err)
			}

			r := runstore.Resource(op.After)
			if r == nil && op.PhysicalID != "" && !op.Status.Ended() && op.Action != plan.ActionDelete {
				r = &state.Resource{ResourceType: op.Type, PhysicalID: op.PhysicalID}
			}
			if r != nil {
				visit(Owner{Ref: state.Ref{Stack: h.Stack.Name, Region: partition.Region(h.Stack.Region)}, Label: op.LogicalID + " (by run " + h.RunID + ")"}, r)
			}
		}
	}
	return nil
}
