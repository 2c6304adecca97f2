package behind_test

import (
	"errors"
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
)

var onlyNew = objectstore.Condition{IfNoneMatch: true}

// newCountingStore returns a store that counts its reads.
func newCountingStore(reads *int) (*slowStore, *behind.Store) {
	d := &slowStore{latency: always(100 * time.Millisecond)}
	d.fails = func(c intercept.Call) (bool, bool) {
		if !c.Writes {
			*reads++
		}
		return false, false
	}
	return d, d.store()
}

func read(t *testing.T, s *behind.Store, key, want string) objectstore.Object {
	t.Helper()
	o, err := s.Get(t.Context(), key)
	if want == "" && !errors.Is(err, objectstore.ErrNotFound) || want != "" && (err != nil || string(o.Body) != want) {
		t.Errorf("%s is %q, %v, want %q", key, o.Body, err, want)
	}
	return o
}

func acquireLock(t *testing.T, s *behind.Store, body string) (tag string) {
	t.Helper()
	tag, err := s.Put(t.Context(), "App/lock", []byte(body), onlyNew)
	if err != nil {
		t.Fatal(err)
	}
	return tag
}

func TestWhatWasReadUnderALockIsNotReadAgain(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		reads := 0
		d, s := newCountingStore(&reads)
		if _, err := d.Put(t.Context(), "App/file", []byte("old"), objectstore.Condition{}); err != nil {
			t.Fatal(err)
		}
		read(t, s, "App/file", "old")
		if _, err := d.Put(t.Context(), "App/file", []byte("theirs"), objectstore.Condition{}); err != nil {
			t.Fatal(err)
		}
		tag := acquireLock(t, s, "mine")
		reads = 0
		// Taking the lock has discarded the cached copy of the file, so this read goes to the store.
		file := read(t, s, "App/file", "theirs")
		for range 3 {
			read(t, s, "App/file", "theirs")
			read(t, s, "App/lock", "mine")
		}
		if _, err := s.Put(t.Context(), "App/file", []byte("ours"), objectstore.Condition{IfMatch: file.ETag}); err != nil {
			t.Fatal(err)
		}
		ours := read(t, s, "App/file", "ours")
		if info, err := s.Head(t.Context(), "App/file"); err != nil || info.ETag != ours.ETag || ours.ETag == file.ETag {
			t.Errorf("it is described as %+v, %v, and has the ETag %s", info, err, ours.ETag)
		}
		if reads != 1 {
			t.Errorf("the file was read %d times", reads)
		}
		// The caller does not wait for the write that renews the lock, but Flush does.
		began := time.Now()
		if _, err := s.Put(t.Context(), "App/lock", []byte("mine, longer"), objectstore.Condition{IfMatch: tag}); err != nil || time.Since(began) != 0 {
			t.Errorf("%v after %s", err, time.Since(began))
		}
		if err := s.Flush(t.Context()); err != nil || d.Bodies("")["App/lock"] != "mine, longer" {
			t.Errorf("got error %v and objects %v, want the renewed lock", err, d.Bodies(""))
		}
		// A minute passes, as it may during a slow operation. The cache expires, so the lock and the file are read from the store again.
		time.Sleep(time.Minute)
		reads = 0
		read(t, s, "App/lock", "mine, longer")
		read(t, s, "App/file", "ours")
		if reads == 0 {
			t.Error("an old lock is relied on")
		}
		if err := s.Delete(t.Context(), "App/lock", objectstore.Condition{IfMatch: tag}); err != nil {
			t.Fatal(err)
		}
		if err := s.Wait(t.Context()); err != nil || d.Bodies("")["App/lock"] != "" {
			t.Errorf("the lock is left: %v, %v", err, d.Bodies(""))
		}
	})
}

func TestAForcedUnlockIsDetected(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		reads := 0
		d, s := newCountingStore(&reads)
		tag := acquireLock(t, s, "mine")
		if _, err := d.Put(t.Context(), "App/lock", []byte("theirs"), objectstore.Condition{}); err != nil {
			t.Fatal(err)
		}
		if _, err := s.Put(t.Context(), "App/lock", []byte("mine, longer"), objectstore.Condition{IfMatch: tag}); err != nil {
			t.Fatal(err)
		}
		if err := s.Flush(t.Context()); !errors.Is(err, objectstore.ErrPrecondition) {
			t.Errorf("the work goes on: %v", err)
		}
		read(t, s, "App/lock", "theirs")
		if _, err := s.Put(t.Context(), "App/lock", []byte("mine again"), objectstore.Condition{IfMatch: tag}); !errors.Is(err, objectstore.ErrPrecondition) {
			t.Errorf("it is taken back: %v", err)
		}
		if err := s.Delete(t.Context(), "App/lock", objectstore.Condition{IfMatch: tag}); !errors.Is(err, objectstore.ErrPrecondition) {
			t.Errorf("it is removed: %v", err)
		}
	})
}

