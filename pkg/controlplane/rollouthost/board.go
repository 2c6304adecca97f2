package rollouthost

import (
	"context"

	"github.com/slipway-cdk/slipway/pkg/controlplane/admission"
	"github.com/slipway-cdk/slipway/pkg/engine/freeze"
	"github.com/slipway-cdk/slipway/pkg/rollout/board"
)

// board returns the board of the stacks that a caller's rules cover.
func (d Admitter) board(ctx context.Context, grant *admission.Grant) (board.Board, error) {
	freezes, err := freeze.Read(ctx, d.Engine.Runs.Objects)
	if err != nil {
		return board.Board{}, err
	}
	return d.Engine.Board(ctx, board.Viewer{Covers: grant.Covers, Principal: grant.Principal(), Freezes: freezes}, nil)
}
