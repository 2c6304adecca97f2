package stackstate_test

import (
	"errors"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/slipway-cdk/slipway/internal/testsupport/intercept"
	"github.com/slipway-cdk/slipway/pkg/lib/clock"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/state/stackstate"
	"github.com/slipway-cdk/slipway/pkg/store/layout"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore/behind"
)

// With --direct, a file of events is usually written in the background, and may fail without an error.
func TestAMoveDeletesNoEventsWhoseCopyIsNotStored(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f, h := occupied(t)
		events := layout.DeploymentEvents.Key(layout.DefaultPrefix, "web", region, "earlier")
		_, err := f.store.Objects.Put(t.Context(), events, []byte("{}\n"), objectstore.Condition{})
		f.check(err)

		outage := errors.New("the bucket does not respond")
		failing := intercept.Objects(func(c intercept.Call, do func(objectstore.Store) error) error {
			if c.Writes && c.Of != events && strings.HasSuffix(c.Of, "/earlier.jsonl") {
				return outage
			}
			return do(f.store.Objects)
		})
		background := behind.New(failing, clock.Real{}, func(key string) (behind.Kind, string) {
			entry := layout.Lookup(key)
			return behind.Kind(entry.Order), entry.Group(key)
		})
		bucket := stackstate.New(&state.Store{Objects: background, Account: own}, f.log)

		_, err = stackstate.Mover{Bucket: bucket, Log: f.log}.MakeRoom(t.Context(), h, web(own), dev)
		f.check(background.Wait(t.Context()))

		if !errors.Is(err, outage) {
			t.Errorf("the move returned %v, want the error of the copy", err)
		}
		if _, kept := f.contents()[events]; !kept {
			t.Errorf("%s was deleted, although it has no copy", events)
		}
	})
}