// TestTheLockOfTheNextRunIsNotTouchedByTheLast covers two runs in one process that hold the same lock, one after the other.
func TestTheLockOfTheNextRunIsNotTouchedByTheLast(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		reads := 0
		d, s := newCountingStore(&reads)
		first := acquireLock(t, s, "first")
		if err := s.Delete(t.Context(), "App/lock", objectstore.Condition{IfMatch: first}); err != nil {
			t.Fatal(err)
		}
		second := acquireLock(t, s, "second")
		if _, err := s.Put(t.Context(), "App/lock", []byte("first, late"), objectstore.Condition{IfMatch: first}); !errors.Is(err, objectstore.ErrPrecondition) {
			t.Errorf("a late renewal: %v", err)
		}
		if _, err := s.Put(t.Context(), "App/lock", []byte("third"), onlyNew); !errors.Is(err, objectstore.ErrPrecondition) {
			t.Errorf("a third run: %v", err)
		}
		if _, err := s.Put(t.Context(), "App/lock", []byte("second, longer"), objectstore.Condition{IfMatch: second}); err != nil {
			t.Error(err)
		}
		if err := s.Wait(t.Context()); err != nil || d.Bodies("")["App/lock"] != "second, longer" {
			t.Errorf("got error %v and objects %v, want the renewed lock", err, d.Bodies(""))
		}
	})
}

func TestARunWithoutSecretsHasNoneToRemove(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		reads := 0
		_, s := newCountingStore(&reads)
		for _, run := range []string{"a", "b"} {
			if _, err := s.Put(t.Context(), run+"/head", nil, onlyNew); err != nil {
				t.Fatal(err)
			}
		}
		put(t, s, "a/private1")
		for run, want := range map[string]int{"a": 1, "b": 0, "others": 0} {
			if list, err := s.List(t.Context(), run+"/private", objectstore.Bounds{}); err != nil || len(list) != want {
				t.Errorf("%s: listed %v, %v, want %d files", run, list, err, want)
			}
		}
		if reads != 2 {
			t.Errorf("%d lists were read", reads)
		}
	})
}

func TestTheAbsenceOfASignalIsCachedBriefly(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		reads := 0
		d, s := newCountingStore(&reads)
		for range 5 {
			read(t, s, "r/sign", "")
		}
		if reads != 1 {
			t.Errorf("%d looks at once", reads)
		}
		if _, err := d.Put(t.Context(), "r/sign", []byte("stop"), objectstore.Condition{}); err != nil {
			t.Fatal(err)
		}
		time.Sleep(3 * time.Second)
		read(t, s, "r/sign", "stop")
		// A read has just found no signal for the run. If this process then writes the signal itself, the next read must return it.
		read(t, s, "r/sign-b", "")
		put(t, s, "r/sign-b")
		read(t, s, "r/sign-b", "r/sign-b")
	})
}

// A process takes a lock, but the response to that write is lost. The process reads the lock back and finds that it is the holder. The
// write-behind store never saw the write succeed, but it must still release the lock.
func TestALockIsReleasedAfterALostResponse(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var order []string
		d := &slowStore{latency: always(time.Second)}
		d.onStored = func(key string) { order = append(order, key) }
		s := d.store()
		tag, err := d.Put(t.Context(), "App/lock", []byte("mine"), onlyNew)
		if err != nil {
			t.Fatal(err)
		}
		h := &head{store: s, key: "r/head"}
		h.create(t)
		if _, err := h.add(t.Context(), "closed"); err != nil {
			t.Fatal(err)
		}
		if err := s.Delete(t.Context(), "App/lock", objectstore.Condition{IfMatch: tag}); err != nil {
			t.Fatal(err)
		}
		if got := strings.Join(order, " "); got != "r/head r/head App/lock" {
			t.Errorf("written in the order %s", got)
		}
	})
}

