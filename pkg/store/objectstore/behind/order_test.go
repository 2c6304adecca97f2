package behind_test

import (
	"errors"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/slipway-cdk/slipway/internal/testsupport/intercept"
	"github.com/slipway-cdk/slipway/internal/testsupport/memory"
	"github.com/slipway-cdk/slipway/pkg/lib/clock"
	"github.com/slipway-cdk/slipway/pkg/store/layout"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore/behind"
)

func TestAPrivateWriteFailsOnlyForAConflictOfItsOwnRun(t *testing.T) {
	for _, conflicting := range []string{"mine", "other"} {
		synctest.Test(t, func(t *testing.T) {
			d := &slowStore{latency: always(time.Second)}
			s := d.store()
			if _, err := d.Put(t.Context(), conflicting+"/head", []byte("of another process"), objectstore.Condition{}); err != nil {
				t.Fatal(err)
			}
			(&head{store: s, key: "other/head"}).create(t)
			(&head{store: s, key: "mine/head"}).create(t)

			began := time.Now()
			_, err := s.Put(t.Context(), "mine/private", []byte("secret"), objectstore.Condition{IfNoneMatch: true})
			_, stored := d.Bodies("")["mine/private"]
			if conflicting == "mine" {
				if err == nil || errors.Is(err, objectstore.ErrPrecondition) || stored {
					t.Errorf("got error %v and stored=%t, want no file, and an error that does not say that it exists", err, stored)
				}
				return
			}
			if took := time.Since(began); err != nil || !stored || took < 2*time.Second {
				t.Errorf("got error %v and stored=%t after %v, want the file to be written after the heads", err, stored, took)
			}
			if err := s.Flush(t.Context()); !errors.Is(err, objectstore.ErrPrecondition) {
				t.Errorf("Flush returned %v, want the other run's conflict", err)
			}
		})
	}
}

func TestAHeadOvertakesOnlyDecisionsAndOnlyWithAResult(t *testing.T) {
	kind := func(key string) (behind.Kind, string) {
		if strings.HasPrefix(key, "slipway/") {
			return behind.Document, "r"
		}
		return kindOf(key)
	}
	for _, c := range []struct {
		slow            string
		ends, overtakes bool
	}{
		{slow: layout.Decision.Key("r", "00001"), ends: true, overtakes: true},
		{slow: layout.Decision.Key("r", "00001")},
		{slow: layout.LogOperation.Key("r", "op", "mark"), ends: true},
	} {
		synctest.Test(t, func(t *testing.T) {
			objects := &memory.Objects{}
			s := behind.New(intercept.Objects(func(call intercept.Call, do func(objectstore.Store) error) error {
				if call.Of == c.slow {
					time.Sleep(time.Hour)
				}
				return do(objects)
			}), clock.Real{}, kind)
			h := &head{store: s, key: "r/head"}
			h.create(t)
			put(t, s, c.slow)
			if _, err := h.add(t.Context(), "changed"); err != nil {
				t.Fatal(err)
			}
			if c.ends {
				put(t, s, "r/last")
			}
			time.Sleep(time.Minute)
			if got := objects.Bodies("")["r/head"] == "changed"; got != c.overtakes {
				t.Errorf("%+v: the head was stored first: %t, want %t", c, got, c.overtakes)
			}
			if err := s.Wait(t.Context()); err != nil || objects.Bodies("")[c.slow] == "" {
				t.Errorf("%+v: got %v, %v, want the slow document to be stored too", c, objects.Bodies(""), err)
			}
		})
	}
}

func TestAStateIsDeletedOnlyAfterTheRunLogIsStored(t *testing.T) {
	stateKey := layout.State.Key("cdkd", "web~Inner", "eu-west-1")
	synctest.Test(t, func(t *testing.T) {
		objects := &memory.Objects{}
		s := behind.New(objects, clock.Real{}, func(key string) (behind.Kind, string) {
			if key == stateKey {
				return behind.Guarded, ""
			}
			return kindOf(key)
		})
		h := &head{store: s, key: "r/head"}
		h.create(t)
		put(t, s, stateKey)
		if _, err := h.add(t.Context(), "done"); err != nil {
			t.Fatal(err)
		}
		if err := s.Delete(t.Context(), stateKey, objectstore.Condition{}); err != nil {
			t.Fatal(err)
		}
		if got := objects.Bodies("")["r/head"]; got != "done" {
			t.Errorf("the stored head is %q after the state was deleted, want %q", got, "done")
		}
		if err := s.Wait(t.Context()); err != nil {
			t.Error(err)
		}
	})
}

func TestAHeadWaitsOnlyForTheResultsThatItReports(t *testing.T) {
	// The result of the run "nested" is slow. Its parent is "stack", whose parent is "app".
	for run, waits := range map[string]bool{"app": true, "stack": true, "sibling": false, "other": false, "unknown": true} {
		for _, interleaved := range []bool{false, true} {
			synctest.Test(t, func(t *testing.T) {
				objects := &memory.Objects{}
				s := behind.New(intercept.Objects(func(call intercept.Call, do func(objectstore.Store) error) error {
					if body, _ := call.Entry.([]byte); call.Of == "nested/head" && len(body) > 0 {
						time.Sleep(time.Hour)
					}
					return do(objects)
				}), clock.Real{}, kindOf)
				for child, parent := range map[string]string{"stack": "app", "other": "app", "nested": "stack", "sibling": "stack"} {
					s.SetParent(child, parent)
				}
				nested, later := &head{store: s, key: "nested/head"}, &head{store: s, key: run + "/head"}
				for _, h := range []*head{nested, later, {store: s, key: "third/head"}} {
					h.create(t)
				}
				_, err := nested.add(t.Context(), "result")
				if interleaved {
					put(t, s, "third/last") // It makes the head of "nested" final before that run has written its last event.
				}
				put(t, s, "nested/last")
				_, laterErr := later.add(t.Context(), "result")
				put(t, s, run+"/last")
				time.Sleep(time.Minute)
				if waited := objects.Bodies("")[later.key] == ""; waited != waits {
					t.Errorf("run %s (interleaved: %t) has waited: %t, want %t", run, interleaved, waited, waits)
				}
				if err := errors.Join(err, laterErr, s.Wait(t.Context())); err != nil {
					t.Error(err)
				}
			})
		}
	}
}
