package behind_test

import (
	"context"
	"testing"
	"testing/synctest"

	"github.com/slipway-cdk/slipway/internal/testsupport/memory"
	"github.com/slipway-cdk/slipway/pkg/lib/clock"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore/behind"
)

// gatedDeletes is a store whose deletes wait until the gate is closed.
type gatedDeletes struct {
	*memory.Objects
	gate chan struct{}
}

func (l gatedDeletes) Delete(ctx context.Context, key string, cond objectstore.Condition) error {
	<-l.gate
	return l.Objects.Delete(ctx, key, cond)
}

func TestAPendingDeleteDoesNotShortenAPage(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		store := gatedDeletes{Objects: &memory.Objects{}, gate: make(chan struct{})}
		defer close(store.gate)
		s := behind.New(store, clock.Real{}, kindOf)
		(&head{store: s, key: "r/head"}).create(t)
		for _, key := range []string{"r/note1", "r/note2", "r/note3", "r/note4"} {
			put(t, s, key)
		}
		synctest.Wait()
		if err := s.Delete(t.Context(), "r/note1", objectstore.Condition{}); err != nil {
			t.Fatal(err)
		}
		list, err := s.List(t.Context(), "r/note", objectstore.Bounds{Limit: 2})
		if err != nil || len(list) != 2 || list[1].Key != "r/note3" {
			t.Errorf("listed %v, %v, want r/note2 and r/note3", list, err)
		}
	})
}
