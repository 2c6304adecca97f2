package objectstore

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"math/rand/v2"
	"time"

	"github.com/slipway-cdk/slipway/pkg/lib/backoff"
	"github.com/slipway-cdk/slipway/pkg/lib/clock"
)

// ErrBusy means that every attempt has conflicted with another writer. The update can be retried.
var ErrBusy = errors.New("other runs keep changing it")

// Shared is a stored object that several processes write.
type Shared struct {
	Store Store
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
	clk := o.Clock
	if clk == nil {
		clk = clock.Real{}
	}
	var body []byte
	var changeErr error
	retries := backoff.Policy{
		First: 20 * time.Millisecond, Max: 1280 * time.Millisecond, Attempts: max(o.Attempts, 1),
		Jitter: func(limit time.Duration) time.Duration { return jitter(limit, clk.Now(), body) },
	}
	err := retries.Retry(ctx, clk, isConflict, func() error {
		var etag string
		if body, etag, changeErr = change(); changeErr != nil || body == nil {
			return nil
		}
		_, err := o.Store.Put(ctx, o.Key, body, Condition{IfMatch: etag, IfNoneMatch: etag == ""})
		return err
	})
	switch {
	case isConflict(err):
		return fmt.Errorf("writing %s: %w: %w", o.Key, ErrBusy, ErrPrecondition)
	case err != nil:
		return fmt.Errorf("writing %s: %w", o.Key, err)
	}
	return changeErr
}

func isConflict(err error) bool {
	return errors.Is(err, ErrPrecondition) || errors.Is(err, ErrNotFound)
}

// jitter returns a pause below limit, so that conflicting writers retry at different times. It is derived from the time and the body, which
// makes it reproducible in the simulation.
func jitter(limit time.Duration, now time.Time, body []byte) time.Duration {
	seed := sha256.Sum256(fmt.Appendf(nil, "%d %s", now.UnixNano(), body))
	return time.Duration(rand.New(rand.NewChaCha8(seed)).Int64N(int64(limit)))
}
