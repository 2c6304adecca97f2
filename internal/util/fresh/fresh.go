// Package fresh marks the reads that must see every write which was finished before them. The caches of the object store obey the mark.
package fresh

import "context"

type key struct{}

// Reads returns a context in which no read uses a result that another process may have outdated before.
func Reads(ctx context.Context) context.Context { return context.WithValue(ctx, key{}, true) }

// Required reports whether a context derives from Reads.
func Required(ctx context.Context) bool { return ctx.Value(key{}) != nil }
