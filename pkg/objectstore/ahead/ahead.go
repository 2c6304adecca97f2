// Package ahead asks a distant store at once for objects that a step reads one after the other.
//
// What was asked for is read once, and is then as old as the question. That is no other than a step which has read it and was held
// up: what it writes is conditional on what it has read.
package ahead

import (
	"context"
	"errors"
	"maps"
	"runtime"
	"slices"
	"sync"

	"github.com/slipway-cdk/slipway/pkg/objectstore"
)

// Store is an object store that can be asked ahead.
type Store struct{ objectstore.Store }

var _ objectstore.Store = Store{}

// Unwrap returns the wrapped store, for objectstore.VersionsOf.
func (s Store) Unwrap() objectstore.Store { return s.Store }

// Read asks a store for some objects, if it can be asked ahead. The next read of each of them, under the context that it returns, is
// answered by that.
func Read(ctx context.Context, store objectstore.Store, keys ...string) context.Context {
	return ask(ctx, store, keys, func(key string) string { return key }, objectstore.Store.Get)
}

// Look is Read for the descriptions of objects, without their bodies.
func Look(ctx context.Context, store objectstore.Store, keys ...string) context.Context {
	return ask(ctx, store, keys, description, func(s objectstore.Store, ctx context.Context, key string) (objectstore.Object, error) {
		info, err := s.Head(ctx, key)
		return objectstore.Object{Info: info}, err
	})
}

// Wait returns when the store has answered what was last asked for under a context.
func Wait(ctx context.Context) {
	q := asked(ctx)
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

// description is the key of the question after an object's description.
func description(key string) string { return "\x00" + key }

func ask(ctx context.Context, store objectstore.Store, keys []string, named func(string) string, read func(objectstore.Store, context.Context, string) (objectstore.Object, error)) context.Context {
	s, ok := store.(Store)
	if !ok {
		return ctx
	}
	q := &questions{before: asked(ctx), of: make(map[string]*question, len(keys))}
	for _, key := range keys {
		if q.of[named(key)] != nil {
			continue
		}
		one := &question{done: make(chan struct{})}
		q.of[named(key)] = one
		go func() {
			defer close(one.done)
			one.object, one.err = read(s.Store, ctx, key)
			one.answered = true
		}()
	}
	return context.WithValue(ctx, questionsKey{}, q)
}

type questionsKey struct{}

// questions are those of a context that nobody has read the answer of.
type questions struct {
	before *questions
	mu     sync.Mutex
	of     map[string]*question
}

// question is a read that was begun.
type question struct {
	done     chan struct{}
	answered bool
	object   objectstore.Object
	err      error
}

func asked(ctx context.Context) *questions {
	q, _ := ctx.Value(questionsKey{}).(*questions)
	return q
}

// take returns the question after an object, the latest one, and forgets all.
func (q *questions) take(key string) (one *question) {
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

// forget drops what was asked of an object that is written.
func (q *questions) forget(key string) {
	q.take(key)
	q.take(description(key))
}

// Get implements objectstore.Store.
func (s Store) Get(ctx context.Context, key string) (objectstore.Object, error) {
	if one := asked(ctx).take(key); one != nil {
		// What goes on after its step may find that the question has ended with that.
		if o, err := one.answer(ctx); !errors.Is(err, context.Canceled) || ctx.Err() != nil {
			return o, err
		}
	}
	return s.Store.Get(ctx, key)
}

// Head implements objectstore.Store.
func (s Store) Head(ctx context.Context, key string) (objectstore.Info, error) {
	one := asked(ctx).take(description(key))
	if one == nil {
		return s.Store.Head(ctx, key)
	}
	o, err := one.answer(ctx)
	return o.Info, err
}

func (one *question) answer(ctx context.Context) (objectstore.Object, error) {
	select {
	case <-one.done:
	case <-ctx.Done():
		select {
		case <-one.done: // what is known counts, whichever was heard of first
		default:
			return objectstore.Object{}, ctx.Err()
		}
	}
	if !one.answered {
		runtime.Goexit() // so has the call that was made for this one
	}
	return one.object, one.err
}

// Put implements objectstore.Store.
func (s Store) Put(ctx context.Context, key string, body []byte, cond objectstore.Condition) (string, error) {
	asked(ctx).forget(key)
	return s.Store.Put(ctx, key, body, cond)
}

// Delete implements objectstore.Store.
func (s Store) Delete(ctx context.Context, key string, cond objectstore.Condition) error {
	asked(ctx).forget(key)
	return s.Store.Delete(ctx, key, cond)
}
