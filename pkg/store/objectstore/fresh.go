package objectstore

import (
	"context"
	"errors"
	"time"

	"github.com/slipway-cdk/slipway/pkg/lib/backoff"
)

type freshKey struct{}

// Fresh returns a context in which reads do not use cached results that another process may have made stale.
func Fresh(ctx context.Context) context.Context { return context.WithValue(ctx, freshKey{}, true) }

// IsFresh reports whether ctx requires strongly consistent reads, that is, whether it derives from a context returned by [Fresh].
func IsFresh(ctx context.Context) bool { return ctx.Value(freshKey{}) != nil }

type snapshotKey struct{}

// Snapshot returns a context that requests up-to-date reads, as [Fresh] does. In addition, the object store may cache what it reads for a
// short time, so that a deploy that starts right afterwards need not read it again.
func Snapshot(ctx context.Context) context.Context {
	return context.WithValue(Fresh(ctx), snapshotKey{}, true)
}

// IsSnapshot reports whether a context derives from Snapshot.
func IsSnapshot(ctx context.Context) bool { return ctx.Value(snapshotKey{}) != nil }

// DoubtfulFor is how long S3 may wrongly return NoSuchKey for new objects after a bucket's versioning was enabled. That is when a new
// installation deploys for the first time.
const DoubtfulFor = 15 * time.Minute

// Rereads repeats the read of an object that should exist.
var Rereads = backoff.Policy{First: time.Second, Factor: 1, Attempts: 3, Interrupted: backoff.BothErrors}

type expectedKey struct{}

// Expected returns a context for reading an object that should exist. The read is [Fresh], and S3's report that the object is missing is
// believed only after [Rereads].
func Expected(ctx context.Context) context.Context {
	return context.WithValue(Fresh(ctx), expectedKey{}, true)
}

// IsExpected reports whether a context derives from Expected.
func IsExpected(ctx context.Context) bool { return ctx.Value(expectedKey{}) != nil }

// GetExpected reads an object that should exist. It may use a cached copy, but it confirms that the object is missing.
func GetExpected(ctx context.Context, s Store, key string) (Object, error) {
	o, err := s.Get(ctx, key)
	if errors.Is(err, ErrNotFound) {
		return s.Get(Expected(ctx), key)
	}

	return o, err
}
