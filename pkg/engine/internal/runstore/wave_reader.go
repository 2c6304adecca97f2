package runstore

import (
	"context"
	"errors"
	"fmt"
	"math"
	"slices"

	"github.com/slipway-cdk/slipway/pkg/store/objectstore"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// WaveReader reads and stores the inputs of waves, through a cache.
type WaveReader struct {
	Objects objectstore.Store
	Cache   *WaveCache
	// Log has the results from which the inputs of links are derived.
	Log runlog.Store
}

// ErrNotInWave means that a wave does not contain the requested operation.
var ErrNotInWave = errors.New("the wave has no such operation")

// Operation returns the input of one operation, or of a link that has begun.
func (r WaveReader) Operation(ctx context.Context, runID string, wave int, opID string) (OperationInput, error) {
	w, err := r.Inputs(ctx, runID, wave)
	if err != nil {
		return OperationInput{}, fmt.Errorf("operation %s of run %s: %w", opID, runID, err)
	}
	raw, ok := w.Operations[opID]
	if head, i := w.HeadOf(opID); !ok && i >= 0 {
		return r.linkInput(ctx, runID, w, head, i)
	}
	if !ok {
		return OperationInput{}, fmt.Errorf("operation %s of run %s, wave %d: %w", opID, runID, wave, ErrNotInWave)
	}
	var input OperationInput
	if err := Unmarshal(raw, &input); err != nil {
		return OperationInput{}, fmt.Errorf("operation %s of run %s: %w", opID, runID, err)
	}
	return input, nil
}

// linkInput returns the input of link i in the chain of head.
func (r WaveReader) linkInput(ctx context.Context, runID string, w Wave, head string, i int) (OperationInput, error) {
	ids := []string{head}
	for _, link := range w.Chains[head][:i] {
		ids = append(ids, link.Op)
	}
	found, err := r.Log.OpsByID(ctx, runID, ids)
	if err != nil {
		return OperationInput{}, fmt.Errorf("reading the chain of %s in run %s: %w", head, runID, err)
	}
	done := make([]runlog.Op, len(ids))
	for n, id := range ids {
		at := slices.IndexFunc(found, func(op runlog.Op) bool { return op.OpID == id })
		if at < 0 {
			return OperationInput{}, fmt.Errorf("reading %s of run %s: %w", id, runID, runlog.ErrNotFound)
		}
		done[n] = found[at]
	}
	return w.LinkInput(done)
}

// Inputs returns the inputs of a wave. The caller must not change them, because they are cached.
func (r WaveReader) Inputs(ctx context.Context, runID string, n int) (Wave, error) {
	return getCached[Wave](ctx, &r.Cache.files, waveEviction, r.Objects, WaveKey(runID, n))
}

// Store writes the inputs of a wave. If they are already stored, it reads those into w. It also caches them, so that the operations which
// this process then starts don't each read the whole wave.
func (r WaveReader) Store(ctx context.Context, runID string, n int, w *Wave) error {
	key := WaveKey(runID, n)
	if err := PutOnce(ctx, r.Objects, key, w); err != nil {
		return err
	}
	r.Cache.put(key, *w)
	return nil
}

// WaveCache caches the inputs of the latest waves, which never change. Without it, a process would read the whole wave for each of its
// operations. The zero value is ready to use, and safe for concurrent use.
type WaveCache struct{ files fileCache }

func (c *WaveCache) put(key string, input Wave) {
	c.files.put(waveEviction, cachedFile{key: key, value: input})
}

var waveEviction = eviction{maxFiles: cachedWaves, maxBytes: math.MaxInt}

// cachedWaves is the size of the cache. It is enough for the current wave of each of the stacks that run at once by default.
const cachedWaves = 16
