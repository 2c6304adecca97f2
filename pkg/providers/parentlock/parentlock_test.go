package parentlock

import (
	"context"
	"sync"
	"testing"
	"testing/synctest"
	"time"
)

func TestOnlyTheWritesOfOneParentWaitForEachOther(t *testing.T) {
	for name, c := range map[string]struct {
		parents     []string
		write, want time.Duration
	}{
		"one parent":            {[]string{"a", "a", "a"}, time.Second, 3 * time.Second},
		"two parents":           {[]string{"a", "b", "a"}, time.Second, 2 * time.Second},
		"a write that is stuck": {[]string{"a", "a"}, time.Hour, time.Hour + patience},
	} {
		synctest.Test(t, func(t *testing.T) {
			var set Set
			var all sync.WaitGroup
			began := time.Now()
			for _, parent := range c.parents {
				all.Go(func() {
					release := Take(set.Bind(t.Context(), parent, func() {}))
					time.Sleep(c.write)
					release()
					release()
				})
			}
			all.Wait()
			if took := time.Since(began); took != c.want || len(set.locks) > 0 {
				t.Errorf("%s: the writes took %s, want %s, and left %d locks", name, took, c.want, len(set.locks))
			}
		})
	}
}

func TestAWriteWhoseContextHasEndedDoesNotReleaseTheLockOfAnother(t *testing.T) {
	var set Set
	ctx, cancel := context.WithCancel(set.Bind(t.Context(), "a", func() {}))
	defer Take(ctx)()
	cancel()
	Take(ctx)()
	if len(set.locks["a"].held) != 1 {
		t.Error("the lock is free")
	}
}
