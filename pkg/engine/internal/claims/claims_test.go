package claims

import (
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"github.com/slipway-cdk/slipway/internal/testsupport/intercept"
	"github.com/slipway-cdk/slipway/internal/testsupport/memory"
	"github.com/slipway-cdk/slipway/pkg/lib/clock"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/state/stackstate"
	"github.com/slipway-cdk/slipway/pkg/store/layout"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore"
)

func TestEarlierClaimantsAreCheckedConcurrently(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const trip = 100 * time.Millisecond
		stored := &memory.Objects{}
		far := intercept.Objects(func(_ intercept.Call, do func(objectstore.Store) error) error {
			time.Sleep(trip)
			return do(stored)
		})
		s := Store{Objects: far, States: stackstate.New(&state.Store{Objects: far, Clock: clock.Real{}}, nil)}
		take := func(name string, mode Mode) *Conflict {
			self := Claimant{Stack: addrs.StackRef{Name: name, Region: "eu-west-1"}, RunID: "run-" + name, Deployment: name}
			conflict, err := s.Take(t.Context(), self, []Claim{Export("eu-west-1", "queue", mode)}, nil)
			if err != nil {
				t.Fatal(err)
			}
			return conflict
		}

		var locks []*state.Lock
		for i := range 30 {
			name := fmt.Sprint("S", i)
			files := s.States.Of(addrs.StateAddress{StackRef: addrs.StackRef{Name: name, Region: "eu-west-1"}})
			lock, err := files.Acquire(t.Context(), "me"+layout.OwnerMark+"run-"+name, "deploy")
			if err != nil {
				t.Fatal(err)
			}
			locks = append(locks, lock)
			take(name, Use)
		}
		release := func(locks []*state.Lock) {
			for _, lock := range locks {
				if err := lock.Release(t.Context()); err != nil {
					t.Fatal(err)
				}
			}
		}

		release(locks[:28])
		if conflict := take("Exporter", Change); conflict == nil || conflict.Claimant.Stack.Name != "S28" {
			t.Fatalf("got the conflict %+v, want one with the first stack that is still locked", conflict)
		}

		release(locks[28:])
		began := time.Now()
		if conflict := take("Exporter", Change); conflict != nil {
			t.Fatalf("got the conflict %+v, want none", conflict)
		}
		if trips := time.Since(began) / trip; trips != 4 {
			t.Errorf("took %d round trips in a row, want 4: the document, the locks, the journals and the write", trips)
		}
	})
}
