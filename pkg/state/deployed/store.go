package deployed

import (
	"context"
	"errors"
	"fmt"

	"golang.org/x/sync/errgroup"

	"github.com/slipway-cdk/slipway/pkg/lib/format"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/resource/partition"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/state/stackstate"
	"github.com/slipway-cdk/slipway/pkg/store/layout"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore"
)

var document = format.Document{Member: "version", Newest: 1}

// Store reads and writes the records of the stacks in a state bucket. It is safe for concurrent use.
type Store struct {
	States stackstate.Bucket
	// Cache, if set, lets List skip the records that have not changed since an earlier call.
	Cache *Cache
}

// Key returns the object key of a stack's record.
func (s Store) Key(stack addrs.StackRef) string { return s.States.DeployedKey(stack) }

// VersionKey returns the object key of the file that a deployment has stored for its version of a stack.
func (s Store) VersionKey(stack addrs.StackRef, run string) string {
	return layout.Version.Key(s.States.Prefix(), stack.Account, partition.Region(stack.Region), stack.Name, run)
}

// VersionAt is the inverse of Store.VersionKey.
func VersionAt(key string) (stack addrs.StackRef, run string) {
	stack.Account = layout.Version.Value(key, "account")
	stack.Region = layout.Version.Value(key, "region")
	stack.Name = layout.Version.Value(key, "stack")
	return stack, layout.Version.Value(key, "run")
}

// stored is one read of a record.
type stored struct {
	// record is nil if there is none, if it is damaged, or if a later release has written it in a newer format.
	record *Record
	etag   string
	newer  error
}

func (s Store) get(ctx context.Context, key string) (stored, error) {
	object, err := s.States.Objects().Get(ctx, key)
	if errors.Is(err, objectstore.ErrNotFound) {
		return stored{}, nil
	}
	if err != nil {
		return stored{}, fmt.Errorf("reading %s: %w", key, err)
	}

	read := stored{etag: object.ETag}
	var record Record
	switch err := document.Decode(key, object.Body, &record); {
	case err == nil:
		read.record = &record
	case errors.As(err, new(*format.NewerError)):
		read.newer = err
	}
	return read, nil
}

// Record returns a stack's record, or nil if it has none that this release can read. Pass it to Describe.
func (s Store) Record(ctx context.Context, stack addrs.StackRef) (*Record, error) {
	read, err := s.get(ctx, s.Key(stack))
	return read.record, err
}

// Read describes the outermost stack whose state is at an address. It makes three requests at once, and reads no state.
func (s Store) Read(ctx context.Context, at addrs.StateAddress) (Stack, error) {
	files := s.States.Of(at)
	now := Observed{StateAddress: at}
	var read stored

	var reading errgroup.Group
	reading.Go(func() (err error) {
		read, err = s.get(ctx, s.Key(at.StackRef))
		return err
	})
	reading.Go(func() (err error) {
		now.StateETag, err = files.ETag(ctx)
		return err
	})
	reading.Go(func() error {
		_, err := files.ReadLock(ctx)
		if state.IsNotFound(err) {
			return nil
		}
		now.Locked = true
		return err
	})
	if err := reading.Wait(); err != nil {
		return Stack{}, err
	}
	return Describe(read.record, now), nil
}

// Find is like Read, for a caller that does not know where the stack's state is.
func (s Store) Find(ctx context.Context, stack addrs.StackRef) (Stack, error) {
	files, err := s.States.Find(ctx, stack)
	if err != nil {
		return Stack{}, err
	}
	return s.Read(ctx, files.StateAddress)
}
