package run_test

import (
	"fmt"
	"strings"
	"testing"
)

// cdkd has measured that CloudFormation adds a shard in place under UseOnlineResharding, and that Cloud Control responds with NotUpdatable.
// https://github.com/go-to-k/cdkd/blob/77c020c6/src/analyzer/diff-calculator/elasticache-online-resharding.ts

func shardedCache(shards int, online bool) object {
	return object{
		"Type": "AWS::ElastiCache::ReplicationGroup", "UpdatePolicy": object{"UseOnlineResharding": online},
		"Properties": object{"ReplicationGroupDescription": "sessions", "NumNodeGroups": shards},
	}
}

// withShardedCache deploys a cache with one shard. It returns the number of shards that the cache has in AWS.
func withShardedCache(t *testing.T) (w *world, f *ownStacks, shards func() string) {
	w = newWorld(t)
	f = withCloudFormation(w)
	w.succeeded(w.deploy(one("Cache", shardedCache(1, true))))
	w.cloud.forget()

	id := w.record("App").Resources["Cache"].PhysicalID
	return w, f, func() string { return fmt.Sprint(w.cloud.live[id].Properties["NumNodeGroups"]) }
}

func (f *ownStacks) reshardsOnline(t *testing.T) {
	t.Helper()
	f.retains(t, 1)
	for _, s := range f.Existing() {
		if !strings.Contains(string(s.Body), "UseOnlineResharding") {
			t.Errorf("CloudFormation has not got the policy: %s", s.Body)
		}
	}
}

func TestOnlineReshardingGoesThroughCloudFormation(t *testing.T) {
	w, f, shards := withShardedCache(t)

	w.succeeded(w.deploy(one("Cache", shardedCache(2, true))), says("only CloudFormation follows"), did(counts{Updated: 1}), lives(1))
	equal(t, "2", shards(), "the cache has %s shards")
	f.reshardsOnline(t)
}

func TestARollbackReshardsOnlineToo(t *testing.T) {
	bad := with(topic(object{}), object{"DependsOn": "Cache"})
	next := resources(object{"Cache": shardedCache(2, true), "Bad": bad})

	for name, rollBack := range map[string]func(*world){
		"at once": func(w *world) { w.failed(w.deploy(next)) },
		"later": func(w *world) {
			w.failed(w.deploy(next, noRollback))
			w.succeeded(w.rollback())
		},
	} {
		t.Run(name, func(t *testing.T) {
			w, f, shards := withShardedCache(t)

			rollBack(w)
			equal(t, "1", shards(), "the cache has %s shards")
			f.reshardsOnline(t)
		})
	}
}

func TestAFailedReshardingReplacesNothing(t *testing.T) {
	w, f, shards := withShardedCache(t)
	f.Replaces = "Conditional"

	w.failed(w.deploy(one("Cache", shardedCache(2, true))), lives(1))
	equal(t, "1", shards(), "the cache has %s shards")
}

func TestOtherShardsWithoutThePolicyReplaceACacheOnlyWithConsent(t *testing.T) {
	w, f, _ := withShardedCache(t)
	f.Replaces = "Conditional"
	w.cloud.script("update Cache", script{fails: notUpdatable})
	next := one("Cache", shardedCache(2, false))

	w.failed(w.deploy(next, unforced), says("may need a replacement"), lives(1))
	equal(t, 0, len(w.cloud.steps("create")), "%d caches were created without consent")
	w.succeeded(w.deploy(next), did(counts{Replaced: 1}), lives(1))
}
