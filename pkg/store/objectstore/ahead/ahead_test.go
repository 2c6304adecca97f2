package ahead_test

import (
	"context"
	"errors"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/slipway-cdk/slipway/internal/testsupport/intercept"
	"github.com/slipway-cdk/slipway/internal/testsupport/memory"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore/ahead"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore/objectstoretest"
)

func TestAPrefetchingStoreKeepsTheContract(t *testing.T) {
	objectstoretest.Run(t, func(*testing.T) objectstore.Store { return ahead.Store{Store: &memory.Objects{}} })
}

// TestPrefetchesAreConcurrent blocks each read until three have started.
func TestPrefetchesAreConcurrent(t *testing.T) {
	stands := &memory.Objects{}
	var three sync.WaitGroup
	three.Add(3)
	s := ahead.Store{Store: intercept.Objects(func(c intercept.Call, do func(objectstore.Store) error) error {
		if c.Name == "get" {
			three.Done()
			three.Wait()
		}
		return do(stands)
	})}
	for _, key := range []string{"a", "b"} {
		if _, err := stands.Put(t.Context(), key, []byte(key), objectstore.Condition{}); err != nil {
			t.Fatal(err)
		}
	}
	ctx := ahead.Read(t.Context(), s, "a", "b", "nothing")
	for _, key := range []string{"a", "b"} {
		if o, err := s.Get(ctx, key); err != nil || string(o.Body) != key {
			t.Errorf("%s is %q, %v", key, o.Body, err)
		}
	}
	if _, err := s.Get(ctx, "nothing"); !errors.Is(err, objectstore.ErrNotFound) {
		t.Errorf("what is not there: %v", err)
	}
}

func TestAPrefetchIsUsedOnceAndNeverAfterAWrite(t *testing.T) {
	s := ahead.Store{Store: &memory.Objects{}}
	put := func(ctxKey, body string) {
		t.Helper()
		if _, err := s.Store.Put(t.Context(), ctxKey, []byte(body), objectstore.Condition{}); err != nil {
			t.Fatal(err)
		}
	}
	put("a", "1")
	put("b", "1")
	ctx := ahead.Read(ahead.Read(t.Context(), s, "a", "b"), s, "a")
	if o, err := s.Get(ctx, "a"); err != nil || string(o.Body) != "1" {
		t.Errorf("a is %q, %v", o.Body, err)
	}
	put("a", "2")
	if o, err := s.Get(ctx, "a"); err != nil || string(o.Body) != "2" {
		t.Errorf("read again, a is %q, %v", o.Body, err)
	}
	if _, err := s.Put(ctx, "b", []byte("2"), objectstore.Condition{}); err != nil {
		t.Fatal(err)
	}
	if o, err := s.Get(ctx, "b"); err != nil || string(o.Body) != "2" {
		t.Errorf("after it was written, b is %q, %v", o.Body, err)
	}
	if same := ahead.Read(t.Context(), &memory.Objects{}, "a"); same != t.Context() {
		t.Error("a store that can't be asked ahead was asked")
	}
}

func TestMetadataIsPrefetchedWithoutTheBody(t *testing.T) {
	stands := &memory.Objects{}
	var heads, gets atomic.Int32
	s := ahead.Store{Store: intercept.Objects(func(c intercept.Call, do func(objectstore.Store) error) error {
		switch c.Name {
		case "head":
			heads.Add(1)
		case "get":
			gets.Add(1)
		}
		return do(stands)
	})}
	first, err := stands.Put(t.Context(), "a", []byte("1"), objectstore.Condition{})
	if err != nil {
		t.Fatal(err)
	}
	ctx := ahead.Look(t.Context(), s, "a")
	if info, err := s.Head(ctx, "a"); err != nil || info.ETag != first || heads.Load() != 1 || gets.Load() != 0 {
		t.Errorf("a is %+v, %v, after %d looks and %d reads", info, err, heads.Load(), gets.Load())
	}
	ctx = ahead.Look(t.Context(), s, "a")
	second, err := s.Put(ctx, "a", []byte("2"), objectstore.Condition{})
	if err != nil {
		t.Fatal(err)
	}
	if info, err := s.Head(ctx, "a"); err != nil || info.ETag != second {
		t.Errorf("after a write a is %+v, %v", info, err)
	}
}

func TestACancelledPrefetchIsReadAgain(t *testing.T) {
	stored := &memory.Objects{}
	if _, err := stored.Put(t.Context(), "a", []byte("A"), objectstore.Condition{}); err != nil {
		t.Fatal(err)
	}
	step, end := context.WithCancel(t.Context())
	s := ahead.Store{Store: intercept.Objects(func(_ intercept.Call, do func(objectstore.Store) error) error {
		end() // The step ends during its prefetch.
		return do(stored)
	})}

	step = ahead.Read(step, s, "a")
	ahead.Wait(step)
	if o, err := s.Get(context.WithoutCancel(step), "a"); err != nil || string(o.Body) != "A" {
		t.Errorf("got %q, %v, want A", o.Body, err)
	}
}

func TestSharedReadsAreRepeatedOnlyIfTheyMayBeWrong(t *testing.T) {
	stands := &memory.Objects{}
	var gets atomic.Int32
	var failure error
	s := ahead.Store{Store: intercept.Objects(func(c intercept.Call, do func(objectstore.Store) error) error {
		if c.Name == "get" {
			gets.Add(1)
		}
		if failure != nil {
			return failure
		}
		return do(stands)
	})}
	ctx := new(ahead.Shared).In(t.Context())
	check := func(ctx context.Context, when, want string, wantErr error, wantGets int32) {
		t.Helper()
		o, err := s.Get(ctx, "a")
		if string(o.Body) != want || !errors.Is(err, wantErr) || gets.Load() != wantGets {
			t.Errorf("%s: got %q and %v after %d requests, want %q and %v after %d", when, o.Body, err, gets.Load(), want, wantErr, wantGets)
		}
		clear(o.Body)
	}
	ahead.Wait(ahead.Read(ctx, s, "a"))
	check(ctx, "after a prefetch", "", objectstore.ErrNotFound, 1)
	if _, err := s.Put(ctx, "a", []byte("1"), objectstore.Condition{}); err != nil {
		t.Fatal(err)
	}
	check(ctx, "after a write", "1", nil, 2)
	check(ctx, "after a caller has changed its copy", "1", nil, 2)
	check(objectstore.Fresh(ctx), "in a fresh read", "1", nil, 3)
	failure = errors.New("unavailable")
	check(ctx, "during an outage", "", failure, 4)
	failure = nil
	check(ctx, "after the outage", "1", nil, 5)
}

func TestAnEndedContextStartsNoPrefetch(t *testing.T) {
	var reads atomic.Int32
	s := ahead.Store{Store: intercept.Objects(func(intercept.Call, func(objectstore.Store) error) error {
		reads.Add(1)
		return context.Canceled
	})}
	ctx, cancel := context.WithCancel(t.Context())
	cancel()

	ahead.Wait(ahead.Read(ctx, s, "a"))

	if reads.Load() != 0 {
		t.Errorf("the store was read %d times", reads.Load())
	}
}
