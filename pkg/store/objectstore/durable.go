package objectstore

import "context"

type durableKey struct{}

// Durable returns a context in which a put returns only once the object is stored, even if such objects are usually written in the
// background.
func Durable(ctx context.Context) context.Context { return context.WithValue(ctx, durableKey{}, true) }

// IsDurable reports whether a context derives from [Durable].
func IsDurable(ctx context.Context) bool { return ctx.Value(durableKey{}) != nil }
