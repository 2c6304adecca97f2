package objectstore_test

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/slipway-cdk/slipway/internal/testsupport/intercept"
	"github.com/slipway-cdk/slipway/internal/testsupport/memory"
	"github.com/slipway-cdk/slipway/pkg/lib/clock"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore/ahead"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore/behind"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore/objectstoretest"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore/once"
)

// asInDirect puts the wrappers of --direct in front of a bucket in which every key has the given kind.
func asInDirect(bucket objectstore.Store, kind behind.Kind) objectstore.Store {
	background := behind.New(bucket, clock.Real{}, func(string) (behind.Kind, string) { return kind, "" })
	return ahead.Store{Store: once.New(background, 1<<20, func(string) bool { return false })}
}

func TestVersionsAreReachedThroughTheWrappers(t *testing.T) {
	objectstoretest.RunVersioned(t, func(*testing.T) objectstore.Store {
		return asInDirect(&memory.Versioned{Store: &memory.Objects{}, Now: time.Now}, behind.Shared)
	})
}

func TestOnlyADurablePutOfANoteIsStoredWhenItReturns(t *testing.T) {
	for _, durable := range []bool{false, true} {
		synctest.Test(t, func(t *testing.T) {
			bucket := &memory.Objects{}
			slow := intercept.Objects(func(_ intercept.Call, do func(objectstore.Store) error) error {
				time.Sleep(time.Second)
				return do(bucket)
			})

			if _, err := asInDirect(slow, behind.Note).Put(t.Context(), "note", nil, objectstore.Condition{Durable: durable}); err != nil {
				t.Fatal(err)
			}
			_, err := bucket.Head(t.Context(), "note")
			if stored := err == nil; stored != durable {
				t.Errorf("with Durable set to %t, reading the object returns %v", durable, err)
			}

			time.Sleep(time.Minute) // The background write must end before the test does.
		})
	}
}
