package runstore

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"

	"github.com/slipway-cdk/slipway/pkg/objectstore"
)

// WaveReader reads the inputs of waves.
type WaveReader struct {
	Objects objectstore.Store
	Cache   *WaveCache
}

// ErrNotInWave: an operation is not among those of a wave.
var ErrNotInWave = errors.New("the wave has no such operation")

// Operation returns the input of one operation.
func (r WaveReader) Operation(ctx context.Context, runID string, wave int, opID string) (OperationInput, error) {
	w, err := r.Inputs(ctx, runID, wave)
	if err != nil {
		return OperationInput{}, fmt.Errorf("operation %s of run %s: %w", opID, runID, err)
	}
	raw, ok := w.Operations[opID]
	if !ok {
		return OperationInput{}, fmt.Errorf("operation %s of run %s, wave %d: %w", opID, runID, wave, ErrNotInWave)
	}
	var input OperationInput
	if err := Unmarshal(raw, &input); err != nil {
		return OperationInput{}, fmt.Errorf("operation %s of run %s: %w", opID, runID, err)
	}
	return input, nil
}

// Inputs returns the inputs of a wave. They must not be changed.
func (r WaveReader) Inputs(ctx context.Context, runID string, n int) (Wave, error) {
	key := WaveKey(runID, n)
	if w, ok := r.Cache.get(key); ok {
		return w, nil
	}
	obj, err := r.Objects.Get(ctx, key)
	if err != nil {
		return Wave{}, fmt.Errorf("reading %s: %w", key, err)
	}
	r.Cache.decoding.Lock()
	defer r.Cache.decoding.Unlock()
	w, ok := r.Cache.get(key)
	if ok {
		return w, nil
	}
	if err := Decode(key, obj.Body, &w); err != nil {
		return Wave{}, err
	}
	r.Cache.put(key, w)
	return w, nil
}

// Store writes the inputs of a wave, or makes w those that stand already, and keeps them: the items that this process begins at
// once would else each read all of them.
func (r WaveReader) Store(ctx context.Context, runID string, n int, w *Wave) error {
	key := WaveKey(runID, n)
	if err := PutOnce(ctx, r.Objects, key, w); err != nil {
		return err
	}
	r.Cache.put(key, *w)
	return nil
}

// WaveCache keeps the wave inputs that this process has seen last. They never change, and a process that carries
// out many items of a wave would else read all of them for every one.
type WaveCache struct {
	mu   sync.Mutex
	last []cachedWave // newest last
	// decoding is held by the first of the items that come at once.
	decoding sync.Mutex
}

func (c *WaveCache) get(key string) (Wave, bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, w := range c.last {
		if w.key == key {
			return w.input, true
		}
	}
	return Wave{}, false
}

func (c *WaveCache) put(key string, input Wave) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.last = slices.DeleteFunc(c.last, func(w cachedWave) bool { return w.key == key })
	if len(c.last) == cachedWaves {
		c.last = slices.Delete(c.last, 0, 1)
	}
	c.last = append(c.last, cachedWave{key, input})
}

type cachedWave struct {
	key   string
	input Wave
}

// cachedWaves is how many waves are kept: of a few runs at a time, the present one each.
const cachedWaves = 4
