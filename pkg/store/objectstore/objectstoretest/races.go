package objectstoretest

import (
	"context"
	"errors"
	"fmt"
	"strconv"
	"testing"

	"github.com/slipway-cdk/slipway/internal/testsupport/contract"
	"github.com/slipway-cdk/slipway/internal/testsupport/race"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore"
)

// concurrentTests has the conformance tests with concurrent callers.
var concurrentTests = contract.Promises[objectstore.Store]{
	"of fifty concurrent first writes one wins":                 raceCreate,
	"of fifty concurrent updates of one version one wins":       raceUpdate,
	"concurrent increments lose nothing":                        increments,
	"of a concurrent delete and update of one version one wins": raceDelete,
}

const racers = 50

func raceCreate(t *testing.T, s objectstore.Store) {
	errs := race.All(racers, func(i int) error {
		_, err := s.Put(ctx(), "k", []byte(fmt.Sprint("racer ", i)), objectstore.Condition{IfNoneMatch: true})
		return err
	})
	won := race.Winner(t, errs, objectstore.ErrPrecondition)
	wantBody(t, s, "k", fmt.Sprint("racer ", won))
}

func raceUpdate(t *testing.T, s objectstore.Store) {
	etag := put(t, s, "k", "start", objectstore.Condition{})
	errs := race.All(racers, func(i int) error {
		_, err := s.Put(ctx(), "k", []byte(fmt.Sprint("racer ", i)), objectstore.Condition{IfMatch: etag})
		return err
	})
	won := race.Winner(t, errs, objectstore.ErrPrecondition)
	wantBody(t, s, "k", fmt.Sprint("racer ", won))
}

func increments(t *testing.T, s objectstore.Store) {
	const workers, each = 8, 10
	put(t, s, "counter", "0", objectstore.Condition{})
	errs := race.All(workers, func(int) error {
		for range each {
			if err := increment(s); err != nil {
				return err
			}
		}
		return nil
	})
	for i, err := range errs {
		if err != nil {
			t.Fatalf("worker %d: %v", i, err)
		}
	}
	wantBody(t, s, "counter", strconv.Itoa(workers*each))
}

func increment(s objectstore.Store) error {
	for {
		o, err := s.Get(ctx(), "counter")
		if err != nil {
			return err
		}
		n, err := strconv.Atoi(string(o.Body))
		if err != nil {
			return err
		}
		_, err = s.Put(ctx(), "counter", []byte(strconv.Itoa(n+1)), objectstore.Condition{IfMatch: o.ETag})
		if !errors.Is(err, objectstore.ErrPrecondition) {
			return err
		}
	}
}

func raceDelete(t *testing.T, s objectstore.Store) {
	etag := put(t, s, "k", "start", objectstore.Condition{})
	errs := race.All(racers, func(i int) error {
		if i%2 == 0 {
			return s.Delete(ctx(), "k", objectstore.Condition{IfMatch: etag})
		}
		_, err := s.Put(ctx(), "k", []byte("updated"), objectstore.Condition{IfMatch: etag})
		return err
	})
	if won := race.Winner(t, errs, objectstore.ErrPrecondition, objectstore.ErrNotFound); won%2 == 1 {
		wantBody(t, s, "k", "updated")
		return
	}
	_, err := s.Get(ctx(), "k")
	wantErr(t, err, objectstore.ErrNotFound)
}

func ownBody(t *testing.T, s objectstore.Store) {
	body := []byte("original")
	if _, err := s.Put(ctx(), "k", body, objectstore.Condition{}); err != nil {
		t.Fatal(err)
	}
	copy(body, "changed!")
	o := wantBody(t, s, "k", "original")
	copy(o.Body, "changed!")
	wantBody(t, s, "k", "original")
}

func cancelledContext(t *testing.T, s objectstore.Store) {
	put(t, s, "k", "x", objectstore.Condition{})
	over, cancel := context.WithCancel(ctx())
	cancel()
	if _, err := s.Get(over, "k"); err == nil {
		t.Fatal("Get answered under an ended context")
	}
	if _, err := s.Put(over, "k", []byte("y"), objectstore.Condition{}); err == nil {
		t.Fatal("Put answered under an ended context")
	}
	wantBody(t, s, "k", "x")
}
