package behind_test

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/slipway-cdk/slipway/internal/testsupport/intercept"
	"github.com/slipway-cdk/slipway/internal/testsupport/memory"
	"github.com/slipway-cdk/slipway/pkg/lib/clock"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore/behind"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore/objectstoretest"
)

// kindOf splits a key of the form "run/kind" into the object's kind and its run. For example, "r/head" gives behind.Head and "r".
func kindOf(key string) (behind.Kind, string) {
	run, what, _ := strings.Cut(key, "/")
	for prefix, kind := range map[string]behind.Kind{
		"note": behind.Note, "doc": behind.Document, "own": behind.Own, "head": behind.Head, "last": behind.Last,
		"private": behind.Private, "sign": behind.Sign, "lock": behind.Lock, "file": behind.Guarded,
	} {
		if strings.HasPrefix(what, prefix) {
			return kind, run
		}
	}
	return behind.Shared, ""
}

func TestSharedObjectsKeepTheContract(t *testing.T) {
	objectstoretest.Run(t, func(*testing.T) objectstore.Store { return behind.New(&memory.Objects{}, clock.Real{}, kindOf) })
}

// slowStore is a store with latency and injected failures. Its Objects field holds the stored data.
type slowStore struct {
	*memory.Objects
	latency func() time.Duration
	// fails, if set, injects failures. If it returns true for broken, the call fails. If it also returns true for effect, the store applies
	// the call, and only the response is lost.
	fails func(c intercept.Call) (broken, effect bool)
	// onStored is called after each successful write.
	onStored func(key string)
}

var errBroken = errors.New("broken")

func (d *slowStore) store() *behind.Store {
	d.Objects = &memory.Objects{}
	return behind.New(intercept.Objects(func(c intercept.Call, do func(objectstore.Store) error) error {
		time.Sleep(d.latency())
		broken, effect := false, true
		if d.fails != nil {
			broken, effect = d.fails(c)
		}
		if broken && !effect {
			return errBroken
		}
		err := do(d.Objects)
		if err == nil && c.Writes && d.onStored != nil {
			d.onStored(c.Of)
		}
		if broken {
			return errBroken
		}
		return err
	}), clock.Real{}, kindOf)
}

func always(d time.Duration) func() time.Duration { return func() time.Duration { return d } }

// head is the content of a run's root object (its head), which lists the other objects that the run has written.
type head struct {
	store *behind.Store
	key   string
	names []string
}

func (h *head) create(t *testing.T) {
	t.Helper()
	if _, err := h.store.Put(t.Context(), h.key, nil, objectstore.Condition{IfNoneMatch: true}); err != nil {
		t.Fatal(err)
	}
}

func (h *head) add(ctx context.Context, name string) (bool, error) {
	return h.store.Amend(ctx, h.key, func() error { h.names = append(h.names, name); return nil }, func() ([]byte, error) {
		return []byte(strings.Join(h.names, " ")), nil
	})
}

func put(t *testing.T, s *behind.Store, key string) {
	t.Helper()
	if _, err := s.Put(t.Context(), key, []byte(key), objectstore.Condition{}); err != nil {
		t.Error(err)
	}
}

// Several callers write objects, and add their keys to a list in the run's root object (its head). Any call may be slow, fail or lose its
// response. Whenever the root object is stored, the objects that it lists must already exist, because the process may die at that moment.
func TestAHeadRefersOnlyToStoredDocuments(t *testing.T) {
	for seed := range uint64(40) {
		synctest.Test(t, func(t *testing.T) {
			var mu sync.Mutex
			rng := rand.New(rand.NewPCG(seed, 0))
			draw := func(n int) int { mu.Lock(); defer mu.Unlock(); return rng.IntN(n) }
			d := &slowStore{latency: func() time.Duration { return time.Duration(1+draw(200)) * time.Millisecond }}
			d.fails = func(intercept.Call) (bool, bool) { return draw(20) == 0, draw(2) == 0 }
			d.onStored = func(key string) {
				if !strings.HasSuffix(key, "/head") {
					return
				}
				o, err := d.Get(t.Context(), key)
				if err != nil {
					t.Error(err)
				}
				for _, name := range strings.Fields(string(o.Body)) {
					if _, err := d.Get(t.Context(), name); err != nil {
						t.Errorf("seed %d: %s names %s, which is not there", seed, key, name)
					}
				}
			}
			s := d.store()
			var all sync.WaitGroup
			for _, run := range []string{"a", "b"} {
				h := &head{store: s, key: run + "/head"}
				h.create(t)
				for caller := range 3 {
					all.Go(func() {
						for n := range 8 {
							name := fmt.Sprintf("%s/doc-%d-%d", run, caller, n)
							put(t, s, name)
							if ours, err := h.add(t.Context(), name); !ours || err != nil {
								t.Error(ours, err)
							}
							switch draw(4) {
							case 0:
								time.Sleep(time.Duration(draw(1500)) * time.Millisecond)
							case 1:
								if err := s.Flush(t.Context()); err != nil {
									t.Error(err)
								}
								if o, err := d.Get(t.Context(), h.key); err != nil || !strings.Contains(string(o.Body), name) {
									t.Errorf("seed %d: after a flush %s does not name %s: %v", seed, h.key, name, err)
								}
							}
						}
					})
				}
			}
			all.Wait()
			if err := s.Wait(t.Context()); err != nil {
				t.Error(err)
			}
		})
	}
}

