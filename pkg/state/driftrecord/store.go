package driftrecord

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/format"
	"github.com/slipway-cdk/slipway/pkg/lib/parallel"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/resource/partition"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/state/stackstate"
	"github.com/slipway-cdk/slipway/pkg/store/layout"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore"
)

var document = format.Document{Member: "version", Newest: 1}

// writeAttempts limits the writes of one change. A check holds no lock, so it can conflict with other checks and with a deploy.
const writeAttempts = 8

// Cache remembers what All has read. The zero value is ready to use.
type Cache = objectstore.ByETag[string, *Record]

// Store reads and writes the records of a state bucket. It is safe for concurrent use.
type Store struct {
	States stackstate.Bucket
	// Cache may be nil.
	Cache *Cache
}

func (s Store) key(stack addrs.StackRef) string {
	return layout.Drift.Key(s.States.Prefix(), stack.Account, partition.Region(stack.Region), state.OutermostStack(stack.Name))
}

// get returns no record if there is none, or if it is damaged. The next check replaces such a one.
func (s Store) get(ctx context.Context, key string) (_ *Record, etag string, _ error) {
	object, err := s.States.Objects().Get(ctx, key)
	if errors.Is(err, objectstore.ErrNotFound) {
		return nil, "", nil
	}
	if err != nil {
		return nil, "", fmt.Errorf("reading %s: %w", key, err)
	}

	var record Record
	switch err := document.Decode(key, object.Body, &record); {
	case err == nil:
		return &record, object.ETag, nil
	case errors.As(err, new(*format.NewerError)):
		return nil, "", err
	}
	return nil, object.ETag, nil
}

// Of returns what is known of a stack, which may be a nested one, or nil.
func (s Store) Of(ctx context.Context, stack addrs.StackRef) (*Record, error) {
	record, _, err := s.get(ctx, s.key(stack))
	return record.Within(stack.Name), err
}

// All returns the records of the outermost stacks. The caller must not change them.
func (s Store) All(ctx context.Context) (map[addrs.StackRef]*Record, error) {
	infos, err := s.States.Objects().List(ctx, layout.Drift.Prefix(s.States.Prefix()), objectstore.Bounds{})
	if err != nil {
		return nil, fmt.Errorf("listing the known drift: %w", err)
	}
	infos = slices.DeleteFunc(infos, func(info objectstore.Info) bool { return layout.Drift.Value(info.Key, "prefix") != s.States.Prefix() })

	cache := cmp.Or(s.Cache, &Cache{})
	records, err := parallel.Map(infos, func(info objectstore.Info) (*Record, error) {
		if record, known := cache.Get(info.Key, info.ETag); known {
			return record, nil
		}

		record, etag, err := s.get(ctx, info.Key)
		cache.Put(info.Key, etag, record)
		return record, err
	})
	if err != nil {
		return nil, err
	}

	all := map[addrs.StackRef]*Record{}
	for i, info := range infos {
		stack := addrs.StackRef{
			Account: layout.Drift.Value(info.Key, "account"), Region: layout.Drift.Value(info.Key, "region"), Name: layout.Drift.Value(info.Key, "stack"),
		}
		all[stack] = records[i]
	}
	return all, nil
}

// edit changes the record of a stack's family. It writes nothing if change, which must be idempotent, leaves the record as it is.
func (s Store) edit(ctx context.Context, stack addrs.StackRef, change func(*Record)) error {
	key := s.key(stack)
	shared := objectstore.Shared{Store: s.States.Objects(), Key: key, Clock: s.States.Clock(), Attempts: writeAttempts}
	return shared.Update(ctx, func() ([]byte, string, error) {
		record, etag, err := s.get(objectstore.Fresh(ctx), key)
		if err != nil {
			return nil, "", err
		}
		record = cmp.Or(record, &Record{})
		before, err := document.Encode(record)
		if err != nil {
			return nil, "", err
		}

		change(record)
		slices.SortStableFunc(record.Findings, func(a, b Finding) int {
			return cmp.Or(cmp.Compare(a.Stack, b.Stack), cmp.Compare(a.LogicalID, b.LogicalID))
		})

		after, err := document.Encode(record)
		if err != nil || bytes.Equal(before, after) {
			return nil, "", err
		}
		return after, etag, nil
	})
}

// Forget deletes the record of an outermost stack that is gone.
func (s Store) Forget(ctx context.Context, stack addrs.StackRef) error {
	err := s.States.Objects().Delete(ctx, s.key(stack), objectstore.Condition{})
	if errors.Is(err, objectstore.ErrNotFound) {
		return nil
	}
	return err
}

// NotUpdated returns the warning for an error of a change, or nothing if err is nil.
func NotUpdated(err error) diag.Diagnostics {
	if err == nil {
		return nil
	}
	return diag.Diagnostics{{Severity: diag.Warning, Code: "record_outdated", Summary: "the record of drift was not updated", Detail: err.Error()}}.
		WithNext(diag.Slipway("state list"), " and the console may show an earlier result until the next check.")
}
