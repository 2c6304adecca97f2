package behind_test

import (
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"github.com/slipway-cdk/slipway/pkg/store/objectstore"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore/behind"
)

// heldRun calls Store.Hold for the run "p", and then makes all the writes of that run, from start to finish.
func heldRun(t *testing.T, s *behind.Store) {
	t.Helper()
	s.Hold("p")
	h := &head{store: s, key: "p/head"}
	put(t, s, "p/note")
	h.create(t)
	put(t, s, "p/doc")
	if _, err := h.add(t.Context(), "p/doc"); err != nil {
		t.Fatal(err)
	}
	put(t, s, "p/last")
	if err := s.Delete(t.Context(), "p/note", objectstore.Condition{}); err != nil {
		t.Fatal(err)
	}
}

func TestAHeldRunIsNotStoredAndBlocksNothing(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		d := &slowStore{latency: always(100 * time.Millisecond)}
		s := d.store()
		heldRun(t, s)
		for _, run := range []string{"apart", "r"} {
			h := &head{store: s, key: run + "/head"}
			h.create(t)
			if _, err := h.add(t.Context(), "x"); err != nil {
				t.Fatal(err)
			}
			put(t, s, run+"/last")
			s.Apart("apart")
		}
		put(t, s, "shared")
		time.Sleep(time.Minute)
		if list, err := s.List(t.Context(), "", objectstore.Bounds{}); err != nil || len(list) != 5 {
			t.Errorf("the other runs have stored %+v, %v", list, err)
		}
		s.DropHeld()
		if err := s.Wait(t.Context()); err != nil || len(d.Bodies("p/")) > 0 {
			t.Errorf("the held run has stored %v, %v", d.Bodies("p/"), err)
		}
	})
}

func TestAHeldRunIsStoredOnceSomethingDependsOnIt(t *testing.T) {
	for name, depend := range map[string]func(*testing.T, *behind.Store){
		"a private file": func(t *testing.T, s *behind.Store) { put(t, s, "p/private") },
		"a read":         func(t *testing.T, s *behind.Store) { read(t, s, "p/head", "p/doc") },
		"another process": func(t *testing.T, s *behind.Store) {
			if err := s.Leave(t.Context(), "r"); err != nil {
				t.Error(err)
			}
		},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				d := &slowStore{latency: always(100 * time.Millisecond)}
				d.onStored = func(key string) {
					if _, found := d.Bodies("")["p/head"]; key == "p/private" && !found {
						t.Error("the private file is stored before its run")
					}
				}
				s := d.store()
				heldRun(t, s)
				depend(t, s)
				s.DropHeld()
				err := s.Wait(t.Context())
				if got := d.Bodies("p/"); err != nil || got["p/head"] != "p/doc" || got["p/doc"] == "" || got["p/last"] == "" || got["p/note"] != "" {
					t.Errorf("got %v, %v, want the head, the document and the final event, but no note", got, err)
				}
			})
		})
	}
}

func TestARunWithPrivateFilesIsNotHeld(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		d := &slowStore{latency: always(100 * time.Millisecond)}
		s := d.store()
		put(t, s, "p/private")
		heldRun(t, s)
		s.DropHeld()
		if err := s.Wait(t.Context()); err != nil || d.Bodies("")["p/head"] != "p/doc" {
			t.Errorf("got %v, %v, want a head that refers to p/doc", d.Bodies(""), err)
		}
	})
}

func TestWritingAHeadReplacesReadingIt(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		reads := 0
		d, s := newCountingStore(&reads)
		h := &head{store: s, key: "r/head"}
		h.create(t)
		_, err := h.add(t.Context(), "a")
		read(t, s, "r/head", "a")
		if err != nil || reads != 0 {
			t.Errorf("%d reads, %v", reads, err)
		}
		_, fenced := d.Put(t.Context(), "r/head", []byte("fenced"), objectstore.Condition{})
		_, err = h.add(t.Context(), "b")
		if err := errors.Join(fenced, err); err != nil {
			t.Fatal(err)
		}
		read(t, s, "r/head", "fenced")
	})
}
