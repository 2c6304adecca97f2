package state

import (
	"context"
	"errors"
	"fmt"

	"github.com/slipway-cdk/slipway/pkg/resource/partition"
	"github.com/slipway-cdk/slipway/pkg/store/layout"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore"
)

// Move is an unfinished move of a resource to another stack, started by `cdkd refactor`. Until the move finishes, neither stack may be
// deployed or destroyed.
type Move struct {
	From     string `json:"from"`
	ToStack  string `json:"toStack"`
	ToRegion string `json:"toRegion"`
	To       string `json:"to"`
}

const pendingMoves = "pendingMovesOut"

// Moves returns the unfinished moves out of the stack.
func (r *Record) Moves() []Move {
	moves, err := r.Extensions.Moves.Read()
	if err != nil {
		// Decode has checked that this is a list of objects, so one of them must have a field of the wrong JSON type. Return one empty
		// Move, so that the stack still counts as having an unfinished move.
		return []Move{{}}
	}
	return moves
}

// PendingMoves returns the stacks between which `cdkd refactor` has started to move resources and has not finished. cdkd is another deploy
// tool that shares the state bucket, and it lists these stacks in one file. If that file is invalid or access to it is denied, the result
// is empty. That is safe, because each stack's own state also lists its unfinished moves.
func (s *Store) PendingMoves(ctx context.Context) (map[Ref]bool, error) {
	obj, err := s.Objects.Get(ctx, s.pendingMovesKey())
	if errors.Is(err, objectstore.ErrNotFound) || denied(err) {
		return nil, nil
	}
	if err != nil {
		return nil, fmt.Errorf("reading which stacks cdkd refactors: %w", err)
	}
	var file struct {
		Moves []struct {
			FromStack  string `json:"fromStack"`
			FromRegion string `json:"fromRegion"`
			ToStack    string `json:"toStack"`
			ToRegion   string `json:"toRegion"`
		} `json:"moves"`
	}
	_ = unmarshal(obj.Body, &file)
	moving := map[Ref]bool{}
	for _, m := range file.Moves {
		moving[Ref{m.FromStack, partition.Region(m.FromRegion)}] = true
		moving[Ref{m.ToStack, partition.Region(m.ToRegion)}] = true
	}
	return moving, nil
}

func (s *Store) pendingMovesKey() string { return layout.PendingMoves.Key(s.prefix()) }

// denied reports whether err is an access-denied error.
func denied(err error) bool {
	var coded interface{ ErrorCode() string }
	if !errors.As(err, &coded) {
		return false
	}
	switch coded.ErrorCode() {
	case "AccessDenied", "Forbidden", "403":
		return true
	}
	return false
}
