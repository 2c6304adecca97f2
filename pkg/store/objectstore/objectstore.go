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

// Condition guards a write. The zero value writes unconditionally.
type Condition struct {
	// IfNoneMatch writes only if the object does not exist ("If-None-Match: *").
	IfNoneMatch bool
	// IfMatch writes only if the object has this ETag, including the quotes.
	IfMatch string
}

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
	// List returns every object whose key starts with prefix, in byte order of the keys, paging as needed.
	List(ctx context.Context, prefix string) ([]Info, error)
}
