package stackstate

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"

	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/resource/partition"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/state/moves"
	"github.com/slipway-cdk/slipway/pkg/store/layout"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore"
)

const (
	movesVersion = 1
	// movesAttempts limits the writes of one update. Few runs write the moves of one stack at the same time.
	movesAttempts = 10
)

// movesFile is the stored form of a moves.History. No lock protects it, because a move also records addresses in stacks that are gone.
type movesFile struct {
	Version int `json:"version"`
	moves.History
}

func (b Bucket) movesKey(stack addrs.StackRef) string {
	return layout.MoveHistory.Key(b.Prefix(), stack.Account, partition.Region(stack.Region), state.OutermostStack(stack.Name))
}

// Moves returns what the bucket remembers about the addresses of a stack and its nested stacks. After an error it is empty.
func (b Bucket) Moves(ctx context.Context, stack addrs.StackRef) (moves.History, error) {
	file, _, err := b.loadMoves(ctx, b.movesKey(stack))
	return file.History, err
}

func (b Bucket) loadMoves(ctx context.Context, key string) (file movesFile, etag string, err error) {
	obj, err := b.shared.Objects.Get(ctx, key)
	if errors.Is(err, objectstore.ErrNotFound) {
		return movesFile{Version: movesVersion}, "", nil
	}
	if err != nil {
		return file, "", fmt.Errorf("reading %s: %w", key, err)
	}
	if json.Unmarshal(obj.Body, &file) != nil || file.Version != movesVersion {
		return movesFile{}, "", diag.Diagnostics{{
			Severity: diag.Error, Code: "state_damaged", Summary: "the history of a stack's moves can't be read",
			Detail: fmt.Sprintf("the object %s of the state bucket is damaged, or its version is not %d", key, movesVersion),
			Next:   "Use the release that wrote it, or restore an earlier version of the object. Without the object, an older commit is not refused.",
		}}
	}
	return file, obj.ETag, nil
}

// UpdateMoves changes what Moves returns, and writes nothing if that stays the same. change must be idempotent.
func (b Bucket) UpdateMoves(ctx context.Context, stack addrs.StackRef, change func(*moves.History)) error {
	key := b.movesKey(stack)
	shared := objectstore.Shared{Store: b.shared.Objects, Key: key, Clock: b.Clock(), Attempts: movesAttempts}
	return shared.Update(ctx, func() ([]byte, string, error) {
		file, etag, err := b.loadMoves(objectstore.Fresh(ctx), key)
		if err != nil {
			return nil, "", err
		}
		before, _ := json.Marshal(file) // It has only strings.
		change(&file.History)
		after, err := json.Marshal(file)
		if bytes.Equal(before, after) {
			return nil, "", nil
		}
		return after, etag, err
	})
}
