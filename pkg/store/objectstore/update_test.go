package objectstore_test

import (
	"errors"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/slipway-cdk/slipway/internal/testsupport/memory"
	"github.com/slipway-cdk/slipway/internal/testsupport/race"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore"
)

// Without the pauses, only one writer would succeed in each round, and the last one would need 100 attempts.
func TestAHundredWritersLoseNoChangeWithinTwentyAttempts(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const writers = 100
		o := objectstore.Shared{Store: &memory.Objects{}, Key: "shared", Attempts: 20}
		errs := race.All(writers, func(i int) error {
			return o.Update(t.Context(), func() ([]byte, string, error) {
				stored, err := o.Store.Get(t.Context(), o.Key)
				if errors.Is(err, objectstore.ErrNotFound) {
					err = nil
				}
				time.Sleep(5 * time.Millisecond)
				return append(stored.Body, byte(i)), stored.ETag, err
			})
		})
		stored, err := o.Store.Get(t.Context(), o.Key)
		slices.Sort(stored.Body)
		if err := errors.Join(append(errs, err)...); err != nil || len(slices.Compact(stored.Body)) != writers {
			t.Errorf("the object has %v: %v", stored.Body, err)
		}
	})
}

func TestAnUpdateEnds(t *testing.T) {
	unreadable := errors.New("unreadable")
	for name, c := range map[string]struct {
		body      []byte
		err, want error
		calls     int
	}{
		"if there is nothing to write": {calls: 1},
		"if the change fails":          {body: []byte("new"), err: unreadable, want: unreadable, calls: 1},
		"after its last conflict":      {body: []byte("new"), want: objectstore.ErrBusy, calls: 3},
	} {
		synctest.Test(t, func(t *testing.T) {
			store, calls := &memory.Objects{}, 0
			err := objectstore.Shared{Store: store, Key: "shared", Attempts: 3}.Update(t.Context(), func() ([]byte, string, error) {
				calls++
				return c.body, `"of a deleted object"`, c.err
			})
			if !errors.Is(err, c.want) || calls != c.calls || len(store.Bodies("")) > 0 {
				t.Errorf("%s: got %v after %d calls, want %v after %d and no object", name, err, calls, c.want, c.calls)
			}
		})
	}
}
