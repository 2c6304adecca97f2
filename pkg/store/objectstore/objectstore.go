package objectstore

import (
	"context"
	"errors"
	"time"
)

// Errors that callers handle. Any other error is a failure of the store, and the call can be retried.
var (
	// ErrNotFound means that no object exists under the key.
	ErrNotFound = errors.New("object not found")
	// ErrPrecondition means that the object exists (IfNoneMatch) or has a different ETag (IfMatch). S3 responds with 412. After a lost
	// response, the conflict may be with the caller's own earlier attempt. The caller should therefore first read the object and compare it
	// with the body that was sent.
	ErrPrecondition = errors.New("precondition failed")
)

// Condition says what a write requires: the preconditions IfNoneMatch and IfMatch, and the postcondition Durable. The zero value
// writes unconditionally.
type Condition struct {
	// IfNoneMatch writes only if the object does not exist ("If-None-Match: *").
	IfNoneMatch bool
	// IfMatch writes only if the object has this ETag, including the quotes.
	IfMatch string
	// Durable makes Put return only once the object is stored, even if the store usually writes that key in the background. Delete
	// ignores it.
	Durable bool
}

// HasPrecondition reports whether the write depends on the stored object.
func (c Condition) HasPrecondition() bool { return c.IfNoneMatch || c.IfMatch != "" }

// Info describes an object without its body.
type Info struct {
	Key string
	// ETag is the object's entity tag. It includes the quotes, as S3 returns it.
	ETag         string
	Size         int64
	LastModified time.Time
}

// Object is an object with its body.
type Object struct {
	Info
	Body []byte
}

// Store stores whole objects by key.
//
// Reads are strongly consistent: a Get or List that starts after a Put has returned sees that write. Every call can be retried. An
// unconditional Put or Delete is idempotent, and a conditional one fails its condition if the first attempt succeeded. Of two conflicting
// conditional writes, at most one succeeds. Implementations are safe for concurrent use by several processes.
//
// # Durability
//
// Other processes see a write as soon as it has returned, except with --direct. There, package behind writes the files of this process's
// own runs in the background, in the order that package layout lists for each key (layout.Order). Such a Put may return an empty ETag, or
// one that only this store accepts, and a later call reports its failure. Condition.Durable makes a Put synchronous for any key.
//
// # Freshness
//
// Packages ahead and behind may serve a read from a recent read, which lacks what another process has written since. With a context from
// [Fresh], they use no result that may be stale. A context from [Snapshot] is fresh too, and lets behind keep the results for the deploy
// that follows. These two are in the context, because each covers all reads of a whole plan. So are the prefetches of package ahead. No
// other value of a context changes what a call does.
//
// # Wrappers
//
// A wrapper passes the context, the Condition and the Bounds on. One that embeds a Store inherits Versioning, so it must override that
// method if it is meant to prevent writes.
type Store interface {
	// Get returns the object, or ErrNotFound.
	Get(ctx context.Context, key string) (Object, error)
	// Head returns the object's metadata, or ErrNotFound.
	Head(ctx context.Context, key string) (Info, error)
	// Put stores the body and returns the new ETag, or ErrPrecondition. With IfMatch and no object, it returns ErrNotFound, as S3 does.
	Put(ctx context.Context, key string, body []byte, cond Condition) (etag string, err error)
	// Delete removes the object. Deleting a missing object succeeds, but returns ErrNotFound if IfMatch is set. If the ETag does not match,
	// Delete returns ErrPrecondition. Setting IfNoneMatch is an error.
	Delete(ctx context.Context, key string, cond Condition) error
	// List returns the objects whose keys start with prefix and are within the bounds, in byte order of the keys. It pages as needed, so a
	// result that is shorter than Bounds.Limit is complete.
	List(ctx context.Context, prefix string, bounds Bounds) ([]Info, error)
	// Versioning returns the access to earlier versions of the objects, or nil if the store has none to offer. It sends no request. That
	// access bypasses caches, which is safe because versions never change. It lacks a write that is still pending in the background.
	Versioning() Versioned
}
