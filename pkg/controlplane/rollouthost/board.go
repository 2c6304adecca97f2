package rollouthost

import (
	"context"

	"github.com/slipway-cdk/slipway/pkg/controlplane/admission"
	"github.com/slipway-cdk/slipway/pkg/engine/freeze"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/rollout/board"
)

// board returns the board of the stacks that a caller's rules cover, and of those that it may approve.
func (d Admitter) board(ctx context.Context, grant *admission.Grant) (board.Board, error) {
	freezes, err := freeze.Read(ctx, d.Engine.Runs.Objects)
	if err != nil {
		return board.Board{}, err
	}

	sees := func(stack addrs.StackRef) bool { return grant.Covers(stack) || grant.Approves(stack) }
	return d.Engine.Board(ctx, board.Viewer{Covers: sees, Principal: grant.Principal(), Freezes: freezes}, d.Records)
}