func TestManyChangesCostTwoRoundTrips(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		d := &slowStore{latency: always(time.Second)}
		s := d.store()
		h := &head{store: s, key: "r/head"}
		h.create(t)
		began := time.Now()
		for n := range 20 {
			put(t, s, fmt.Sprint("r/doc", n))
			if _, err := h.add(t.Context(), fmt.Sprint("r/doc", n)); err != nil {
				t.Fatal(err)
			}
		}
		if took := time.Since(began); took != 0 {
			t.Errorf("the caller has waited for %s", took)
		}
		// Other processes also write this object, so the call waits until all the writes above have been stored.
		put(t, s, "shared")
		if took := time.Since(began); took != 3*time.Second {
			t.Errorf("it took %s", took)
		}
	})
}

func TestTheFinalEventIsStoredBetweenTheResultAndTheClose(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var order []string
		d := &slowStore{latency: always(time.Second)}
		d.onStored = func(key string) {
			o, _ := d.Get(t.Context(), key)
			order = append(order, key+"="+string(o.Body))
		}
		s := d.store()
		h := &head{store: s, key: "r/head"}
		h.create(t)
		if _, err := h.add(t.Context(), "result"); err != nil {
			t.Fatal(err)
		}
		put(t, s, "r/last")
		if _, err := h.add(t.Context(), "closed"); err != nil {
			t.Fatal(err)
		}
		if err := s.Delete(t.Context(), "r/note", objectstore.Condition{}); err != nil {
			t.Fatal(err)
		}
		if err := s.Wait(t.Context()); err != nil {
			t.Fatal(err)
		}
		if got := strings.Join(order, ", "); got != "r/head=, r/head=result, r/last=r/last, r/head=result closed, r/note=" {
			t.Error(got)
		}
	})
}

func TestWritesStopAfterARunIsTakenOver(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		d := &slowStore{latency: always(time.Millisecond)}
		s := d.store()
		lost := ""
		s.Lost = func(run string) { lost = run }
		h := &head{store: s, key: "r/head"}
		h.create(t)
		if err := s.Flush(t.Context()); err != nil {
			t.Fatal(err)
		}
		if _, err := d.Put(t.Context(), "r/head", []byte("fenced"), objectstore.Condition{}); err != nil {
			t.Fatal(err)
		}
		if _, err := h.add(t.Context(), "result"); err != nil {
			t.Fatal(err)
		}
		put(t, s, "r/last")
		if _, err := s.Put(t.Context(), "shared", nil, objectstore.Condition{}); err == nil || errors.Is(err, objectstore.ErrPrecondition) {
			t.Errorf("the write of a shared object returned %v, want an error that is not a conflict of its own", err)
		}
		if lost, other := s.Failure("r"), s.Failure("other"); lost == nil || other != nil {
			t.Errorf("the failures are %v and %v, want one only for the lost run", lost, other)
		}
		if ours, err := h.add(t.Context(), "more"); ours || err != nil || lost != "r" {
			t.Errorf("%v, %v, lost is %q", ours, err, lost)
		}
		if err := s.Wait(t.Context()); err != nil {
			t.Errorf("told twice: %v", err)
		}
		if left := d.Bodies(""); len(left) != 1 || left["r/head"] != "fenced" {
			t.Errorf("the store has %v, want only the fenced head", left)
		}
	})
}

func TestListingsReflectPendingWrites(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		d := &slowStore{latency: always(time.Second)}
		s := d.store()
		h := &head{store: s, key: "r/head"}
		h.create(t)
		put(t, s, "r/note1")
		put(t, s, "r/note2")
		if err := s.Delete(t.Context(), "r/note1", objectstore.Condition{}); err != nil {
			t.Fatal(err)
		}
		list, err := s.List(t.Context(), "r/note", objectstore.Bounds{})
		if err != nil || len(list) != 1 || list[0].Key != "r/note2" {
			t.Errorf("listed %v, %v, want only r/note2", list, err)
		}
		if o, err := s.Get(t.Context(), "r/note2"); err != nil || string(o.Body) != "r/note2" {
			t.Errorf("read %q, %v, want r/note2", o.Body, err)
		}
		if err := s.Wait(t.Context()); err != nil {
			t.Fatal(err)
		}
	})
}

// Before a deploy, the command computes the plan in a separate run. It calls Store.Apart for that run, so that other runs don't wait for
// its writes. Slow writes of the planning run must therefore not delay the deploy.
func TestAnIndependentRunBlocksNoOtherWrites(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		d := &slowStore{latency: always(time.Second)}
		s := d.store()
		plan := &head{store: s, key: "plan/head"}
		plan.create(t)
		for range 3 {
			if _, err := plan.add(t.Context(), "x"); err != nil {
				t.Fatal(err)
			}
			put(t, s, "plan/last")
		}
		s.Apart("plan")
		began := time.Now()
		h := &head{store: s, key: "r/head"}
		h.create(t)
		if _, err := h.add(t.Context(), "y"); err != nil {
			t.Fatal(err)
		}
		if err := s.Flush(t.Context()); err != nil || time.Since(began) != 2*time.Second {
			t.Errorf("%v after %s", err, time.Since(began))
		}
		if err := s.Wait(t.Context()); err != nil || d.Bodies("")["plan/head"] != "x x x" {
			t.Errorf("got error %v and objects %v, want plan/head with three changes", err, d.Bodies(""))
		}
	})
}

func TestWaitIncludesTheWritesOfABackgroundFunction(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		d := &slowStore{latency: always(time.Second)}
		s := d.store()
		s.Do(func() {
			time.Sleep(time.Second)
			if _, err := s.Put(t.Context(), "r/note", nil, objectstore.Condition{}); err != nil {
				t.Error(err)
			}
		})
		if err := s.Wait(t.Context()); err != nil {
			t.Fatal(err)
		}
		if _, err := d.Get(t.Context(), "r/note"); err != nil {
			t.Errorf("the note is not stored after Wait: %v", err)
		}
	})
}
