package objectstore

import "context"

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
