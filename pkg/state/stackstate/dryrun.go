package stackstate

import (
	"context"
	"errors"
	"sync/atomic"

	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore"
)

// DryRun returns a bucket and a writer that need no lock, because they refuse every write. attempted reports whether they had to.
func (b Bucket) DryRun(at addrs.StateAddress) (dry Bucket, files Writer, attempted func() bool) {
	objects := &readOnly{Store: b.shared.Objects}
	dry = b.Through(func(objectstore.Store) objectstore.Store { return objects })
	return dry, Writer{Files: dry.Of(at)}, objects.writeAttempted.Load
}

// readOnly is a store that rejects writes and records that one was attempted.
type readOnly struct {
	objectstore.Store
	writeAttempted atomic.Bool
}

var errUnlocked = errors.New("that needs the lock of the stack")

// Put implements objectstore.Store.
func (s *readOnly) Put(ctx context.Context, key string, _ []byte, cond objectstore.Condition) (string, error) {
	return "", s.Delete(ctx, key, cond)
}

// Delete implements objectstore.Store.
func (s *readOnly) Delete(context.Context, string, objectstore.Condition) error {
	s.writeAttempted.Store(true)
	return errUnlocked
}

// Versioning implements objectstore.Store. It hides the versions, because a caller could delete them.
func (*readOnly) Versioning() objectstore.Versioned { return nil }
