package stackstate_test

import (
	"slices"
	"sync/atomic"
	"testing"

	"github.com/slipway-cdk/slipway/internal/testsupport/intercept"
	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/state/stackstate"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore"
)

func countResources(_ addrs.StackRef, rec *state.Record) int { return len(rec.Resources) }

func TestSummariesCoverTheStacksOfAnAccount(t *testing.T) {
	f := newFixture(t)
	f.store.Searches = new(state.SearchCache)
	f.save(f.store, "own", &state.Generation{Account: own})
	f.save(f.store, "unknown", nil)
	f.save(f.store, "old", &state.Generation{Account: dev})
	f.save(f.store, "moving", &state.Generation{Account: dev})
	f.save(f.store.OfAccount(dev), "moving", &state.Generation{Account: dev})
	f.save(f.store.OfAccount(prod), "web", &state.Generation{Account: prod})
	var cache stackstate.Summaries[int]
	for _, account := range []string{own, dev, prod, own, dev, prod} {
		want, err := f.ListAccount(t.Context(), account)
		f.check(err)
		all, err := cache.Of(t.Context(), f.Bucket, account, countResources)
		f.check(err)
		got := collections.Map(all, func(s stackstate.Summary[int]) addrs.StateAddress { return s.StateAddress })
		if len(got) == 0 || !slices.Equal(got, want) {
			t.Errorf("account %s has %v, want %v", account, got, want)
		}
	}
}

func TestASummaryCountsOnlyWhileItsStateIsUnchanged(t *testing.T) {
	f := newFixture(t)
	f.save(f.store, "web", &state.Generation{Account: own}, [2]string{"AWS::SQS::Queue", "q"})
	var gets atomic.Int32
	counted := *f.store
	counted.Searches = new(state.SearchCache)
	counted.Objects = intercept.Objects(func(c intercept.Call, do func(objectstore.Store) error) error {
		if c.Name == "get" {
			gets.Add(1)
		}
		return do(f.store.Objects)
	})
	bucket := stackstate.New(&counted, f.log)
	var cache stackstate.Summaries[int]
	expect := func(what string, b stackstate.Bucket, resources int, reads bool) {
		t.Helper()
		gets.Store(0)
		all, err := cache.Of(t.Context(), b, own, countResources)
		if err != nil || len(all) != 1 || all[0].Value != resources || (gets.Load() > 0) != reads {
			t.Errorf("%s: %+v, %v after %d reads; want %d resources", what, all, err, gets.Load(), resources)
		}
	}
	expect("the first search", bucket, 1, true)
	expect("the second search", bucket, 1, false)
	expect("a search through a wrapper", bucket.Through(func(s objectstore.Store) objectstore.Store { return s }), 1, true)

	rec, etag, err := f.store.Load(t.Context(), "web", region)
	f.check(err)
	clear(rec.Resources)
	_, err = f.store.Save(t.Context(), rec, etag)
	f.check(err)
	expect("a search after a write", bucket, 0, true)
}
