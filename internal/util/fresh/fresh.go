// Package fresh marks a context as requiring strongly consistent reads, which see all previously completed writes. The object store's
// caches honor this mark.
package fresh

import "context"

type key struct{}

// Reads returns a context in which reads do not use cached results that another process may have made stale.
func Reads(ctx context.Context) context.Context { return context.WithValue(ctx, key{}, true) }

// Required reports whether ctx requires strongly consistent reads, that is, whether it derives from a context returned by [Reads].
func Required(ctx context.Context) bool { return ctx.Value(key{}) != nil }

type snapshotKey struct{}

// Snapshot is like [Reads], but also lets the object store cache the results briefly, so that a run that is about to start can reuse them.
func Snapshot(ctx context.Context) context.Context {
	return context.WithValue(Reads(ctx), snapshotKey{}, true)
}

// IsSnapshot reports whether a context derives from Snapshot.
func IsSnapshot(ctx context.Context) bool { return ctx.Value(snapshotKey{}) != nil }
