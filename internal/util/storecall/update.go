package storecall

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"math/rand/v2"
	"time"

	"github.com/slipway-cdk/slipway/pkg/clock"
	"github.com/slipway-cdk/slipway/pkg/objectstore"
)

// The pause after a conflict has a limit that doubles from firstPause to 64 times that.
const (
	firstPause   = 20 * time.Millisecond
	maxDoublings = 6
)

// ErrBusy means that every attempt has conflicted with another writer. The update can be retried.
var ErrBusy = errors.New("other runs keep changing it")

// Shared is a stored object that several processes write.
type Shared struct {
	Store objectstore.Store
	Key   string
	// Clock times the pauses after conflicts. Nil means the real clock.
	Clock clock.Clock
	// Attempts limits the writes of one update. Each failed one means that another writer has succeeded.
	Attempts int
}

// Update calls change, which reads the object and returns its new body with the ETag that it has read, or "" if the object is absent.
// Update stores the body unless the object has changed since. After a conflict it pauses and calls change again. A nil body means that
// there is nothing to write.
//
// change must be idempotent, because a write whose response was lost can conflict with itself.
func (o Shared) Update(ctx context.Context, change func() (body []byte, etag string, err error)) error {
	for attempt := 1; ; attempt++ {
		body, etag, err := change()
		if err != nil || body == nil {
			return err
		}
		_, err = o.Store.Put(ctx, o.Key, body, objectstore.Condition{IfMatch: etag, IfNoneMatch: etag == ""})
		conflict := errors.Is(err, objectstore.ErrPrecondition) || errors.Is(err, objectstore.ErrNotFound)
		switch {
		case err == nil:
			return nil
		case !conflict:
			return fmt.Errorf("writing %s: %w", o.Key, err)
		case attempt >= o.Attempts:
			return fmt.Errorf("writing %s: %w: %w", o.Key, ErrBusy, objectstore.ErrPrecondition)
		}
		if err := o.pause(ctx, attempt, body); err != nil {
			return fmt.Errorf("writing %s: %w", o.Key, err)
		}
	}
}

// pause waits with jitter, so that conflicting writers retry at different times. The jitter is derived from the time and the body, which
// makes it reproducible in the simulation.
func (o Shared) pause(ctx context.Context, attempt int, body []byte) error {
	clk := o.Clock
	if clk == nil {
		clk = clock.Real{}
	}
	seed := sha256.Sum256(fmt.Appendf(nil, "%d %s", clk.Now().UnixNano(), body))
	limit := firstPause << min(attempt-1, maxDoublings)
	return clk.Sleep(ctx, time.Duration(rand.New(rand.NewChaCha8(seed)).Int64N(int64(limit))))
}