// A stack has one lock for each region. If the stack's state file has no region in its key, any of those locks protects that one file.
func TestAFileUnderSeveralLocksIsReadAsItWasLastWritten(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := behind.New(&memory.Objects{}, clock.Real{}, func(key string) (behind.Kind, string) {
			if group, ok := strings.CutSuffix(key, "/lock"); ok {
				return behind.Lock, group
			}
			return behind.Guarded, "App"
		})
		put(t, s, "App/west/lock")
		read(t, s, "App/file", "")
		east, err := s.Put(t.Context(), "App/east/lock", nil, onlyNew)
		if err != nil {
			t.Fatal(err)
		}
		for range 20 {
			if err := s.Delete(t.Context(), "App/file", objectstore.Condition{}); err != nil {
				t.Fatal(err)
			}
			read(t, s, "App/file", "")
			put(t, s, "App/file")
			read(t, s, "App/file", "App/file")
		}
		if err := errors.Join(s.Delete(t.Context(), "App/east/lock", objectstore.Condition{IfMatch: east}), s.Wait(t.Context())); err != nil {
			t.Fatal(err)
		}
		read(t, s, "App/file", "App/file")
	})
}

// Several runs share the store of a process, so one may read a file while the holder of its lock changes it.
func TestAReadThatOverlapsAChangeIsNotCached(t *testing.T) {
	for _, c := range []struct {
		name string
		// want is the content that the change leaves. It is empty for a delete.
		want string
		// response is how long the response to the read takes. The change takes a second.
		response time.Duration
	}{
		{"the read ends during a delete", "", time.Millisecond},
		{"the read ends after a delete", "", 2 * time.Second},
		{"the read ends during a write", "new", time.Millisecond},
		{"the read ends after a write", "new", 2 * time.Second},
	} {
		t.Run(c.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				stored := &memory.Objects{}
				if _, err := stored.Put(t.Context(), "App/file", []byte("old"), onlyNew); err != nil {
					t.Fatal(err)
				}
				slow := intercept.Objects(func(call intercept.Call, do func(objectstore.Store) error) error {
					if call.Writes {
						time.Sleep(time.Second)
					} else {
						defer time.Sleep(c.response)
					}
					return do(stored)
				})
				s := behind.New(slow, clock.Real{}, func(key string) (behind.Kind, string) {
					if key == "App/lock" {
						return behind.Lock, "App"
					}
					return behind.Guarded, "App"
				})
				acquireLock(t, s, "mine")
				var other sync.WaitGroup
				other.Go(func() {
					time.Sleep(100 * time.Millisecond)
					read(t, s, "App/file", "old")
				})
				var err error
				if c.want == "" {
					err = s.Delete(t.Context(), "App/file", objectstore.Condition{})
				} else {
					_, err = s.Put(t.Context(), "App/file", []byte(c.want), objectstore.Condition{})
				}
				if err != nil {
					t.Fatal(err)
				}
				other.Wait()
				read(t, s, "App/file", c.want)
			})
		})
	}
}

func TestTheLockOfARunThatWasTakenOverIsLeftToTheOtherProcess(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		d := &slowStore{latency: always(time.Millisecond)}
		s := d.store()
		h := &head{store: s, key: "r/head"}
		h.create(t)
		tag := acquireLock(t, s, `{"owner": "user@host:slipway:r"}`)

		if _, err := d.Put(t.Context(), "r/head", []byte("fenced"), objectstore.Condition{}); err != nil {
			t.Fatal(err)
		}
		if _, err := h.add(t.Context(), "result"); err != nil {
			t.Fatal(err)
		}
		if err := s.Delete(t.Context(), "App/lock", objectstore.Condition{IfMatch: tag}); err != nil {
			t.Fatal(err)
		}

		if err := s.Wait(t.Context()); err == nil {
			t.Error("the takeover is not reported")
		}
		if d.Bodies("")["App/lock"] == "" {
			t.Error("the lock is released, although the run has not ended")
		}
	})
}

func TestFrequentChecksForASignalDoNotWait(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		reads := 0
		d, s := newCountingStore(&reads)
		read(t, s, "r/sign", "")

		const pause = 300 * time.Millisecond
		began := time.Now()
		for range 20 {
			time.Sleep(pause)
			read(t, s, "r/sign", "")
		}
		if waited := time.Since(began) - 20*pause; waited != 0 {
			t.Errorf("the checks have waited for %s, want no wait", waited)
		}

		if _, err := d.Put(t.Context(), "r/sign", []byte("stop"), objectstore.Condition{}); err != nil {
			t.Fatal(err)
		}
		written := time.Now()
		for {
			time.Sleep(pause)
			if _, err := s.Get(t.Context(), "r/sign"); err == nil {
				break
			}
			if time.Since(written) >= 2*time.Second {
				t.Fatal("the signal is still not found after two seconds")
			}
		}
	})
}
