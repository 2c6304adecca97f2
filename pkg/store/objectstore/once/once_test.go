package once_test

import (
	"context"
	"errors"
	"strings"
	"testing"

	"github.com/slipway-cdk/slipway/internal/testsupport/memory"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore/objectstoretest"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore/once"
)

// countingStore is a store that counts its reads.
type countingStore struct {
	objectstore.Store
	reads int
}

func (d *countingStore) Get(ctx context.Context, key string) (objectstore.Object, error) {
	d.reads++
	return d.Store.Get(ctx, key)
}

func planned(key string) bool { return strings.HasPrefix(key, "plan") }

func TestACachedStoreKeepsTheContract(t *testing.T) {
	objectstoretest.Run(t, func(t *testing.T) objectstore.Store { return once.New(&memory.Objects{}, 1<<20, planned) })
}

func TestImmutableObjectsAreReadOnce(t *testing.T) {
	far := &countingStore{Store: &memory.Objects{}}
	s := once.New(far, 100, planned)
	read := func(key, want string, reads int) {
		t.Helper()
		far.reads = 0
		o, err := s.Get(t.Context(), key)
		if err != nil || string(o.Body) != want || o.ETag == "" || far.reads != reads {
			t.Errorf("%s is %q, %v, after %d reads, want %q after %d", key, o.Body, err, far.reads, want, reads)
		}
		clear(o.Body) // modifying the result must not affect the cache
	}
	put := func(store objectstore.Store, key, body string) {
		t.Helper()
		if _, err := store.Put(t.Context(), key, []byte(body), objectstore.Condition{IfNoneMatch: true}); err != nil {
			t.Fatal(err)
		}
	}
	put(s, "plan-a", "ours")
	read("plan-a", "ours", 0)
	read("plan-a", "ours", 0)
	put(far, "plan-b", "theirs")
	read("plan-b", "theirs", 1)
	read("plan-b", "theirs", 0)
	put(s, "state", "it changes")
	read("state", "it changes", 1)
	read("state", "it changes", 1)

	// Another process wrote the object first, so its content wins.
	put(far, "plan-c", "first")
	if _, err := s.Put(t.Context(), "plan-c", []byte("second"), objectstore.Condition{IfNoneMatch: true}); !errors.Is(err, objectstore.ErrPrecondition) {
		t.Fatal(err)
	}
	read("plan-c", "first", 1)

	// The next steps check that a deleted object is evicted from the cache, and that the cache does not grow beyond its size limit.
	if err := s.Delete(t.Context(), "plan-a", objectstore.Condition{}); err != nil {
		t.Fatal(err)
	}
	if _, err := s.Get(t.Context(), "plan-a"); !errors.Is(err, objectstore.ErrNotFound) {
		t.Errorf("what was removed: %v", err)
	}
	for _, name := range []string{"1", "2", "3", "4", "5"} {
		put(s, "plan-"+name, strings.Repeat(name, 25))
	}
	read("plan-b", "theirs", 1)
	put(s, "plan-large", strings.Repeat("x", 26))
	read("plan-large", strings.Repeat("x", 26), 1)
}
