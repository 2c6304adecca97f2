package console

import (
	"context"
	"crypto/sha256"
	"fmt"
	"net/http"
	"slices"
	"sync"
	"time"

	"github.com/slipway-cdk/slipway/pkg/mode/plane"
	"github.com/slipway-cdk/slipway/pkg/rollout/board"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// timedBoard is the board with the time at which it was read, in Unix milliseconds.
type timedBoard struct {
	board.Board
	Now int64 `json:"now"`
}

// board returns where each app is on its way to production. On a control plane, each call starts a Step Functions execution, so the page
// asks only when boardProgress has changed.
func (s *Server) board(ctx context.Context, _ *http.Request) (any, error) {
	b, err := plane.ReadBoard(ctx, s.can, s.plane.Log(), s.time())
	if err != nil {
		return nil, fmt.Errorf("reading the board: %w", err)
	}
	return timedBoard{Board: b, Now: s.now()}, nil
}

// lastChange remembers when the latest run that changes stacks has ended. Queries and plans may push it out of the newest runs.
type lastChange struct {
	mu    sync.Mutex
	ended time.Time
}

// boardProgress returns a text that changes whenever a run that changes stacks begins, waits or ends. The page polls it, together with the
// list of rollouts, to learn that its board is out of date.
func (s *Server) boardProgress(ctx context.Context, _ *http.Request) (any, error) {
	open, err := s.plane.Log().ListRuns(ctx, runlog.Filter{Open: true})
	if err != nil {
		return nil, fmt.Errorf("listing the open runs: %w", err)
	}
	newest, err := s.plane.Log().ListRuns(ctx, runlog.Filter{Limit: newestPerPoll})
	if err != nil {
		return nil, fmt.Errorf("listing the runs: %w", err)
	}

	s.lastChange.mu.Lock()
	defer s.lastChange.mu.Unlock()
	var progress []string
	for _, h := range slices.Concat(open, newest) {
		switch {
		case !changesRecords(h):
		case h.Status != runlog.StatusClosed:
			progress = append(progress, fmt.Sprint(h.RunID, h.Status, h.Waiting.Kind()))
		case h.FinishedAt.After(s.lastChange.ended):
			s.lastChange.ended = h.FinishedAt
		}
	}

	slices.Sort(progress)
	return fmt.Sprintf("%x", sha256.Sum256(fmt.Append(nil, slices.Compact(progress), s.lastChange.ended.UnixNano()))), nil
}
