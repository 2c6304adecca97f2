package durable

import (
	"context"
	"fmt"
	"slices"

	"golang.org/x/sync/errgroup"

	"github.com/slipway-cdk/slipway/pkg/engine/stackgroup"
	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/rollout/board"
	"github.com/slipway-cdk/slipway/pkg/rollout/versions"
	"github.com/slipway-cdk/slipway/pkg/state/deployed"
	"github.com/slipway-cdk/slipway/pkg/state/driftrecord"
	"github.com/slipway-cdk/slipway/pkg/store/layout"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore"
)

// Board returns where each app that the viewer may see is on its way to production. cache may be nil.
func (e *Engine) Board(ctx context.Context, viewer board.Viewer, cache *deployed.Cache) (board.Board, error) {
	src := board.Source{Viewer: viewer, Log: e.log(), HeldBack: e.isHeldBack, CanRetry: e.canRetry, RetryTime: retryTime, Now: e.now()}

	var reading errgroup.Group
	reading.Go(func() (err error) {
		src.Open, err = e.openOrders(ctx)
		return err
	})
	reading.Go(func() (err error) {
		if src.Index, err = e.log().Index(ctx); err != nil {
			return fmt.Errorf("listing the rollouts: %w", err)
		}
		return nil
	})
	reading.Go(func() (err error) {
		if src.Stacks, err = e.stacksOfBoard(ctx, viewer, cache); err != nil {
			return err
		}
		src.Versions, err = e.unconfirmedVersions(ctx, src.Stacks)
		return err
	})
	reading.Go(func() (err error) {
		src.Drift, err = driftrecord.Store{States: e.states(), Cache: cache.Drift()}.All(ctx)
		return err
	})
	if err := reading.Wait(); err != nil {
		return board.Board{}, err
	}

	return board.Read(ctx, src)
}

// isHeldBack reports whether a freeze would refuse the approval of a rollout's open request.
func (e *Engine) isHeldBack(ctx context.Context, id string) (bool, error) {
	j, now, err := e.loadLog(ctx, id)
	if err != nil || now.Approval == nil {
		return false, err
	}
	o, err := e.Order(ctx, id)
	if err != nil {
		return false, err
	}

	frozen, err := e.freezeOfRequest(ctx, o, j, *now.Approval)
	return frozen != nil, err
}

func (e *Engine) canRetry(ctx context.Context, id string) (bool, error) {
	why, err := e.cannotRetry(ctx, id)
	return why == nil, err
}

// stacksOfBoard returns the stacks that the viewer may see, without those of previews.
func (e *Engine) stacksOfBoard(ctx context.Context, viewer board.Viewer, cache *deployed.Cache) ([]deployed.Stack, error) {
	stacks, err := deployed.Store{States: e.states(), Cache: cache}.List(ctx)
	if err != nil {
		return nil, err
	}
	stacks = slices.DeleteFunc(stacks, func(s deployed.Stack) bool { return !viewer.Sees(s.StackRef) || (s.Record != nil && s.Record.Preview) })
	if !slices.ContainsFunc(stacks, func(s deployed.Stack) bool { return s.Record == nil }) {
		return stacks, nil
	}

	groups, err := stackgroup.Index{Objects: e.Runs.States.Objects, States: e.states()}.Read(ctx)
	if err != nil {
		return nil, err
	}
	inPreview := map[addrs.StackRef]bool{}
	for _, g := range groups {
		for _, member := range g.Stacks {
			inPreview[member.StackRef] = inPreview[member.StackRef] || g.Preview
		}
	}
	return slices.DeleteFunc(stacks, func(s deployed.Stack) bool { return s.Record == nil && inPreview[s.StackRef] }), nil
}

// unconfirmedVersions returns the version records of those stacks of which no successful deploy is recorded.
func (e *Engine) unconfirmedVersions(ctx context.Context, stacks []deployed.Stack) (map[addrs.StackRef]*versions.Record, error) {
	var wanted []addrs.StackRef
	for _, s := range stacks {
		if s.Has() == nil {
			wanted = append(wanted, s.StackRef)
		}
	}
	if len(wanted) == 0 {
		return nil, nil
	}

	// One listing saves a read for each stack that no rollout has deployed.
	infos, err := e.Runs.Objects.List(ctx, layout.RolloutVersions.Prefix(), objectstore.Bounds{})
	if err != nil {
		return nil, fmt.Errorf("listing the versions of stacks: %w", err)
	}
	stored := collections.Set(collections.Map(infos, func(info objectstore.Info) string { return info.Key }))
	wanted = slices.DeleteFunc(wanted, func(stack addrs.StackRef) bool { return !stored[recordKey(stack)] })

	records, err := e.recordsOf(ctx, wanted)
	if err != nil {
		return nil, err
	}
	found := map[addrs.StackRef]*versions.Record{}
	for i, stack := range wanted {
		found[stack] = records[i]
	}
	return found, nil
}
