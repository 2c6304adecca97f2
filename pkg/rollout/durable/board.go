package durable

import (
	"context"

	"github.com/slipway-cdk/slipway/pkg/rollout/board"
)

// Board returns where each app that the viewer may see is on its way to production.
func (e *Engine) Board(ctx context.Context, viewer board.Viewer) (board.Board, error) {
	open, err := e.openOrders(ctx)
	if err != nil {
		return board.Board{}, err
	}
	deployed, err := e.Versions(ctx, viewer.Sees)
	if err != nil {
		return board.Board{}, err
	}
	return board.Read(ctx, board.Source{Viewer: viewer, Log: e.log(), Versions: deployed, Open: open, RetryTime: retryTime, Now: e.now()})
}
