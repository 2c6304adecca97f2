// Package ahead prefetches objects concurrently from a remote store, for a step that would otherwise read them one by one.
//
// A prefetched result is used only once, and may be out of date by then. This is as safe as an ordinary read followed by a delay, because
// the step's writes are conditional on the object version that the step read.
package ahead

import (
	"context"
	"errors"
	"maps"
	"runtime"
	"slices"
	"sync"

	"github.com/slipway-cdk/slipway/pkg/store/objectstore"
)

// Store is an object store that supports prefetching.
type Store struct{ objectstore.Store }

var _ objectstore.Store = Store{}

// Read prefetches objects if the store supports it. The next Get of each key with the returned context uses the prefetched result.
func Read(ctx context.Context, store objectstore.Store, keys ...string) context.Context {
	return start(ctx, store, keys, func(key string) string { return key }, func(s objectstore.Store, key string, into *prefetch) {
		into.object, into.err = get(ctx, s, key)
	})
}

// Look prefetches only the metadata of objects. The next Store.Head call for each key, with the returned context, uses the result.
func Look(ctx context.Context, store objectstore.Store, keys ...string) context.Context {
	return start(ctx, store, keys, metadataKey, func(s objectstore.Store, key string, into *prefetch) {
		into.object.Info, into.err = s.Head(ctx, key)
	})
}

// List prefetches a listing, to be used by the next Store.List call for that prefix. Writing an object under the prefix does not
// invalidate the prefetched listing.
func List(ctx context.Context, store objectstore.Store, prefix string) context.Context {
	return start(ctx, store, []string{prefix}, listingKey, func(s objectstore.Store, prefix string, into *prefetch) {
		into.list, into.err = s.List(ctx, prefix, objectstore.Bounds{})
	})
}

// Wait waits until the reads that one call to Read, Look or List has started are finished. ctx must be the context that the call returned.
func Wait(ctx context.Context) {
	q := prefetchesOf(ctx)
	if q == nil {
		return
	}
	q.mu.Lock()
	open := slices.Collect(maps.Values(q.of))
	q.mu.Unlock()
	for _, one := range open {
		<-one.done
	}
}

// metadataKey returns the map key for a prefetch of an object's metadata.
func metadataKey(key string) string { return "\x00" + key }

// listingKey returns the map key for a prefetch of a listing.
func listingKey(prefix string) string { return "\x01" + prefix }

func start(ctx context.Context, store objectstore.Store, keys []string, named func(string) string, read func(objectstore.Store, string, *prefetch)) context.Context {
	s, ok := store.(Store)
	if !ok || ctx.Err() != nil { // After the context has ended, a prefetch would only race with its caller to the same error.
		return ctx
	}
	q := &prefetches{before: prefetchesOf(ctx), of: make(map[string]*prefetch, len(keys))}
	for _, key := range keys {
		if q.of[named(key)] != nil {
			continue
		}
		one := &prefetch{done: make(chan struct{}), fresh: objectstore.IsFresh(ctx)}
		q.of[named(key)] = one
		go one.run(func() { read(s.Store, key, one) })
	}
	return context.WithValue(ctx, prefetchesKey{}, q)
}

type prefetchesKey struct{}

// prefetches holds a context's prefetched reads that have not been used yet.
type prefetches struct {
	before *prefetches
	mu     sync.Mutex
	of     map[string]*prefetch
}

// prefetch is one read that was started in advance.
type prefetch struct {
	done     chan struct{}
	fresh    bool
	returned bool
	object   objectstore.Object
	list     []objectstore.Info
	err      error
}

func (one *prefetch) run(read func()) {
	defer close(one.done)
	read()
	one.returned = true
}

func prefetchesOf(ctx context.Context) *prefetches {
	q, _ := ctx.Value(prefetchesKey{}).(*prefetches)
	return q
}

// take returns the latest prefetch of a key, and removes all prefetches of that key.
func (q *prefetches) take(key string) (one *prefetch) {
	for ; q != nil; q = q.before {
		q.mu.Lock()
		if one == nil {
			one = q.of[key]
		}
		delete(q.of, key)
		q.mu.Unlock()
	}
	return one
}

// forget discards the prefetches of an object that is being written.
func (q *prefetches) forget(key string) {
	q.take(key)
	q.take(metadataKey(key))
}

// Get implements objectstore.Store.
func (s Store) Get(ctx context.Context, key string) (objectstore.Object, error) {
	if one := prefetchesOf(ctx).take(key); one != nil && (one.fresh || !objectstore.IsFresh(ctx)) {
		// A prefetch is cancelled when the context that started it ends. If this caller's own context is still live, fall back to a normal
		// read.
		if o, err := one.result(ctx); !errors.Is(err, context.Canceled) || ctx.Err() != nil {
			return o, err
		}
	}
	return get(ctx, s.Store, key)
}

// get reads an object, or shares the result of another read if the context allows that.
func get(ctx context.Context, store objectstore.Store, key string) (objectstore.Object, error) {
	shared := sharedOf(ctx)
	if shared == nil || objectstore.IsFresh(ctx) {
		shared.forget(key)
		return store.Get(ctx, key)
	}
	return shared.get(ctx, store, key)
}

// Head implements objectstore.Store.
func (s Store) Head(ctx context.Context, key string) (objectstore.Info, error) {
	one := prefetchesOf(ctx).take(metadataKey(key))
	if one == nil {
		return s.Store.Head(ctx, key)
	}
	o, err := one.result(ctx)
	return o.Info, err
}

// List implements objectstore.Store.
func (s Store) List(ctx context.Context, prefix string, bounds objectstore.Bounds) ([]objectstore.Info, error) {
	if shared := sharedOf(ctx); shared != nil && shared.Listings && !objectstore.IsFresh(ctx) {
		return shared.list(ctx, s.Store, prefix, bounds)
	}

	one := prefetchesOf(ctx).take(listingKey(prefix))
	if one == nil || !one.fresh && objectstore.IsFresh(ctx) {
		return s.Store.List(ctx, prefix, bounds)
	}
	if _, err := one.result(ctx); err != nil {
		return nil, err
	}
	return bounds.Apply(prefix, one.list), nil
}

func (one *prefetch) result(ctx context.Context) (objectstore.Object, error) {
	select {
	case <-one.done:
	case <-ctx.Done():
		select {
		case <-one.done: // prefer a finished result to the cancellation
		default:
			return objectstore.Object{}, ctx.Err()
		}
	}
	if !one.returned {
		runtime.Goexit() // The prefetch's goroutine was ended in the middle of its read, so there is no result. End this goroutine too.
	}
	return one.object, one.err
}

// Put implements objectstore.Store.
func (s Store) Put(ctx context.Context, key string, body []byte, cond objectstore.Condition) (string, error) {
	prefetchesOf(ctx).forget(key)
	defer sharedOf(ctx).forget(key)
	return s.Store.Put(ctx, key, body, cond)
}

// Delete implements objectstore.Store.
func (s Store) Delete(ctx context.Context, key string, cond objectstore.Condition) error {
	prefetchesOf(ctx).forget(key)
	defer sharedOf(ctx).forget(key)
	return s.Store.Delete(ctx, key, cond)
}
